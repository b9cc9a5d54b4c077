#include "backup/format/state_row.h"

#include <google/protobuf/message.h>
#include <google/protobuf/unknown_field_set.h>

#include <algorithm>
#include <string>
#include <tuple>

#include "common/utf8.h"
#include "sm/layout.h"
#include "sm/row_codec.h"

namespace metasrv::backup {
namespace {

using Status = std::expected<void, json::ParseError>;

constexpr std::size_t kExpireRowBytes = 1 + 2 * sizeof(std::uint64_t);

Status MalformedRow() { return std::unexpected(json::ParseError{"a row is malformed"}); }

Status UnknownPart(std::string_view what) {
  return std::unexpected(
      json::ParseError{.reason = "a row has an unknown " + std::string(what) + std::string(json::kNeedsNewerRelease),
                       .is_unknown = true});
}

template <class Message>
bool HasUnknownFields(const Message& message) {
  static const google::protobuf::Reflection* const kReflection = Message::GetReflection();
  return !kReflection->GetUnknownFields(message).empty();
}

// The size check refuses a repeated field, which protobuf would merge and the state machine's own parser would not.
template <class Message>
Status Parse(std::string_view value, Message& out) {
  if (!out.ParseFromArray(value.data(), static_cast<int>(value.size())) || out.ByteSizeLong() != value.size()) {
    return MalformedRow();
  }
  return HasUnknownFields(out) ? UnknownPart("field") : Status();
}

template <class Line>
Line& Reused(Record& record) {
  Line* const same = std::get_if<Line>(&record);
  return same != nullptr ? *same : record.emplace<Line>();
}

Status ReadRecord(std::string_view key, std::string_view value, KvLine& line) {
  line.key = sm::KeyOfRecordRow(key);
  if (!IsUtf8(line.key)) return MalformedRow();
  const Status parsed = Parse(value, line.record);
  return parsed && HasUnknownFields(line.record.meta()) ? UnknownPart("field") : parsed;
}

Status ReadExpiry(std::string_view key, std::string_view value, std::uint64_t old_expiries, ExpireLine& line) {
  if (key.size() != kExpireRowBytes) return MalformedRow();
  std::tie(line.time_ms, line.seq) = sm::TimeAndSeqOfExpireRow(key);
  const Status parsed = Parse(value, line.value);
  if (line.value.seq() == sm::kExpiryValueSeq && line.seq > old_expiries) line.value.set_seq(line.seq);
  return parsed;
}

}  // namespace

sm::Row RowOf(const KvLine& line) { return {sm::RecordRow(line.key), sm::Serialize(line.record)}; }

sm::Row RowOf(ExpireLine line, std::uint64_t& old_expiries) {
  if (line.value.seq() == line.seq) {
    line.value.set_seq(sm::kExpiryValueSeq);
  } else if (line.value.seq() == sm::kExpiryValueSeq) {
    old_expiries = std::max(old_expiries, line.seq);
  }
  return {sm::ExpireRow(line.time_ms, line.seq), sm::Serialize(line.value)};
}

Status ReadRow(std::string_view key, std::string_view value, std::uint64_t old_expiries, Record& out) {
  if (key.starts_with(sm::kRecordTable)) return ReadRecord(key, value, Reused<KvLine>(out));
  if (key.starts_with(sm::kExpireTable)) return ReadExpiry(key, value, old_expiries, Reused<ExpireLine>(out));
  return UnknownPart("table");
}

}  // namespace metasrv::backup
