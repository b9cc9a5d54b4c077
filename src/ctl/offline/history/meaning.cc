#include "ctl/offline/history/meaning.h"

#include <absl/strings/ascii.h>

#include <algorithm>
#include <bit>
#include <ranges>
#include <vector>

#include "ctl/offline/catalog/references.h"
#include "ctl/offline/catalog/table_record.h"
#include "ctl/offline/history/databend_rules.h"
#include "ctl/offline/values/details.h"
#include "ctl/offline/values/grants.h"

namespace metasrv::ctl {
namespace {

using Action = Meaning::Action;
using FieldChanges = std::vector<FieldChange>;

std::string Upper(std::string_view kind) { return absl::AsciiStrToUpper(std::string(kind)); }

bool HasField(const FieldChanges& fields, std::string_view name) {
  return std::ranges::contains(fields, name, &FieldChange::name);
}

Meaning OfDefinition(const std::string& kind, const FieldChanges& fields) {
  constexpr std::string_view kColumn = "schema.";
  std::string dropped;
  std::string added;
  std::string modified;
  for (const FieldChange& field : fields) {
    if (!field.name.starts_with(kColumn)) continue;
    std::string& list = !field.after ? dropped : !field.before ? added : modified;
    list += (list.empty() ? " " : ", ") + field.name.substr(kColumn.size());
  }
  const std::string alter = "ALTER " + kind;
  if (!dropped.empty() && !added.empty())
    return {Action::kAlter, alter + " RENAME COLUMN" + dropped + " TO" + added, true};
  if (!dropped.empty()) return {Action::kAlter, alter + " DROP COLUMN" + dropped, true};
  if (!added.empty()) return {Action::kAlter, alter + " ADD COLUMN" + added};
  if (!modified.empty()) return {Action::kAlter, alter + " MODIFY COLUMN" + modified};
  // A schema changes as a whole only if its columns cannot be decoded.
  return {Action::kAlter, alter, HasField(fields, "schema")};
}

Meaning OfTableUpdate(const TableRecord& before, const TableRecord& after, const Meaning& definition) {
  if (definition.may_remove) return definition;
  switch (WriteBetween(before, after)) {
    case TableWrite::kDefinition: return definition;
    case TableWrite::kAppend: return {Action::kInsert, "INSERT"};
    case TableWrite::kOverwrite: return {Action::kChangeRows, "INSERT OVERWRITE", true};
    case TableWrite::kRewrite: return {Action::kChangeRows, "UPDATE"};
    case TableWrite::kCompaction: return {Action::kCompact, "UPDATE or OPTIMIZE"};
    case TableWrite::kDeletion: break;
  }
  return after.rows == 0 ? Meaning{Action::kEmpty, "DELETE or TRUNCATE", true}
                         : Meaning{Action::kChangeRows, "DELETE", true};
}

std::size_t CountGrants(const meta::SeqV& record, std::string_view kind) {
  const Grants grants = ReadGrants(record.data(), kind == kUserKind ? kGrantsOfUser : kGrantsOfRole).value_or(Grants());
  std::size_t count = grants.roles.size() + grants.undecoded.size();
  for (const Grant& grant : grants.entries) count += static_cast<std::size_t>(std::popcount(grant.privileges));
  return count;
}

// `change` is that of the main record of an object of this kind.
Meaning OfObject(const KeyChange& change, std::string_view kind) {
  const auto before = kind == kTableKind ? TableRecord::Of(change.before.get()) : std::nullopt;
  const auto after = kind == kTableKind ? TableRecord::Of(change.after.get()) : std::nullopt;
  const std::string word = (before && before->is_view) || (after && after->is_view) ? "VIEW" : Upper(kind);
  if (change.before == nullptr) return {Action::kCreate, "CREATE " + word};
  const bool was_dropped = !DropTimeOf(change.key, change.before->data()).empty();
  if (change.after == nullptr) return {Action::kDrop, (was_dropped ? "VACUUM DROP " : "DROP ") + word, true};
  if (was_dropped == DropTimeOf(change.key, change.after->data()).empty())
    return was_dropped ? Meaning{Action::kUndrop, "UNDROP " + word} : Meaning{Action::kDrop, "DROP " + word, true};
  const auto fields = ChangedFields(change.key, change.before->data(), change.after->data());
  if (!fields) return {Action::kAlter, "ALTER " + word, true};
  if (before && after) return OfTableUpdate(*before, *after, OfDefinition(word, *fields));
  // Each write of these kinds replaces the whole definition.
  const bool is_replaced_whole =
      kind == "function" || kind == "connection" || kind == "dictionary" || kind == "file format";
  if (is_replaced_whole || HasField(*fields, "created_on") || HasField(*fields, "create_on"))
    return {Action::kReplace, "CREATE OR REPLACE " + word, true};
  if (HasField(*fields, "grants"))
    return {Action::kAlter, CountGrants(*change.after, kind) < CountGrants(*change.before, kind) ? "REVOKE" : "GRANT"};
  if (IsTouch(change.key, change.before.get(), change.after.get())) return {};
  return OfDefinition(word, *fields);
}

Meaning OfName(const KeyChange& change, const DatabendKey& key) {
  const std::string_view kind = key.space->target;
  Meaning meaning = change.before == nullptr  ? Meaning{Action::kAddName, "CREATE " + Upper(kind)}
                    : change.after == nullptr ? Meaning{Action::kRemoveName, "DROP " + Upper(kind), true}
                                              : Meaning{Action::kReplace, "CREATE OR REPLACE " + Upper(kind), true};
  const std::vector<std::string_view> pattern = SegmentsOf(key.space->pattern);
  const std::vector<std::string_view> segments = SegmentsOf(change.key);
  for (const auto [placeholder, segment] : std::views::zip(pattern, segments)) {
    if (placeholder == "<name>")
      meaning.named = {kind, UnescapeSegment(key.tenant.value_or("")), {}, UnescapeSegment(segment)};
  }
  return meaning;
}

Meaning OfKey(const KeyChange& change) {
  if (change.after == nullptr) return {Action::kWriteKey, "delete", true};
  const bool is_undecodable =
      change.before != nullptr && !ChangedFields(change.key, change.before->data(), change.after->data());
  return {Action::kWriteKey, "put", is_undecodable};
}

}  // namespace

Meaning Meaning::Of(const KeyChange& change) {
  if (IsSameValue(change.before.get(), change.after.get())) return {};
  const auto key = DatabendKey::Parse(change.key);
  if (!key) return OfKey(change);
  const KeySpace& space = *key->space;
  const bool is_deletion = change.after == nullptr;
  if (space.value == kIdValue && !space.target.empty()) return OfName(change, *key);
  if (space.value == "UserDefinedFileFormat") return OfObject(change, "file format");
  if (IsVacuumMark(change.key)) return {Action::kAlter, "VACUUM", is_deletion};
  if (change.key.starts_with("__fd_settings/"))
    return {Action::kAlter, is_deletion ? "UNSET GLOBAL" : "SET GLOBAL", is_deletion};
  if (change.key.starts_with(kCopiedFileRecords))
    return is_deletion ? Meaning{Action::kRemoveFile, "delete copied files", true} : Meaning{Action::kAddFile, "COPY"};
  if (space.role == KeySpace::Role::kOwnership) {
    if (is_deletion) return {Action::kOwner, "delete the owner", true};
    return {Action::kOwner, "GRANT OWNERSHIP TO " + OwnerIn(change.after->data()), OfKey(change).may_remove};
  }
  if (!key->objects.empty() && MainKeyOf(key->objects.front(), key->tenant.value_or("")) == change.key)
    return OfObject(change, key->objects.front().kind);
  // CREATE TABLE … AS deletes the list of its provisional name.
  if (space.value == "TableIdList" && change.key.contains("/orphan%40")) return {};
  return OfKey(change);
}

}  // namespace metasrv::ctl
