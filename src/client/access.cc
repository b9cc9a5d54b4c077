#include "client/access.h"

#include <absl/strings/ascii.h>
#include <absl/strings/escaping.h>

#include <algorithm>
#include <cstdlib>
#include <iostream>
#include <system_error>

#include "client/access_flags.h"
#include "client/tls.h"
#include "common/result.h"
#include "io/real/posix/posix_file_system.h"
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

std::expected<std::string, std::string> ReadAdminToken(const std::string& path) {
  const std::string failed = "failed to read admin API token from \"" + path + "\": ";
  auto token = io::ReadTextFile(io::PosixFileSystem(), path);
  if (!token) return std::unexpected(failed + token.error());
  if (token->ends_with('\n')) token->resize(token->size() - (token->ends_with("\r\n") ? 2 : 1));
  if (token->empty()) return std::unexpected("admin API token must not be empty: write it into " + path);
  // A line end within the token would end the HTTP header that carries it.
  if (std::ranges::any_of(*token, absl::ascii_iscntrl))
    return std::unexpected(failed + "the file has a second line or a control character");
  return token;
}

// Returns `access` with the settings that only the admin port has. The flags win over the context.
std::expected<Access, std::string> WithAdminSettings(Access access, const AccessFlags& flags, const Context& context) {
  if (const std::string file = flags.admin_token_file.value_or(context.admin_token_file); !file.empty()) {
    ASSIGN_OR_RETURN(access.admin_token, ReadAdminToken(file));
  }
  const std::string ca = flags.admin_tls_ca.value_or(context.admin_tls_ca);
  if (ca.empty()) return access;
  if (const auto pems = ReadPems({.tls_ca = ca}); !pems)
    return std::unexpected("failed to read admin TLS CA certificate from \"" + ca + "\": " + pems.error());
  access.tls_ca = ca;
  access.tls_domain = flags.admin_tls_domain.value_or(context.admin_tls_domain);
  access.admin_needs_tls = true;
  return access;
}

}  // namespace

std::expected<void, std::string> AccessFlags::CheckAdminFlags() const {
  if (admin_token_file) RETURN_IF_ERROR(ReadAdminToken(*admin_token_file));
  if (admin_tls_ca.has_value() != admin_tls_domain.has_value())
    return std::unexpected("--admin-tls-ca-cert and --admin-tls-domain-name must be set together");
  if (admin_tls_ca == "") return std::unexpected("admin TLS CA certificate path must not be empty");
  if (admin_tls_domain == "") return std::unexpected("admin TLS domain name must not be empty");
  return {};
}

std::expected<void, std::string> AccessFlags::Apply(const Context& context) const {
  RETURN_IF_ERROR(CheckAdminFlags());
  if (tls_ca.has_value() != tls_domain.has_value()) {
    return std::unexpected("--grpc-tls-ca-cert and --grpc-tls-domain-name must be set together");
  }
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
  ASSIGN_OR_RETURN(const Access admin_port,
                   WithAdminSettings(with_flags(context.admin_access.value_or(context.access)), *this, context));
  AppliedAccess() = {with_flags(context.access), admin_port};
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
