#pragma once

#include <cstdint>
#include <expected>
#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "ctl/offline/catalog/references.h"
#include "ctl/offline/tenant/spill_table.h"
#include "ctl/offline/tenant/tenant.h"

namespace metasrv::ctl {

// One record of a backup.
struct TenantRecord {
  std::uint64_t line = 0;
  std::string value = {};  // stored only if it refers to objects
  Mark mark = Mark::kNone;
  Mark default_mark = Mark::kNone;  // the mark if no tenant claims the record (Tenant::DefaultMark); kNone once one has
  std::string cause = {};           // the key that passed its mark on; empty if the own key decided
};

// The records of a backup, and the references between them (metactl.md §6.7).
class TenantRecords {
 public:
  using Visitor = std::function<void(std::string_view key, TenantRecord record)>;
  using ReferenceVisitor = std::function<void(const std::string& key, bool is_required)>;

  // `table` must outlive this object.
  explicit TenantRecords(SpillTable& table) : table_(table) {}

  // Requires: the key is new.
  void Add(std::string_view key, std::uint64_t line, std::string_view value, Mark default_mark);
  void Update(std::string_view key, const TenantRecord& record);
  [[nodiscard]] std::optional<TenantRecord> Find(std::string_view key) const;
  // Visits the records in ascending key order. `visit` may update the record that it gets.
  void ForEach(const Visitor& visit) const;

  // Notes the cascade ids of a record.
  void AddIds(std::string_view key, const meta::KVMeta& meta);
  // Visits each target with its owner, if the backup has that.
  void ForEachBinding(const std::function<void(std::string_view target, const std::string& owner)>& visit) const;

  [[nodiscard]] static bool MayReferToOthers(std::string_view key);
  // Returns the objects that take the mark of a record. Errors: why its value is unreadable. Requires:
  // MayReferToOthers(key).
  [[nodiscard]] static std::expected<References, std::string> ReferencesOf(const DatabendKey& key,
                                                                           const TenantRecord& record);
  // Visits the keys of these objects, in ascending order. `tenant` is escaped.
  void ForEachKey(const References& references, std::string_view tenant, const ReferenceVisitor& visit) const;
  // Returns why the record is a leftover of a deleted object, or "" if it is not.
  [[nodiscard]] std::string WhyOrphan(std::string_view key, const TenantRecord& record) const;

 private:
  [[nodiscard]] bool Exists(const ObjectRef& object) const;
  [[nodiscard]] std::vector<ObjectKey> KeysOfTable(const References::NamedTable& named, std::string_view tenant) const;

  SpillTable& table_;
};

}  // namespace metasrv::ctl
