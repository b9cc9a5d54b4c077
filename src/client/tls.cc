#include "client/tls.h"

#include <openssl/err.h>
#include <openssl/pem.h>
#include <openssl/ssl.h>
#include <openssl/x509v3.h>

#include <utility>

#include "client/openssl.h"
#include "io/real/posix/cipher_suites.h"
#include "io/real/posix/posix_file_system.h"
#include "io/real/posix/tls_policy.h"
#include "io/secret_file.h"

namespace metasrv::client {
namespace {

// Returns the first certificate in `text`, or null if there is none.
Certificate ParseCertificate(const std::string& text) {
  return Certificate(PEM_read_bio_X509(SourceOf(text).get(), nullptr, nullptr, nullptr));
}

// Returns the private key in `text`, or null if there is none or it needs a passphrase.
Key ParsePrivateKey(const std::string& text) {
  // The passphrase is empty, as in gRPC. Without one, OpenSSL would prompt on the terminal.
  std::string passphrase;
  return Key(PEM_read_bio_PrivateKey(SourceOf(text).get(), nullptr, nullptr, passphrase.data()));
}

// Returns why TLS cannot use the files, or an empty string if it can.
std::string ProblemOf(const Access& access, const Pems& pems) {
  constexpr const char* kNoCertificate = " holds no certificate in PEM form";
  if (!ParseCertificate(pems.ca)) return access.tls_ca + kNoCertificate;
  const Certificate certificate = ParseCertificate(pems.cert);
  if (!access.tls_cert.empty() && !certificate) return access.tls_cert + kNoCertificate;
  if (access.tls_key.empty()) return "";
  const Key key = ParsePrivateKey(pems.key);
  if (!key) return access.tls_key + " holds no private key in PEM form that needs no passphrase";
  if (!certificate) return "the private key " + access.tls_key + " needs a certificate, too";
  if (X509_check_private_key(certificate.get(), key.get()) == 1) return "";
  return "the private key " + access.tls_key + " does not belong to the certificate " + access.tls_cert;
}

// Calls `use` for each certificate in `text`. Returns false if there is none, or if `use` fails.
bool UseCertificates(const std::string& text, const auto& use) {
  const Source source = SourceOf(text);
  bool is_first = true;
  while (const Certificate certificate{PEM_read_bio_X509_AUX(source.get(), nullptr, nullptr, nullptr)}) {
    if (!use(certificate.get(), is_first)) return false;
    is_first = false;
  }
  return !is_first;
}

bool UseAuthorities(SSL_CTX* context, const std::string& text) {
  return UseCertificates(text, [context](X509* certificate, bool /*is_first*/) {
    return X509_STORE_add_cert(SSL_CTX_get_cert_store(context), certificate) == 1;
  });
}

bool UseChain(SSL_CTX* context, const std::string& text) {
  return UseCertificates(text, [context](X509* certificate, bool is_first) {
    return (is_first ? SSL_CTX_use_certificate(context, certificate) : SSL_CTX_add1_chain_cert(context, certificate)) ==
           1;
  });
}

bool UseKey(SSL_CTX* context, const std::string& text) {
  const Key key = ParsePrivateKey(text);
  return key && SSL_CTX_use_PrivateKey(context, key.get()) == 1;
}

int VerifyServer(X509_STORE_CTX* chain, void* problem) {
  if (X509_verify_cert(chain) == 1) return 1;
  *static_cast<std::string*>(problem) = std::string("the server's certificate is refused: ") +
                                        X509_verify_cert_error_string(X509_STORE_CTX_get_error(chain));
  return 0;
}

}  // namespace

std::expected<Pems, std::string> ReadPems(const Access& access) {
  Pems pems;
  for (const auto& [path, text] :
       {std::pair{&access.tls_ca, &pems.ca}, {&access.tls_cert, &pems.cert}, {&access.tls_key, &pems.key}}) {
    auto read = path->empty() ? std::string() : io::ReadTextFile(io::PosixFileSystem(), *path);
    if (!read) return std::unexpected("TLS: cannot read " + *path + ": " + read.error());
    *text = *std::move(read);
  }
  if (const std::string problem = ProblemOf(access, pems); !problem.empty()) return std::unexpected("TLS: " + problem);
  // gRPC goes on in plain text if it cannot begin the handshake.
  if (!io::CanOfferTls())
    return std::unexpected("TLS: no version or key exchange group is left; check the TLS policy, and openssl.cnf");
  return pems;
}

bool ConfigureTls(SSL_CTX* context, const Access& access, const std::string& host, std::string* problem) {
  const auto unusable = [problem](const std::string& value, const char* role) {
    const char* const reason = ERR_reason_error_string(ERR_peek_last_error());
    *problem = "TLS: cannot use " + value + " as " + role + (reason != nullptr ? std::string(": ") + reason : "");
    return false;
  };
  ERR_clear_error();
  SSL_CTX_set_min_proto_version(context, TLS1_2_VERSION);
  io::KeepOnlyAeadSuites(context);
  const auto load = [&](const std::string& path, const char* role, bool (*use)(SSL_CTX*, const std::string&)) {
    if (path.empty()) return true;
    const auto text = io::ReadTextFile(io::PosixFileSystem(), path);
    if (text) return use(context, *text) || unusable(path, role);
    *problem = "TLS: cannot use " + path + " as " + role + ": " + text.error();
    return false;
  };
  if (access.tls_ca.empty()) SSL_CTX_set_default_verify_paths(context);
  if (!load(access.tls_ca, "authorities (METACTL_TLS_CA)", UseAuthorities) ||
      !load(access.tls_cert, "certificate (METACTL_TLS_CERT)", UseChain) ||
      !load(access.tls_key, "private key (METACTL_TLS_KEY)", UseKey))
    return false;
  X509_VERIFY_PARAM* const expected = SSL_CTX_get0_param(context);
  X509_VERIFY_PARAM_set_flags(expected, X509_V_FLAG_PARTIAL_CHAIN);  // trusts an intermediate CA, as gRPC does
  const std::string& name = access.tls_domain.empty() ? host : access.tls_domain;
  if (X509_VERIFY_PARAM_set1_ip_asc(expected, name.c_str()) != 1 &&
      X509_VERIFY_PARAM_set1_host(expected, name.data(), name.size()) != 1) {
    return unusable(name, "server name");
  }
  ERR_clear_error();
  SSL_CTX_set_verify(context, SSL_VERIFY_PEER, nullptr);
  SSL_CTX_set_cert_verify_callback(context, &VerifyServer, problem);
  return true;
}

}  // namespace metasrv::client
