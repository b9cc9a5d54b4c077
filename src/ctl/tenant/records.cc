#include "ctl/tenant/records.h"

#include <algorithm>
#include <array>
#include <charconv>
#include <map>
#include <utility>

#include "common/big_endian.h"
#include "ctl/tenant/spill_list.h"

namespace metasrv::ctl {
namespace {

// Ids from this one on belong to Databend's built-in databases and tables, which have no records.
constexpr std::uint64_t kFirstBuiltInId = std::uint64_t{1} << 62U;
constexpr std::string_view kDefaultCatalog = "default";

std::string Key(std::initializer_list<std::string_view> segments) {
  std::string key;
  for (const std::string_view segment : segments) key.append(key.empty() ? "__fd_" : "/").append(segment);
  return key;
}

bool IsBuiltIn(std::string_view id) {
  std::uint64_t number = 0;
  std::from_chars(id.data(), id.data() + id.size(), number);
  return number >= kFirstBuiltInId;
}

// A row holds, in order: the line number, the size of the cause, the mark, the default mark, the cause and the value.
TenantRecord DecodeRecord(std::string_view row) {
  constexpr std::size_t kMarkAt = 16;
  constexpr std::size_t kCauseAt = kMarkAt + 2;
  const std::size_t cause_size = BigEndianAt(row, 8);
  return {BigEndianAt(row, 0), std::string(row.substr(kCauseAt + cause_size)), static_cast<Mark>(row[kMarkAt]),
          static_cast<Mark>(row[kMarkAt + 1]), std::string(row.substr(kCauseAt, cause_size))};
}

}  // namespace

// Collects the keys that one record refers to.
class TenantRecords::Collector {
 public:
  explicit Collector(const TenantRecords& records) : records_(records) {}

  void Visit(const ReferenceVisitor& visit) const {
    for (const auto& [key, need] : found_) {
      if (need != Need::kAllBelow) {
        visit(key, need == Need::kRequired);
        continue;
      }
      records_.table_.ForEach(RowOf(SpillKeySpace::kRecords, key),
                              [&](std::string_view rest, std::string_view) { visit(key + std::string(rest), false); });
    }
  }

  void AddIds(std::string_view key, const TenantValue& value) {
    const std::vector<std::string_view> segments = SegmentsOf(key);
    const std::string_view kind = segments.front().substr(std::min<std::size_t>(5, segments.front().size()));
    const std::string_view tenant = segments.size() > 1 ? segments[1] : std::string_view();
    for (const std::uint64_t number : value.ids) {
      const std::string id = std::to_string(number);
      if (kind == "database" || kind == "db_id_list") AddDatabase(id);
      if (kind == "table" || kind == "table_id_list" || kind == "datamask_id_list") AddTable(id);
      if (kind == "index_by_id") {
        AddIndex(segments[1]);
        AddTable(id);
      }
      if (kind == "index") AddIndex(id);
      if (kind == "datamask") AddMask(tenant, id);
      if (kind == "row_access_policy") AddRowPolicy(tenant, id);
      if (kind == "catalog") AddByIdAndName("catalog", id);
      if (kind == "procedure") AddByIdAndName("procedure", id);
      if (kind == "background_job") Require(Key({"background_job_by_id", id}));
      if (kind == "share") {
        Require(Key({"share_id", id}));
        Require(Key({"share_id_to_name", id}));
      }
      if (kind == "dictionaries") Require(Key({"dictionary_by_id", id}));
    }
    if (value.grants) AddGrants(tenant, *value.grants);
    if (kind == "object_owners" && segments.size() > 3) AddOwned(tenant, segments);
  }

 private:
  enum class Need : std::uint8_t { kOptional, kAllBelow, kRequired };

  void Add(std::string key, bool is_required) {
    Need& known = found_[std::move(key)];
    if (is_required) known = Need::kRequired;
  }
  void Require(std::string key) { Add(std::move(key), true); }
  // Refers to every key that begins with `prefix`.
  void AddBelow(const std::string& prefix) { found_[prefix] = Need::kAllBelow; }

  void AddByIdAndName(const std::string& kind, std::string_view id) {
    Require(Key({kind + "_by_id", id}));
    Require(Key({kind + "_id_to_name", id}));
  }

