// The server's side of TLS on blocking sockets, with OpenSSL alone. A failure ends the process.
#ifndef GYRE_BENCHMARKS_PEERS_TLS_SERVER_H_
#define GYRE_BENCHMARKS_PEERS_TLS_SERVER_H_

#include <openssl/err.h>
#include <openssl/ssl.h>

#include <string>

#include "benchmarks/sockets.h"

namespace gyre::bench {

inline void RequireTls(bool succeeded) {
  if (succeeded) return;
  ERR_print_errors_fp(stderr);
  Die("OpenSSL");
}

// `key_store` is a PEM file with the key and the certificate.
inline SSL_CTX* NewTlsContext(const std::string& key_store) {
  SSL_CTX* const context = SSL_CTX_new(TLS_server_method());
  const char* const path = key_store.c_str();
  RequireTls(context != nullptr && SSL_CTX_use_certificate_chain_file(context, path) == 1 &&
             SSL_CTX_use_PrivateKey_file(context, path, SSL_FILETYPE_PEM) == 1);
  return context;
}

inline SSL* AcceptTls(SSL_CTX* context, int fd) {
  SSL* const ssl = SSL_new(context);
  RequireTls(ssl != nullptr && SSL_set_fd(ssl, fd) == 1 && SSL_accept(ssl) == 1);
  return ssl;
}

}  // namespace gyre::bench

#endif  // GYRE_BENCHMARKS_PEERS_TLS_SERVER_H_
