#include "ctl/offline/catalog/consistency.h"

#include <google/protobuf/io/coded_stream.h>
#include <google/protobuf/unknown_field_set.h>

#include <algorithm>
#include <array>
#include <cstdint>
#include <set>

#include "common/check.h"
#include "common/parse.h"
#include "ctl/offline/catalog/names.h"
#include "ctl/offline/catalog/references.h"
#include "ctl/offline/catalog/table_record.h"
#include "ctl/offline/values/stored_value.h"

namespace metasrv::ctl {
namespace {

// The prefixes of the four records that identify a table or a database.
struct Identity {
  std::string_view name;
  std::string_view list;
  std::string_view record;
  std::string_view name_of_id;
};
constexpr std::array kIdentities = {
    Identity{"__fd_table/", "__fd_table_id_list/", kTableRecords, Names::kTableKeys},
    Identity{"__fd_database/", "__fd_db_id_list/", kDatabaseRecords, Names::kDatabaseKeys}};

std::string WithPrefix(std::string_view prefix, std::string_view key) {
  return std::string(prefix).append(key.substr(key.find('/') + 1));
}

std::vector<std::uint64_t> IdsInList(std::string_view list) {
  return ReadStoredValue(list).value_or(WireFields()).Numbers(1);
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

// Returns the objects that must exist for as long as the record does.
std::vector<ObjectRef> RequiredObjects(const DatabendKey& key, std::string_view value) {
  const bool has_grants = key.space->value == "UserInfo" || key.space->value == "RoleInfo";
  std::vector<ObjectRef> objects = has_grants ? ObjectsUsedBy(*key.space, value) : NeededObjects(key, value);
  if (!key.space->target.empty()) objects.append_range(ReferencesIn(key, value).value_or(References()).objects);
  std::erase_if(objects, [has_grants](const ObjectRef& object) {
    return object.kind == kRoleKind && (has_grants || object.segment == kAdminRole || object.segment == "public");
  });
  return objects;
}

// Collects the rules that some records break in one catalog.
class RuleCheck {
 public:
  explicit RuleCheck(const CatalogView& catalog) : catalog_(catalog) {}

  void Check(const std::string& key) {
    CheckReferences(key);
    for (const Identity& identity : kIdentities) {
      if (key.starts_with(identity.name) || key.starts_with(identity.list))
        CheckName(identity, WithPrefix(identity.name, key));
      if (key.starts_with(identity.record) || key.starts_with(identity.name_of_id))
        CheckId(identity, WithPrefix("", key));
    }
  }

  [[nodiscard]] const std::set<std::string>& broken() const { return broken_; }

 private:
  [[nodiscard]] bool IsDeleted(const std::string& key) const {
    return catalog_.was_deleted(key) && catalog_.find(key) == nullptr;
  }

  // Returns the key of the name that the record of `id` gives it.
  [[nodiscard]] std::optional<std::string> NameKeyOf(const Identity& identity, const std::string& id) const {
    const std::string* const value = catalog_.find(std::string(identity.name_of_id) + id);
    const WireFields fields = value == nullptr ? WireFields() : ReadStoredValue(*value).value_or(WireFields());
    if (!fields.Has(1)) return std::nullopt;
    const std::string parent =
        identity.record == kTableRecords ? std::to_string(fields.Number(1)) : EscapeSegment(fields.Text(1));
    return std::string(identity.name) + parent + "/" + EscapeSegment(fields.Text(2));
  }

  void CheckReferences(const std::string& key) {
    const auto parsed = DatabendKey::Parse(key);
    const std::string* const value = parsed ? catalog_.find(key) : nullptr;
    if (value == nullptr) return;
    const std::string_view tenant = parsed->tenant.value_or("");
    for (const ObjectRef& object : RequiredObjects(*parsed, *value)) {
      if (const auto needed = MainKeyOf(object, tenant); needed && IsDeleted(*needed))
        broken_.insert(key + " needs " + *needed + ", which is deleted");
    }
    if (parsed->space->role != KeySpace::Role::kOwnership || parsed->objects.empty()) return;
    const auto owned = IsBuiltIn(parsed->objects.front()) ? std::nullopt : MainKeyOf(parsed->objects.front(), tenant);
    if (owned && catalog_.find(*owned) == nullptr)
      broken_.insert(key + " is the owner of " + *owned + ", which does not exist");
  }

  void CheckName(const Identity& identity, const std::string& key) {
    const std::string* const id = catalog_.find(key);
    if (id == nullptr) return;
    const std::string record_key = std::string(identity.record) + *id;
    const std::string* const record = catalog_.find(record_key);
    if (record == nullptr ? IsDeleted(record_key) : !DropTimeOf(record_key, *record).empty())
      broken_.insert(key + " names " + record_key + ", which is dropped");
    if (const auto own = NameKeyOf(identity, *id); own && *own != key)
      broken_.insert(key + " names " + record_key + ", whose name is " + *own);
    const std::string list_key = WithPrefix(identity.list, key);
    const std::string* const list = catalog_.find(list_key);
    if (list == nullptr ? IsDeleted(list_key) : IdListEndingWith(*list, *id).has_value())
      broken_.insert(list_key + " does not end with " + *id + ", the id of that name");
  }

  void CheckId(const Identity& identity, const std::string& id) {
    const auto name_key = NameKeyOf(identity, id);
    if (!name_key) return;
    const std::string* const holder = catalog_.find(*name_key);
    if (holder != nullptr && *holder == id) return CheckName(identity, *name_key);
    const std::string record_key = std::string(identity.record) + id;
    const std::string* const record = catalog_.find(record_key);
    if (record == nullptr || !DropTimeOf(record_key, *record).empty()) return;
    // CREATE OR REPLACE TABLE … AS of some versions takes the name without marking the old table as dropped.
    const std::string* const list = catalog_.find(WithPrefix(identity.list, *name_key));
    const std::vector<std::uint64_t> ids = list == nullptr ? std::vector<std::uint64_t>() : IdsInList(*list);
    const auto own = std::ranges::find(ids, ParseNumber(id).value_or(0));
    if (ids.end() - own < 2) broken_.insert(record_key + " is not dropped, but " + *name_key + " does not name it");
  }

  const CatalogView& catalog_;
  std::set<std::string> broken_;
};

}  // namespace

std::vector<std::string> RulesBrokenBy(const std::string& key, const CatalogView& before, const CatalogView& after) {
  std::vector<std::string> keys = {key};
  for (const Identity& identity : kIdentities) {
    const std::string* const old_holder = key.starts_with(identity.name) ? before.find(key) : nullptr;
    if (old_holder != nullptr) keys.push_back(std::string(identity.record) + *old_holder);
  }
  const auto broken_in = [&keys](const CatalogView& catalog) {
    RuleCheck check(catalog);
    for (const std::string& one : keys) check.Check(one);
    return check.broken();
  };
  std::vector<std::string> added;
  if (const auto broken = broken_in(after); !broken.empty())
    std::ranges::set_difference(broken, broken_in(before), std::back_inserter(added));
  return added;
}

std::vector<std::string> NeededKeys(std::string_view key, std::string_view value) {
  const auto parsed = DatabendKey::Parse(key);
  if (!parsed || parsed->space->undo == KeySpace::Undo::kNever) return {};
  std::vector<std::string> keys;
  for (const ObjectRef& object : NeededObjects(*parsed, value)) {
    if (auto needed = MainKeyOf(object, parsed->tenant.value_or(""))) keys.push_back(*std::move(needed));
  }
  return keys;
}

bool IsNamingKey(std::string_view key) {
  return std::ranges::any_of(kIdentities, [key](const Identity& identity) {
    return key.starts_with(identity.name) || key.starts_with(identity.list) || key.starts_with(identity.name_of_id);
  });
}

std::optional<std::string> IdListKeyOf(std::string_view name_key) {
  for (const Identity& identity : kIdentities) {
    if (name_key.starts_with(identity.name)) return WithPrefix(identity.list, name_key);
  }
  return std::nullopt;
}

std::optional<std::string> IdListEndingWith(std::string_view list, std::string_view id) {
  const auto fields = ReadStoredValue(list);
  const auto last = ParseNumber(id);
  if (!fields || !last) return std::nullopt;
  std::vector<std::uint64_t> ids = fields->Numbers(1);
  if (!ids.empty() && ids.back() == *last) return std::nullopt;
  std::erase(ids, *last);
  ids.push_back(*last);
  std::string packed;
  for (const std::uint64_t one : ids) {
    std::array<std::uint8_t, 10> varint{};
    packed.append(varint.data(), google::protobuf::io::CodedOutputStream::WriteVarint64ToArray(one, varint.data()));
  }
  google::protobuf::UnknownFieldSet message;
  message.AddLengthDelimited(1, packed);
  for (const int field : {kVersionField, kMinReaderVersionField}) message.AddVarint(field, fields->Number(field));
  std::string bytes;
  CHECK(message.SerializeToString(&bytes));
  return bytes;
}

}  // namespace metasrv::ctl
