#pragma once

#include <google/protobuf/io/coded_stream.h>

#include <cstddef>
#include <cstdint>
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

}  // namespace metasrv::sm
