#include "client/tls.h"

#include <openssl/err.h>
#include <openssl/pem.h>
#include <openssl/ssl.h>
#include <openssl/x509v3.h>

#include <utility>

#include "client/openssl.h"
#include "client/read_file.h"
#include "io/posix/cipher_suites.h"

namespace metasrv::client {
namespace {

// The first one; null: there is none.
Certificate CertificateIn(const std::string& text) {
  return Certificate(PEM_read_bio_X509(SourceOf(text).get(), nullptr, nullptr, nullptr));
}

// Empty: none.
std::string ProblemOf(const Access& access, const Pems& pems) {
  constexpr const char* kNoCertificate = " holds no certificate in PEM form";
  if (!CertificateIn(pems.ca)) return access.tls_ca + kNoCertificate;
  const Certificate certificate = CertificateIn(pems.cert);
  if (!access.tls_cert.empty() && !certificate) return access.tls_cert + kNoCertificate;
  if (access.tls_key.empty()) return "";
  std::string passphrase;  // as gRPC does; without one, OpenSSL would ask on the terminal
  const Key key(PEM_read_bio_PrivateKey(SourceOf(pems.key).get(), nullptr, nullptr, passphrase.data()));
  if (!key) return access.tls_key + " holds no private key in PEM form that needs no passphrase";
  if (!certificate) return "the private key " + access.tls_key + " needs a certificate, too";
  if (X509_check_private_key(certificate.get(), key.get()) == 1) return "";
  return "the private key " + access.tls_key + " does not belong to the certificate " + access.tls_cert;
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
    auto read = path->empty() ? std::string() : ReadFile(*path);
    if (!read) return std::unexpected("TLS: cannot read " + *path + ": " + read.error().message());
    *text = *std::move(read);
  }
  if (const std::string problem = ProblemOf(access, pems); !problem.empty()) return std::unexpected("TLS: " + problem);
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
  if (access.tls_ca.empty()) {
    SSL_CTX_set_default_verify_paths(context);
  } else if (SSL_CTX_load_verify_file(context, access.tls_ca.c_str()) != 1) {
    return unusable(access.tls_ca, "authorities (METACTL_TLS_CA)");
  }
  if (!access.tls_cert.empty() && SSL_CTX_use_certificate_chain_file(context, access.tls_cert.c_str()) != 1) {
    return unusable(access.tls_cert, "certificate (METACTL_TLS_CERT)");
  }
  if (!access.tls_key.empty() && SSL_CTX_use_PrivateKey_file(context, access.tls_key.c_str(), SSL_FILETYPE_PEM) != 1) {
    return unusable(access.tls_key, "private key (METACTL_TLS_KEY)");
  }
  X509_VERIFY_PARAM* const expected = SSL_CTX_get0_param(context);
  X509_VERIFY_PARAM_set_flags(expected, X509_V_FLAG_PARTIAL_CHAIN);  // as gRPC does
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
