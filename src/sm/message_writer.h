#pragma once

#include <google/protobuf/io/coded_stream.h>

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <tuple>

#include "proto/wire_format.h"

// Serializes a protobuf message directly from its fields. Generated code allocates for each string and nested message,
// and cannot embed a message that is already serialized. Fields that are passed in the order of their numbers yield the
// same bytes as generated code. A field without a value is omitted.
namespace metasrv::sm::wire {

using Stream = google::protobuf::io::CodedOutputStream;

[[nodiscard]] inline std::size_t TagSize(int number) { return Stream::VarintSize32(proto::DelimitedTagOf(number)); }

[[nodiscard]] inline std::size_t DelimitedSize(int number, std::size_t content) {
  return TagSize(number) + Stream::VarintSize32(static_cast<std::uint32_t>(content)) + content;
}

inline std::uint8_t* WriteDelimiter(int number, std::size_t content, std::uint8_t* to) {
  to = Stream::WriteTagToArray(proto::DelimitedTagOf(number), to);
  return Stream::WriteVarint32ToArray(static_cast<std::uint32_t>(content), to);
}

struct Varint {
  int number;
  std::optional<std::uint64_t> value;

  [[nodiscard]] std::size_t size() const { return value ? TagSize(number) + Stream::VarintSize64(*value) : 0; }
  std::uint8_t* Write(std::uint8_t* to) const {
    if (!value) return to;
    to = Stream::WriteTagToArray(proto::TagOf(number, proto::WireType::kVarint), to);
    return Stream::WriteVarint64ToArray(*value, to);
  }
};

// A length-delimited field: bytes, a string or a serialized message.
struct Bytes {
  int number;
  std::optional<std::string_view> value;

  [[nodiscard]] std::size_t size() const { return value ? DelimitedSize(number, value->size()) : 0; }
  std::uint8_t* Write(std::uint8_t* to) const {
    if (!value) return to;
    to = WriteDelimiter(number, value->size(), to);
    return to + value->copy(reinterpret_cast<char*>(to), value->size());
  }
};

// These functions omit a field that has its default value, as protobuf does for fields that are not `optional`.
[[nodiscard]] inline Varint UnlessZero(int number, std::uint64_t value) {
  return {number, value == 0 ? std::nullopt : std::optional(value)};
}
[[nodiscard]] inline Bytes UnlessEmpty(int number, std::string_view value) {
  return {number, value.empty() ? std::nullopt : std::optional(value)};
}

[[nodiscard]] std::size_t SizeOf(const auto&... fields) { return (fields.size() + ...); }

template <class... Fields>
class Nested {
 public:
  explicit Nested(int number, Fields... fields) : number_(number), content_(SizeOf(fields...)), fields_(fields...) {}

  [[nodiscard]] std::size_t size() const { return DelimitedSize(number_, content_); }
  std::uint8_t* Write(std::uint8_t* to) const {
    to = WriteDelimiter(number_, content_, to);
    std::apply([&to](const Fields&... fields) { ((to = fields.Write(to)), ...); }, fields_);
    return to;
  }

 private:
  int number_;
  std::size_t content_;
  std::tuple<Fields...> fields_;
};

void Append(std::string& bytes, const auto&... fields) {
  const std::size_t begin = bytes.size();
  bytes.resize_and_overwrite(begin + SizeOf(fields...), [&](char* all, std::size_t end) {
    auto* to = reinterpret_cast<std::uint8_t*>(all + begin);
    ((to = fields.Write(to)), ...);
    return end;
  });
}

[[nodiscard]] std::string Encode(const auto&... fields) {
  std::string bytes;
  Append(bytes, fields...);
  return bytes;
}

}  // namespace metasrv::sm::wire
