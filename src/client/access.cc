#include "client/access.h"

#include <absl/strings/escaping.h>

#include <cstdlib>
#include <utility>

#include "client/access_flags.h"
#include "client/read_file.h"
#include "client/secret_file.h"

namespace metasrv::client {
namespace {

// Like the environment, it holds for the whole process.
std::optional<Access>& AppliedAccess() {
  static std::optional<Access> access;
  return access;
}

}  // namespace

std::expected<void, std::string> AccessFlags::Apply(const Access& context) const {
  if (tls_ca.has_value() != tls_domain.has_value()) {
    return std::unexpected("--grpc-tls-ca-cert and --grpc-tls-domain-name must be set together");
  }
  // An empty name would turn TLS off.
  if (tls_ca == "") return std::unexpected("--grpc-tls-ca-cert must not be empty: name a PEM file");
  Access access = context.WithVariables();
  access.user = user.value_or(access.user);
  access.tls_ca = tls_ca.value_or(access.tls_ca);
  access.tls_domain = tls_domain.value_or(access.tls_domain);
  if (password_file) {
    auto password = ReadSecretFile(*password_file);
    if (!password) {
      return std::unexpected("failed to read gRPC authentication password from " + *password_file + ": " +
                             password.error().message() + "; correct --password-file");
    }
    if (password->empty()) {
      return std::unexpected("gRPC authentication password must not be empty: write it into " + *password_file);
    }
    access.password = *std::move(password);
  }
  AppliedAccess() = std::move(access);
  return {};
}

Access Access::OfProcess() { return AppliedAccess().value_or(Access().WithVariables()); }

Access Access::WithVariables() const {
  Access access = *this;
  const auto take = [](const char* name, std::string* field) {
    if (const char* value = std::getenv(name); value != nullptr) *field = value;
  };
  take("METACTL_USERNAME", &access.user);
  take("METACTL_PASSWORD", &access.password);
  take("METACTL_TLS_CA", &access.tls_ca);
  // An empty variable must not turn TLS off, because the password would then be sent in plain text.
  if (access.tls_ca.empty()) access.tls_ca = tls_ca;
  take("METACTL_TLS_DOMAIN", &access.tls_domain);
  take("METACTL_TLS_CERT", &access.tls_cert);
  take("METACTL_TLS_KEY", &access.tls_key);
  return access;
}

std::string Access::BasicAuthorization() const { return "Basic " + absl::Base64Escape(user + ":" + password); }

}  // namespace metasrv::client
