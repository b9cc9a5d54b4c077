#include "node/snapshot/chunk_rows.h"

#include <memory>
#include <utility>

#include "node/wire.h"
#include "peer.pb.h"
#include "sm/message_fields.h"

namespace metasrv::node {
namespace {

// Protobuf omits an empty field.
std::size_t FieldSize(std::string_view bytes) { return bytes.empty() ? 0 : FieldHeadSize(bytes.size()) + bytes.size(); }

void AppendField(int field, std::string_view bytes, std::string& out) {
  if (bytes.empty()) return;
  AppendFieldHead(out, field, bytes.size());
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
  AppendFieldHead(serialized, pb::StateRows::kRowsFieldNumber, FieldSize(key) + FieldSize(value));
  AppendField(pb::StateRow::kKeyFieldNumber, key, serialized);
  AppendField(pb::StateRow::kValueFieldNumber, value, serialized);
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
