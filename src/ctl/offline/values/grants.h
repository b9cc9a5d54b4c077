#pragma once

#include <cstdint>
#include <expected>
#include <set>
#include <string>
#include <string_view>
#include <vector>

namespace metasrv::ctl {

// The privileges that a Databend user or role has on one object (metactl.md §6.7).
struct Grant {
  std::string_view object;         // the kind of object, such as "DatabaseById"
  std::vector<std::string> names;  // the catalog, database and table, or the object's own name
  std::vector<std::uint64_t> ids;
  std::uint64_t privileges = 0;
};

struct Grants {
  std::vector<Grant> entries;
  std::set<std::string> roles;
  std::vector<std::string> undecoded;  // a description of each part that cannot be read
};

// Reads the grants from a stored user or role. `field` is their protobuf field: kGrantsOfUser or kGrantsOfRole. Very
// old records are JSON instead. Errors: the value is neither protobuf nor JSON.
[[nodiscard]] std::expected<Grants, std::string> ReadGrants(std::string_view value, int field);
inline constexpr int kGrantsOfUser = 4;
inline constexpr int kGrantsOfRole = 2;

// Parses a serialized UserGrantSet message.
[[nodiscard]] Grants GrantsOf(std::string_view message);
// `get --decode` shows privileges as bits, like upstream's tool.
enum class Privileges : std::uint8_t { kAsBits, kByName };
[[nodiscard]] std::string GrantsText(const Grants& grants, Privileges privileges = Privileges::kAsBits);

}  // namespace metasrv::ctl
