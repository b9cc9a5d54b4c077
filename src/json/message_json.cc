#include "json/message_json.h"

#include <limits>
#include <string>

#include "common/check.h"
#include "meta.pb.h"
#include "sm/row_codec.h"

namespace metasrv::json {
namespace {

using google::protobuf::FieldDescriptor;
using google::protobuf::Message;
using google::protobuf::Reflection;

// Returns a condition that is always false. It replaces a condition without a target, which never holds and which a
// KvTransaction cannot express.
meta::TxnCondition AlwaysFalseCondition(const std::string& key) {
  meta::TxnCondition condition;
  condition.set_key(key);
  condition.set_seq(0);
  condition.set_expected(meta::TxnCondition::LT);
  return condition;
}

// --- writing

void WriteScalar(JsonWriter& w, const ShapePart& part, const Reflection& reflection, const Message& message) {
  switch (part.type) {
    case FieldDescriptor::CPPTYPE_UINT64: return w.U64(reflection.GetUInt64(message, part.field));
    case FieldDescriptor::CPPTYPE_UINT32: return w.U64(reflection.GetUInt32(message, part.field));
    case FieldDescriptor::CPPTYPE_INT64: return w.I64(reflection.GetInt64(message, part.field));
    case FieldDescriptor::CPPTYPE_BOOL: return w.Bool(reflection.GetBool(message, part.field));
    case FieldDescriptor::CPPTYPE_ENUM: return w.I64(reflection.GetEnumValue(message, part.field));
    default: break;
  }
  CHECK_EQ(part.type, FieldDescriptor::CPPTYPE_STRING);
  std::string scratch;
  const std::string& text = reflection.GetStringReference(message, part.field, &scratch);
  if (part.is_bytes) {
    w.Bytes(text);
  } else {
    w.String(text);
  }
}

void WriteEnum(JsonWriter& w, const Shape& shape, int number) {
  const bool known = number >= 0 && static_cast<std::size_t>(number) < shape.parts.size();
  w.String(shape.parts[known ? static_cast<std::size_t>(number) : 0].name);
}

// Writes the value of `part`. Requires: the part is present in `message`, or is always written.
void WriteContent(JsonWriter& w, const ShapePart& part, const Reflection& reflection, const Message& message) {
  if (part.field == nullptr) return WriteMessage(w, *part.shape, message);
  if (part.shape == nullptr) return WriteScalar(w, part, reflection, message);
  if (part.shape->kind == Shape::Kind::kEnum) {
    return WriteEnum(w, *part.shape, reflection.GetEnumValue(message, part.field));
  }
  if (!part.is_repeated) return WriteMessage(w, *part.shape, reflection.GetMessage(message, part.field));
  w.BeginArray();
  const int count = reflection.FieldSize(message, part.field);
  for (int i = 0; i < count; ++i) WriteMessage(w, *part.shape, reflection.GetRepeatedMessage(message, part.field, i));
  w.EndArray();
}

bool IsSet(const ShapePart& part, const Reflection& reflection, const Message& message) {
  if (part.field == nullptr) {
    if (part.shape->choice != nullptr) return reflection.HasOneof(message, part.shape->choice);
    return IsSet(part.shape->parts[0], reflection, message);
  }
  if (part.is_repeated) return reflection.FieldSize(message, part.field) > 0;
  if (part.shape != nullptr && part.shape->kind == Shape::Kind::kField) {
    return IsSet(part.shape->parts[0], *part.shape->reflection, reflection.GetMessage(message, part.field));
  }
  return !part.has_presence || reflection.HasField(message, part.field);
}

void WriteObject(JsonWriter& w, const Shape& shape, const Message& message) {
  w.BeginObject();
  for (const ShapePart& part : shape.parts) {
    const bool is_present = part.absent == Absent::kNever || IsSet(part, *shape.reflection, message);
    if (!is_present && part.absent == Absent::kOmitted) continue;
    w.Raw(part.begin);
    if (is_present) {
      WriteContent(w, part, *shape.reflection, message);
    } else if (part.absent == Absent::kTrue) {
      w.Bool(true);
    } else {
      w.Null();
    }
  }
  w.EndObject();
}

void WriteChoice(JsonWriter& w, const Shape& shape, const Message& message) {
  const FieldDescriptor* set = shape.reflection->GetOneofFieldDescriptor(message, shape.choice);
  CHECK(set != nullptr || shape.default_part);
  const std::size_t index = set != nullptr ? static_cast<std::size_t>(set->index_in_oneof()) : *shape.default_part;
  const ShapePart& part = shape.parts[index];
  w.Raw(part.begin);
  if (shape.names[index].unit) return;
  WriteContent(w, part, *shape.reflection, message);
  w.EndObject();
}

// --- reading

bool ReadText(Cursor c, const ShapePart& part, const Reflection& reflection, Message* out) {
  std::string text;
  if (!(part.is_bytes ? c.Bytes(&text) : c.String(&text))) return false;
  reflection.SetString(out, part.field, std::move(text));
  return true;
}

std::uint64_t MaxOf(const FieldDescriptor* field) {
  const bool is_port =
      field->number() == meta::Node::kPortFieldNumber && field->containing_type() == meta::Node::descriptor();
  return is_port ? std::numeric_limits<std::uint16_t>::max() : std::numeric_limits<std::uint32_t>::max();
}

// Accepts any 32-bit number, even if the enum has no name for it.
bool ReadEnumNumber(Cursor c, std::int32_t* out) {
  std::int64_t number = 0;
  if (!c.I64(&number)) return false;
  if (number < std::numeric_limits<std::int32_t>::min() || number > std::numeric_limits<std::int32_t>::max()) {
    return c.Fail("number out of range: expected a 32-bit integer");
  }
  *out = static_cast<std::int32_t>(number);
  return true;
}

bool ReadScalar(Cursor c, const ShapePart& part, const Reflection& reflection, Message* out) {
  std::uint64_t number = 0;
  std::int64_t signed_number = 0;
  std::int32_t enumerator = 0;
  bool flag = false;
  switch (part.type) {
    case FieldDescriptor::CPPTYPE_UINT64:
      if (!c.U64(&number)) return false;
      reflection.SetUInt64(out, part.field, number);
      return true;
    case FieldDescriptor::CPPTYPE_UINT32:
      if (!c.U64UpTo(MaxOf(part.field), &number)) return false;
      reflection.SetUInt32(out, part.field, static_cast<std::uint32_t>(number));
      return true;
    case FieldDescriptor::CPPTYPE_INT64:
      if (!c.I64(&signed_number)) return false;
      reflection.SetInt64(out, part.field, signed_number);
      return true;
    case FieldDescriptor::CPPTYPE_BOOL:
      if (!c.Bool(&flag)) return false;
      reflection.SetBool(out, part.field, flag);
      return true;
    case FieldDescriptor::CPPTYPE_ENUM:
      if (!ReadEnumNumber(c, &enumerator)) return false;
      reflection.SetEnumValue(out, part.field, enumerator);
      return true;
    default: return ReadText(c, part, reflection, out);
  }
}

// Reads a nested message, and counts it if it is an Element.
bool ReadChild(Cursor c, const ShapePart& part, Message* out) {
  const auto element = c.counts_elements() ? ElementOf(part.field->message_type()) : std::nullopt;
  return (!element || c.Count(*element)) && ReadMessage(c, *part.shape, out);
}

bool ReadContent(Cursor c, const ShapePart& part, const Reflection& reflection, Message* out) {
  if (part.field == nullptr) return ReadMessage(c, *part.shape, out);
  if (part.shape == nullptr) return ReadScalar(c, part, reflection, out);
  if (part.shape->kind == Shape::Kind::kEnum) {
    return c.Variant(part.shape->names, [&](std::size_t index, Cursor) {
      reflection.SetEnumValue(out, part.field, static_cast<int>(index));
      return true;
    });
  }
  if (!part.is_repeated) return ReadChild(c, part, reflection.MutableMessage(out, part.field));
  return c.Array([&part, &reflection, out](Cursor element) {
    return ReadChild(element, part, reflection.AddMessage(out, part.field));
  });
}

bool ReadParts(Cursor c, const Shape& shape, Message* out) {
  // The lambda captures only two pointers, because a std::function would allocate for more.
  const auto read = [&shape, out](std::size_t index, Cursor value) {
    if (index >= shape.parts.size()) return value.Skip();
    const ShapePart& part = shape.parts[index];
    const bool is_unit = shape.kind == Shape::Kind::kChoice && shape.names[index].unit;
    if (!is_unit) return ReadContent(value, part, *shape.reflection, out);
    shape.reflection->MutableMessage(out, part.field);
    return true;
  };
  switch (shape.kind) {
    case Shape::Kind::kObject: return c.Object(shape.names, read);
    case Shape::Kind::kField:
    case Shape::Kind::kList: return read(0, c);
    default: return c.Variant(shape.names, read);
  }
}

}  // namespace

void WriteMessage(JsonWriter& w, const Shape& shape, const Message& message) {
  if (shape.needs_target) {
    const auto& condition = static_cast<const meta::TxnCondition&>(message);
    if (condition.target_case() == meta::TxnCondition::TARGET_NOT_SET) {
      return WriteObject(w, shape, AlwaysFalseCondition(condition.key()));
    }
  }
  switch (shape.kind) {
    case Shape::Kind::kChoice: return WriteChoice(w, shape, message);
    case Shape::Kind::kField:
    case Shape::Kind::kList: return WriteContent(w, shape.parts[0], *shape.reflection, message);
    default: return WriteObject(w, shape, message);
  }
}

bool ReadMessage(Cursor c, const Shape& shape, Message* out) {
  if (!shape.is_predicate) return ReadParts(c, shape, out);
  return c.Predicate([&shape, out](Cursor inner) { return ReadParts(inner, shape, out); });
}

void WriteLogId(JsonWriter& w, const LogId& id) { WriteMessage(w, sm::ToProto(id)); }

void WriteOptionalLogId(JsonWriter& w, const std::optional<LogId>& id) {
  if (id.has_value()) {
    WriteLogId(w, *id);
  } else {
    w.Null();
  }
}

}  // namespace metasrv::json
