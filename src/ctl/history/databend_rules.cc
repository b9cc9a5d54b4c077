#include "ctl/history/databend_rules.h"

#include <algorithm>
#include <array>
#include <tuple>

#include "common/parse.h"
#include "ctl/tenant/keys.h"
#include "ctl/values/grants.h"
#include "ctl/values/stored_value.h"
#include "sm/operation_traits.h"
#include "sm/operations.h"

namespace metasrv::ctl {
namespace {

// These keys are never reverted, with or without a time to live.
constexpr auto kNeverReverted = std::to_array<std::string_view>({
    "__fd_id_gen/",
    "__fd_table_lock",
    "__fd_table_copied_file_lock/",
    "__fd_clusters",
    "__fd_queries_queue",
    "__fd_workload_queries_queue",
    "__fd_session/",
    "__fd_token/",
    "__fd_table_lvt/",
    "__fd_vacuum_watermark_ts/",
    "_txn_id/",
    "_result_cache/",
});
// These counters are created and deleted with their sequence or table, but must never count backwards.
constexpr auto kObjectCounters =
    std::to_array<std::string_view>({"__fd_sequence_storage/", "__fd_autoincrement_storage/"});

// Maps a key with the first segment `kind` to the object that contains it. That object's key is `owner`, followed by
// `count` segments of the key, starting at segment `first`.
struct Containment {
  std::string_view kind;
  std::string_view owner;
  std::size_t first;
  std::size_t count;
};
constexpr auto kContainments = std::to_array<Containment>({
    {"__fd_table", "__fd_database_by_id", 1, 1},
    {"__fd_table_id_list", "__fd_database_by_id", 1, 1},
    {"__fd_dictionaries", "__fd_database_by_id", 2, 1},
    {"__fd_dictionaries_by_database", "__fd_database_by_id", 1, 1},
    {"__fd_table_copied_files", "__fd_table_by_id", 1, 1},
    {"__fd_table_tag", "__fd_table_by_id", 1, 1},
    {"__fd_autoincrement_storage", "__fd_table_by_id", 2, 1},
    {"__fd_sequence_storage", "__fd_sequence", 1, 2},
    {"__fd_stage_files", "__fd_stages", 1, 2},
    {"__fd_mask_policy_apply_table_id", "__fd_datamask_by_id", 2, 1},
    {"__fd_row_access_policy_apply_table_id", "__fd_row_access_policy_by_id", 1, 2},
});
// For each kind of grant that names its object, the key prefix of such objects.
constexpr auto kGrantedByName = std::to_array<std::pair<std::string_view, std::string_view>>(
    {{"UDF", "__fd_udfs"}, {"Stage", "__fd_stages"}, {"Connection", "__fd_connection"}, {"Sequence", "__fd_sequence"}});
// For each protobuf field of a user's options that names an object, the key prefix of such objects.
constexpr auto kUserOptions = std::to_array<std::pair<int, std::string_view>>(
    {{2, "__fd_roles"}, {3, "__fd_network_policies"}, {4, "__fd_password_policies"}});

constexpr std::string_view kDatabaseKeys = "__fd_database_by_id/";
constexpr std::string_view kSequenceKeys = "__fd_sequence/";
constexpr std::string_view kWatermarkKeys = "__fd_vacuum_watermark_ts/";
constexpr std::string_view kTableKeys = "__fd_table_by_id/";
constexpr std::string_view kCopiedFileKeys = "__fd_table_copied_files/";
constexpr std::string_view kLeastVisibleTimeKeys = "__fd_table_lvt/";
constexpr int kStageTypeField = 2;
constexpr std::uint64_t kExternalStage = 1;
constexpr int kTableOptionsField = 5;
constexpr int kTableDropTimeField = 24;
constexpr int kDatabaseDropTimeField = 23;
constexpr int kSequenceCreateTimeField = 1;
constexpr int kSequenceCurrentField = 6;
constexpr int kUserOptionsField = 6;
constexpr int kIndexTableField = 1;
constexpr int kOwnerRoleField = 1;

// Returns no fields if the record is absent or unreadable.
WireFields FieldsOf(const meta::SeqV* record) {
  return record == nullptr ? WireFields() : ReadStoredValue(record->data()).value_or(WireFields());
}

WireFields FieldsAt(const sm::Reader& state, const std::string& key) {
  const auto record = sm::GetRecord(state, key, WallMillis());
  return FieldsOf(record ? &*record : nullptr);
}

// Returns the drop time as text, which sorts by time, or "" unless the record is a dropped table or database.
std::string DropTimeOf(std::string_view key, const meta::SeqV* record) {
  if (key.starts_with(kTableKeys)) return FieldsOf(record).Text(kTableDropTimeField);
  return key.starts_with(kDatabaseKeys) ? FieldsOf(record).Text(kDatabaseDropTimeField) : "";
}

// Returns the tenant of a table or a database, escaped as in keys, or "" if it is unknown.
std::string TenantOf(std::string_view key, const sm::Reader& state) {
  std::string id(key.substr(key.find('/') + 1));
  if (key.starts_with(kTableKeys)) id = std::to_string(FieldsAt(state, "__fd_table_id_to_name/" + id).Number(1));
  return EscapeSegment(FieldsAt(state, "__fd_database_id_to_name/" + id).Text(1));
}

// Returns the keys of the objects that a user, a role or an ownership record refers to.
std::vector<std::string> NamedKeys(std::string_view kind, std::string_view tenant, const meta::SeqV& record) {
  std::vector<std::string> keys;
  const auto add = [&](std::string_view owner, const std::string& name) {
    if (!name.empty()) keys.push_back(std::string(owner).append("/").append(tenant) + "/" + EscapeSegment(name));
  };
  if (kind == "__fd_object_owners") add("__fd_roles", FieldsOf(&record).Text(kOwnerRoleField));
  const bool is_user = kind == "__fd_users";
  if (!is_user && kind != "__fd_roles") return keys;
  const Grants grants = ReadGrants(record.data(), is_user ? kGrantsOfUser : kGrantsOfRole).value_or(Grants());
  for (const std::string& role : grants.roles) add("__fd_roles", role);
  for (const Grant& grant : grants.entries) {
    if (grant.object == "DatabaseById") keys.push_back(std::string(kDatabaseKeys) + std::to_string(grant.ids.back()));
    if (grant.object == "TableById") keys.push_back(std::string(kTableKeys) + std::to_string(grant.ids.back()));
    for (const auto& [object, owner] : kGrantedByName) {
      if (grant.object == object) add(owner, grant.names.front());
    }
  }
  if (!is_user) return keys;
  const WireFields options = WireFields::Parse(FieldsOf(&record).Text(kUserOptionsField)).value_or(WireFields());
  for (const auto& [field, owner] : kUserOptions) add(owner, options.Text(field));
  return keys;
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
  const auto table = ReadStoredValue(after->data());
  if (!table || OptionOf(*table, "snapshot_location") == snapshot) return "";
  if (table->Has(kTableDropTimeField))
    return "DROP TABLE ALL has deleted the files of this table; it cannot be read again";
  if (OptionOf(*table, "TRANSIENT"))
    return "Databend deletes the old snapshots of a transient table, such as " + *snapshot;
  return "";
}

bool StartsWithAny(std::string_view key, const auto& prefixes) {
  return std::ranges::any_of(prefixes, [key](std::string_view prefix) { return key.starts_with(prefix); });
}

// A record with a time to live is a lease, unless it is a copied file or the deduplication label of a load. Those two
// are reverted with their table, because Databend would otherwise skip a repetition of the load.
bool IsLease(std::string_view key, const meta::SeqV* before, const meta::SeqV* after, WriteTraits traits) {
  const meta::SeqV* const record = before != nullptr ? before : after;
  if (record == nullptr || !record->meta().has_expire_at()) return false;
  const bool is_label = HasLabelValue(*record) || (before == nullptr && traits.is_table_commit && HasNoPrefix(key));
  return !is_label && !key.starts_with(kCopiedFileKeys);
}

// Returns whether the change raises a counter. A sequence counts in its own record, or since storage version 1 in a
// separate one.
bool IsAdvance(std::string_view key, const meta::SeqV* before, const meta::SeqV* after, WriteTraits traits) {
  if (after == nullptr) return false;
  const std::uint64_t old_number = before == nullptr ? 0 : sm::ParseJsonU64(before->data());
  if ((traits.is_counter || IsGeneratorKey(key)) && old_number < sm::ParseJsonU64(after->data())) return true;
  if (before == nullptr) return false;
  if (key.starts_with(kSequenceKeys)) {
    const WireFields old = FieldsOf(before);
    const WireFields next = FieldsOf(after);
    return old.Text(kSequenceCreateTimeField) == next.Text(kSequenceCreateTimeField) &&
           old.Number(kSequenceCurrentField) != next.Number(kSequenceCurrentField);
  }
  return StartsWithAny(key, kObjectCounters) &&
         ParseNumber(before->data()).value_or(0) <= ParseNumber(after->data()).value_or(UINT64_MAX);
}

}  // namespace

EntryOperations::EntryOperations(const pb::Command& command) {
  std::ignore = sm::AnyOperation(command, [this](const meta::TxnOp& operation) {
    const auto written = sm::WrittenBy(operation);
    if (!written) return false;
    if (written->counter != nullptr) incremented_.insert(*written->counter);
    if (written->value == nullptr) incremented_.insert(*written->key);
    is_table_commit_ |= written->key->starts_with(kTableKeys);
    return false;
  });
}

WriteTraits EntryOperations::TraitsOf(const KeyChange& change) const {
  // An existing counter of a sequence or a table does not get the trait, because it would then outlive an undo of its
  // object's creation. IsAdvance recognizes it by its prefix.
  const bool is_known_by_name = change.before != nullptr && StartsWithAny(change.key, kObjectCounters);
  return {.is_counter = !is_known_by_name && incremented_.contains(change.key), .is_table_commit = is_table_commit_};
}

bool IsRevertible(std::string_view key, const meta::SeqV* before, const meta::SeqV* after, WriteTraits traits) {
  return !StartsWithAny(key, kNeverReverted) && !IsLease(key, before, after, traits) &&
         !IsAdvance(key, before, after, traits);
}

bool IsFence(std::string_view key) { return key.starts_with(kDatabaseKeys); }

bool BeginsObject(std::string_view key, const meta::SeqV* before, const meta::SeqV* after) {
  if (before == nullptr || after == nullptr) return after != nullptr;
  return !DropTimeOf(key, before).empty() && DropTimeOf(key, after).empty();
}

std::vector<std::string> NeededKeys(std::string_view key, const meta::SeqV* record) {
  const std::vector<std::string_view> segments = SegmentsOf(key);
  if (record == nullptr || segments.size() < 2) return {};
  if (segments.front() == "__fd_index_by_id")
    return {std::string(kTableKeys) + std::to_string(FieldsOf(record).Number(kIndexTableField))};
  const auto containment = std::ranges::find(kContainments, segments.front(), &Containment::kind);
  if (containment == kContainments.end()) return NamedKeys(segments[0], segments[1], *record);
  if (segments.size() < containment->first + containment->count) return {};
  std::string owner(containment->owner);
  for (std::size_t i = 0; i < containment->count; ++i) owner.append("/").append(segments[containment->first + i]);
  return {owner};
}

std::string DeletedFilesText(std::string_view key, const meta::SeqV* before, const meta::SeqV* after) {
  const bool is_dropped_stage = key.starts_with("__fd_stages/") && after == nullptr;
  if (before == nullptr || (!is_dropped_stage && !key.starts_with(kTableKeys))) return "";
  const auto old = ReadStoredValue(before->data());
  if (!old) return "";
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
                          const sm::Reader& state) {
  const std::string dropped_at = DropTimeOf(key, after);
  if (dropped_at.empty() || before == nullptr || !DropTimeOf(key, before).empty()) return "";
  const std::string tenant = TenantOf(key, state);
  sm::PrefixScan watermarks(state, std::string(kWatermarkKeys), WallMillis());
  while (const auto watermark = watermarks.Next()) {
    const std::string time = FieldsOf(&watermark->value()).Text(1);
    if (time < dropped_at || (!tenant.empty() && watermark->key().substr(kWatermarkKeys.size()) != tenant)) continue;
    return "a vacuum has begun on all that was dropped until " + time + ", and may have deleted its files";
  }
  return "";
}

}  // namespace metasrv::ctl
