#pragma once

#include <google/protobuf/io/coded_stream.h>

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string_view>

#include "proto/wire_format.h"

namespace metasrv::sm {

// Calls `take(number, bytes)` for each length-delimited field of a serialized message, without copying. Returns false
// if the message is malformed or `take` returns false.
template <class Take>
bool ReadFields(std::string_view message, Take take) {
  google::protobuf::io::CodedInputStream in(reinterpret_cast<const std::uint8_t*>(message.data()),
                                            static_cast<int>(message.size()));
  while (const std::uint32_t tag = in.ReadTag()) {
    if (proto::WireTypeOf(tag) != proto::WireType::kLengthDelimited) {
      if (!proto::SkipField(in, tag)) return false;
      continue;
    }
    int size = 0;
    if (!in.ReadVarintSizeAsInt(&size)) return false;
    const auto begin = static_cast<std::size_t>(in.CurrentPosition());
    if (!in.Skip(size)) return false;
    if (!take(proto::FieldNumberOf(tag), message.substr(begin, static_cast<std::size_t>(size)))) return false;
  }
  return in.ConsumedEntireMessage();
}

// Removes a varint from the front of `bytes`. Returns nullopt if there is none.
[[nodiscard]] inline std::optional<std::uint64_t> TakeVarint(std::string_view& bytes) {
  std::uint64_t value = 0;
  for (unsigned shift = 0; !bytes.empty() && shift < 64; shift += 7) {
    const auto byte = static_cast<unsigned char>(bytes.front());
    bytes.remove_prefix(1);
    value |= std::uint64_t{byte & 0x7FU} << shift;
    if (byte < 0x80U) return value;
  }
  return std::nullopt;
}

// Calls `visit(field, number, content)` for each field of a message that has only varints and length-delimited fields,
// which is faster than ReadFields. `number` is a varint's value, or the length of `content`. Returns false if the
// message is malformed.
[[nodiscard]] bool VisitStoredFields(std::string_view message, const auto& visit) {
  while (!message.empty()) {
    const auto tag = static_cast<std::uint32_t>(TakeVarint(message).value_or(0));
    const auto number = TakeVarint(message);
    if (!number) return false;
    const std::size_t length = proto::WireTypeOf(tag) == proto::WireType::kLengthDelimited ? *number : 0;
    if (length > message.size()) return false;
    visit(proto::FieldNumberOf(tag), *number, std::string_view(message.data(), length));
    message.remove_prefix(length);
  }
  return true;
}

}  // namespace metasrv::sm
