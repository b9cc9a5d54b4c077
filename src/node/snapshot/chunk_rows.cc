#include "node/snapshot/chunk_rows.h"

#include <google/protobuf/io/coded_stream.h>
#include <google/protobuf/wire_format_lite.h>

#include <array>
#include <cstdint>
#include <memory>
#include <utility>

#include "peer.pb.h"
#include "sm/message_fields.h"

namespace metasrv::node {
namespace {

using google::protobuf::internal::WireFormatLite;
using google::protobuf::io::CodedOutputStream;

// Each of these tags is one byte.
constexpr std::uint32_t TagOf(int field) {
  return WireFormatLite::MakeTag(field, WireFormatLite::WIRETYPE_LENGTH_DELIMITED);
}
constexpr std::uint32_t kRowTag = TagOf(pb::StateRows::kRowsFieldNumber);
constexpr std::uint32_t kKeyTag = TagOf(pb::StateRow::kKeyFieldNumber);
constexpr std::uint32_t kValueTag = TagOf(pb::StateRow::kValueFieldNumber);
constexpr std::size_t kHeadBytesMax = 1 + 10;

void AppendHead(std::uint32_t tag, std::size_t size, std::string& out) {
  std::array<std::uint8_t, kHeadBytesMax> head{static_cast<std::uint8_t>(tag)};
  const std::uint8_t* end = CodedOutputStream::WriteVarint64ToArray(size, head.data() + 1);
  out.append(reinterpret_cast<const char*>(head.data()), static_cast<std::size_t>(end - head.data()));
}

// Protobuf leaves out an empty field.
std::size_t FieldSize(std::string_view bytes) {
  return bytes.empty() ? 0 : 1 + WireFormatLite::LengthDelimitedSize(bytes.size());
}

void AppendField(std::uint32_t tag, std::string_view bytes, std::string& out) {
  if (bytes.empty()) return;
  AppendHead(tag, bytes.size(), out);
  out += bytes;
}

bool ReadRow(std::string_view message, std::pair<std::string_view, std::string_view>& row) {
  return sm::ReadFields(message, [&row](int field, std::string_view bytes) {
    if (field == pb::StateRow::kKeyFieldNumber) row.first = bytes;
    if (field == pb::StateRow::kValueFieldNumber) row.second = bytes;
    return true;
  });
}

}  // namespace

void AppendRow(std::string_view key, std::string_view value, std::string& serialized) {
  AppendHead(kRowTag, FieldSize(key) + FieldSize(value), serialized);
  AppendField(kKeyTag, key, serialized);
  AppendField(kValueTag, value, serialized);
}

std::optional<sm::RowBatch> ParseRows(std::string serialized) {
  const auto buffer = std::make_shared<const std::string>(std::move(serialized));
  sm::RowBatch batch{{}, buffer};
  const bool ok = sm::ReadFields(*buffer, [&batch](int field, std::string_view row) {
    return field != pb::StateRows::kRowsFieldNumber || ReadRow(row, batch.rows.emplace_back());
  });
  return ok ? std::optional(std::move(batch)) : std::nullopt;
}

}  // namespace metasrv::node
