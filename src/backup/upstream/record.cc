#include "backup/upstream/record.h"

#include <array>
#include <cstdint>
#include <span>

#include "backup/format/value_json.h"
#include "backup/upstream/buffered_reader.h"
#include "backup/upstream/msgpack_json.h"

namespace metasrv::backup {
namespace {

using json::As;
using json::Cursor;
using json::Ignored;
using json::JsonParser;
using json::Optional;
using json::ReadFn;
using json::U64;

constexpr std::size_t kTypeBytes = 4;
constexpr char kCheckpointVersion = 1;

// One field of a record, with the name that it gets in the intermediate JSON. An optional field is preceded by a byte
// that says whether it is present.
struct Value {
  std::string_view name;
  bool is_optional = false;
};

constexpr std::string_view kPayload = "payload";
constexpr std::array<Value, 1> kVote = {{{"vote"}}};
constexpr std::array<Value, 2> kAppend = {{{"log_id"}, {kPayload}}};
constexpr std::array<Value, 1> kId = {{{"id"}}};
constexpr std::array<Value, 1> kMaybeId = {{{"id", true}}};
constexpr std::array<Value, 5> kCheckpoint = {
    {{"vote", true}, {"id", true}, {"commit", true}, {"purged", true}, {"user_data", true}}};

// The fields of each record type, indexed by the type's number in the file.
constexpr std::array<std::span<const Value>, 6> kValues = {kVote, kAppend, kId, kMaybeId, kId, kCheckpoint};

std::unexpected<io::Error> CorruptRecord(std::string why) {
  return std::unexpected(io::Error{io::ErrorKind::kCorrupt, std::move(why)});
}

bool ReadUserData(Cursor c, std::optional<NodeId>* out) {
  return c.Object({Optional("node_id", U64([=](auto id) { *out = NodeId(id); }))});
}

bool ReadRecordFields(Cursor c, UpstreamRecord* out) {
  return c.Object({Optional("log_id", As(ReadLogId, &out->entry.id)), Ignored(kPayload),
                   Optional("vote", As(ReadOptionalVote, &out->vote)), Optional("id", As(ReadOptionalLogId, &out->id)),
                   Optional("commit", As(ReadOptionalLogId, &out->commit)),
                   Optional("purged", As(ReadOptionalLogId, &out->purged)),
                   Optional("user_data", As(ReadUserData, &out->node_id))});
}

bool IsComplete(const UpstreamRecord& record) {
  switch (record.type) {
    case UpstreamRecord::Type::kVote: return record.vote.has_value();
    case UpstreamRecord::Type::kCommit:
    case UpstreamRecord::Type::kPurge: return record.id.has_value();
    case UpstreamRecord::Type::kAppend:
    case UpstreamRecord::Type::kTruncate:
    case UpstreamRecord::Type::kCheckpoint: return true;
  }
  return false;
}

// Converts the MessagePack fields of one record into a JSON object, and counts the bytes that they occupy.
class JsonTranscoder {
 public:
  JsonTranscoder(std::string* json, UpstreamRecordParser::Depth depth) : json_(json), depth_(depth) {}

  // Returns false if `bytes` ends before the last field does. Errors: a description of the corruption.
  std::expected<bool, std::string> Run(std::string_view bytes, std::span<const Value> values) {
    for (const Value& value : values) {
      json_->push_back(json_->empty() ? '{' : ',');
      json_->append("\"").append(value.name).append("\":");
      const auto taken = Append(bytes.substr(size_), value);
      if (!taken) return std::unexpected(std::string(value.name) + " " + taken.error());
      if (!*taken) return false;
      size_ += **taken;
    }
    json_->push_back('}');
    return true;
  }
  [[nodiscard]] std::size_t size() const { return size_; }

 private:
  ValueLength Append(std::string_view bytes, const Value& value) {
    if (value.name == kPayload && depth_ == UpstreamRecordParser::Depth::kIds) {
      json_->append("null");
      return LengthOfValue(bytes);
    }
    if (!value.is_optional) return AppendAsJson(bytes, json_);
    if (bytes.empty()) return std::nullopt;
    if (bytes.front() == 0) {
      json_->append("null");
      return 1;
    }
    if (bytes.front() != 1) return std::unexpected("has an unknown mark");
    auto taken = AppendAsJson(bytes.substr(1), json_);
    if (taken && *taken) ++**taken;
    return taken;
  }

  std::string* json_;
  const UpstreamRecordParser::Depth depth_;
  std::size_t size_ = 0;
};

}  // namespace

struct UpstreamRecordParser::Buffers {
  std::string json;
  JsonParser parser;
};

UpstreamRecordParser::UpstreamRecordParser() : buffers_(std::make_unique<Buffers>()) {}
UpstreamRecordParser::~UpstreamRecordParser() = default;

io::Result<UpstreamRecordParser::Parsed> UpstreamRecordParser::Parse(std::string_view bytes, Depth depth) {
  if (bytes.size() <= kTypeBytes) return std::nullopt;
  const std::uint64_t type = BigEndian(bytes.substr(0, kTypeBytes));
  if (type >= kValues.size()) return CorruptRecord("has the unknown type " + std::to_string(type));
  UpstreamRecord record;
  record.type = static_cast<UpstreamRecord::Type>(type);
  std::size_t size = kTypeBytes;
  if (record.type == UpstreamRecord::Type::kCheckpoint && bytes[size++] != kCheckpointVersion) {
    return CorruptRecord("is a checkpoint of an unknown version");
  }
  std::string& json = buffers_->json;
  json.clear();
  JsonTranscoder values(&json, depth);
  const auto is_whole = values.Run(bytes.substr(size), kValues[type]);
  if (!is_whole) return CorruptRecord(is_whole.error());
  size += values.size();
  if (!*is_whole || bytes.size() < size + kChecksumBytes) return std::nullopt;
  if (!ChecksumMatches(bytes.substr(0, size), bytes.substr(size))) return CorruptRecord("has a wrong checksum");
  const bool is_entry = record.type == UpstreamRecord::Type::kAppend && depth == Depth::kAll;
  const ReadFn read = is_entry ? ReadFn(As(ReadEntry, &record.entry)) : ReadFn(As(ReadRecordFields, &record));
  if (auto error = buffers_->parser.Parse(json, read)) {
    return std::unexpected(io::Error{error->is_unknown ? io::ErrorKind::kIncompatible : io::ErrorKind::kCorrupt,
                                     "holds what this program does not know: " + error->reason});
  }
  if (!IsComplete(record)) return CorruptRecord("has no value");
  return std::pair(std::move(record), size + kChecksumBytes);
}

// Looks for the start of a log id or a vote that is preceded by the previous record's checksum (four zero bytes and
// four CRC bytes) and by a record type (four bytes).
bool ContainsRecordStart(std::string_view bytes) {
  constexpr std::string_view kIdBegin = "\x82\xa9leader_id";
  constexpr std::size_t kBefore = kChecksumBytes + kTypeBytes;
  for (std::size_t at = bytes.find(kIdBegin); at != bytes.npos; at = bytes.find(kIdBegin, at + 1)) {
    if (at < kBefore || BigEndian(bytes.substr(at - kBefore, 4)) != 0) continue;
    const std::uint64_t type = BigEndian(bytes.substr(at - kTypeBytes, kTypeBytes));
    if (type == 0 || type == 1 || type == 2 || type == 4) return true;
  }
  return false;
}

}  // namespace metasrv::backup
