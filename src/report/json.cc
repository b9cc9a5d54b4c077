#include "report/json.h"

#include <fmt/format.h>
#include <simdjson.h>

#include <map>

#include "common/escape.h"
#include "common/parse.h"
#include "common/utf8.h"
#include "json/json_write.h"

namespace metasrv::report {
namespace {

using google::protobuf::EnumDescriptor;
using google::protobuf::EnumValueDescriptor;
using google::protobuf::Message;
using Field = google::protobuf::FieldDescriptor;
using Element = simdjson::dom::element;

constexpr int kSingular = -1;

const std::string& JsonName(const Field& field) { return field.has_json_name() ? field.json_name() : field.name(); }

// Such a number is a text in JSON, and 0 is the empty one, because JavaScript rounds large numbers.
bool IsQuoted(const Field& field) { return field.options().jstype() == google::protobuf::FieldOptions::JS_STRING; }

class Writer {
 public:
  explicit Writer(std::string* out) : out_(out), json_(out) {}

  void Object(const Message& message) {
    const auto& values = *message.GetReflection();
    json_.BeginObject();
    for (int i = 0; i < message.GetDescriptor()->field_count(); ++i) {
      const Field& field = *message.GetDescriptor()->field(i);
      const bool is_set =
          field.is_repeated() ? values.FieldSize(message, &field) > 0 : values.HasField(message, &field);
      if (!is_set && field.options().GetExtension(pb::omit_empty)) continue;
      json_.Key(JsonName(field));
      if (field.is_map()) {
        Map(message, field);
      } else if (field.is_repeated()) {
        json_.BeginArray();
        for (int index = 0; index < values.FieldSize(message, &field); ++index) Value(message, field, index);
        json_.EndArray();
      } else if (!is_set && field.has_presence()) {
        json_.Null();
      } else {
        Value(message, field, kSingular);
      }
    }
    json_.EndObject();
  }

 private:
  void Map(const Message& message, const Field& field) {
    const Field& key = *field.message_type()->map_key();
    std::map<std::string, const Message*> sorted;
    for (int i = 0; i < message.GetReflection()->FieldSize(message, &field); ++i) {
      const Message& entry = message.GetReflection()->GetRepeatedMessage(message, &field, i);
      const auto& values = *entry.GetReflection();
      const bool is_text = key.cpp_type() == Field::CPPTYPE_STRING;
      sorted[is_text ? values.GetString(entry, &key) : std::to_string(values.GetUInt64(entry, &key))] = &entry;
    }
    json_.BeginObject();
    for (const auto& [name, entry] : sorted) {
      Text(name);
      out_->push_back(':');
      Value(*entry, *field.message_type()->map_value(), kSingular);
    }
    json_.EndObject();
  }

  // A whole number keeps its ".0", so that a reader gets one type for the field.
  void Double(double number) {
    const std::string text = fmt::to_string(number);
    json_.Raw(text.find_first_of(".e") == std::string::npos ? text + ".0" : text);
  }

  void Value(const Message& message, const Field& field, int index) {
    const auto& values = *message.GetReflection();
    const bool is_one = index == kSingular;
    switch (field.cpp_type()) {
      case Field::CPPTYPE_MESSAGE:
        return Object(is_one ? values.GetMessage(message, &field) : values.GetRepeatedMessage(message, &field, index));
      case Field::CPPTYPE_STRING:
        return Text(is_one ? values.GetString(message, &field) : values.GetRepeatedString(message, &field, index));
      case Field::CPPTYPE_DOUBLE:
        return Double(is_one ? values.GetDouble(message, &field) : values.GetRepeatedDouble(message, &field, index));
      case Field::CPPTYPE_BOOL: return json_.Bool(values.GetBool(message, &field));
      case Field::CPPTYPE_ENUM: return Enumerator(*values.GetEnum(message, &field));
      default: break;
    }
    const std::uint64_t number =
        is_one ? values.GetUInt64(message, &field) : values.GetRepeatedUInt64(message, &field, index);
    IsQuoted(field) ? json_.String(number == 0 ? "" : std::to_string(number)) : json_.U64(number);
  }

  void Enumerator(const EnumValueDescriptor& value) {
    value.options().HasExtension(pb::json) ? json_.String(NameOf(value)) : json_.I64(value.number());
  }

