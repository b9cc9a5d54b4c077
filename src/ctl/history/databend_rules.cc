#include "ctl/history/databend_rules.h"

#include <algorithm>
#include <array>

#include "ctl/values/stored_value.h"

namespace metasrv::ctl {
namespace {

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
// These come back with their dropped object, but never count backwards.
constexpr auto kCounters = std::to_array<std::string_view>({"__fd_sequence_storage/", "__fd_autoincrement_storage/"});

constexpr std::string_view kTableKeys = "__fd_table_by_id/";
constexpr std::string_view kLeastVisibleTimeKeys = "__fd_table_lvt/";
constexpr int kStageTypeField = 2;
constexpr std::uint64_t kExternalStage = 1;
constexpr int kTableOptionsField = 5;
constexpr int kTableDropTimeField = 24;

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

}  // namespace

bool IsRevertible(std::string_view key, const meta::SeqV* before, const meta::SeqV* after) {
  const auto begins_key = [key](std::string_view prefix) { return key.starts_with(prefix); };
  if (std::ranges::any_of(kNeverReverted, begins_key)) return false;
  if (std::ranges::any_of(kCounters, begins_key)) return before == nullptr || after == nullptr;
  // A self-managed warehouse is a lease of its nodes.
  const auto has_ttl = [](const meta::SeqV* record) { return record != nullptr && record->meta().has_expire_at(); };
  return !begins_key("__fd_warehouses/") || (!has_ttl(before) && !has_ttl(after));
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

}  // namespace metasrv::ctl