  void AddDatabase(std::string_view id) {
    if (IsBuiltIn(id)) return;
    AddByIdAndName("database", id);
    for (const char* const kind : {"table", "table_id_list", "dictionaries_by_database", "share_by/db"}) {
      AddBelow(Key({kind, id, ""}));
    }
  }
  void AddTable(std::string_view id) {
    if (IsBuiltIn(id)) return;
    AddByIdAndName("table", id);
    Add(Key({"table_lvt", id}), false);
    Add(Key({"table_copied_file_lock", id}), false);
    for (const char* const kind :
         {"table_copied_files", "table_tag", "marked_deleted_table_index", "marked_deleted_index"}) {
      AddBelow(Key({kind, id, ""}));
    }
    records_.table_.ForEach(RowOf(SpillKeySpace::kIndexesOfTables, id) + "/",
                            [this](std::string_view index, std::string_view) { AddIndex(index); });
  }
  void AddIndex(std::string_view id) {
    AddByIdAndName("index", id);
    records_.table_.ForEach(RowOf(SpillKeySpace::kDeletedIndexes, id) + "/",
                            [this](std::string_view key, std::string_view) { Add(std::string(key), false); });
  }
  void AddMask(std::string_view tenant, std::string_view id) {
    Require(Key({"datamask_by_id", id}));
    Require(Key({"datamask_id_to_name", tenant, id}));
    AddBelow(Key({"mask_policy_apply_table_id", tenant, id, ""}));
  }
  void AddRowPolicy(std::string_view tenant, std::string_view id) {
    Require(Key({"row_access_policy_by_id", tenant, id}));
    Require(Key({"row_access_policy_id_to_name", tenant, id}));
    AddBelow(Key({"row_access_policy_apply_table_id", tenant, id, ""}));
  }
  void AddWarehouse(std::string_view tenant, std::string_view id) {
    Require(Key({"warehouses/v1", tenant, id}));
    AddBelow(Key({"clusters_v6", tenant, "online_clusters", id, ""}));
  }

  void AddGrants(std::string_view tenant, const Grants& grants) {
    for (const std::string& role : grants.roles) {
      Add(Key({"roles", tenant, EscapeSegment(role)}), role != "account_admin" && role != "public");
    }
    for (const Grant& grant : grants.entries) AddGranted(tenant, grant);
  }

  void AddGranted(std::string_view tenant, const Grant& grant) {
    const std::vector<std::string>& names = grant.names;
    const bool has_catalog = grant.object.starts_with("Database") || grant.object.starts_with("Table");
    if (has_catalog && names.front() != kDefaultCatalog) return;  // an external catalog has its own ids
    const auto id = [&grant](std::size_t at) { return std::to_string(grant.ids[at]); };
    if (grant.object == "Database" || grant.object == "Table") return AddByName(tenant, names);
    if (grant.object == "DatabaseById") return AddDatabase(id(0));
    if (grant.object == "TableById") {
      AddDatabase(id(0));
      AddTable(id(1));
      return;
    }
    if (grant.object == "UDF") return Require(Key({"udfs", tenant, EscapeSegment(names[0])}));
    if (grant.object == "Stage") {
      Require(Key({"stages", tenant, EscapeSegment(names[0])}));
      return AddBelow(Key({"stage_files", tenant, EscapeSegment(names[0]), ""}));
    }
    if (grant.object == "Warehouse") return AddWarehouse(tenant, EscapeSegment(names[0]));
    if (grant.object == "Connection") return Require(Key({"connection", tenant, EscapeSegment(names[0])}));
    if (grant.object == "Sequence") return Require(Key({"sequence", tenant, EscapeSegment(names[0])}));
    if (grant.object == "Procedure") return AddByIdAndName("procedure", id(0));
    if (grant.object == "MaskingPolicy") return AddMask(tenant, id(0));
    if (grant.object == "RowAccessPolicy") return AddRowPolicy(tenant, id(0));
  }

  // Adds an object that an old grant identifies by name. `names` holds the catalog, the database, and possibly the
  // table.
  void AddByName(std::string_view tenant, const std::vector<std::string>& names) {
    if (names[1] == "system" || names[1] == "information_schema") return;
    const std::string database = Key({"database", tenant, EscapeSegment(names[1])});
    Require(database);
    Require(Key({"db_id_list", tenant, EscapeSegment(names[1])}));
    const auto found = records_.Find(database);
    const TenantValue value = found ? ReadTenantValue(database, found->value) : TenantValue();
    if (names.size() < 3 || value.ids.empty()) return;
    const std::string id = std::to_string(value.ids.front());
    Require(Key({"table", id, EscapeSegment(names[2])}));
    Require(Key({"table_id_list", id, EscapeSegment(names[2])}));
  }

