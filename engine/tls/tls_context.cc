#include "engine/tls/tls_context.h"

#include <arpa/inet.h>
#include <openssl/x509v3.h>

#include <algorithm>
#include <utility>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/time/clock.h"
#include "engine/base/problem_list.h"
#include "engine/base/status_macros.h"
#include "engine/tls/principal_mapper.h"
#include "engine/tls/stores.h"
#include "engine/tls/ticket_keys.h"
#include "engine/tls/tls_policy.h"

namespace gyre {

struct TlsContext::Generation {
  std::string digest;
  SslContextPtr context;
  std::vector<CertificateInfo> chain;
};

namespace {

// Java's clients choose their certificate by the authorities that the server names. A longer list
// could exceed their limit for a handshake message, and no list allows any certificate.
constexpr size_t kMaxNamedAuthorities = 64;

bool IsAddress(const std::string& host) {
  in6_addr address;
  return inet_pton(AF_INET, host.c_str(), &address) == 1 ||
         inet_pton(AF_INET6, host.c_str(), &address) == 1;
}

bool Names(X509* certificate, const std::string& host) {
  if (IsAddress(host)) return X509_check_ip_asc(certificate, host.c_str(), 0) == 1;
  return X509_check_host(certificate, host.data(), host.size(), 0, nullptr) == 1;
}

bool ExpectHost(SSL* ssl, const std::string& host) {
  if (IsAddress(host)) return X509_VERIFY_PARAM_set1_ip_asc(SSL_get0_param(ssl), host.c_str()) == 1;
  // OpenSSL would skip the check for an empty name, and take any subdomain after a leading dot.
  return !host.empty() && host[0] != '.' &&
         X509_VERIFY_PARAM_set1_host(SSL_get0_param(ssl), host.data(), host.size()) == 1;
}

void CheckServerHasStores(const TlsOptions& options, ProblemList& problems) {
  if (options.key_store.empty()) {
    problems.Add(
        absl::InvalidArgumentError("TLS needs a certificate and its key; name a PEM, PKCS#12 or "
                                   "JKS file in ssl.keystore.location"));
  }
  if (options.client_auth != ClientAuth::kNone && options.trust_store.empty()) {
    problems.Add(absl::InvalidArgumentError(
        "ssl.client.auth asks for client certificates, but no authority is trusted; name the "
        "authorities' certificates in ssl.truststore.location"));
  }
}

absl::Status UseIdentity(SSL_CTX* context, const Identity& identity) {
  for (const X509Ptr& certificate : identity.chain) {
    const bool used = certificate == identity.chain[0]
                          ? SSL_CTX_use_certificate(context, certificate.get()) == 1 &&
                                SSL_CTX_use_PrivateKey(context, identity.key.get()) == 1
                          : SSL_CTX_add1_chain_cert(context, certificate.get()) == 1;
    if (used) continue;
    const std::string reason = TakeOpenSslError();
    return absl::InvalidArgumentError(absl::StrCat(
        "OpenSSL refuses the certificate of ", CertificateInfo::Of(*certificate).subject, " (",
        reason, "); use a key of at least RSA-2048 or P-256, signed with SHA-256"));
  }
  return absl::OkStatus();
}

absl::Status UseTrustStore(SSL_CTX* context, bool is_server, const TrustStoreOptions& store) {
  GYRE_ASSIGN_OR_RETURN(const std::vector<X509Ptr> trusted, LoadTrusted(store));
  const bool names_authorities = is_server && trusted.size() <= kMaxNamedAuthorities;
  bool used = is_server || !store.empty() || SSL_CTX_set_default_verify_paths(context) == 1;
  for (const X509Ptr& certificate : trusted) {
    used = used && X509_STORE_add_cert(SSL_CTX_get_cert_store(context), certificate.get()) == 1 &&
           (!names_authorities || SSL_CTX_add_client_CA(context, certificate.get()) == 1);
  }
  if (used) return absl::OkStatus();
  return absl::InvalidArgumentError("OpenSSL refuses the trust store: " + TakeOpenSslError());
}

// Lets the server answer the hello of a client with the same suites. Only this trial shows that a
// key fits none of the suites.
absl::Status CheckAnswersHello(SSL_CTX* context, const TlsOptions& options) {
  GYRE_ASSIGN_OR_RETURN(const SslContextPtr client_context, NewSslContext(false, options));
  const SslPtr client(SSL_new(client_context.get()));
  const SslPtr server(SSL_new(context));
  BIO* client_end = nullptr;
  BIO* server_end = nullptr;
  if (client && server && BIO_new_bio_pair(&client_end, 0, &server_end, 0) == 1) {
    SSL_set_bio(client.get(), client_end, client_end);
    SSL_set_bio(server.get(), server_end, server_end);
    SSL_connect(client.get());
    const int error = SSL_get_error(server.get(), SSL_accept(server.get()));
    if (error == SSL_ERROR_WANT_READ || error == SSL_ERROR_WANT_WRITE) return absl::OkStatus();
  }
  return absl::InvalidArgumentError(
      absl::StrCat("a trial handshake fails (", TakeOpenSslError(),
                   "); the type of the key must fit a suite of ssl.cipher.suites"));
}

absl::Status CheckSuccessor(const CertificateInfo& old, const CertificateInfo& next,
                            const TlsOptions& options) {
  GYRE_RETURN_IF_ERROR(next.CheckValidAt(absl::Now()));
  if (!options.allow_dn_changes && !absl::EqualsIgnoreCase(old.subject, next.subject)) {
    return absl::InvalidArgumentError(
        absl::StrCat("the new certificate has the subject ", next.subject, " instead of ",
                     old.subject, "; that change needs a restart or ssl.allow.dn.changes"));
  }
  if (options.allow_san_changes) return absl::OkStatus();
  for (const std::string& name : old.alternative_names) {
    const auto same = [&](const std::string& other) { return absl::EqualsIgnoreCase(name, other); };
    if (std::any_of(next.alternative_names.begin(), next.alternative_names.end(), same)) continue;
    return absl::InvalidArgumentError(
        absl::StrCat("the new certificate lacks the name ", name,
                     "; that change needs a restart or ssl.allow.san.changes"));
  }
  return absl::OkStatus();
}

bool TrustsOwnChain(SSL_CTX* context) {
  STACK_OF(X509)* issuers = nullptr;
  SSL_CTX_get0_chain_certs(context, static_cast<void*>(&issuers));
  const OpenSslPtr<X509_STORE_CTX, X509_STORE_CTX_free> check(X509_STORE_CTX_new());
  if (check == nullptr || X509_STORE_CTX_init(check.get(), SSL_CTX_get_cert_store(context),
                                              SSL_CTX_get0_certificate(context), issuers) != 1) {
    return false;
  }
  X509_STORE_CTX_set_flags(check.get(), X509_V_FLAG_NO_CHECK_TIME);
  return X509_verify_cert(check.get()) == 1;
}

}  // namespace

TlsContext::TlsContext(bool is_server, TlsOptions options)
    : is_server_(is_server), options_(std::move(options)) {}
TlsContext::~TlsContext() = default;

absl::StatusOr<std::unique_ptr<TlsContext>> TlsContext::ForServer(const TlsOptions& options) {
  return Create(true, options);
}

absl::StatusOr<std::unique_ptr<TlsContext>> TlsContext::ForClient(const TlsOptions& options) {
  return Create(false, options);
}

absl::StatusOr<std::unique_ptr<TlsContext>> TlsContext::Create(bool is_server,
                                                               const TlsOptions& options) {
  std::unique_ptr<TlsContext> context(new TlsContext(is_server, options));
  ProblemList problems;
  problems.Add(context->Reload());
  auto mapper = PrincipalMapper::Parse(options.principal_mapping_rules);
  problems.Add(mapper.status(), "ssl.principal.mapping.rules");
  GYRE_RETURN_IF_ERROR(problems.status());
  context->mapper_ = *std::move(mapper);
  return context;
}

absl::StatusOr<TlsContext::GenerationPtr> TlsContext::Load() const {
  ProblemList problems;
  if (is_server_) CheckServerHasStores(options_, problems);
  ERR_clear_error();
  auto next = std::make_shared<Generation>();
  // The digest comes first, so that a file that changes during this call still counts as changed.
  next->digest = DigestOfFiles(options_);
  absl::StatusOr<SslContextPtr> context = NewSslContext(is_server_, options_);
  problems.Add(context.status());
  // Beside wrong protocols or suites, the stores are tried with the default ones.
  if (!context.ok()) context = NewSslContext(is_server_, TlsOptions());
  GYRE_ASSIGN_OR_RETURN(next->context, std::move(context));
  const absl::StatusOr<Identity> identity = LoadIdentity(options_.key_store);
  problems.Add(identity.ok() ? UseIdentity(next->context.get(), *identity) : identity.status());
  problems.Add(UseTrustStore(next->context.get(), is_server_, options_.trust_store));
  GYRE_RETURN_IF_ERROR(problems.status());
  if (is_server_) GYRE_RETURN_IF_ERROR(CheckAnswersHello(next->context.get(), options_));
  for (const X509Ptr& link : identity->chain) next->chain.push_back(CertificateInfo::Of(*link));
  if (const GenerationPtr old = current(); old != nullptr && !old->chain.empty()) {
    GYRE_RETURN_IF_ERROR(CheckSuccessor(old->chain[0], next->chain[0], options_));
  }
  if (customize_) customize_(next->context.get());
  return GenerationPtr(std::move(next));
}

TlsContext::GenerationPtr TlsContext::current() const {
  MutexLock lock(mutex_);
  return current_;
}

SslPtr TlsContext::NewSsl(const std::string& host) const {
  SslPtr ssl(SSL_new(current()->context.get()));
  if (ssl == nullptr) return nullptr;
  if (is_server_) {
    SSL_set_accept_state(ssl.get());
    return ssl;
  }
  SSL_set_connect_state(ssl.get());
  if (options_.check_host_name && !ExpectHost(ssl.get(), host)) return nullptr;
  // RFC 6066 allows no address as a server name.
  if (!host.empty() && !IsAddress(host) && SSL_set_tlsext_host_name(ssl.get(), host.c_str()) != 1) {
    return nullptr;
  }
  return ssl;
}

absl::StatusOr<std::string> TlsContext::PrincipalOf(const SSL* ssl) const {
  const X509* peer = SSL_get0_peer_certificate(ssl);
  if (peer == nullptr) return std::string("User:ANONYMOUS");
  GYRE_ASSIGN_OR_RETURN(const std::string name,
                        mapper_->Map(DistinguishedName(*X509_get_subject_name(peer))));
  return "User:" + name;
}

void TlsContext::Customize(std::function<void(SSL_CTX*)> customize) {
  customize_ = std::move(customize);
  customize_(current()->context.get());
}

absl::Status TlsContext::Reload() {
  GYRE_ASSIGN_OR_RETURN(GenerationPtr next, Load());
  MutexLock lock(mutex_);
  current_.swap(next);
  return absl::OkStatus();
}

absl::Status TlsContext::CheckReload() const { return Load().status(); }

bool TlsContext::FilesChanged() const { return DigestOfFiles(options_) != current()->digest; }

bool TlsContext::TryRotateTicketKeys() {
  return tls::TryRotateTicketKeys(current()->context.get());
}

std::vector<CertificateInfo> TlsContext::chain() const { return current()->chain; }

std::vector<std::string> TlsContext::Warnings(const std::string& host) const {
  const GenerationPtr generation = current();
  const std::vector<CertificateInfo>& chain = generation->chain;
  std::vector<std::string> warnings;
  if (chain.empty()) return warnings;
  for (const CertificateInfo& link : chain) {
    const absl::Status valid = link.CheckValidAt(absl::Now());
    if (!valid.ok()) warnings.emplace_back(valid.message());
  }
  SSL_CTX* context = generation->context.get();
  if (!host.empty() && !Names(SSL_CTX_get0_certificate(context), host)) {
    const std::vector<std::string>& names = chain[0].alternative_names;
    warnings.push_back(
        absl::StrCat("clients that connect to ", host, " will refuse the certificate, which names ",
                     names.empty() ? chain[0].subject : absl::StrJoin(names, ", "),
                     "; add the host to the certificate, or advertise one of those names"));
  }
  if (is_server_ && X509_check_purpose(SSL_CTX_get0_certificate(context), X509_PURPOSE_SSL_SERVER,
                                       /*ca=*/0) != 1) {
    warnings.emplace_back(
        "clients will refuse the certificate, whose key usage excludes servers; get a certificate "
        "with the usages digitalSignature and serverAuth");
  }
  if (!options_.trust_store.empty() && !TrustsOwnChain(context)) {
    warnings.push_back(absl::StrCat(
        "the certificate's chain ends at ", chain.back().issuer,
        ", which is not in the trust store; if that issuer is an intermediate authority, add its "
        "certificate to the key store"));
  }
  ERR_clear_error();
  return warnings;
}

}  // namespace gyre
