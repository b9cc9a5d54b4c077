#include "sm/row_stream.h"

#include <memory>
#include <utility>

#include "peer.pb.h"
#include "sm/message_fields.h"
#include "sm/message_writer.h"

namespace metasrv::sm {

void AppendRow(std::string_view key, std::string_view value, std::string& serialized) {
  wire::Append(serialized,
               wire::Nested(pb::StateRows::kRowsFieldNumber, wire::UnlessEmpty(pb::StateRow::kKeyFieldNumber, key),
                            wire::UnlessEmpty(pb::StateRow::kValueFieldNumber, value)));
}

std::optional<RowBatch> ParseRows(std::string serialized) {
  const auto buffer = std::make_shared<const std::string>(std::move(serialized));
  RowBatch batch{{}, buffer};
  const auto take_row = [&batch](std::string_view message) {
    return ReadFields(message, [&row = batch.rows.emplace_back()](int field, std::string_view bytes) {
      if (field == pb::StateRow::kKeyFieldNumber) row.first = bytes;
      if (field == pb::StateRow::kValueFieldNumber) row.second = bytes;
      return true;
    });
  };
  const bool ok = ReadFields(*buffer, [&take_row](int field, std::string_view row) {
    return field != pb::StateRows::kRowsFieldNumber || take_row(row);
  });
  return ok ? std::optional(std::move(batch)) : std::nullopt;
}

}  // namespace metasrv::sm
