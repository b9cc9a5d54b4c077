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

  // Adds the flags to the CLI11 application `app`. This object must outlive `app`.
  template <class App>
  void DeclareOn(App& app) {
    app.add_option("--user", user, "User to log in as [env: METACTL_USERNAME] [default: root]");
    app.add_option("--password-file", password_file, "File with the password [env: METACTL_PASSWORD, the password]");
    app.add_option("--grpc-tls-ca-cert", tls_ca, "PEM file of the CAs to trust [env: METACTL_TLS_CA]");
    app.add_option("--grpc-tls-domain-name", tls_domain, "Name in the node's certificate [env: METACTL_TLS_DOMAIN]");
  }

  // Sets what Access::OfProcess returns from the flags, the environment variables and `context`, in this order of
  // precedence. Requires: no other thread calls Access::OfProcess. Errors: a message for the operator.
  [[nodiscard]] std::expected<void, std::string> Apply(const Context& context = {}) const;
};

}  // namespace metasrv::client
