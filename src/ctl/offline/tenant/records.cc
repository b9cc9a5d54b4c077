#include "ctl/offline/tenant/records.h"

#include <algorithm>
#include <iterator>
#include <map>
#include <ranges>
#include <utility>

#include "common/big_endian.h"
#include "common/parse.h"
#include "common/result.h"
#include "ctl/offline/tenant/spill_list.h"

namespace metasrv::ctl {
namespace {

// Returns the prefix of the rows that list those records of an object which KeysOf does not reach.
std::string PartsRowOf(const ObjectRef& object) {
  return RowOf(SpillKeySpace::kParts, object.kind) + "/" + object.segment + "/";
}

std::vector<ObjectRef> ParentsIn(const DatabendKey& key, std::string_view value) {
  return ReferencesIn(key, value).value_or(References()).objects;
}

// Databend's own tool does not follow a grant on an integration, so a backup that lacks the integration is valid.
bool NeedsNoRecord(const ObjectRef& object) {
  if (object.kind == kIntegrationKind) return true;
  return object.kind == kRoleKind && (object.segment == kAdminRole || object.segment == "public");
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

void TenantRecords::Add(std::string_view key, std::uint64_t line, std::string_view value, Mark default_mark) {
  const auto parsed = DatabendKey::Parse(key);
  if (parsed && !parsed->tenant) {
    std::vector<ObjectRef> owners(std::from_range, parsed->Owners().subspan(parsed->begins_with_object ? 1 : 0));
    if (NamesItsParent(*parsed)) owners = ParentsIn(*parsed, value);
    for (const ObjectRef& owner : owners) {
      if (owner.is_id) table_.Put(PartsRowOf(owner).append(key), "");
    }
  }
  Update(key, {line, std::string(parsed && HasReferences(*parsed) ? value : ""), Mark::kNone, default_mark});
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

void TenantRecords::AddIds(std::string_view key, const meta::KVMeta& meta) {
  if (meta.has_cascade_id())
    table_.Put(RowOf(SpillKeySpace::kOwners, std::to_string(meta.cascade_id())), std::string(key));
  if (meta.has_owner_cascade_id())
    table_.Put(RowOf(SpillKeySpace::kBindings, key), std::to_string(meta.owner_cascade_id()));
}

void TenantRecords::ForEachBinding(
    const std::function<void(std::string_view target, const std::string& owner)>& visit) const {
  table_.ForEach(RowOf(SpillKeySpace::kBindings), [&](std::string_view target, std::string_view id) {
    if (const auto owner = table_.Get(RowOf(SpillKeySpace::kOwners, id))) visit(target, *owner);
  });
}

bool TenantRecords::MayReferToOthers(std::string_view key) {
  const auto parsed = DatabendKey::Parse(key);
  return parsed && (HasReferences(*parsed) || parsed->space->role == KeySpace::Role::kOwnership);
}

std::expected<References, std::string> TenantRecords::ReferencesOf(const DatabendKey& key, const TenantRecord& record) {
  ASSIGN_OR_RETURN(References references, ReferencesIn(key, record.value));
  if (key.space->role == KeySpace::Role::kOwnership || NamesItsParent(key))
    std::ranges::remove_copy_if(key.objects, std::back_inserter(references.objects), IsBuiltIn);
  return references;
}

void TenantRecords::ForEachKey(const References& references, std::string_view tenant,
                               const ReferenceVisitor& visit) const {
  std::map<std::string, ObjectKey> keys;
  const auto add = [&keys](ObjectKey key) {
    const auto [known, is_new] = keys.try_emplace(key.text, key);
    known->second.is_record |= key.is_record;
  };
  for (const ObjectRef& object : references.objects) {
    for (ObjectKey& key : KeysOf(object, tenant)) {
      key.is_record &= !NeedsNoRecord(object);
      add(std::move(key));
    }
    table_.ForEach(PartsRowOf(object), [&](std::string_view key, std::string_view) { add({std::string(key)}); });
  }
  for (const References::NamedTable& named : references.named_tables)
    std::ranges::for_each(KeysOfTable(named, tenant), add);
  for (const auto& [text, key] : keys) {
    if (!key.is_prefix) {
      visit(text, key.is_record);
      continue;
    }
    table_.ForEach(RowOf(SpillKeySpace::kRecords, text),
                   [&visit, &prefix = text](std::string_view rest, std::string_view) {
                     visit(prefix + std::string(rest), false);
                   });
  }
}

std::vector<ObjectKey> TenantRecords::KeysOfTable(const References::NamedTable& named, std::string_view tenant) const {
  const auto database = Find(MainKeyOf(named.database, tenant).value_or(""));
  if (!database || !ParseNumber(database->value)) return {};
  const std::string rest = database->value + "/" + named.table;
  return {{"__fd_table/" + rest, true}, {"__fd_table_id_list/" + rest, true}};
}

bool TenantRecords::Exists(const ObjectRef& object) const {
  return std::ranges::any_of(KeysOf(object, ""),
                             [this](const ObjectKey& key) { return key.is_record && Find(key.text); });
}

std::string TenantRecords::WhyOrphan(std::string_view key, const TenantRecord& record) const {
  const auto parsed = DatabendKey::Parse(key);
  if (!parsed || !parsed->is_whole) return "";
  std::vector<ObjectRef> owners =
      NamesItsParent(*parsed) ? ParentsIn(*parsed, record.value) : std::vector(std::from_range, parsed->Owners());
  std::erase_if(owners, [](const ObjectRef& owner) { return !owner.is_id; });
  if (owners.empty() || std::ranges::any_of(owners, std::bind_front(&TenantRecords::Exists, this))) return "";
  return std::string(owners.front().kind) + " " + owners.front().segment + " is gone";
}

}  // namespace metasrv::ctl
