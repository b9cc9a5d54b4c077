#include "ctl/online/sizes/tally.h"

#include <algorithm>
#include <functional>
#include <ranges>

#include "sm/cascade_keys.h"

namespace metasrv::ctl {
namespace {

// Clients choose the prefixes outside Databend's key spaces, so their number has no other limit.
constexpr std::size_t kForeignPrefixesMax = 1'000;

// Rows by tenant and name.
class SizeRows {
 public:
  void Add(const std::string& tenant, const std::string& name, const SizeRow& part) {
    SizeRow& row = rows_.try_emplace({tenant, name}, SizeRow{tenant, name}).first->second;
    row.live += part.live;
    row.dropped += part.dropped;
    row.copied_files += part.copied_files;
    row.other += part.other;
    row.dropped_tables += part.dropped_tables;
  }

  [[nodiscard]] std::vector<SizeRow> Sorted() const {
    const auto values = std::views::values(rows_);
    std::vector<SizeRow> rows(values.begin(), values.end());
    std::ranges::stable_sort(rows, std::greater(), [](const SizeRow& row) { return row.total().bytes; });
    return rows;
  }

 private:
  std::map<std::pair<std::string, std::string>, SizeRow> rows_;
};

}  // namespace

void SizeTally::Add(std::string_view key, std::string_view value) {
  const Size size{1, key.size() + value.size()};
  // A link counts for the tenant and the database of its target.
  if (const auto link = sm::ParseLinkKey(key))
    return AddToPrefix(key, PlaceOf(DatabendKey::Parse(link->target)), false, size);
  const auto parsed = DatabendKey::Parse(key);
  if (!parsed) return AddToPrefix(key, {}, true, size);
  names_.Add(key, value);
  const KeySpace& space = *parsed->space;
  if (space.value == kIdValue && space.target == kTableKind) named_tables_.emplace(value);
  if (space.value == kIdValue && space.target == kDatabaseKind) named_databases_.emplace(value);
  const ObjectRef* const subject = SubjectOf(*parsed);
  if (subject == nullptr || subject->kind != kTableKind) return AddToPrefix(key, PlaceOf(parsed), false, size);
  if (subject->is_id) {
    Table& table = tables_[subject->segment];
    (space.value == "TableCopiedFileInfo" ? table.copied_files : table.own) += size;
  } else {
    table_names_[{parsed->objects.front().segment, UnescapeSegment(subject->segment)}] += size;
  }
}

SizeTally::Place SizeTally::PlaceOf(const std::optional<DatabendKey>& key) {
  Place place;
  if (!key) return place;
  place.tenant = UnescapeSegment(key->tenant.value_or(""));
  const ObjectRef* const subject = SubjectOf(*key);
  if (subject == nullptr) return place;
  // A table's name follows the id of its database.
  const ObjectRef& object = subject->is_id ? *subject : key->objects.front();
  if (object.is_id && object.kind == kDatabaseKind) place.database_id = object.segment;
  if (object.is_id && object.kind == kTableKind) place.table_id = object.segment;
  return place;
}

void SizeTally::AddToPrefix(std::string_view key, Place place, bool is_foreign, Size size) {
  const std::size_t slash = key.find('/');
  place.prefix = slash == key.npos ? "(keys without a slash)" : key.substr(0, slash + 1);
  if (is_foreign && !prefixes_.contains(place)) {
    if (foreign_prefixes_ == kForeignPrefixesMax) {
      place.prefix = "(further prefixes)";
    } else {
      ++foreign_prefixes_;
    }
  }
  prefixes_[place] += size;
}

Sizes SizeTally::Result() const {
  SizeRows all;
  SizeRows tables;
  SizeRows prefixes;
  SizeRows databases;
  SizeRows tenants;
  const auto add = [&](SizeRows& rows, const ObjectName& place, const std::string& name, const SizeRow& part) {
    rows.Add(place.tenant, name, part);
    if (!place.database.empty()) databases.Add(place.tenant, place.database, part);
    tenants.Add(place.tenant, "", part);
    all.Add("", "", part);
  };
  for (const auto& [id, table] : tables_) {
    const ObjectName name = names_.Table(id).value_or(ObjectName{kTableKind, {}, {}, "(id " + id + ")"});
    const bool is_in_dropped_database = !name.database.empty() && !named_databases_.contains(names_.DatabaseIdOf(id));
    const bool is_live = named_tables_.contains(id) && !is_in_dropped_database;
    SizeRow part{.copied_files = table.copied_files, .dropped_tables = is_live ? 0U : 1U};
    (is_live ? part.live : part.dropped) = table.own;
    add(tables, name, name.FullName(), part);
  }
  for (const auto& [place, size] : table_names_) {
    const ObjectName name = names_.Table(place.first, place.second);
    add(tables, name, name.FullName(), {.other = size});
  }
  for (const auto& [place, size] : prefixes_) {
    const ObjectName database =
        names_.Database(place.table_id.empty() ? place.database_id : names_.DatabaseIdOf(place.table_id))
            .value_or(ObjectName{{}, place.tenant});
    add(prefixes, {{}, database.tenant, database.name}, place.prefix, {.other = size});
  }
  const std::vector<SizeRow> sum = all.Sorted();
  return {sum.empty() ? SizeRow() : sum.front(), tables.Sorted(), prefixes.Sorted(), databases.Sorted(),
          tenants.Sorted()};
}

}  // namespace metasrv::ctl
