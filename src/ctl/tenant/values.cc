#include "ctl/tenant/values.h"

#include <algorithm>
#include <array>

#include "common/parse.h"
#include "ctl/tenant/keys.h"
#include "ctl/values/stored_value.h"

namespace metasrv::ctl {
namespace {

enum class KeyValueKind : std::uint8_t { kNumber, kIds, kIndex, kUser, kRole };

// A form of key whose value refers to other records: its first segment, its number of segments, and the kind of value.
struct KeyPattern {
  std::string_view first;
  std::size_t segments;
  KeyValueKind value_kind;
  bool has_more = false;  // further segments may follow
};

constexpr auto kKeyPatterns = std::to_array<KeyPattern>({
    {"__fd_database", 3, KeyValueKind::kNumber},
    {"__fd_db_id_list", 3, KeyValueKind::kIds},
    {"__fd_table", 3, KeyValueKind::kNumber},
    {"__fd_table_id_list", 3, KeyValueKind::kIds},
    {"__fd_index_by_id", 2, KeyValueKind::kIndex},
    {"__fd_index", 3, KeyValueKind::kNumber},
    {"__fd_datamask", 3, KeyValueKind::kNumber},
    {"__fd_datamask_id_list", 3, KeyValueKind::kIds},
    {"__fd_row_access_policy", 3, KeyValueKind::kNumber},
    {"__fd_catalog", 3, KeyValueKind::kNumber},
    {"__fd_procedure", 3, KeyValueKind::kNumber, true},
    {"__fd_background_job", 3, KeyValueKind::kNumber},
    {"__fd_share", 3, KeyValueKind::kNumber},
    {"__fd_dictionaries", 4, KeyValueKind::kNumber},
    {"__fd_users", 3, KeyValueKind::kUser},
    {"__fd_roles", 3, KeyValueKind::kRole},
});

TenantValue NumberOf(std::string_view value) {
  if (const auto number = ParseNumber(value)) return {.ids = {*number}};
  return {.error = "is no number"};
}

TenantValue GrantsIn(std::string_view value, int field) {
  auto grants = ReadGrants(value, field);
  if (!grants) return {.error = grants.error()};
  return {.grants = std::make_shared<const Grants>(*std::move(grants))};
}

TenantValue IdsIn(std::string_view value, bool is_list) {
  const auto message = ReadStoredValue(value);
  const auto version = message ? CheckVersion(*message) : std::unexpected(message.error());
  if (!version) return {.error = version.error()};
  return {.ids = is_list ? message->Numbers(1) : std::vector<std::uint64_t>{message->Number(1)}};
}

const KeyPattern* FindKeyPattern(std::string_view key) {
  const std::vector<std::string_view> segments = SegmentsOf(key);
  const auto pattern = std::ranges::find_if(kKeyPatterns, [&](const KeyPattern& known) {
    const bool fits = segments.size() == known.segments || (known.has_more && segments.size() > known.segments);
    return known.first == segments.front() && fits;
  });
  return pattern == kKeyPatterns.end() ? nullptr : &*pattern;
}

}  // namespace

bool HasTenantValue(std::string_view key) { return FindKeyPattern(key) != nullptr; }

TenantValue ReadTenantValue(std::string_view key, std::string_view value) {
  const KeyPattern* const pattern = FindKeyPattern(key);
  if (pattern == nullptr) return {};
  switch (pattern->value_kind) {
    case KeyValueKind::kNumber: return NumberOf(value);
    case KeyValueKind::kIds: return IdsIn(value, true);
    case KeyValueKind::kIndex: return IdsIn(value, false);
    case KeyValueKind::kUser: return GrantsIn(value, kGrantsOfUser);
    case KeyValueKind::kRole: return GrantsIn(value, kGrantsOfRole);
  }
  return {};
}

}  // namespace metasrv::ctl
