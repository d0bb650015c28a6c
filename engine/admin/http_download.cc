#include "engine/admin/http_download.h"

#include <dlfcn.h>

#include <cerrno>
#include <cstdint>
#include <memory>
#include <utility>

#include "absl/status/status.h"
#include "absl/strings/str_cat.h"

namespace gyre {
namespace {

constexpr long kTimeoutSeconds = 5;

// CURLOPT_… and CURLINFO_…, which the ABI of libcurl.so.4 fixes. The build needs no curl headers.
enum CurlKey : int {
  kTimeout = 13,
  kNoProgress = 43,
  kNoSignal = 99,
  kQuickExit = 322,
  kWriteData = 10001,
  kUrl = 10002,
  kProxy = 10004,
  kErrorBuffer = 10010,
  kUserAgent = 10018,
  kXferInfoData = 10057,
  kCaInfo = 10065,
  kWriteFunction = 20011,
  kXferInfoFunction = 20219,
  kResponseCode = 0x200002,
};
constexpr size_t kCurlErrorBytes = 256;

struct Curl {
  void* (*init)() = nullptr;
  int (*set)(void*, CurlKey, ...) = nullptr;
  int (*get)(void*, CurlKey, ...) = nullptr;
  int (*perform)(void*) = nullptr;
  void (*cleanup)(void*) = nullptr;
  bool is_loaded = false;
};

template <typename Function>
bool Bind(void* library, const char* name, Function*& function) {
  function = reinterpret_cast<Function*>(dlsym(library, name));
  return function != nullptr;
}

const Curl& LoadCurl() {
  static const Curl loaded = [] {
    Curl curl;
    void* const library = dlopen("libcurl.so.4", RTLD_NOW | RTLD_LOCAL);
    curl.is_loaded = library != nullptr && Bind(library, "curl_easy_init", curl.init) &&
                     Bind(library, "curl_easy_setopt", curl.set) &&
                     Bind(library, "curl_easy_getinfo", curl.get) &&
                     Bind(library, "curl_easy_perform", curl.perform) &&
                     Bind(library, "curl_easy_cleanup", curl.cleanup);
    return curl;
  }();
  return loaded;
}

struct Transfer {
  size_t max_bytes;
  const std::atomic<bool>& cancelled;
  std::string body;
};

size_t OnBytes(char* bytes, size_t /*always 1*/, size_t count, void* context) {
  Transfer& transfer = *static_cast<Transfer*>(context);
  transfer.body.append(bytes, count);
  return transfer.body.size() <= transfer.max_bytes ? count : 0;
}

int OnProgress(void* context, int64_t, int64_t, int64_t, int64_t) {
  return static_cast<Transfer*>(context)->cancelled.load(std::memory_order_relaxed) ? 1 : 0;
}

}  // namespace

bool CanDownload() { return LoadCurl().is_loaded; }

absl::StatusOr<std::string> Download(const std::string& url, const std::string& ca_path,
                                     size_t max_bytes, const std::atomic<bool>& cancelled,
                                     HttpProxy proxy) {
  const Curl& curl = LoadCurl();
  Transfer transfer{max_bytes, cancelled};
  char error[kCurlErrorBytes] = "";
  const std::unique_ptr<void, void (*)(void*)> handle(curl.is_loaded ? curl.init() : nullptr,
                                                      curl.cleanup);
  if (handle == nullptr) return absl::UnavailableError("libcurl.so.4 cannot be used");
  const auto set = [&](CurlKey key, auto value) { curl.set(handle.get(), key, value); };
  set(kUrl, url.c_str());
  set(kUserAgent, program_invocation_short_name);
  set(kTimeout, kTimeoutSeconds);
  set(kNoSignal, 1L);
  set(kQuickExit, 1L);  // Otherwise curl waits for a name lookup that hangs.
  set(kErrorBuffer, error);
  set(kWriteFunction, OnBytes);
  set(kWriteData, &transfer);
  set(kNoProgress, 0L);
  set(kXferInfoFunction, OnProgress);
  set(kXferInfoData, &transfer);
  if (proxy == HttpProxy::kNone) set(kProxy, "");
  if (!ca_path.empty()) set(kCaInfo, ca_path.c_str());
  const int result = curl.perform(handle.get());
  if (transfer.body.size() > max_bytes) {
    return absl::UnavailableError(absl::StrCat("the answer has more than ", max_bytes, " bytes"));
  }
  if (result != 0) return absl::UnavailableError(absl::StrCat("curl error ", result, ": ", error));
  long status = 0;
  curl.get(handle.get(), kResponseCode, &status);
  if (status != 200)
    return absl::UnavailableError(absl::StrCat("the answer has HTTP status ", status));
  return std::move(transfer.body);
}

}  // namespace gyre
