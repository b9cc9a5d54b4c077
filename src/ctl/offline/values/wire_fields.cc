#include "ctl/offline/values/wire_fields.h"

#include <google/protobuf/io/coded_stream.h>
#include <google/protobuf/unknown_field_set.h>

namespace metasrv::ctl {
namespace {

using google::protobuf::UnknownField;
using google::protobuf::io::CodedInputStream;

// Decodes consecutive varints, as in a packed repeated field.
std::vector<std::uint64_t> VarintsOf(std::string_view bytes) {
  CodedInputStream stream(reinterpret_cast<const std::uint8_t*>(bytes.data()), static_cast<int>(bytes.size()));
  std::vector<std::uint64_t> numbers;
  for (std::uint64_t number = 0; stream.ReadVarint64(&number);) numbers.push_back(number);
  return numbers;
}

}  // namespace

std::expected<WireFields, std::string> WireFields::Parse(std::string_view bytes) {
  google::protobuf::UnknownFieldSet set;
  if (!set.ParseFromArray(bytes.data(), static_cast<int>(bytes.size()))) {
    return std::unexpected(VarintsOf(bytes).empty() ? "invalid varint" : "a field is cut short");
  }
  WireFields fields;
  for (int i = 0; i < set.field_count(); ++i) {
    const UnknownField& field = set.field(i);
    Values& values = fields.fields_[field.number()];
    if (field.type() == UnknownField::TYPE_VARINT) values.numbers.push_back(field.varint());
    if (field.type() == UnknownField::TYPE_FIXED32) values.numbers.push_back(field.fixed32());
    if (field.type() == UnknownField::TYPE_FIXED64) values.numbers.push_back(field.fixed64());
    if (field.type() == UnknownField::TYPE_LENGTH_DELIMITED) values.texts.push_back(field.length_delimited());
  }
  return fields;
}

std::uint64_t WireFields::Number(int field) const {
  const std::vector<std::uint64_t> numbers = Numbers(field);
  return numbers.empty() ? 0 : numbers.back();
}

std::string WireFields::Text(int field) const {
  const auto found = fields_.find(field);
  return found == fields_.end() || found->second.texts.empty() ? "" : found->second.texts.back();
}

std::vector<std::uint64_t> WireFields::Numbers(int field) const {
  const auto found = fields_.find(field);
  if (found == fields_.end()) return {};
  std::vector<std::uint64_t> numbers = found->second.numbers;
  for (const std::string& packed : found->second.texts) {
    for (const std::uint64_t number : VarintsOf(packed)) numbers.push_back(number);
  }
  return numbers;
}

std::vector<std::string> WireFields::Texts(int field) const {
  const auto found = fields_.find(field);
  return found == fields_.end() ? std::vector<std::string>() : found->second.texts;
}

std::vector<std::uint64_t> WireFields::Scalars(int field) const {
  const auto found = fields_.find(field);
  return found == fields_.end() ? std::vector<std::uint64_t>() : found->second.numbers;
}

}  // namespace metasrv::ctl
