#pragma once

#include <cstdint>
#include <expected>
#include <set>
#include <string>
#include <string_view>
#include <vector>

namespace metasrv::ctl {

// What Databend's users and roles may do (metactl.md §4.15).
struct Grant {
  std::string_view object;         // "DatabaseById" and so on
  std::vector<std::string> names;  // of catalog, database, table, or of the object itself
  std::vector<std::uint64_t> ids;
  std::uint64_t privileges = 0;
};

struct Grants {
  std::vector<Grant> entries;
  std::set<std::string> roles;
};

// Of a stored user or role; `field` is where its message has them. Very old ones are JSON. Errors: it is neither.
[[nodiscard]] std::expected<Grants, std::string> ReadGrants(std::string_view value, int field);
inline constexpr int kGrantsOfUser = 4;
inline constexpr int kGrantsOfRole = 2;

// Of the message that those have in that field; what can not be read grants nothing.
[[nodiscard]] Grants GrantsOf(std::string_view message);
[[nodiscard]] std::string GrantsText(const Grants& grants);

}  // namespace metasrv::ctl
