#include "engine/tls/tls_policy.h"

#include <openssl/rand.h>

#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "absl/strings/string_view.h"
#include "engine/base/problem_list.h"
#include "engine/base/status_macros.h"
#include "engine/tls/ticket_keys.h"

namespace gyre {
namespace {

// Java's limit for a handshake message.
constexpr int kMaxClientChainBytes = 32 * 1024;

// OpenSSL's lists. An empty list switches its version off.
struct Suites {
  std::string tls12;
  std::string tls13;
};

std::vector<std::string> SplitList(absl::string_view list) {
  return absl::StrSplit(list, absl::ByAnyChar(", \t"), absl::SkipEmpty());
}

Suites TranslateSuites(absl::string_view names, ProblemList& problems) {
  if (names.empty()) {
    return Suites{"ECDHE+AESGCM:ECDHE+CHACHA20",
                  "TLS_AES_256_GCM_SHA384:TLS_AES_128_GCM_SHA256:TLS_CHACHA20_POLY1305_SHA256"};
  }
  Suites suites;
  for (const std::string& name : SplitList(names)) {
    // Java lists this signal among its suites.
    if (name == "TLS_EMPTY_RENEGOTIATION_INFO_SCSV") continue;
    const absl::string_view translated = OPENSSL_cipher_name(name.c_str());
    const char* fault = nullptr;
    if (translated == "(NONE)") {
      fault = " is unknown; use the IANA names that `openssl ciphers -stdname` lists first";
    } else if (absl::StrContains(name, "_NULL_") || absl::StrContains(name, "_anon_")) {
      fault = " lacks encryption or authentication; remove that suite";
    }
    if (fault != nullptr) {
      problems.Add(absl::InvalidArgumentError(name + fault), "ssl.cipher.suites");
      continue;
    }
    std::string& list = absl::StrContains(name, "_WITH_") ? suites.tls12 : suites.tls13;
    absl::StrAppend(&list, list.empty() ? "" : ":", translated);
  }
  return suites;
}

absl::StatusOr<Suites> EnabledSuites(const TlsOptions& options) {
  ProblemList problems;
  const Suites named = TranslateSuites(options.cipher_suites, problems);
  Suites enabled;
  for (const std::string& protocol : SplitList(options.protocols)) {
    if (protocol == "TLSv1.2") {
      enabled.tls12 = named.tls12;
    } else if (protocol == "TLSv1.3") {
      enabled.tls13 = named.tls13;
    } else {
      problems.Add(
          absl::InvalidArgumentError(protocol + " is not supported; list TLSv1.2, TLSv1.3 or both"),
          "ssl.enabled.protocols");
    }
  }
  GYRE_RETURN_IF_ERROR(problems.status());
  if (!enabled.tls12.empty() || !enabled.tls13.empty()) return enabled;
  return absl::InvalidArgumentError(
      absl::StrCat("ssl.cipher.suites has no suite for ssl.enabled.protocols=", options.protocols,
                   "; add a suite or a protocol"));
}

bool SetAlgorithms(SSL_CTX* context, const Suites& suites) {
  const int oldest = suites.tls12.empty() ? TLS1_3_VERSION : TLS1_2_VERSION;
  const int newest = suites.tls13.empty() ? TLS1_2_VERSION : TLS1_3_VERSION;
  return SSL_CTX_set_min_proto_version(context, oldest) == 1 &&
         SSL_CTX_set_max_proto_version(context, newest) == 1 &&
         (suites.tls12.empty() || SSL_CTX_set_cipher_list(context, suites.tls12.c_str()) == 1) &&
         SSL_CTX_set_ciphersuites(context, suites.tls13.c_str()) == 1 &&
         SSL_CTX_set1_groups_list(context, "X25519:P-256:P-384:P-521") == 1;
}

// A resumed handshake checks no certificate and earns a new ticket. Without this check a client
// that reconnects hourly would outlive its certificate.
SSL_TICKET_RETURN JudgeTicket(SSL*, SSL_SESSION* session, const unsigned char*, size_t,
                              SSL_TICKET_STATUS status, void*) {
  if (status != SSL_TICKET_SUCCESS && status != SSL_TICKET_SUCCESS_RENEW) {
    return SSL_TICKET_RETURN_IGNORE_RENEW;
  }
  const X509* peer = SSL_SESSION_get0_peer(session);
  if (peer != nullptr && X509_cmp_current_time(X509_get0_notAfter(peer)) <= 0) {
    return SSL_TICKET_RETURN_IGNORE_RENEW;
  }
  return status == SSL_TICKET_SUCCESS ? SSL_TICKET_RETURN_USE : SSL_TICKET_RETURN_USE_RENEW;
}

// Tickets are stateless, and each SSL_CTX has its own ticket keys.
bool SetResumption(SSL_CTX* context) {
  SSL_CTX_set_session_cache_mode(context, SSL_SESS_CACHE_OFF);
  SSL_CTX_set_timeout(context, tls::kTicketLifetimeSeconds);
  unsigned char id[16];
  return tls::TryInstallTicketKeys(context) && RAND_bytes(id, sizeof id) == 1 &&
         SSL_CTX_set_session_id_context(context, id, sizeof id) == 1 &&
         SSL_CTX_set_num_tickets(context, 1) == 1 && SSL_CTX_set_max_early_data(context, 0) == 1 &&
         SSL_CTX_set_session_ticket_cb(context, nullptr, JudgeTicket, nullptr) == 1;
}

int VerifyMode(ClientAuth auth) {
  if (auth == ClientAuth::kNone) return SSL_VERIFY_NONE;
  return SSL_VERIFY_PEER | (auth == ClientAuth::kRequired ? SSL_VERIFY_FAIL_IF_NO_PEER_CERT : 0);
}

}  // namespace

absl::StatusOr<SslContextPtr> NewSslContext(bool is_server, const TlsOptions& options) {
  GYRE_ASSIGN_OR_RETURN(const Suites suites, EnabledSuites(options));
  SslContextPtr owner(SSL_CTX_new(is_server ? TLS_server_method() : TLS_client_method()));
  SSL_CTX* context = owner.get();
  if (context == nullptr || !SetAlgorithms(context, suites) ||
      (is_server && !SetResumption(context))) {
    return absl::InvalidArgumentError(
        absl::StrCat("OpenSSL refuses the protocols or suites: ", TakeOpenSslError()));
  }
  // Frames carry their own ends, so a stream that stops without close_notify truncates nothing.
  SSL_CTX_set_options(
      context, SSL_OP_NO_RENEGOTIATION | SSL_OP_IGNORE_UNEXPECTED_EOF | SSL_OP_NO_COMPRESSION);
  SSL_CTX_set_mode(context, SSL_MODE_RELEASE_BUFFERS | SSL_MODE_ACCEPT_MOVING_WRITE_BUFFER |
                                SSL_MODE_NO_AUTO_CHAIN);
  SSL_CTX_set_verify(context, is_server ? VerifyMode(options.client_auth) : SSL_VERIFY_PEER,
                     nullptr);
  // As in Java, every certificate of a trust store is an anchor, even if it is no root.
  X509_STORE_set_flags(SSL_CTX_get_cert_store(context), X509_V_FLAG_PARTIAL_CHAIN);
  if (is_server) {
    SSL_CTX_set_max_cert_list(context, kMaxClientChainBytes);
    SSL_CTX_set_dh_auto(context, 1);
  }
  return owner;
}

}  // namespace gyre
