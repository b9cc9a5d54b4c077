#pragma once

#include <google/protobuf/descriptor.h>
#include <google/protobuf/message.h>

#include <cstddef>
#include <cstdint>
#include <deque>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "json/json_read.h"

namespace metasrv::json {

// How protobuf messages look as JSON (export-format.md §3, §6 to §8; grpc-api.md §5): one table, which message_json.h
// both writes and reads by. Internal to this directory.

// Where a message stands decides how some of them look.
enum class Dialect : std::uint8_t { kLog, kKvTransaction, kReply };

// How a member that the message does not have is written. Read, it may be missing or null.
enum class Absent : std::uint8_t {
  kNever,    // it is always there, and must be when it is read
  kNull,     // as null
  kOmitted,  // not at all
  kTrue,     // as true
};

struct Shape;

// One member of an object, or one alternative.
struct ShapePart {
  std::string name;
  const google::protobuf::FieldDescriptor* field = nullptr;  // null: `shape` shows more of the same message
  const Shape* shape = nullptr;                              // null: a number, a flag, a text or bytes
  Absent absent = Absent::kNever;
  // What is written before the content: `"name":` for a member, `{"name":` for an alternative, `"name"` without
  // content.
  std::string begin;
  // Of `field`; asking its descriptor costs more than writing the value.
  google::protobuf::FieldDescriptor::CppType type{};
  bool is_bytes = false;
  bool is_repeated = false;
  bool has_presence = false;
};

struct Shape {
  enum class Kind : std::uint8_t {
    kObject,  // all parts, by name
    kChoice,  // the one part that is set: {"<name>":<content>}, or "<name>" when it is an Empty
    kList,    // the elements of the only part
    kEnum,    // the name of a number
  };
  Kind kind = Kind::kObject;
  std::vector<ShapePart> parts;
  const google::protobuf::OneofDescriptor* choice = nullptr;  // of a kChoice; its first parts are the fields in order
  std::optional<std::size_t> otherwise;                       // of a kChoice: the part that is written when none is set
  bool is_predicate = false;                                  // Cursor::Predicate
  bool needs_target = false;                                  // a TxnCondition that cannot be without one
  std::vector<KnownName> names;                               // of `parts`
  const google::protobuf::Reflection* reflection = nullptr;   // of the message; null for a kEnum
};

// A message's shape, with those of all messages in it.
class ShapeTree {
 public:
  ShapeTree(const google::protobuf::Descriptor* message, Dialect dialect) : root_(&Of(message, dialect)) {}
  ShapeTree(const ShapeTree&) = delete;
  ShapeTree& operator=(const ShapeTree&) = delete;

  [[nodiscard]] const Shape& root() const { return *root_; }

 private:
  const Shape& Of(const google::protobuf::Descriptor* message, Dialect dialect);
  ShapePart PartOf(const google::protobuf::FieldDescriptor* field, Dialect dialect);
  ShapePart PartOf(const google::protobuf::OneofDescriptor* choice, Dialect dialect);
  // All fields.
  void AddFields(const google::protobuf::Descriptor* message, Dialect dialect, Shape& shape);
  // Those that `pattern` names, up to its end or a closing bracket.
  void AddParts(const google::protobuf::Descriptor* message, Dialect dialect, std::string_view& pattern, Shape& shape);
  void MakeChoice(const google::protobuf::OneofDescriptor* choice, Dialect dialect, std::string_view otherwise,
                  Shape& shape);

  std::map<std::pair<const google::protobuf::Descriptor*, Dialect>, Shape> messages_;
  std::deque<Shape> others_;  // groups, choices and enums
  const Shape* root_;
};

template <class Message, Dialect dialect = Dialect::kLog>
[[nodiscard]] const Shape& ShapeOf() {
  static const ShapeTree tree(Message::descriptor(), dialect);
  return tree.root();
}

}  // namespace metasrv::json
