#include "ctl/catalog/object_filter.h"

#include "ctl/catalog/references.h"

namespace metasrv::ctl {
namespace {

constexpr std::string_view kTenantKind = "tenant";

// Returns the object of this kind that the record belongs to, whatever its name.
std::optional<ObjectName> EnclosingObject(std::string_view kind, const DatabendKey& key, const meta::SeqV* record,
                                          const Names& names) {
  std::optional<ObjectName> object = names.ObjectOf(key);
  const std::string tenant = key.tenant ? UnescapeSegment(*key.tenant) : object ? object->tenant : "";
  if (kind.empty()) return ObjectName{kTenantKind, tenant};
  if (kind == kRoleKind && key.space->role == KeySpace::Role::kOwnership && record != nullptr)
    return ObjectName{kRoleKind, tenant, {}, OwnerIn(record->data())};
  if (!object || object->kind == kind) return object;
  if (kind == kDatabaseKind && object->kind == kTableKind) return ObjectName{kind, tenant, {}, object->database};
  return std::nullopt;
}

}  // namespace

std::string ObjectFilter::Text() const {
  return (kind.empty() ? ObjectName{kTenantKind, {}, {}, tenant} : ObjectName{kind, tenant, {}, name}).Text();
}

std::optional<ObjectName> ObjectFilter::Select(std::string_view key, const meta::SeqV* record,
                                               const Names& names) const {
  const auto parsed = DatabendKey::Parse(key);
  std::optional<ObjectName> object = parsed ? EnclosingObject(kind, *parsed, record, names) : std::nullopt;
  if (!object || (!tenant.empty() && tenant != object->tenant)) return std::nullopt;
  const bool is_identity = kind == kUserKind && name == "'" + object->name + "'@'%'";
  return name == object->name || name == object->FullName() || is_identity ? object : std::nullopt;
}

}  // namespace metasrv::ctl
