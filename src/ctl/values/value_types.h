#pragma once

#include <string_view>

namespace metasrv::ctl {

// What Databend stores under keys that begin with "__fd_<segment>/": the name of a message, and the members that are
// shown, as "name:field" and a type:
//
//   s text   u unsigned   i signed   b bool   t time   m map of texts   x the same, with hidden values
//   e(1=A,2=B) enumeration   M(Name) message of kNamedTypes   O(Name) one of several   G grants
//   N message that is not shown but for its size   p(f) pairs of texts; none: field f, a map   l a message with texts
//   C the columns of a schema   h a secret
//
// Behind it: ? optional   [] list   {} set.
struct StoredType {
  std::string_view segment;
  std::string_view name;
  std::string_view members;
  bool has_version = true;
};

// Null when nothing is known about such keys.
[[nodiscard]] const StoredType* FindStoredType(std::string_view key);
// Members that replace or follow those of FindStoredType in `history`. Null: there are none.
[[nodiscard]] const StoredType* FindDetailedType(std::string_view key);

// The members of a type that others name; of O: "field=Name" of each alternative.
[[nodiscard]] std::string_view FindNamedType(std::string_view name);

}  // namespace metasrv::ctl
