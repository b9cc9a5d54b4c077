#include "server/access/logins.h"

#include <fmt/format.h>
#include <algorithm>
#include <charconv>
#include <utility>

#include "common/check.h"
#include "common/hex.h"

namespace metasrv::server::access {
namespace {

constexpr const char* kDefaultUser = "root";
// Without logins there is nothing to authenticate, and every node of every release issues this fixed token.
constexpr std::string_view kOpenToken = "no-login-is-configured";
constexpr const char* kForeignToken = "token verify failed: it was not issued for a login of this node in this cluster";

// A token is text with four parts: the account's id, 'v' or 'u' for a verified or an unverified password, the time of
// issue in decimal, and a signature over these three parts and the scope.
constexpr std::size_t kIdChars = 16;
constexpr std::size_t kSignatureChars = 32;
constexpr std::size_t kTimeOffset = kIdChars + 1;

std::string Hex(const Digest& digest, std::size_t chars) { return HexOf(digest.bytes().substr(0, chars / 2)); }

}  // namespace

Logins::Logins(const std::vector<Login>& logins, const std::vector<Login>& unchanged) {
  for (const Login& login : logins) {
    std::optional<Signer> signer;
    // The salt must not change, because all members derive the same key, and keys of another salt have been handed out
    // as tokens.
    if (!std::ranges::contains(unchanged, login)) {
      signer = Signer::FromPassword(login.password, "databend-meta signing key of " + login.user);
    }
    accounts_.push_back(
        {login.user, Hex(Digest(login.user), kIdChars), Digest(login.password), login.role(), login.source,
         std::move(signer),
         Digest(fmt::format("{:?} {:?} {}", login.user, login.password, std::to_underlying(login.role())))});
  }
}

void Logins::InheritKeys(Logins previous) {
  for (Account& account : accounts_) {
    if (account.signer) continue;
    const auto same = std::ranges::find(previous.accounts_, account.version, &Account::version);
    CHECK(same != previous.accounts_.end());
    account.signer = std::move(same->signer);
  }
}

const Logins::Account* Logins::Find(std::string Account::*field, std::string_view value) const {
  const auto found = std::ranges::find(accounts_, value, field);
  return found == accounts_.end() ? nullptr : &*found;
}

std::expected<Identity, std::string> Logins::Check(std::string_view user, std::string_view password) const {
  if (accounts_.empty() && user == kDefaultUser) return Identity{kDefaultUser, Role::kReadWrite};
  const Account* const account = Find(&Account::user, user);
  if (account == nullptr) return std::unexpected("Unknown user: " + std::string(user));
  const bool is_right = Digest(password) == account->password;
  if (is_right || account->source == Login::Source::kLenientTable) {
    return Identity{account->user, account->role, is_right};
  }
  if (account->source == Login::Source::kStrictTable) return std::unexpected("Invalid password");
  return std::unexpected("Wrong password of user: " + account->user);
}

std::string Logins::Signature(const Account& account, bool is_verified, std::string_view claims,
                              std::uint64_t scope) const {
  const Signer& signer = is_verified ? account.signer.value() : public_signer_;
  return Hex(signer.Sign(std::string(claims).append(" ").append(std::to_string(scope))), kSignatureChars);
}

std::string Logins::IssueToken(const Identity& identity, std::uint64_t scope, std::uint64_t now_ms) const {
  if (accounts_.empty()) return std::string(kOpenToken);
  const Account* const account = Find(&Account::user, identity.user);
  CHECK(account != nullptr);
  const std::string claims = account->id + (identity.is_verified ? 'v' : 'u') + std::to_string(now_ms);
  return claims + Signature(*account, identity.is_verified, claims, scope);
}

std::expected<Identity, const char*> Logins::VerifyToken(std::string_view token, std::uint64_t scope) const {
  if (accounts_.empty() && token == kOpenToken) return Identity{kDefaultUser, Role::kReadWrite};
  if (token.size() <= kTimeOffset + kSignatureChars) return std::unexpected(kForeignToken);
  const std::string_view claims = token.substr(0, token.size() - kSignatureChars);
  const Account* const account = Find(&Account::id, claims.substr(0, kIdChars));
  const bool is_verified = claims[kIdChars] == 'v';
  if (account == nullptr || (!is_verified && account->source != Login::Source::kLenientTable) ||
      !EqualInConstantTime(token.substr(claims.size()), Signature(*account, is_verified, claims, scope))) {
    return std::unexpected(kForeignToken);
  }
  std::uint64_t issued_ms = 0;
  std::from_chars(claims.data() + kTimeOffset, claims.data() + claims.size(), issued_ms);
  return Identity{account->user, account->role, is_verified, issued_ms, account->version};
}

bool Logins::Has(const Digest& account) const { return std::ranges::count(accounts_, account, &Account::version) > 0; }

std::map<std::string, std::string> Logins::PasswordDigests() const {
  std::map<std::string, std::string> digests;
  for (const Account& account : accounts_)
    digests[account.user] = Hex(account.signer.value().Sign("password digest"), kIdChars);
  return digests;
}

}  // namespace metasrv::server::access
