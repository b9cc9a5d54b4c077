#include "ctl/offline/catalog/object_filter.h"

#include "ctl/offline/catalog/references.h"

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

std::optional<std::string> ObjectFilter::UndecidedBy(std::string_view key, const meta::SeqV* record,
                                                     const Names& names) const {
  if (kind == kUserKind || (kind != kRoleKind && !names.has_unreadable_records())) return std::nullopt;
  const auto parsed = DatabendKey::Parse(key);
  if (!parsed) return std::nullopt;
  if (parsed->tenant && !tenant.empty() && tenant != UnescapeSegment(*parsed->tenant)) return std::nullopt;
  if (kind == kRoleKind) {
    const bool names_a_role = parsed->space->role == KeySpace::Role::kOwnership && record != nullptr;
    return names_a_role && OwnerIn(record->data()).empty() ? std::optional<std::string>(key) : std::nullopt;
  }
  std::optional<std::string> unreadable = names.UnreadableRecord(*parsed);
  if (!unreadable || kind != kTableKind || unreadable->starts_with(Names::kTableKeys)) return unreadable;
  // Only the database is unknown, so the table's own name can still rule the record out.
  const auto table = EnclosingObject(kind, *parsed, record, names);
  return table && (name == table->name || name.ends_with("." + table->name)) ? unreadable : std::nullopt;
}

}  // namespace metasrv::ctl
