#pragma once

#include <expected>
#include <string>

#include "client/access.h"

struct ssl_ctx_st;

namespace metasrv::client {

// TLS of every client. Each certificate in the CA file is a trust anchor, also that of an intermediate CA.

// The contents of the files of an Access; empty for a file that is not named.
struct Pems {
  std::string ca;
  std::string cert;
  std::string key;
};
// Also checks that TLS can use them, because gRPC would only report every server as unreachable.
// Requires: `tls_ca` is named. Errors: what is wrong with which file.
[[nodiscard]] std::expected<Pems, std::string> ReadPems(const Access& access);

// For HTTPS: makes `context` verify that the server is `tls_domain`, or else `host`, and present the client's
// certificate. Without `tls_ca` the system's CAs are trusted. After a failure, here or in the handshake's verification,
// `problem` has the reason; it outlives the connection.
[[nodiscard]] bool ConfigureTls(ssl_ctx_st* context, const Access& access, const std::string& host,
                                std::string* problem);

}  // namespace metasrv::client
