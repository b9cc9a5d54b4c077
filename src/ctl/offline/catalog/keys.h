#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "ctl/offline/catalog/key_spaces.h"

// Takes keys apart and builds them, by the patterns of key_spaces.h.
namespace metasrv::ctl {

inline constexpr std::string_view kDatabendPrefix = "__fd_";

[[nodiscard]] std::vector<std::string_view> SegmentsOf(std::string_view key);
// Escapes a name as Databend does in keys: each byte other than a letter, a digit or "_" becomes "%" and two hex
// digits.
[[nodiscard]] std::string EscapeSegment(std::string_view name);
// Returns a segment unchanged if it is not a valid escaped name.
[[nodiscard]] std::string UnescapeSegment(std::string_view segment);

// One of Databend's objects, as a key or a value refers to it.
struct ObjectRef {
  [[nodiscard]] static ObjectRef ById(std::string_view kind, std::uint64_t id) {
    return {kind, true, std::to_string(id)};
  }
  [[nodiscard]] static ObjectRef ByName(std::string_view kind, std::string_view name) {
    return {kind, false, EscapeSegment(name)};
  }

  std::string_view kind;
  bool is_id = false;
  std::string segment;  // the id, or the escaped name

  auto operator<=>(const ObjectRef&) const = default;
};

// A key in one of Databend's key spaces. It refers to the text that was parsed.
struct DatabendKey {
  // Returns nullopt if no key space matches.
  [[nodiscard]] static std::optional<DatabendKey> Parse(std::string_view key);

  // Returns those of `objects` that the record belongs to.
  [[nodiscard]] std::span<const ObjectRef> Owners() const;

  const KeySpace* space = nullptr;
  std::optional<std::string_view> tenant = {};  // escaped
  std::vector<ObjectRef> objects = {};          // in the order of the segments
  bool is_whole = false;                        // the key has as many segments as its pattern
  // Whether KeysOf(objects.front()) reaches this key. It cannot if another segment precedes that object, or if the
  // record does not belong to it.
  bool begins_with_object = false;
};

// Returns null if no key space matches.
[[nodiscard]] const KeySpace* KeySpaceOf(std::string_view key);

struct ObjectKey {
  std::string text;
  bool is_record = false;  // see KeySpace::Role::kRecord
  bool is_prefix = false;  // all keys that begin with `text` are meant
};
// Returns the records of `object`, and those of its parts whose keys name no tenant. `tenant` is escaped.
[[nodiscard]] std::vector<ObjectKey> KeysOf(const ObjectRef& object, std::string_view tenant);
// Returns nullopt if objects of this kind have no record under such a reference.
[[nodiscard]] std::optional<std::string> MainKeyOf(const ObjectRef& object, std::string_view tenant);

// Returns whether the key neither begins with `__fd_` nor contains a slash.
[[nodiscard]] bool HasNoPrefix(std::string_view key);
// The value of a load's deduplication label. A label has no key space, because the client chooses its key.
inline constexpr std::string_view kLabelValue = "\x01";

}  // namespace metasrv::ctl
