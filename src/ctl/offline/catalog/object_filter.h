#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "ctl/offline/catalog/names.h"
#include "meta.pb.h"

namespace metasrv::ctl {

// Selects records by the object that they belong to, as --table, --database, --user, --role and --tenant do.
struct ObjectFilter {
  std::string_view kind = {};  // empty for objects of any kind
  std::string name = {};
  std::string tenant = {};  // empty for any tenant

  [[nodiscard]] bool is_empty() const { return kind.empty() && tenant.empty(); }
  // Returns "table sales.orders" or "tenant acme". Requires: the filter is not empty.
  [[nodiscard]] std::string Text() const;

  // Returns the selected object that a record belongs to, or nullopt. A database has the records of its tables, and a
  // role has the ownership records that name it. `record` may be null. Requires: the filter is not empty.
  [[nodiscard]] std::optional<ObjectName> Select(std::string_view key, const meta::SeqV* record,
                                                 const Names& names) const;
  // Returns the key of a value that cannot be decoded, if that leaves open whether the record belongs to the selected
  // object. Requires: the filter is not empty.
  [[nodiscard]] std::optional<std::string> UndecidedBy(std::string_view key, const meta::SeqV* record,
                                                       const Names& names) const;
};

}  // namespace metasrv::ctl
