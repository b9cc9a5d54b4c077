#include "backup/format/binary.h"

#include <google/protobuf/io/coded_stream.h>

#include <array>
#include <utility>

#include "backup/format/state_row.h"
#include "backup/knobs.h"
#include "common/check.h"
#include "sm/row_stream.h"

namespace metasrv::backup {
namespace {

constexpr std::string_view kFirstLine = "databend-meta rows 1";
constexpr const char* kMalformedRows = "a block of rows is malformed";

std::unexpected<ParseError> Unknown(std::string_view what) {
  return std::unexpected(ParseError{
      .reason = "the binary backup has an unknown " + std::string(what) + std::string(json::kNeedsNewerRelease),
      .is_unknown = true});
}

}  // namespace

std::expected<void, ParseError> CheckBinaryVersion(std::string_view first_line) {
  if (first_line != kFirstLine) return Unknown("version");
  return {};
}

void AppendRecord(const google::protobuf::MessageLite& message, std::string& content) {
  std::array<std::uint8_t, 10> size{};
  auto* end = google::protobuf::io::CodedOutputStream::WriteVarint64ToArray(message.ByteSizeLong(), size.data());
  content.append(size.data(), end);
  CHECK(message.AppendToString(&content));
}

Item ParsePart(pb::BackupPart part, LineParser& parser) {
  if (!pb::BackupPart::GetReflection()->GetUnknownFields(part).empty()) return Unknown("part");
  if (part.has_state_hash()) return EndMarker{part.state_hash()};
  if (!part.has_rows()) {
    if (part.line().contains('\n')) return std::unexpected(ParseError{"a part has several lines"});
    return parser.Parse(part.line());
  }
  auto batch = sm::ParseRows(std::move(*part.mutable_rows()));
  if (!batch) return std::unexpected(ParseError{kMalformedRows});
  return RowBlock{*std::move(batch), part.old_expiries()};
}

std::uint64_t LineCount(const Item& item) {
  if (const auto* block = std::get_if<RowBlock>(&item)) return block->batch.rows.size();
  return std::holds_alternative<EndMarker>(item) ? 0 : 1;
}

bool RowOrder::Advance(std::string_view key) {
  std::string& last = last_[key.front()];
  if (key <= last) return false;
  last = key;
  return true;
}

std::expected<std::uint64_t, std::string> BinaryEncoder::Add(pb::BackupPart part, std::string& out) {
  if (!part.has_rows()) return AddLine(part, out).transform([] { return std::uint64_t{1}; });
  FlushRows(out);
  Append(part, out);
  const auto batch = sm::ParseRows(std::move(*part.mutable_rows()));
  if (!batch) return std::unexpected(kMalformedRows);
  hash_.Add(*batch);
  return batch->rows.size();
}

std::uint64_t BinaryEncoder::Finish(std::string& out) {
  FlushRows(out);
  pb::BackupPart end;
  end.set_state_hash(hash_.value() + sm::SeqHash(last_seq_));
  Append(end, out);
  return end.state_hash();
}

BinaryEncoder::Status BinaryEncoder::AddLine(const pb::BackupPart& part, std::string& out) {
  auto line = parser_.Parse(part.line());
  if (!line) return std::unexpected(line.error().reason);
  Record& record = line->record;
  if (const auto* kv = std::get_if<KvLine>(&record)) return AddRow(RowOf(*kv), out);
  if (auto* expiry = std::get_if<ExpireLine>(&record)) return AddRow(RowOf(std::move(*expiry), old_expiries_), out);
  if (const auto* sequences = std::get_if<SequencesLine>(&record)) last_seq_ = sequences->last_seq;
  FlushRows(out);
  Append(part, out);
  return {};
}

BinaryEncoder::Status BinaryEncoder::AddRow(const sm::Row& row, std::string& out) {
  const auto& [key, value] = row;
  if (!order_.Advance(key)) return std::unexpected("the records are not sorted, so only a JSON backup can hold them");
  hash_.Add(key, value);
  sm::AppendRow(key, value, rows_);
  if (rows_.size() >= knobs.row_block_bytes) FlushRows(out);
  return {};
}

void BinaryEncoder::FlushRows(std::string& out) {
  if (rows_.empty()) return;
  pb::BackupPart part;
  part.set_rows(std::exchange(rows_, {}));
  part.set_old_expiries(old_expiries_);
  Append(part, out);
}

void BinaryEncoder::Append(const pb::BackupPart& part, std::string& out) {
  if (!std::exchange(has_begun_, true)) out.append(kFirstLine).push_back('\n');
  AppendRecord(part, out);
}

}  // namespace metasrv::backup
