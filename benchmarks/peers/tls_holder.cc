// How much memory does OpenSSL alone need for an idle TLS connection? One thread with blocking
// sockets shakes hands, echoes one record, and keeps the connection until the process ends.
#include <gflags/gflags.h>
#include <openssl/ssl.h>

#include <vector>

#include "benchmarks/peers/tls_server.h"
#include "benchmarks/sockets.h"

DEFINE_int32(port, 0, "port on 127.0.0.1; 0 picks one and prints it");
DEFINE_string(key_store, "", "PEM file with the key and the certificate");

namespace gyre::bench {
namespace {

[[noreturn]] void HoldConnections() {
  SSL_CTX* const context = NewTlsContext(FLAGS_key_store);
  SSL_CTX_set_mode(context, SSL_MODE_RELEASE_BUFFERS);
  SSL_CTX_set_session_cache_mode(context, SSL_SESS_CACHE_OFF);
  SSL_CTX_set_num_tickets(context, 1);
  const int listener = Listen("tls_holder", FLAGS_port, "");
  for (std::vector<SSL*> held;;) {
    const int fd = Checked(accept(listener, nullptr, nullptr), "accept");
    SSL* const ssl = held.emplace_back(AcceptTls(context, fd));
    char request[256];
    const int size_bytes = SSL_read(ssl, request, sizeof(request));
    RequireTls(size_bytes > 0 && SSL_write(ssl, request, size_bytes) == size_bytes);
  }
}

}  // namespace
}  // namespace gyre::bench

int main(int argc, char** argv) {
  gflags::ParseCommandLineFlags(&argc, &argv, true);
  gyre::bench::HoldConnections();
}
