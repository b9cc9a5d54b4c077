#pragma once

#include <expected>
#include <string>

#include "client/access.h"

struct ssl_ctx_st;

namespace metasrv::client {

// The TLS setup that all clients share. Each certificate in the CA file is a trust anchor, even that of an intermediate
// CA.

// The contents of the PEM files that an Access names. A member is empty if its file is not configured.
struct Pems {
  std::string ca;
  std::string cert;
  std::string key;
};
// Reads the PEM files and checks that TLS can use them, because gRPC would only report every server as unreachable.
// Requires: `tls_ca` is set. Errors: which file is unusable, and why.
[[nodiscard]] std::expected<Pems, std::string> ReadPems(const Access& access);

// Configures `context` for HTTPS. It presents the client's certificate, and verifies that the server's certificate is
// for `tls_domain`, or for `host` if that is empty. Without `tls_ca`, the system's CAs are trusted. If this function or
// the verification during the handshake fails, `problem` receives the reason, so it must outlive the connection.
[[nodiscard]] bool ConfigureTls(ssl_ctx_st* context, const Access& access, const std::string& host,
                                std::string* problem);

}  // namespace metasrv::client
