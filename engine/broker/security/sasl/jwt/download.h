// The released path of engine/admin/http_download.h.
#ifndef GYRE_ENGINE_BROKER_SECURITY_SASL_JWT_DOWNLOAD_H_
#define GYRE_ENGINE_BROKER_SECURITY_SASL_JWT_DOWNLOAD_H_

#include "engine/admin/http_download.h"

#endif  // GYRE_ENGINE_BROKER_SECURITY_SASL_JWT_DOWNLOAD_H_