  // A text may quote a path or a peer, whose bytes need not be UTF-8.
  void Text(const std::string& text) { json_.String(IsUtf8(text) ? text : EscapeControls(text, LineFeeds::kKept)); }

  std::string* out_;
  json::JsonWriter json_;
};

void ReadObject(simdjson::dom::object object, Message& message);

const EnumValueDescriptor* ReadEnumerator(Element element, const EnumDescriptor& type) {
  std::string_view text;
  std::int64_t number = 0;
  const bool is_text = element.get(text) == simdjson::SUCCESS;
  const bool is_number = element.get(number) == simdjson::SUCCESS;
  for (int i = 0; i < type.value_count(); ++i) {
    const EnumValueDescriptor& value = *type.value(i);
    if ((is_text && text == NameOf(value)) || (is_number && number == value.number())) return &value;
  }
  return type.value(type.value_count() - 1);
}

// Sets the field, or appends to it if it is repeated.
void ReadValue(Element element, const Field& field, Message& message) {
  const auto& values = *message.GetReflection();
  const bool is_one = !field.is_repeated();
  const auto has = [&element](auto& value) { return element.get(value) == simdjson::SUCCESS; };
  const auto store = [&](auto set, auto add, auto value) { (values.*(is_one ? set : add))(&message, &field, value); };
  using Reflection = google::protobuf::Reflection;
  std::string_view text;
  switch (field.cpp_type()) {
    case Field::CPPTYPE_MESSAGE:
      if (simdjson::dom::object object; has(object))
        ReadObject(object, is_one ? *values.MutableMessage(&message, &field) : *values.AddMessage(&message, &field));
      return;
    case Field::CPPTYPE_STRING:
      if (has(text)) store(&Reflection::SetString, &Reflection::AddString, std::string(text));
      return;
    case Field::CPPTYPE_DOUBLE:
      if (double number = 0; has(number)) store(&Reflection::SetDouble, &Reflection::AddDouble, number);
      return;
    case Field::CPPTYPE_BOOL:
      if (bool flag = false; has(flag)) values.SetBool(&message, &field, flag);
      return;
    case Field::CPPTYPE_ENUM: return values.SetEnum(&message, &field, ReadEnumerator(element, *field.enum_type()));
    default: break;
  }
  if (IsQuoted(field) && has(text)) return values.SetUInt64(&message, &field, ParseNumber(text).value_or(0));
  if (std::uint64_t number = 0; has(number)) store(&Reflection::SetUInt64, &Reflection::AddUInt64, number);
}

void ReadMap(simdjson::dom::object object, const Field& field, Message& message) {
  const Field* const key = field.message_type()->map_key();
  for (const auto [name, value] : object) {
    Message& entry = *message.GetReflection()->AddMessage(&message, &field);
    if (key->cpp_type() == Field::CPPTYPE_STRING) {
      entry.GetReflection()->SetString(&entry, key, std::string(name));
    } else {
      entry.GetReflection()->SetUInt64(&entry, key, ParseNumber(name).value_or(0));
    }
    ReadValue(value, *field.message_type()->map_value(), entry);
  }
}

void ReadObject(simdjson::dom::object object, Message& message) {
  for (int i = 0; i < message.GetDescriptor()->field_count(); ++i) {
    const Field& field = *message.GetDescriptor()->field(i);
    Element element;
    if (object.at_key(JsonName(field)).get(element) != simdjson::SUCCESS || element.is_null()) continue;
    if (!field.is_repeated()) {
      ReadValue(element, field, message);
    } else if (simdjson::dom::object map; field.is_map() && element.get(map) == simdjson::SUCCESS) {
      ReadMap(map, field, message);
    } else if (simdjson::dom::array array; !field.is_map() && element.get(array) == simdjson::SUCCESS) {
      for (const Element item : array) ReadValue(item, field, message);
    }
  }
}

}  // namespace

std::string ToJson(const Message& message) {
  std::string text;
  Writer(&text).Object(message);
  return text;
}

bool ParseJson(std::string_view text, Message& message) {
  simdjson::dom::parser parser;
  simdjson::dom::object object;
  if (parser.parse(text.data(), text.size()).get(object) != simdjson::SUCCESS) return false;
  ReadObject(object, message);
  return true;
}

const std::string& NameOf(const EnumValueDescriptor& value) { return value.options().GetExtension(pb::json); }

}  // namespace metasrv::report
