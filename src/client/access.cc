#include "client/access.h"

#include <absl/strings/escaping.h>

#include <cstdlib>
#include <iostream>
#include <system_error>

#include "client/access_flags.h"
#include "common/result.h"
#include "io/posix/posix_file_system.h"
#include "io/secret_file.h"

namespace metasrv::client {
namespace {

struct PortAccess {
  Access client_port;
  Access admin_port;
};

// Like the environment, it holds for the whole process.
std::optional<PortAccess>& AppliedAccess() {
  static std::optional<PortAccess> access;
  return access;
}

// `setting` names where `path` comes from.
std::expected<std::string, std::string> ReadPassword(const std::string& path, const std::string& setting) {
  const auto bytes = io::ReadSecretFile(io::PosixFileSystem(), path);
  if (!bytes) {
    return std::unexpected("failed to read gRPC authentication password from " + path + ": " +
                           std::generic_category().message(bytes.error().code) + "; correct " + setting);
  }
  auto password = io::ParseSecret(*bytes);
  if (!password) return std::unexpected("the password file " + path + ": " + password.error());
  if (password->empty())
    return std::unexpected("gRPC authentication password must not be empty: write it into " + path);
  return password;
}

}  // namespace

std::expected<void, std::string> AccessFlags::Apply(const Context& context) const {
  if (tls_ca.has_value() != tls_domain.has_value()) {
    return std::unexpected("--grpc-tls-ca-cert and --grpc-tls-domain-name must be set together");
  }
  // An empty name would turn TLS off.
  if (tls_ca == "") return std::unexpected("--grpc-tls-ca-cert must not be empty: name a PEM file");
  std::optional<std::string> password;
  if (password_file) {
    ASSIGN_OR_RETURN(password, ReadPassword(*password_file, "--password-file"));
  } else if (!context.password_file.empty() && std::getenv("METACTL_PASSWORD") == nullptr) {
    ASSIGN_OR_RETURN(password, ReadPassword(context.password_file, "`password_file` in the context " + context.file));
  }
  const auto with_flags = [&](const Access& of_context) {
    Access access = of_context.WithVariables();
    access.user = user.value_or(access.user);
    access.password = password.value_or(access.password);
    access.tls_ca = tls_ca.value_or(access.tls_ca);
    access.tls_domain = tls_domain.value_or(access.tls_domain);
    return access;
  };
  AppliedAccess() = {with_flags(context.access), with_flags(context.admin_access.value_or(context.access))};
  return {};
}

Access Access::OfProcess() { return AppliedAccess() ? AppliedAccess()->client_port : Access().WithVariables(); }

Access Access::OfAdminPort() { return AppliedAccess() ? AppliedAccess()->admin_port : Access().WithVariables(); }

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
