#pragma once

#include <string_view>

namespace metasrv::ctl {

// Describes one of Databend's protobuf messages. KeySpace::value says under which keys it is stored. `members` lists
// the fields to show, separated by spaces. Each item is "<name>:<field number><type>", with one of these types:
//
//   s  string      u  unsigned integer      i  signed integer      b  bool      t  time
//   m  map of strings                       x  map of strings whose values are masked
//   h  secret, which is masked              G  grants, or g with the names of their privileges
//   C  schema, shown as its columns         N  message of which only the size is shown
//   l  message that wraps a list of strings in field 1
//   e(1=A,2=B)  enumeration
//   M(Name)     message that kNamedTypes describes
//   k(Name)     map from ids to such messages
//   O(Name)     oneof whose alternatives kNamedTypes lists
//   p(f)        list of string pairs; if it is empty, the map in field f is shown instead
//
// A suffix may follow the type: "?" for optional, "[]" for a list, "{}" for a set, and "-" for a field that Databend
// no longer writes, which is shown only if it is there.
struct StoredType {
  std::string_view name;
  std::string_view members;
  bool has_version = true;
  bool shows_name = true;  // if false, the text is that of the only member
};

// Returns null if the type of this key is unknown.
[[nodiscard]] const StoredType* FindStoredType(std::string_view key);
// Returns the members that replace or extend those of FindStoredType in `history`, or null if there are none.
[[nodiscard]] const StoredType* FindDetailedType(std::string_view key);

// Returns the members of a type that M(Name) refers to. For O(Name), returns "<field number>=<Name>" for each
// alternative.
[[nodiscard]] std::string_view FindNamedType(std::string_view name);

}  // namespace metasrv::ctl
