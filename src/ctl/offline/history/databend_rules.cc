#include "ctl/offline/history/databend_rules.h"

#include <algorithm>
#include <tuple>

#include "common/parse.h"
#include "ctl/offline/catalog/table_record.h"
#include "ctl/offline/values/details.h"
#include "ctl/offline/values/stored_value.h"
#include "sm/cascade_keys.h"
#include "sm/operation_traits.h"
#include "sm/operations.h"

namespace metasrv::ctl {
namespace {

using UndoRule = KeySpace::Undo;

constexpr std::string_view kSequenceKeys = "__fd_sequence/";
constexpr std::string_view kWatermarkKeys = "__fd_vacuum_watermark_ts/";
constexpr std::string_view kLeastVisibleTimeKeys = "__fd_table_lvt/";
constexpr int kStageTypeField = 2;
constexpr std::uint64_t kExternalStage = 1;
constexpr int kSequenceCreateTimeField = 1;
constexpr int kSequenceCurrentField = 6;

// Returns no fields if the record is absent or unreadable.
WireFields FieldsOf(const meta::SeqV* record) {
  return record == nullptr ? WireFields() : ReadStoredValue(record->data()).value_or(WireFields());
}

bool IsDropped(std::string_view key, const meta::SeqV* record) {
  return record != nullptr && !DropTimeOf(key, record->data()).empty();
}

std::string DeletedTableFilesText(const meta::SeqV& before, const meta::SeqV* after) {
  const auto old = TableRecord::Of(&before);
  const auto written = TableRecord::Of(after);
  if (!old || !written || old->snapshot.empty() || old->snapshot == written->snapshot) return "";
  if (written->is_dropped() && written->rows == 0) return "DROP TABLE ALL may have deleted the files of this table";
  return "the table returns to another snapshot, whose files a purge may have deleted without a trace here. Read the "
         "table afterwards";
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
    is_table_commit_ |= written->key->starts_with(kTableRecords);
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
         !IsAdvance(key, before, after, traits) && !IsTouch(key, before, after);
}

bool IsTouch(std::string_view key, const meta::SeqV* before, const meta::SeqV* after) {
  const bool has_grants = key.starts_with("__fd_roles/") || key.starts_with("__fd_users/");
  if (!has_grants || before == nullptr || after == nullptr) return false;
  const auto fields = ChangedFields(key, before->data(), after->data());
  return fields && fields->size() == 1 && fields->front().name == "update_on";
}

bool IsFence(std::string_view key) { return key.starts_with(kDatabaseRecords); }

bool BeginsObject(std::string_view key, const meta::SeqV* before, const meta::SeqV* after) {
  if (before == nullptr || after == nullptr) return after != nullptr;
  return IsDropped(key, before) && !IsDropped(key, after);
}

bool IsInUnknownKeySpace(std::string_view key) {
  return key.starts_with(kDatabendPrefix) && KeySpaceOf(key) == nullptr;
}

std::string DeletedFilesText(std::string_view key, const meta::SeqV* before, const meta::SeqV* after) {
  const bool is_dropped_stage = key.starts_with("__fd_stages/") && after == nullptr;
  if (before == nullptr || (!is_dropped_stage && !key.starts_with(kTableRecords))) return "";
  const auto old = ReadStoredValue(before->data());
  if (!old || (after != nullptr && !ReadStoredValue(after->data())))
    return "its value cannot be decoded, so it is unknown whether Databend has deleted its files";
  if (!is_dropped_stage) return DeletedTableFilesText(*before, after);
  if (old->Number(kStageTypeField) == kExternalStage) return "";
  return "DROP STAGE has deleted the files of this internal stage; it comes back empty";
}

bool IsVacuumMark(std::string_view key) {
  return key.starts_with(kLeastVisibleTimeKeys) || key.starts_with(kWatermarkKeys);
}

std::string LeastVisibleTimeKeyOf(std::string_view table_key) {
  return std::string(kLeastVisibleTimeKeys).append(table_key.substr(kTableRecords.size()));
}

std::string WatermarkKeyOf(std::string_view tenant) { return std::string(kWatermarkKeys) + EscapeSegment(tenant); }

std::string VacuumTimeIn(const meta::SeqV* mark) {
  if (mark == nullptr) return "";
  const std::string time = FieldsOf(mark).Text(1);
  return time.empty() ? "a time that cannot be decoded" : time;  // That text sorts after every time.
}

// A vacuum raises its mark before it deletes files, and removes the records of a dropped table only afterwards.
std::string WhyFilesAreGone(std::string_view key, const meta::SeqV& old, const meta::SeqV* written,
                            const VacuumMarks& marks) {
  const std::string dropped_on = written == nullptr || IsDropped(key, &old) ? "" : DropTimeOf(key, written->data());
  if (!dropped_on.empty() && marks.watermark >= dropped_on)
    return "a vacuum has begun on all that was dropped until " + marks.watermark;
  if (!key.starts_with(kTableRecords)) return "";
  const auto table = TableRecord::Of(&old);
  if (table && table->snapshot.empty()) return "";
  if (marks.has_removed_record) return "a vacuum has removed the table";
  const auto later = TableRecord::Of(written);
  const bool keeps_snapshot = table && later && table->snapshot == later->snapshot;
  if (table && later && !keeps_snapshot && table->is_transient)
    return "Databend deletes the old snapshots of a transient table";
  const std::string& least_visible = marks.least_visible_time;
  const bool is_behind = keeps_snapshot
                             ? !dropped_on.empty() && least_visible >= dropped_on
                             : least_visible > (table ? std::max(table->SnapshotTime(), table->updated_on) : "");
  return is_behind ? "a vacuum has begun on its snapshots before " + least_visible : "";
}

}  // namespace metasrv::ctl
