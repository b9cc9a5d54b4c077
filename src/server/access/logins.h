#pragma once

#include <cstdint>
#include <expected>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "server/access/digest.h"
#include "server/access/login.h"
#include "server/access/policy.h"

namespace metasrv::server::access {

// The user that a password or a token identifies.
struct Identity {
  std::string_view user;  // points into the Logins object
  Role role = Role::kNone;
  bool is_verified = false;     // the caller gave the correct password
  std::uint64_t issued_ms = 0;  // when the token was issued, in wall-clock time
  Digest account = {};          // changes with the user's password and role

  // Returns whether the token has expired. `issued_ms` may be in the future, because the issuing node's clock may be
  // ahead.
  [[nodiscard]] bool IsOlderThan(std::uint64_t ttl_ms, std::uint64_t now_ms) const {
    return now_ms > issued_ms && now_ms - issued_ms > ttl_ms;
  }
};

// Checks passwords, and issues and verifies tokens (docs/SECURITY.md, "Tokens"). Not thread-safe.
class Logins {
 public:
  // If `logins` is empty, "root" is admitted with any password. Key derivation takes about 0.1 s for each login.
  // It is left out for those that are also among `unchanged`, and InheritKeys must then precede any other call.
  explicit Logins(const std::vector<Login>& logins = {}, const std::vector<Login>& unchanged = {});
  // Takes the keys that were left out from `previous`, which has the logins `unchanged`.
  void InheritKeys(Logins previous);

  // Checks a user name and a password. Errors: the message for the caller.
  [[nodiscard]] std::expected<Identity, std::string> Check(std::string_view user, std::string_view password) const;

  // Returns a token that is valid on every node with the same login and the same `scope`, which is normally the cluster
  // id. Requires: `identity` is from Check.
  [[nodiscard]] std::string IssueToken(const Identity& identity, std::uint64_t scope, std::uint64_t now_ms) const;
  // Returns the identity in a token that was issued for `scope`. Errors: the message for the caller.
  [[nodiscard]] std::expected<Identity, const char*> VerifyToken(std::string_view token, std::uint64_t scope) const;

  // Returns whether `account`, from an Identity of any Logins object, is unchanged in this one.
  [[nodiscard]] bool Has(const Digest& account) const;
  // Returns a digest of each user's password, by user name. Nodes with the same login and password have the same
  // digest. A digest cannot be used to sign a token.
  [[nodiscard]] std::map<std::string, std::string> PasswordDigests() const;

 private:
  struct Account {
    std::string user;
    std::string id;  // identifies the account in its tokens
    Digest password;
    Role role;
    Login::Source source;
    std::optional<Signer> signer;  // unset until InheritKeys
    Digest version;                // Identity::account
  };

  [[nodiscard]] const Account* Find(std::string Account::*field, std::string_view value) const;
  [[nodiscard]] std::string Signature(const Account& account, bool is_verified, std::string_view claims,
                                      std::uint64_t scope) const;

  std::vector<Account> accounts_;
  // Signs the tokens of callers that did not give the correct password. Its key is public, so that such a token does
  // not help to guess passwords offline.
  Signer public_signer_{Digest()};
};

}  // namespace metasrv::server::access
