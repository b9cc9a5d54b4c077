#include "ctl/tenant/keys.h"

#include <algorithm>
#include <array>
#include <optional>

#include "common/hex.h"
#include "common/parse.h"

namespace metasrv::ctl {
namespace {

// The first key segments, without "__fd_", that are followed by the tenant's name.
constexpr auto kTenantKeyKinds = std::to_array<std::string_view>({
    "autoincrement_storage",
    "background_job",
    "catalog",
    "connection",
    "database",
    "datamask",
    "datamask_id_list",
    "db_id_list",
    "dictionaries",
    "file_formats",
    "index",
    "mask_policy_apply_table_id",
    "materialized_view_by_source",
    "materialized_view_definition",
    "materialized_view_source_binding_version",
    "network_policies",
    "object_owners",
    "object_tag_ref",
    "password_policies",
    "procedure",
    "quotas",
    "roles",
    "row_access_policy",
    "row_access_policy_apply_table_id",
    "row_access_policy_by_id",
    "row_access_policy_id_to_name",
    "segment_claim",
    "sequence",
    "sequence_storage",
    "session",
    "settings",
    "share",
    "stage_files",
    "stages",
    "table_count",
    "table_lock",
    "table_lock_v2",
    "tag",
    "tag_by_id",
    "tag_id_to_name",
    "tag_object_ref",
    "task_messages",
    "tasks",
    "tenant",
    "token",
    "udfs",
    "users",
    "vacuum_watermark_ts",
    "virtual_column",
    "workloads",
});

constexpr std::string_view kPrefix = "__fd_";

// Returns the index of the segment that names the tenant, or nullopt if the key names none.
std::optional<std::size_t> TenantSegmentIndex(const std::vector<std::string_view>& segments) {
  const std::string_view first = segments.front();
  const bool has_databend_prefix = first.starts_with(kPrefix);
  if (!has_databend_prefix && segments.size() > 1) {
    if (segments[1].starts_with("history_log_") || segments[1] == "task_run_prepare") return 0;
    if (first == "_result_cache") return 1;
  }
  if (first == "__fd_warehouses")
    return segments.size() > 2 && segments[1] == "v1" ? std::optional<std::size_t>(2) : std::nullopt;
  if (first.starts_with("__fd_clusters")) return 1;
  if (has_databend_prefix && std::ranges::find(kTenantKeyKinds, first.substr(kPrefix.size())) != kTenantKeyKinds.end())
    return 1;
  return std::nullopt;
}

// A key of Databend with a single segment names neither a tenant nor an object.
bool IsGlobalKey(std::string_view key) { return key.starts_with(kPrefix) && !key.contains('/'); }

}  // namespace

std::vector<std::string_view> SegmentsOf(std::string_view key) {
  std::vector<std::string_view> segments;
  while (true) {
    const std::size_t slash = key.find('/');
    segments.push_back(key.substr(0, slash));
    if (slash == key.npos) return segments;
    key.remove_prefix(slash + 1);
  }
}

std::string EscapeSegment(std::string_view name) { return PercentEscape(name, "_", HexCase::kLower); }

bool IsGeneratorKey(std::string_view key) {
  return key.starts_with("__fd_id_gen/") || (IsGlobalKey(key) && key.ends_with("_seq"));
}

bool HasNoPrefix(std::string_view key) { return !key.starts_with(kPrefix) && !key.contains('/'); }

bool HasLabelValue(const meta::SeqV& record) { return record.data() == "\x01"; }

std::string_view TenantSegmentOf(std::string_view key) {
  const std::vector<std::string_view> segments = SegmentsOf(key);
  const auto index = TenantSegmentIndex(segments);
  return index && *index < segments.size() ? segments[*index] : std::string_view();
}

Mark Tenant::Classify(std::string_view key) const {
  const std::vector<std::string_view> segments = SegmentsOf(key);
  const std::string_view first = segments.front();
  const bool has_more = segments.size() > 1;
  if (first == "_txn_id" && has_more) return Mark::kDrop;
  if ((first == "__fd_queries_queue" || first == "__fd_workload_queries_queue") && has_more) return Mark::kDrop;
  if (first == "__fd_explain_perf" || IsGeneratorKey(key)) return Mark::kKeep;
  const auto index = TenantSegmentIndex(segments);
  if (!index || *index >= segments.size()) return Mark::kNone;
  return Is(segments[*index]) ? Mark::kKeep : Mark::kDrop;
}

Mark Tenant::DefaultMark(std::string_view key, const meta::SeqV& record) const {
  // A global number is kept, because it may be an id generator, which would issue its ids twice if it restarted.
  if (!record.meta().has_expire_at()) return IsGlobalKey(key) && ParseNumber(record.data()) ? Mark::kKeep : Mark::kNone;
  if (key.starts_with(kPrefix)) return !IsGlobalKey(key) && Is(SegmentsOf(key)[1]) ? Mark::kKeep : Mark::kDrop;
  // A load's deduplication label is kept: it applies to all tenants, and without it a repeated load would be stored
  // twice. Any other record that expires counts as a lease of a client of the old cluster.
  return HasNoPrefix(key) || HasLabelValue(record) ? Mark::kKeep : Mark::kDrop;
}

}  // namespace metasrv::ctl
