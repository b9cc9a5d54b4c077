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

// A Shape describes the JSON form of a protobuf message (export-format.md §3, §6 to §8; grpc-api.md §5). One table
// defines the shapes, and message_json.h uses them for both writing and reading. Internal to this directory.

// The context in which a message appears. Some messages have a different JSON form in each context.
enum class Dialect : std::uint8_t { kLog, kKvTransaction, kReply };

// How a member is written if the message lacks its field. On reading, such a member may be missing or null.
enum class Absent : std::uint8_t {
  kNever,    // the member is always written, and is required on reading
  kNull,     // written as null
  kOmitted,  // not written
  kTrue,     // written as true
};

struct Shape;

// One member of a JSON object, or one alternative of a oneof.
struct ShapePart {
  std::string name = {};
  // Null if `shape` covers other fields of the same message.
  const google::protobuf::FieldDescriptor* field = nullptr;
  const Shape* shape = nullptr;  // null for a scalar: number, bool, string or bytes
  Absent absent = Absent::kNever;
  // The text that precedes the content: `"name":` for a member, `{"name":` for an alternative, and `"name"` for an
  // alternative without content.
  std::string begin;
  // Cached properties of `field`, because querying its descriptor costs more than writing the value.
  google::protobuf::FieldDescriptor::CppType type{};
  bool is_bytes = false;
  bool is_repeated = false;
  bool has_presence = false;
};

struct Shape {
  enum class Kind : std::uint8_t {
    kObject,  // an object with all parts as members
    kChoice,  // the one part that is set: {"<name>":<content>}, or "<name>" when it is an Empty
    kList,    // an array of the elements of the only part
    kField,   // the value of the only part
    kEnum,    // the name of an enum value
  };
  Kind kind = Kind::kObject;
  std::vector<ShapePart> parts;
  // For kChoice: the oneof, whose fields are the first parts, in order.
  const google::protobuf::OneofDescriptor* choice = nullptr;
  std::optional<std::size_t> default_part;  // for kChoice: the part that is written if no field is set
  bool is_predicate = false;     // the message is read through Cursor::Predicate, which has its own nesting limit
  bool needs_target = false;     // the message is a TxnCondition whose JSON form requires a target
  std::vector<KnownName> names;  // the names of `parts`, and then those of members that are read and dropped
  const google::protobuf::Reflection* reflection = nullptr;  // the message's reflection; null for kEnum
};

// Builds and owns the shape of a message, and the shapes of all messages nested in it.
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
  // Returns a part for the field `name` of the message in `holder`.
  ShapePart PartOf(const google::protobuf::FieldDescriptor* holder, const std::string& name, Dialect dialect);
  // Adds a part for every field of `message`.
  void AddFields(const google::protobuf::Descriptor* message, Dialect dialect, Shape& shape);
  // Adds the parts that `pattern` names, and consumes the pattern up to its end or a closing bracket.
  void AddParts(const google::protobuf::Descriptor* message, Dialect dialect, std::string_view& pattern, Shape& shape);
  void MakeChoice(const google::protobuf::OneofDescriptor* choice, Dialect dialect, std::string_view default_part,
                  Shape& shape);

  std::map<std::pair<const google::protobuf::Descriptor*, Dialect>, Shape> messages_;
  std::deque<Shape> others_;  // the shapes of groups, oneofs, enums and nested fields
  const Shape* root_;
};

template <class Message, Dialect dialect = Dialect::kLog>
[[nodiscard]] const Shape& ShapeOf() {
  static const ShapeTree tree(Message::descriptor(), dialect);
  return tree.root();
}

}  // namespace metasrv::json
