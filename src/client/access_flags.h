#pragma once

#include <expected>
#include <optional>
#include <string>

#include "client/context.h"

namespace metasrv::client {

// The command-line flags for a tool's login and TLS settings. They override the environment variables (access.h).
struct AccessFlags {
  std::optional<std::string> user;
  std::optional<std::string> password_file;
  std::optional<std::string> tls_ca;
  std::optional<std::string> tls_domain;
  std::optional<std::string> admin_token_file;
  std::optional<std::string> admin_tls_ca;
  std::optional<std::string> admin_tls_domain;

  // Adds the flags of the client port to the CLI11 application `app`. This object must outlive `app`.
  template <class App>
  void DeclareOn(App& app) {
    app.add_option("--user", user, "User to log in as [env: METACTL_USERNAME] [default: root]");
    app.add_option("--password-file", password_file, "File with the password [env: METACTL_PASSWORD, the password]");
    app.add_option("--grpc-tls-ca-cert", tls_ca, "PEM file of the CAs to trust [env: METACTL_TLS_CA]");
    app.add_option("--grpc-tls-domain-name", tls_domain, "Name in the node's certificate [env: METACTL_TLS_DOMAIN]");
  }

  // Like DeclareOn, for the flags of the admin port.
  template <class App>
  void DeclareAdminOn(App& app) {
    app.add_option("--admin-token-file", admin_token_file, "File with the bearer token for the admin port");
    app.add_option("--admin-tls-ca-cert", admin_tls_ca, "PEM file of the CAs to trust on the admin port; turns TLS on");
    app.add_option("--admin-tls-domain-name", admin_tls_domain, "Name in the admin port's certificate");
  }

  // Checks the flags of the admin port, as upstream's tool does before every command. Apply includes this check.
  [[nodiscard]] std::expected<void, std::string> CheckAdminFlags() const;
  // Sets what Access::OfProcess returns from the flags, the environment variables and `context`, in this order of
  // precedence. Requires: no other thread calls Access::OfProcess. Errors: a message for the operator.
  [[nodiscard]] std::expected<void, std::string> Apply(const Context& context = {}) const;
};

}  // namespace metasrv::client
