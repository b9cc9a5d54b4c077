#include "ctl/offline/catalog/references.h"

#include <array>
#include <utility>

#include "common/parse.h"
#include "common/result.h"
#include "ctl/offline/values/grants.h"
#include "ctl/offline/values/stored_value.h"

namespace metasrv::ctl {
namespace {

// Ids from this one on belong to Databend's built-in databases and tables.
constexpr std::uint64_t kFirstBuiltInId = std::uint64_t{1} << 62U;
constexpr int kIdsField = 1;
constexpr int kOwnerRoleField = 1;
constexpr int kUserOptionsField = 6;
constexpr int kCloneSourceField = 1;
constexpr int kNetworkRulesField = 2;
constexpr int kSharedDatabaseField = 6;
constexpr int kSharedTablesField = 7;

// The kind of object for each Grant::object that has one name or one id.
constexpr auto kGrantedKinds = std::to_array<std::pair<std::string_view, std::string_view>>({
    {"UDF", "function"},
    {"Stage", "stage"},
    {"Warehouse", "warehouse"},
    {"Connection", "connection"},
    {"Sequence", "sequence"},
    {"Procedure", "procedure"},
    {"MaskingPolicy", "masking policy"},
    {"RowAccessPolicy", "row policy"},
    {"Integration", kIntegrationKind},
});
// The kind of object for each protobuf field of a user's options that names one.
constexpr auto kOptionKinds =
    std::to_array<std::pair<int, std::string_view>>({{2, kRoleKind}, {3, "network policy"}, {4, "password policy"}});

void AddGranted(const Grant& grant, References& found) {
  for (const auto& [object, kind] : kGrantedKinds) {
    if (grant.object != object) continue;
    return found.objects.push_back(grant.ids.empty() ? ObjectRef::ByName(kind, grant.names.front())
                                                     : ObjectRef::ById(kind, grant.ids.front()));
  }
  // What remains begins with its catalog, and an external catalog has ids of its own.
  if (grant.names.empty() || grant.names.front() != "default") return;
  if (!grant.ids.empty()) {
    found.objects.push_back(ObjectRef::ById(kDatabaseKind, grant.ids.front()));
    if (grant.ids.size() > 1) found.objects.push_back(ObjectRef::ById(kTableKind, grant.ids.back()));
  } else if (grant.names[1] != "system" && grant.names[1] != "information_schema") {
    found.objects.push_back(ObjectRef::ByName(kDatabaseKind, grant.names[1]));
    if (grant.names.size() > 2) found.named_tables.push_back({found.objects.back(), EscapeSegment(grant.names[2])});
  }
}

std::expected<References, std::string> GrantedObjects(std::string_view value, int field) {
  ASSIGN_OR_RETURN(const Grants grants, ReadGrants(value, field));
  References found;
  for (const std::string& role : grants.roles) found.objects.push_back(ObjectRef::ByName(kRoleKind, role));
  for (const Grant& grant : grants.entries) AddGranted(grant, found);
  return found;
}

std::expected<References, std::string> TargetsOf(const KeySpace& space, std::string_view value) {
  if (space.value == kIdValue) {
    const auto id = ParseNumber(value);
    if (!id) return std::unexpected("is no number");
    return References{{ObjectRef::ById(space.target, *id)}};
  }
  ASSIGN_OR_RETURN(const WireFields message, ReadStoredValue(value));
  RETURN_IF_ERROR(CheckVersion(message));
  References found;
  for (const std::uint64_t id : message.Numbers(kIdsField)) found.objects.push_back(ObjectRef::ById(space.target, id));
  return found;
}

WireFields NestedMessage(std::string_view bytes) { return WireFields::Parse(bytes).value_or(WireFields()); }

std::vector<ObjectRef> OptionsOfUser(const WireFields& user) {
  const WireFields options = NestedMessage(user.Text(kUserOptionsField));
  std::vector<ObjectRef> objects;
  for (const auto& [field, kind] : kOptionKinds) {
    if (const std::string name = options.Text(field); !name.empty()) objects.push_back(ObjectRef::ByName(kind, name));
  }
  return objects;
}

std::vector<ObjectRef> ContentOfShare(const WireFields& share) {
  std::vector<ObjectRef> objects;
  for (const auto& [field, kind] : {std::pair(kSharedDatabaseField, kDatabaseKind), {kSharedTablesField, kTableKind}}) {
    for (const std::string& bytes : share.Texts(field))
      objects.push_back(ObjectRef::ById(kind, NestedMessage(bytes).Number(kIdsField)));
  }
  return objects;
}

bool HasGrants(const DatabendKey& key) {
  const bool is_record = key.space->role == KeySpace::Role::kRecord && !key.objects.empty();
  return is_record && (key.objects.front().kind == kUserKind || key.objects.front().kind == kRoleKind);
}

}  // namespace

bool HasReferences(const DatabendKey& key) { return key.is_whole && (!key.space->target.empty() || HasGrants(key)); }

std::expected<References, std::string> ReferencesIn(const DatabendKey& key, std::string_view value) {
  if (!HasReferences(key)) return References();
  ASSIGN_OR_RETURN(References found,
                   HasGrants(key)
                       ? GrantedObjects(value, key.objects.front().kind == kUserKind ? kGrantsOfUser : kGrantsOfRole)
                       : TargetsOf(*key.space, value));
  std::erase_if(found.objects, IsBuiltIn);
  return found;
}

bool NamesItsParent(const DatabendKey& key) {
  const KeySpace& space = *key.space;
  return key.is_whole && space.role == KeySpace::Role::kRecord && !space.target.empty() && key.objects.front().is_id;
}

std::string OwnerIn(std::string_view value) {
  return ReadStoredValue(value).value_or(WireFields()).Text(kOwnerRoleField);
}

std::vector<ObjectRef> ObjectsUsedBy(const KeySpace& space, std::string_view value) {
  const auto message = [value] { return ReadStoredValue(value).value_or(WireFields()); };
  if (space.value == "UserInfo") return OptionsOfUser(message());
  if (space.value == "DataShareMeta") return ContentOfShare(message());
  if (space.value == "TableCloneBinding") return {ObjectRef::ById(kTableKind, message().Number(kCloneSourceField))};
  if (space.value != "ExternalAccessIntegration") return {};
  std::vector<ObjectRef> rules;
  for (const std::string& name : message().Texts(kNetworkRulesField))
    rules.push_back(ObjectRef::ByName("network rule", name));
  return rules;
}

bool IsBuiltIn(const ObjectRef& object) {
  const bool may_be = object.is_id && (object.kind == kDatabaseKind || object.kind == kTableKind);
  return may_be && ParseNumber(object.segment).value_or(0) >= kFirstBuiltInId;
}

}  // namespace metasrv::ctl