  // Adds the object of an ownership key, which has the form __fd_object_owners/<tenant>/<kind>/<what>.
  void AddOwned(std::string_view tenant, const std::vector<std::string_view>& segments) {
    const std::string_view kind = segments[2];
    const std::string_view what = segments[3];
    if (kind == "database-by-id") return AddDatabase(what);
    if (kind == "table-by-id") return AddTable(what);
    if (kind == "stage-by-name") return Require(Key({"stages", tenant, what}));
    if (kind == "udf-by-name") return Require(Key({"udfs", tenant, what}));
    if (kind == "connection-by-name") return Require(Key({"connection", tenant, what}));
    if (kind == "sequence-by-name") return Require(Key({"sequence", tenant, what}));
    if (kind == "warehouse-by-id") return AddWarehouse(tenant, what);
    if (kind == "procedure-by-id") return AddByIdAndName("procedure", what);
    if (kind == "masking-policy-by-id") return AddMask(tenant, what);
    if (kind == "row-access-policy-by-id") return AddRowPolicy(tenant, what);
  }

  const TenantRecords& records_;
  std::map<std::string, Need> found_;
};

void TenantRecords::Add(std::string_view key, std::uint64_t line, std::string_view value, Mark default_mark) {
  const std::vector<std::string_view> segments = SegmentsOf(key);
  if (segments.front() == "__fd_index_by_id" && segments.size() == 2) {
    for (const std::uint64_t table : ReadTenantValue(key, value).ids) {
      table_.Put(RowOf(SpillKeySpace::kIndexesOfTables, std::to_string(table) + "/").append(segments[1]), "");
    }
  }
  if (segments.front() == "__fd_marked_deleted_index" && segments.size() == 3) {
    table_.Put(RowOf(SpillKeySpace::kDeletedIndexes, segments[2]).append("/").append(key), "");
  }
  Update(key, {line, std::string(HasTenantValue(key) ? value : ""), Mark::kNone, default_mark});
}

void TenantRecords::Update(std::string_view key, const TenantRecord& record) {
  std::string row;
  AppendBigEndian(row, record.line);
  AppendBigEndian(row, record.cause.size());
  row.append(1, static_cast<char>(record.mark)).append(1, static_cast<char>(record.default_mark));
  row.append(record.cause).append(record.value);
  table_.Put(RowOf(SpillKeySpace::kRecords, key), std::move(row));
}

std::optional<TenantRecord> TenantRecords::Find(std::string_view key) const {
  return table_.Get(RowOf(SpillKeySpace::kRecords, key)).transform(DecodeRecord);
}

void TenantRecords::ForEach(const Visitor& visit) const {
  table_.ForEach(RowOf(SpillKeySpace::kRecords),
                 [&](std::string_view key, std::string_view row) { visit(key, DecodeRecord(row)); });
}

bool TenantRecords::MayReferToOthers(std::string_view key) {
  return HasTenantValue(key) || key.starts_with("__fd_object_owners/");
}

void TenantRecords::ForEachReference(std::string_view key, const TenantValue& value,
                                     const ReferenceVisitor& visit) const {
  Collector collector(*this);
  collector.AddIds(key, value);
  collector.Visit(visit);
}

bool TenantRecords::HasObject(std::string_view kind, std::string_view id) const {
  const std::string name(kind);
  return Find(Key({name + "_by_id", id})) || Find(Key({name + "_id_to_name", id}));
}

std::string TenantRecords::WhyOrphan(std::string_view key, const TenantRecord& record) const {
  constexpr std::array<std::string_view, 4> kTableKeyKinds = {
      "__fd_marked_deleted_table_index", "__fd_table_copied_files", "__fd_table_tag", "__fd_marked_deleted_index"};
  const std::vector<std::string_view> segments = SegmentsOf(key);
  const std::string_view first = segments.front();
  const auto gone = [this](std::string_view kind, std::string_view id) {
    return HasObject(kind, id) ? "" : std::string(kind) + " " + std::string(id) + " is gone";
  };
  if (segments.size() == 3 && (first == "__fd_table" || first == "__fd_table_id_list"))
    return gone("database", segments[1]);
  if (segments.size() == 2 && first == "__fd_index_by_id") {
    const TenantValue value = ReadTenantValue(key, record.value);
    return value.ids.empty() ? "" : gone("table", std::to_string(value.ids.front()));
  }
  if (segments.size() == 2 && (first == "__fd_table_copied_file_lock" || first == "__fd_table_lvt")) {
    return gone("table", segments[1]);
  }
  if (segments.size() < 3 || std::ranges::find(kTableKeyKinds, first) == kTableKeyKinds.end()) return "";
  const bool keeps_index = first == "__fd_marked_deleted_index" && HasObject("index", segments[2]);
  return keeps_index ? "" : gone("table", segments[1]);
}

}  // namespace metasrv::ctl
