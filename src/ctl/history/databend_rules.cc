#include "ctl/history/databend_rules.h"

#include <algorithm>
#include <tuple>

#include "common/parse.h"
#include "ctl/catalog/references.h"
#include "ctl/values/stored_value.h"
#include "sm/cascade_keys.h"
#include "sm/operation_traits.h"
#include "sm/operations.h"

namespace metasrv::ctl {
namespace {

using UndoRule = KeySpace::Undo;

constexpr std::string_view kDatabaseKeys = "__fd_database_by_id/";
constexpr std::string_view kSequenceKeys = "__fd_sequence/";
constexpr std::string_view kWatermarkKeys = "__fd_vacuum_watermark_ts/";
constexpr std::string_view kTableKeys = "__fd_table_by_id/";
constexpr std::string_view kLeastVisibleTimeKeys = "__fd_table_lvt/";
constexpr int kStageTypeField = 2;
constexpr std::uint64_t kExternalStage = 1;
constexpr int kTableOptionsField = 5;
constexpr int kTableDropTimeField = 24;
constexpr int kDatabaseDropTimeField = 23;
constexpr int kSequenceCreateTimeField = 1;
constexpr int kSequenceCurrentField = 6;

// Returns no fields if the record is absent or unreadable.
WireFields FieldsOf(const meta::SeqV* record) {
  return record == nullptr ? WireFields() : ReadStoredValue(record->data()).value_or(WireFields());
}

// Returns the drop time as text, which sorts by time, or "" unless the record is a dropped table or database.
std::string DropTimeOf(std::string_view key, const meta::SeqV* record) {
  if (key.starts_with(kTableKeys)) return FieldsOf(record).Text(kTableDropTimeField);
  return key.starts_with(kDatabaseKeys) ? FieldsOf(record).Text(kDatabaseDropTimeField) : "";
}

std::vector<ObjectRef> NeededObjects(const DatabendKey& key, std::string_view value) {
  if (key.space->role == KeySpace::Role::kOwnership) return {ObjectRef::ByName(kRoleKind, OwnerIn(value))};
  if (key.objects.empty()) return {};
  if (key.space->role == KeySpace::Role::kReference) return key.objects;
  std::vector<ObjectRef> objects = ObjectsUsedBy(*key.space, value);
  if (key.space->role != KeySpace::Role::kRecord) {
    objects.insert(objects.begin(), key.objects.front());
  } else if (key.space->target.empty() || NamesItsParent(key)) {
    // A record whose value lists the ids of its own name does not depend on them.
    objects.insert_range(objects.begin(), ReferencesIn(key, value).value_or(References()).objects);
  }
  return objects;
}

std::optional<std::string> OptionOf(const WireFields& table, std::string_view name) {
  for (const std::string& bytes : table.Texts(kTableOptionsField)) {
    const auto option = WireFields::Parse(bytes);
    if (option && option->Text(1) == name) return option->Text(2);
  }
  return std::nullopt;
}

std::string DeletedTableFilesText(const WireFields& before, const meta::SeqV* after) {
  const auto snapshot = OptionOf(before, "snapshot_location");
  if (!snapshot) return "";
  if (after == nullptr) return "a vacuum has deleted the files of this table; it cannot be read again";
  const WireFields table = FieldsOf(after);
  if (OptionOf(table, "snapshot_location") == snapshot) return "";
  if (table.Has(kTableDropTimeField))
    return "DROP TABLE ALL has deleted the files of this table; it cannot be read again";
  if (OptionOf(table, "TRANSIENT"))
    return "Databend deletes the old snapshots of a transient table, such as " + *snapshot;
  return "";
}

UndoRule UndoRuleOf(std::string_view key) {
  const KeySpace* const space = KeySpaceOf(key);
  return space == nullptr ? UndoRule::kReverts : space->undo;
}

// A record with a time to live is a lease, unless it is a copied file or the deduplication label of a load. Those two
// are reverted with their table, because Databend would otherwise skip a repetition of the load.
bool IsLease(std::string_view key, const meta::SeqV* before, const meta::SeqV* after, WriteTraits traits) {
  const meta::SeqV* const record = before != nullptr ? before : after;
  if (record == nullptr || !record->meta().has_expire_at()) return false;
  const bool is_label =
      record->data() == kLabelValue || (before == nullptr && traits.is_table_commit && HasNoPrefix(key));
  return !is_label && UndoRuleOf(key) != UndoRule::kDespiteExpiry;
}

// Returns whether the change raises a counter. A sequence counts in its own record, or since storage version 1 in a
// separate one.
bool IsAdvance(std::string_view key, const meta::SeqV* before, const meta::SeqV* after, WriteTraits traits) {
  if (after == nullptr) return false;
  const std::uint64_t old_number = before == nullptr ? 0 : sm::ParseJsonU64(before->data());
  const UndoRule rule = UndoRuleOf(key);
  if ((traits.is_counter || rule == UndoRule::kGenerator) && old_number < sm::ParseJsonU64(after->data())) return true;
  if (before == nullptr) return false;
  if (key.starts_with(kSequenceKeys)) {
    const WireFields old = FieldsOf(before);
    const WireFields next = FieldsOf(after);
    return old.Text(kSequenceCreateTimeField) == next.Text(kSequenceCreateTimeField) &&
           old.Number(kSequenceCurrentField) != next.Number(kSequenceCurrentField);
  }
  return rule == UndoRule::kObjectCounter &&
         ParseNumber(before->data()).value_or(0) <= ParseNumber(after->data()).value_or(UINT64_MAX);
}

}  // namespace

EntryOperations::EntryOperations(const pb::Command& command) {
  std::ignore = sm::AnyOperation(command, [this](const meta::TxnOp& operation) {
    const auto written = sm::WrittenBy(operation);
    if (!written) return false;
    if (written->counter != nullptr) incremented_.insert(*written->counter);
    if (operation.has_fetch_increase_u64()) incremented_.insert(*written->key);
    is_table_commit_ |= written->key->starts_with(kTableKeys);
    return false;
  });
  VisitRequestedWrites(command, {std::string(sm::kLinkPrefix)},
                       [this](const KeyFilter& target, bool is_delete, const std::string*) {
                         writes_reserved_keys_ |= is_delete || sm::IsReservedKey(target.text);
                       });
}

WriteTraits EntryOperations::TraitsOf(const KeyChange& change) const {
  // An existing counter of a sequence or a table does not get the trait, because it would then outlive an undo of its
  // object's creation. IsAdvance recognizes it by its prefix.
  const bool is_known_by_name = change.before != nullptr && UndoRuleOf(change.key) == UndoRule::kObjectCounter;
  return {.is_counter = !is_known_by_name && incremented_.contains(change.key), .is_table_commit = is_table_commit_};
}

bool IsRevertible(std::string_view key, const meta::SeqV* before, const meta::SeqV* after, WriteTraits traits) {
  return UndoRuleOf(key) != UndoRule::kNever && !IsLease(key, before, after, traits) &&
         !IsAdvance(key, before, after, traits);
}

bool IsFence(std::string_view key) { return key.starts_with(kDatabaseKeys); }

bool BeginsObject(std::string_view key, const meta::SeqV* before, const meta::SeqV* after) {
  if (before == nullptr || after == nullptr) return after != nullptr;
  return !DropTimeOf(key, before).empty() && DropTimeOf(key, after).empty();
}

std::vector<std::string> NeededKeys(std::string_view key, const meta::SeqV* record) {
  const auto parsed = DatabendKey::Parse(key);
  if (record == nullptr || !parsed || parsed->space->undo == UndoRule::kNever) return {};
  std::vector<std::string> keys;
  for (const ObjectRef& object : NeededObjects(*parsed, record->data())) {
    if (auto needed = MainKeyOf(object, parsed->tenant.value_or(""))) keys.push_back(*std::move(needed));
  }
  return keys;
}

bool IsInUnknownKeySpace(std::string_view key) {
  return key.starts_with(kDatabendPrefix) && KeySpaceOf(key) == nullptr;
}

std::string DeletedFilesText(std::string_view key, const meta::SeqV* before, const meta::SeqV* after) {
  const bool is_dropped_stage = key.starts_with("__fd_stages/") && after == nullptr;
  if (before == nullptr || (!is_dropped_stage && !key.starts_with(kTableKeys))) return "";
  const auto old = ReadStoredValue(before->data());
  if (!old || (after != nullptr && !ReadStoredValue(after->data())))
    return "its value cannot be decoded, so it is unknown whether Databend has deleted its files";
  if (!is_dropped_stage) return DeletedTableFilesText(*old, after);
  if (old->Number(kStageTypeField) == kExternalStage) return "";
  return "DROP STAGE has deleted the files of this internal stage; it comes back empty";
}

std::optional<std::string> VacuumedTable(std::string_view key) {
  if (!key.starts_with(kLeastVisibleTimeKeys)) return std::nullopt;
  return std::string(kTableKeys).append(key.substr(kLeastVisibleTimeKeys.size()));
}

// VACUUM DROP TABLE raises the watermark before it deletes files, and removes a table's records only afterwards.
std::string WatermarkText(std::string_view key, const meta::SeqV* before, const meta::SeqV* after,
                          const std::string& tenant, const sm::Reader& state) {
  const std::string dropped_at = DropTimeOf(key, after);
  if (dropped_at.empty() || before == nullptr || !DropTimeOf(key, before).empty()) return "";
  sm::PrefixScan watermarks(state, std::string(kWatermarkKeys), WallMillis());
  while (const auto watermark = watermarks.Next()) {
    const std::string time = FieldsOf(&watermark->value()).Text(1);
    if (time < dropped_at ||
        (!tenant.empty() && watermark->key().substr(kWatermarkKeys.size()) != EscapeSegment(tenant)))
      continue;
    return "a vacuum has begun on all that was dropped until " + time + ", and may have deleted its files";
  }
  return "";
}

}  // namespace metasrv::ctl
