#pragma once

#include <expected>
#include <string>
#include <string_view>
#include <vector>

#include "ctl/offline/catalog/keys.h"

// The references from one of Databend's records to other objects.
namespace metasrv::ctl {

// The role that takes over what a dropped role has owned. It needs no record, nor does `public`.
inline constexpr std::string_view kAdminRole = "account_admin";

struct References {
  // A table that a very old grant names. Its database is among `objects`.
  struct NamedTable {
    ObjectRef database;
    std::string table;  // escaped
  };

  std::vector<ObjectRef> objects = {};
  std::vector<NamedTable> named_tables = {};
};

// Returns whether the values of such keys refer to objects.
[[nodiscard]] bool HasReferences(const DatabendKey& key);
// Returns the objects whose ids the value holds, or on which a user or a role has grants. It omits built-in and
// external databases and tables, which have no records. Errors: why the value is unreadable.
[[nodiscard]] std::expected<References, std::string> ReferencesIn(const DatabendKey& key, std::string_view value);
// Returns whether the value names the object that contains the record's own, as that of an index names its table.
[[nodiscard]] bool NamesItsParent(const DatabendKey& key);

// Returns the role in the value of an ownership record, or "" if the value is unreadable.
[[nodiscard]] std::string OwnerIn(std::string_view value);
// Returns the objects that a value needs, but that do not take their tenant from it: the default role and the policies
// of a user, the source of a clone, the rules of an integration, and the database and the tables of a data share.
[[nodiscard]] std::vector<ObjectRef> ObjectsUsedBy(const KeySpace& space, std::string_view value);
[[nodiscard]] bool IsBuiltIn(const ObjectRef& object);

}  // namespace metasrv::ctl
