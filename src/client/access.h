#pragma once

#include <string>

namespace metasrv::client {

// How the tool identifies itself to a node's ports and whom it trusts. Comes from the environment, so that no password
// stands in a list of processes: METACTL_USERNAME, METACTL_PASSWORD, and for TLS METACTL_TLS_CA, METACTL_TLS_DOMAIN,
// METACTL_TLS_CERT and METACTL_TLS_KEY.
struct Access {
  std::string user = "root";
  std::string password = {};
  std::string tls_ca = {};      // PEM file of the authorities to trust; empty: no TLS
  std::string tls_domain = {};  // the name in the server's certificate, when it is not that of the address
  std::string tls_cert = {};    // PEM files to show to the server
  std::string tls_key = {};
  std::string admin_token = {};  // the bearer token of every request to an admin port; empty: none
  bool admin_needs_tls = false;  // an admin port is called with TLS, whatever its address begins with

  // This, with what the variables override.
  [[nodiscard]] Access WithVariables() const;
  // What AccessFlags::Apply has made; before that, from the variables.
  [[nodiscard]] static Access OfProcess();
  // As OfProcess, for admin ports. A node's configuration can give those other TLS settings.
  [[nodiscard]] static Access OfAdminPort();
  // The value of an `authorization` header.
  [[nodiscard]] std::string BasicAuthorization() const;
};

}  // namespace metasrv::client
