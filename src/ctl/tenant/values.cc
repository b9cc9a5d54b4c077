#include "ctl/tenant/values.h"

#include <algorithm>
#include <array>

#include "common/parse.h"
#include "ctl/tenant/keys.h"
#include "ctl/values/stored_value.h"

namespace metasrv::ctl {
namespace {

enum class Holds : std::uint8_t { kNumber, kIds, kIndex, kUser, kRole };

struct Shape {
  std::string_view first;
  std::size_t segments;
  Holds holds;
  bool has_more = false;  // further segments may follow
};

constexpr auto kShapes = std::to_array<Shape>({
    {"__fd_database", 3, Holds::kNumber},
    {"__fd_db_id_list", 3, Holds::kIds},
    {"__fd_table", 3, Holds::kNumber},
    {"__fd_table_id_list", 3, Holds::kIds},
    {"__fd_index_by_id", 2, Holds::kIndex},
    {"__fd_index", 3, Holds::kNumber},
    {"__fd_datamask", 3, Holds::kNumber},
    {"__fd_datamask_id_list", 3, Holds::kIds},
    {"__fd_row_access_policy", 3, Holds::kNumber},
    {"__fd_catalog", 3, Holds::kNumber},
    {"__fd_procedure", 3, Holds::kNumber, true},
    {"__fd_background_job", 3, Holds::kNumber},
    {"__fd_share", 3, Holds::kNumber},
    {"__fd_dictionaries", 4, Holds::kNumber},
    {"__fd_users", 3, Holds::kUser},
    {"__fd_roles", 3, Holds::kRole},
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

const Shape* ShapeOf(std::string_view key) {
  const std::vector<std::string_view> segments = SegmentsOf(key);
  const auto shape = std::ranges::find_if(kShapes, [&](const Shape& known) {
    const bool fits = segments.size() == known.segments || (known.has_more && segments.size() > known.segments);
    return known.first == segments.front() && fits;
  });
  return shape == kShapes.end() ? nullptr : &*shape;
}

}  // namespace

bool HasTenantValue(std::string_view key) { return ShapeOf(key) != nullptr; }

TenantValue ReadTenantValue(std::string_view key, std::string_view value) {
  const Shape* const shape = ShapeOf(key);
  if (shape == nullptr) return {};
  switch (shape->holds) {
    case Holds::kNumber: return NumberOf(value);
    case Holds::kIds: return IdsIn(value, true);
    case Holds::kIndex: return IdsIn(value, false);
    case Holds::kUser: return GrantsIn(value, kGrantsOfUser);
    case Holds::kRole: return GrantsIn(value, kGrantsOfRole);
  }
  return {};
}

}  // namespace metasrv::ctl
