// How much memory does OpenSSL alone need for an idle TLS connection? One thread with blocking
// sockets shakes hands, echoes one record, and keeps the connection until the process ends.
#include <gflags/gflags.h>
#include <openssl/err.h>
#include <openssl/ssl.h>

#include <vector>

#include "benchmarks/sockets.h"

DEFINE_int32(port, 0, "port on 127.0.0.1; 0 picks one and prints it");
DEFINE_string(key_store, "", "PEM file with the key and the certificate");

namespace gyre::bench {
namespace {

void Require(bool succeeded) {
  if (succeeded) return;
  ERR_print_errors_fp(stderr);
  Die("OpenSSL");
}

[[noreturn]] void HoldConnections() {
  SSL_CTX* const context = SSL_CTX_new(TLS_server_method());
  const char* const store = FLAGS_key_store.c_str();
  Require(context != nullptr && SSL_CTX_use_certificate_chain_file(context, store) == 1 &&
          SSL_CTX_use_PrivateKey_file(context, store, SSL_FILETYPE_PEM) == 1);
  SSL_CTX_set_mode(context, SSL_MODE_RELEASE_BUFFERS);
  SSL_CTX_set_session_cache_mode(context, SSL_SESS_CACHE_OFF);
  SSL_CTX_set_num_tickets(context, 1);
  const int listener = Listen("tls_holder", FLAGS_port, "");
  for (std::vector<SSL*> held;;) {
    SSL* const ssl = held.emplace_back(SSL_new(context));
    const int fd = Checked(accept(listener, nullptr, nullptr), "accept");
    Require(ssl != nullptr && SSL_set_fd(ssl, fd) == 1 && SSL_accept(ssl) == 1);
    char request[256];
    const int size_bytes = SSL_read(ssl, request, sizeof(request));
    Require(size_bytes > 0 && SSL_write(ssl, request, size_bytes) == size_bytes);
  }
}

}  // namespace
}  // namespace gyre::bench

int main(int argc, char** argv) {
  gflags::ParseCommandLineFlags(&argc, &argv, true);
  gyre::bench::HoldConnections();
}
