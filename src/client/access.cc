#include "client/access.h"

#include <grpcpp/grpcpp.h>

#include <cstdlib>
#include <utility>

#include "client/access_flags.h"
#include "client/pem_check.h"
#include "client/read_file.h"
#include "client/secret_file.h"

namespace metasrv::client {
namespace {

// An empty path is an empty text.
std::expected<void, std::string> ReadInto(const std::string& path, std::string* text) {
  if (path.empty()) return {};
  auto read = ReadFile(path);
  if (!read) return std::unexpected("TLS: cannot read " + path + ": " + read.error().message());
  *text = std::move(*read);
  return {};
}

// What AccessFlags::Apply was given. Like the environment, it holds for the whole process.
struct Overrides {
  AccessFlags flags;
  std::optional<std::string> password;
};

Overrides& ProcessOverrides() {
  static Overrides overrides;
  return overrides;
}

}  // namespace

std::expected<void, std::string> AccessFlags::Apply() const {
  if (tls_ca.has_value() != tls_domain.has_value()) {
    return std::unexpected("--grpc-tls-ca-cert and --grpc-tls-domain-name must be set together");
  }
  // An empty name would turn TLS off.
  if (tls_ca == "") return std::unexpected("--grpc-tls-ca-cert must not be empty: name a PEM file");
  Overrides overrides{*this, std::nullopt};
  if (password_file) {
    auto password = ReadSecretFile(*password_file);
    if (!password) {
      return std::unexpected("failed to read gRPC authentication password from " + *password_file + ": " +
                             password.error().message() + "; correct --password-file");
    }
    if (password->empty()) {
      return std::unexpected("gRPC authentication password must not be empty: write it into " + *password_file);
    }
    overrides.password = *std::move(password);
  }
  ProcessOverrides() = std::move(overrides);
  return {};
}

Access Access::OfProcess() {
  Access access;
  const auto take = [](const char* name, std::string* field) {
    if (const char* value = std::getenv(name); value != nullptr) *field = value;
  };
  take("METACTL_USERNAME", &access.user);
  take("METACTL_PASSWORD", &access.password);
  take("METACTL_TLS_CA", &access.tls_ca);
  take("METACTL_TLS_DOMAIN", &access.tls_domain);
  take("METACTL_TLS_CERT", &access.tls_cert);
  take("METACTL_TLS_KEY", &access.tls_key);
  const auto& [flags, password] = ProcessOverrides();
  access.user = flags.user.value_or(access.user);
  access.password = password.value_or(access.password);
  access.tls_ca = flags.tls_ca.value_or(access.tls_ca);
  access.tls_domain = flags.tls_domain.value_or(access.tls_domain);
  return access;
}

std::expected<Access::PemTexts, std::string> Access::Pems() const {
  PemTexts texts;
  for (const auto& [path, text] : {std::pair{&tls_ca, &texts.ca}, {&tls_cert, &texts.cert}, {&tls_key, &texts.key}}) {
    if (auto read = ReadInto(*path, text); !read) return std::unexpected(read.error());
  }
  if (auto usable = CheckPems(*this, texts); !usable) return std::unexpected("TLS: " + usable.error());
  return texts;
}

std::expected<std::shared_ptr<grpc::ChannelCredentials>, std::string> Access::Credentials() const {
  if (tls_ca.empty()) return grpc::InsecureChannelCredentials();
  auto pems = Pems();
  if (!pems) return std::unexpected(pems.error());
  return grpc::SslCredentials({.pem_root_certs = std::move(pems->ca),
                               .pem_private_key = std::move(pems->key),
                               .pem_cert_chain = std::move(pems->cert)});
}

}  // namespace metasrv::client
