#include "server/access/admin_tokens.h"

#include "common/parse.h"

namespace metasrv::server::access {

AdminTokens::AdminTokens(const std::vector<AdminToken>& tokens) {
  for (const AdminToken& token : tokens) tokens_.emplace_back(token.name, Digest(token.secret));
}

std::optional<std::string> AdminTokens::NameOf(std::string_view secret) const {
  const Digest given(secret);
  std::optional<std::string> found;
  for (const auto& [name, digest] : tokens_) {
    if (digest == given) found = name;
  }
  return found;
}

std::optional<std::string> AdminTokens::NameInHeader(std::string_view authorization) const {
  const std::size_t space = authorization.find(' ');
  if (space == std::string_view::npos || Lowercase(authorization.substr(0, space)) != "bearer") return std::nullopt;
  return NameOf(TrimSpace(authorization.substr(space)));
}

}  // namespace metasrv::server::access
