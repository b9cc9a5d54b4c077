#pragma once

#include <cstdint>
#include <span>
#include <string_view>

// The table of Databend's key spaces. Every command takes its knowledge of Databend's keys from here.
namespace metasrv::ctl {

// These kinds of object have code of their own. Any other kind exists only as a placeholder in a pattern.
inline constexpr std::string_view kDatabaseKind = "database";
inline constexpr std::string_view kTableKind = "table";
inline constexpr std::string_view kUserKind = "user";
inline constexpr std::string_view kRoleKind = "role";
inline constexpr std::string_view kIntegrationKind = "integration";

// The value type of a record that holds one id in decimal.
inline constexpr std::string_view kIdValue = "id";

struct KeySpace {
  enum class Role : std::uint8_t {
    kPart,       // The record belongs to the tenant and to the objects that its key names.
    kRecord,     // The object that the key names cannot exist without this record.
    kReference,  // The record belongs to the last object in its key, and only refers to the others.
    kOwnership,  // The record names the role that owns the object in its key.
    kShared,     // All tenants use the record.
    kTransient,  // The record belongs to a running query of any tenant.
  };
  enum class Undo : std::uint8_t {
    kReverts,        // A record with a time to live is a lease, and stays.
    kDespiteExpiry,  // The record is reverted although it has a time to live.
    kGenerator,      // The number never counts backwards.
    kObjectCounter,  // The number never counts backwards, but is removed with its object.
    kNever,
  };

  // The key's segments, separated by "/". A segment is one of:
  //
  //   <tenant>   the tenant's escaped name
  //   <KIND>     the escaped name of an object of this kind, such as <role>
  //   <KIND id>  the id of such an object
  //   <name>     any segment
  //   ...        any number of further segments
  //
  // Any other segment is a literal, in which "*" matches any text.
  std::string_view pattern;
  std::string_view meaning;     // for the manual
  std::string_view value = {};  // kIdValue, a type of values/value_types.cc, or empty if the tool does not read it
  Role role = Role::kPart;
  std::string_view target = {};  // the kind of the objects whose ids the value holds; a message has them in field 1
  Undo undo = Undo::kReverts;
};

// A key belongs to the first row that matches it. The first kRecord of an object is its main record.
[[nodiscard]] std::span<const KeySpace> KeySpaces();

}  // namespace metasrv::ctl
