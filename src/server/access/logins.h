#pragma once

#include <cstdint>
#include <expected>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "server/access/digest.h"
#include "server/access/login.h"
#include "server/access/policy.h"

namespace metasrv::server::access {

// A user that a password or a token has named.
struct Identity {
  std::string_view user;  // lives as long as the Logins
  Role role = Role::kNone;
  bool is_verified = false;     // the password was checked and right
  std::uint64_t issued_ms = 0;  // of its token

  // The clock of the node that has issued the token may be ahead.
  [[nodiscard]] bool IsOlderThan(std::uint64_t ttl_ms, std::uint64_t now_ms) const {
    return now_ms > issued_ms && now_ms - issued_ms > ttl_ms;
  }
};

// Checks passwords, and issues and verifies tokens (docs/SECURITY.md, "Tokens"). Not thread-safe.
class Logins {
 public:
  // Without logins, "root" is admitted with any password. Takes a tenth of a second for each login.
  explicit Logins(const std::vector<Login>& logins = {});

  // Errors: the text for the caller.
  [[nodiscard]] std::expected<Identity, std::string> Check(std::string_view user, std::string_view password) const;

  // A token holds on every node that has the same login and the same `scope`. Requires: `identity` is from Check.
  [[nodiscard]] std::string IssueToken(const Identity& identity, std::uint64_t scope, std::uint64_t now_ms) const;
  // Errors: the text for the caller.
  [[nodiscard]] std::expected<Identity, const char*> VerifyToken(std::string_view token, std::uint64_t scope) const;

  // By user. Nodes with the same login and password have the same digest. It cannot sign a token.
  [[nodiscard]] std::map<std::string, std::string> PasswordDigests() const;

 private:
  struct Account {
    std::string user;
    std::string id;  // names the account in its tokens
    Digest password;
    Digest alternate_password;  // the same, unless the login has one
    Role role;
    Login::Source source;
    Signer signer;
  };

  [[nodiscard]] const Account* Find(std::string Account::*field, std::string_view value) const;
  [[nodiscard]] std::string Signature(const Account& account, bool is_verified, std::string_view claims,
                                      std::uint64_t scope) const;

  std::vector<Account> accounts_;
  // Signs the tokens of callers that gave no right password: theirs must not let them try passwords.
  const Signer public_signer_{Digest()};
};

}  // namespace metasrv::server::access
