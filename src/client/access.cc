#include "client/access.h"

#include <absl/strings/escaping.h>

#include <cstdlib>
#include <utility>

#include "client/access_flags.h"
#include "client/read_file.h"
#include "client/secret_file.h"

namespace metasrv::client {
namespace {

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

std::string Access::BasicAuthorization() const { return "Basic " + absl::Base64Escape(user + ":" + password); }

}  // namespace metasrv::client
