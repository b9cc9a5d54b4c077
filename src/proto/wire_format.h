#pragma once

#include <google/protobuf/io/coded_stream.h>

#include <cstdint>

// These functions serve code that reads or writes protobuf's encoding without generated code. Protobuf's own
// equivalents are internal. Protozero's reader throws exceptions, and rejects groups, which protobuf's parser accepts.
namespace metasrv::proto {

enum class WireType : std::uint8_t {
  kVarint = 0,
  kFixed64 = 1,
  kLengthDelimited = 2,
  kStartGroup = 3,
  kEndGroup = 4,
  kFixed32 = 5,
};

[[nodiscard]] constexpr std::uint32_t TagOf(int field, WireType type) {
  return static_cast<std::uint32_t>(field) << 3U | static_cast<std::uint32_t>(type);
}
[[nodiscard]] constexpr std::uint32_t DelimitedTagOf(int field) { return TagOf(field, WireType::kLengthDelimited); }
[[nodiscard]] constexpr int FieldNumberOf(std::uint32_t tag) { return static_cast<int>(tag >> 3U); }
[[nodiscard]] constexpr WireType WireTypeOf(std::uint32_t tag) { return static_cast<WireType>(tag & 7U); }

// Skips the rest of the group that has the number `field`, including its end tag.
[[nodiscard]] inline bool SkipGroup(google::protobuf::io::CodedInputStream& in, int field);

// Skips the value that follows `tag`. Returns false if the field number is 0, the value is malformed, or groups nest
// deeper than the stream's recursion limit.
[[nodiscard]] inline bool SkipField(google::protobuf::io::CodedInputStream& in, std::uint32_t tag) {
  if (FieldNumberOf(tag) == 0) return false;
  std::uint64_t value = 0;
  std::uint32_t size = 0;
  switch (WireTypeOf(tag)) {
    case WireType::kVarint: return in.ReadVarint64(&value);
    case WireType::kFixed32: return in.Skip(sizeof(std::uint32_t));
    case WireType::kFixed64: return in.Skip(sizeof(std::uint64_t));
    case WireType::kLengthDelimited: return in.ReadVarint32(&size) && in.Skip(static_cast<int>(size));
    case WireType::kStartGroup: return SkipGroup(in, FieldNumberOf(tag));
    default: return false;
  }
}

inline bool SkipGroup(google::protobuf::io::CodedInputStream& in, int field) {
  if (!in.IncrementRecursionDepth()) return false;
  std::uint32_t tag = in.ReadTag();
  for (; WireTypeOf(tag) != WireType::kEndGroup; tag = in.ReadTag()) {
    if (!SkipField(in, tag)) return false;
  }
  in.DecrementRecursionDepth();
  return tag == TagOf(field, WireType::kEndGroup);
}

}  // namespace metasrv::proto
