#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "server/access/digest.h"

namespace metasrv::server::access {

// A bearer token of the admin port as the operator has configured it.
struct AdminToken {
  std::string name;  // stands for the token in logs and metrics
  std::string secret;

  friend bool operator==(const AdminToken&, const AdminToken&) = default;
};

// The bearer tokens that the admin port accepts (docs/SECURITY.md, "Admin tokens").
class AdminTokens {
 public:
  explicit AdminTokens(const std::vector<AdminToken>& tokens = {});

  // Returns the name of the token `secret`. The comparison takes the same time for every token.
  [[nodiscard]] std::optional<std::string> NameOf(std::string_view secret) const;
  // Returns the name of the token in `authorization`, the value of that HTTP header.
  [[nodiscard]] std::optional<std::string> NameInHeader(std::string_view authorization) const;

 private:
  std::vector<std::pair<std::string, Digest>> tokens_;  // each name, and the digest of its secret
};

}  // namespace metasrv::server::access
