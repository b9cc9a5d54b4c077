#include "backup/upstream/snapshot.h"

#include <algorithm>
#include <array>
#include <map>
#include <tuple>
#include <utility>
#include <variant>
#include <vector>

#include "backup/format/value_json.h"
#include "backup/upstream/buffered_reader.h"
#include "common/parse.h"
#include "common/result.h"
#include "common/utf8.h"
#include "sm/layout.h"

namespace metasrv::backup {
namespace {

using json::As;
using json::Cursor;
using json::Each;
using json::Ignored;
using json::JsonParser;
using json::Optional;
using json::ReadMessage;
using json::Required;
using json::String;
using json::U64;

constexpr std::size_t kNumberBytes = 8;
constexpr std::size_t kHeadBytes = 24;                   // a section header: name, version and checksum
constexpr std::uint64_t kBlocksBegin = kHeadBytes + 12;  // the blocks follow the file header and the table number
// The footer locates index, system data and statistics.
constexpr std::uint64_t kFooterBytes = std::uint64_t{3} * 24;
// The key prefixes of records and of expiry entries in the file.
constexpr std::string_view kRecords = "kv--/";
constexpr std::string_view kExpiries = "exp-/";

// A description of the corruption.
using ErrorText = std::string;

// The errors of a row or a section. UpstreamSnapshot::Refusal adds the name of the file.
std::unexpected<io::Error> Malformed(std::string why) {
  return std::unexpected(io::Error{io::ErrorKind::kCorrupt, std::move(why)});
}
std::unexpected<io::Error> TooNew(std::string what) {
  return std::unexpected(io::Error{io::ErrorKind::kIncompatible, what += json::kNeedsNewerRelease});
}
std::unexpected<io::Error> Unreadable(const std::string& part, const json::ParseError& error) {
  return std::unexpected(io::Error{error.is_unknown ? io::ErrorKind::kIncompatible : io::ErrorKind::kCorrupt,
                                   part + " can not be read: " + error.reason});
}

// Reads `kCount` big-endian numbers, and verifies the checksum that follows them.
template <std::size_t kCount>
std::expected<std::array<std::uint64_t, kCount>, ErrorText> CheckedNumbers(std::string_view bytes) {
  if (bytes.size() < kCount * kNumberBytes + kChecksumBytes) return std::unexpected("ends too early");
  const std::string_view numbers = bytes.substr(0, kCount * kNumberBytes);
  if (!ChecksumMatches(numbers, bytes.substr(numbers.size()))) return std::unexpected("has a wrong checksum");
  std::array<std::uint64_t, kCount> read{};
  for (std::size_t i = 0; i < kCount; ++i) read[i] = BigEndian(numbers.substr(i * kNumberBytes, kNumberBytes));
  return read;
}

// Returns the version in the header of the section `name`. Errors: the header is another section's, or is corrupt.
std::expected<std::uint64_t, ErrorText> VersionOf(std::string_view bytes, std::string name) {
  ASSIGN_OR_RETURN(const auto head, CheckedNumbers<2>(bytes));
  name.resize(kNumberBytes);
  if (head[0] != BigEndian(name)) return std::unexpected("is no section `" + std::string(name.c_str()) + "`");
  return head[1];
}

// `part` is what an error calls the section.
io::Result<void> CheckVersion(std::string_view bytes, const std::string& name, const std::string& part) {
  const auto version = VersionOf(bytes, name);
  if (!version) return Malformed(part + " " + version.error());
  if (*version != 1) return TooNew(part + " has the unknown version " + std::to_string(*version));
  return {};
}

// Decodes variable-length values from the front of a buffer. A read past the end sets `is_truncated`, which tells the
// caller that the buffer was too short.
class ValueDecoder {
 public:
  explicit ValueDecoder(std::string_view bytes) : bytes_(bytes) {}

  std::string_view Bytes(std::uint64_t count) {
    if (count > bytes_.size() - at_) is_truncated_ = true;
    if (is_truncated_) return {};
    const std::size_t begin = at_;
    at_ += count;
    return bytes_.substr(begin, count);
  }
  // A number up to 250 is one byte. A first byte of 251, 252 or 253 announces a number in the next 2, 4 or 8 bytes.
  std::uint64_t Number() {
    constexpr unsigned kLargestByte = 250;
    const std::string_view first = Bytes(1);
    if (is_truncated_) return 0;
    const unsigned value = static_cast<unsigned char>(first.front());
    if (value <= kLargestByte) return value;
    if (value > kLargestByte + 3) is_malformed_ = true;
    return is_malformed_ ? 0 : BigEndian(Bytes(std::uint64_t{1} << (value - kLargestByte)));
  }
  std::string_view Text() { return Bytes(Number()); }

  [[nodiscard]] bool is_truncated() const { return is_truncated_; }
  [[nodiscard]] bool is_malformed() const { return is_malformed_; }
  [[nodiscard]] std::size_t at() const { return at_; }
  [[nodiscard]] bool AtEnd() const { return at_ == bytes_.size(); }

 private:
  std::string_view bytes_;
  std::size_t at_ = 0;
  bool is_truncated_ = false;
  bool is_malformed_ = false;
};

// Parses the metadata of the row `key`, which is "null" or a JSON object.
io::Result<void> ReadMeta(JsonParser& parser, std::string_view key, std::string_view text, meta::SeqV& record) {
  if (text == "null") return {};
  if (auto error = parser.Parse(text, As(ReadMessage<meta::KVMeta>, record.mutable_meta())))
    return Unreadable("the metadata of `" + std::string(key) + "`", *error);
  return {};
}

// Parses the name of an expiry entry, which is "<time>/<seq>" in decimal.
std::optional<std::pair<std::uint64_t, std::uint64_t>> TimeAndSeq(std::string_view text) {
  const auto time_ms = ParseNumber(TakeUntil(text, '/'));
  const auto seq = ParseNumber(text);
  return time_ms && seq ? std::optional(std::pair(*time_ms, *seq)) : std::nullopt;
}

struct SystemData {
  std::optional<LogId> last_applied;
  pb::StoredMembership membership;
  std::map<NodeId, meta::Node> nodes;
  std::uint64_t last_seq = 0;
  std::vector<std::string> features;
};

bool ReadNodes(Cursor c, std::map<NodeId, meta::Node>* out) {
  return c.Map([&](std::string_view name, Cursor node) {
    const auto id = ParseNumber(name);
    return id ? ReadMessage(node, &(*out)[NodeId(*id)]) : node.Fail("invalid node id");
  });
}

bool ReadSystem(Cursor c, SystemData* out) {
  const auto feature = [out](Cursor name) { return name.String(&out->features.emplace_back()); };
  return c.Object({Optional("last_applied", As(ReadOptionalLogId, &out->last_applied)),
                   Required("last_membership", As(ReadStoredMembership, &out->membership)),
                   Required("nodes", As(ReadNodes, &out->nodes)),
                   Required("sequence", U64([=](auto v) { out->last_seq = v; })),
                   Optional("sm_features", Each(feature)), Ignored("data_seq"), Ignored("key_counts")});
}

sm::WriteBatch RowsOf(const SystemData& system) {
  sm::WriteBatch rows;
  rows.Put(std::string(sm::kLastSeqRow), std::to_string(system.last_seq));
  if (system.last_applied) {
    rows.Put(std::string(sm::kLastAppliedRow), ToProto(*system.last_applied).SerializeAsString());
  }
  rows.Put(std::string(sm::kLastMembershipRow), system.membership.SerializeAsString());
  for (const auto& [id, node] : system.nodes) rows.Put(sm::NodeRow(id), node.SerializeAsString());
  for (const std::string& feature : system.features) rows.Put(sm::FeatureRow(feature), "");
  return rows;
}

// The sort key of a snapshot's file name: the last applied entry, if any, and then the creation time.
struct SnapshotName {
  std::optional<LogId> last;
  std::uint64_t time_ms = 0;
};

// Parses "<term>-<node>-<index>-<time>" or "---<time>". Either form may be followed by "-k<number>".
std::optional<SnapshotName> ParseSnapshotName(std::string_view name) {
  constexpr std::string_view kSuffix = ".snap";
  if (!name.ends_with(kSuffix)) return std::nullopt;
  name.remove_suffix(kSuffix.size());
  if (const std::size_t more = name.rfind("-k"); more != name.npos) name = name.substr(0, more);
  std::array<std::optional<std::uint64_t>, 4> numbers;
  if (std::ranges::count(name, '-') + 1 != std::ssize(numbers)) return std::nullopt;
  for (std::optional<std::uint64_t>& number : numbers) {
    const std::string_view text = TakeUntil(name, '-');
    number = ParseNumber(text);
    if (!number && !text.empty()) return std::nullopt;
  }
  const auto& [term, node, index, time_ms] = numbers;
  const bool has_id = term && node && index;
  if (!time_ms || (!has_id && (term || node || index))) return std::nullopt;
  return SnapshotName{has_id ? std::optional(LogId{Term(*term), NodeId(*node), LogIndex(*index)}) : std::nullopt,
                      *time_ms};
}

}  // namespace

std::optional<std::string> NewestSnapshot(const std::vector<std::string>& names) {
  std::optional<std::string> newest;
  SnapshotName newest_parsed;
  for (const std::string& name : names) {
    const auto parsed = ParseSnapshotName(name);
    if (!parsed) continue;
    const bool is_newer = std::tie(parsed->last, parsed->time_ms) > std::tie(newest_parsed.last, newest_parsed.time_ms);
    if (newest && !is_newer) continue;
    newest = name;
    newest_parsed = *parsed;
  }
  return newest;
}

// Iterates over the rows in the file's blocks. Their order is also that of sm/layout.h.
class UpstreamSnapshot::FileRows {
 public:
  explicit FileRows(std::shared_ptr<const UpstreamSnapshot> snapshot)
      : snapshot_(std::move(snapshot)), reader_(snapshot_->file_, kBlocksBegin, snapshot_->blocks_end_) {}

  // Advances to the next row, and returns false after the last one. Errors: kIo, kCorrupt, kIncompatible.
  std::expected<bool, io::Error> Next() {
    while (true) {
      while (rows_left_ == 0) {
        if (block_end_ != 0 && reader_.at() != block_end_) return snapshot_->Corruption("a block has bytes too many");
        if (block_end_ != 0) reader_.Skip(kChecksumBytes);
        if (reader_.AtEnd()) return false;
        RETURN_IF_ERROR(BeginBlock());
      }
      --rows_left_;
      ++count_;
      bool is_live = false;
      RETURN_IF_ERROR(Take([&](ValueDecoder& in) { return ParseRow(in, is_live); }));
      if (is_live) return true;
    }
  }
  [[nodiscard]] const std::string& key() const { return key_; }
  [[nodiscard]] const std::string& value() const { return value_; }
  // Returns the number of rows read so far, including tombstones.
  [[nodiscard]] std::uint64_t count() const { return count_; }
  // Returns the seq that the current expiry row stores in addition to the seq in its key.
  [[nodiscard]] std::uint64_t own_seq() const { return own_seq_; }

 private:
  // Verifies the next block before any of its content is used.
  std::expected<void, io::Error> BeginBlock() {
    constexpr std::size_t kBlockHead = kHeadBytes + 24;
    const std::uint64_t begin = reader_.at();
    ASSIGN_OR_RETURN(const auto head, reader_.Peek(kBlockHead));
    const auto version = VersionOf(head, "blk");
    if (!version) return snapshot_->Corruption("block " + std::to_string(number_) + " " + version.error());
    if (*version != 1) return UnsupportedVersion(*version);
    const auto sizes = CheckedNumbers<2>(head.substr(kHeadBytes));
    if (!sizes) return snapshot_->Corruption("block " + std::to_string(number_) + " " + sizes.error());
    const auto [number, bytes] = *sizes;
    const std::uint64_t available = snapshot_->blocks_end_ - begin - kBlockHead;
    if (number != number_ || available < kChecksumBytes || bytes > available - kChecksumBytes) {
      return snapshot_->Corruption("block " + std::to_string(number_) + " has a wrong head");
    }
    ++number_;
    if (auto checked = VerifyChecksum(*snapshot_->file_, begin, kBlockHead + bytes); !checked) {
      return snapshot_->Corruption("block " + std::to_string(number), checked.error());
    }
    reader_.Skip(kBlockHead);
    block_end_ = reader_.at() + bytes;
    return Take([this](ValueDecoder& in) {
      rows_left_ = in.Number();
      return io::Result<void>();
    });
  }

  [[nodiscard]] std::unexpected<io::Error> UnsupportedVersion(std::uint64_t version) const {
    return std::unexpected(io::Error{
        io::ErrorKind::kIncompatible,
        "databend-meta's snapshot " + snapshot_->name_ + " has blocks of version " + std::to_string(version) +
            ", which are compressed: export the directory with the databend-metactl that belongs to it, then import "
            "the backup here"});
  }

  // Runs `parse` on a ValueDecoder over the rest of the block, and consumes the bytes that it reads.
  std::expected<void, io::Error> Take(const auto& parse) {
    using Parsed = std::optional<std::pair<std::monostate, std::size_t>>;
    const std::uint64_t left = block_end_ - reader_.at();
    ASSIGN_OR_RETURN(const auto taken, reader_.Take([&](std::string_view bytes) -> std::expected<Parsed, io::Error> {
      ValueDecoder in(bytes.substr(0, left));
      const auto parsed = parse(in);
      if (in.is_truncated() && bytes.size() < left) return Parsed();
      if (in.is_truncated()) return snapshot_->Corruption("a row reaches beyond its block");
      if (in.is_malformed()) return snapshot_->Corruption("a number has an unknown form");
      if (!parsed) return snapshot_->Refusal(parsed.error());
      return std::pair(std::monostate(), in.at());
    }));
    if (!taken) return snapshot_->Corruption("a row reaches beyond its block");
    return {};
  }

  io::Result<void> ParseRow(ValueDecoder& in, bool& is_live) {
    const std::string_view key = in.Text();
    const std::uint64_t seq = in.Number();
    const std::uint64_t mark = in.Number();
    is_live = mark == 0;
    if (in.is_truncated() || in.is_malformed() || mark == 1) return {};
    if (mark != 0) return TooNew("a row has the unknown mark " + std::to_string(mark));
    ValueDecoder value(in.Text());
    if (in.is_truncated() || in.is_malformed()) return {};
    const std::string_view version = value.Bytes(1);
    if (!version.empty() && version.front() != 1) {
      return TooNew("the value of `" + std::string(key) + "` has the unknown version " +
                    std::to_string(BigEndian(version)));
    }
    const std::string_view meta = value.Text();
    const std::string_view data = value.Text();
    const bool is_whole = !value.is_truncated() && !value.is_malformed() && value.AtEnd();
    if (!is_whole) return Malformed("the value of `" + std::string(key) + "` has an unknown form");
    const bool is_text = IsUtf8(key) && (!key.starts_with(kExpiries) || IsUtf8(data));
    if (!is_text) return Malformed("the key of row " + std::to_string(count_) + " is not UTF-8");
    if (key.starts_with(kRecords)) return SetRecord(key.substr(kRecords.size()), seq, meta, data);
    if (key.starts_with(kExpiries)) return SetExpiry(key.substr(kExpiries.size()), seq, data);
    return TooNew("the row `" + std::string(key) + "` is neither a record nor an expiry entry");
  }

  io::Result<void> SetRecord(std::string_view key, std::uint64_t seq, std::string_view meta, std::string_view data) {
    meta::SeqV record;
    record.set_seq(seq);
    RETURN_IF_ERROR(ReadMeta(parser_, key, meta, record));
    record.set_data(data.data(), data.size());
    key_ = sm::RecordRow(key);
    value_ = record.SerializeAsString();
    return {};
  }

  io::Result<void> SetExpiry(std::string_view name, std::uint64_t own_seq, std::string_view key) {
    const auto expiry = TimeAndSeq(name);
    if (!expiry) return Malformed("an expiry entry has the name `" + std::string(name) + "`");
    own_seq_ = std::max(own_seq, sm::kExpiryValueSeq);  // a seq of 0 becomes 1, as in a backup
    pb::ExpireValue value;
    value.set_seq(own_seq_ == expiry->second ? sm::kExpiryValueSeq : own_seq_);
    value.set_key(key.data(), key.size());
    key_ = sm::ExpireRow(expiry->first, expiry->second);
    value_ = value.SerializeAsString();
    return {};
  }

  const std::shared_ptr<const UpstreamSnapshot> snapshot_;
  BufferedReader reader_;
  JsonParser parser_;
  std::uint64_t number_ = 0;  // the number of the next block
  std::uint64_t block_end_ = 0;
  std::uint64_t rows_left_ = 0;
  std::uint64_t count_ = 0;
  std::uint64_t own_seq_ = 0;
  std::string key_;
  std::string value_;
};

// Merges the file's rows with the system rows, in key order.
class UpstreamSnapshot::MergedRows final : public sm::Iterator {
 public:
  MergedRows(std::shared_ptr<const UpstreamSnapshot> snapshot, std::string_view lower, std::string_view upper)
      : upper_(upper),
        on_failure_(snapshot->on_failure_),
        system_rows_(sm::ScanOf(snapshot->system_rows_, lower, upper)),
        file_(std::move(snapshot)) {
    do {
      AdvanceFile();
    } while (in_file_ && file_.key() < lower);
  }
  [[nodiscard]] bool Valid() const override { return in_file_ || system_rows_->Valid(); }
  void Next() override {
    if (IsFileRowCurrent()) {
      AdvanceFile();
    } else {
      system_rows_->Next();
    }
  }
  [[nodiscard]] std::string_view key() const override { return IsFileRowCurrent() ? file_.key() : system_rows_->key(); }
  [[nodiscard]] std::string_view value() const override {
    return IsFileRowCurrent() ? file_.value() : system_rows_->value();
  }

 private:
  [[nodiscard]] bool IsFileRowCurrent() const {
    return in_file_ && (!system_rows_->Valid() || file_.key() < system_rows_->key());
  }
  void AdvanceFile() {
    const auto next = file_.Next();
    if (!next) on_failure_(next.error());
    in_file_ = next.value_or(false) && (upper_.empty() || file_.key() < upper_);
  }

  const std::string upper_;
  const OnReadFailure on_failure_;
  const std::unique_ptr<sm::Iterator> system_rows_;
  FileRows file_;
  bool in_file_ = false;
};

std::expected<std::shared_ptr<const UpstreamSnapshot>, io::Error> UpstreamSnapshot::Open(
    const std::string& name, std::shared_ptr<const io::StoredFile> file, OnReadFailure on_failure) {
  auto snapshot = std::make_shared<UpstreamSnapshot>();
  snapshot->on_failure_ = std::move(on_failure);
  snapshot->name_ = name;
  snapshot->file_ = std::move(file);
  RETURN_IF_ERROR(snapshot->ReadLayout());
  RETURN_IF_ERROR(snapshot->CheckRows());
  return snapshot;
}

std::optional<std::string> UpstreamSnapshot::Get(std::string_view key) const {
  const auto found = Scan(key, std::string(key) + '\0');
  return found->Valid() ? std::optional(std::string(found->value())) : std::nullopt;
}

std::unique_ptr<sm::Iterator> UpstreamSnapshot::Scan(std::string_view lower, std::string_view upper) const {
  // A range without records and expiry entries skips the file, which can only be read from its beginning.
  const auto overlaps = [&](char table) {
    return lower < sm::PrefixEnd({&table, 1}) && (upper.empty() || upper > std::string_view(&table, 1));
  };
  if (!overlaps(sm::kExpireTable) && !overlaps(sm::kRecordTable)) return sm::ScanOf(system_rows_, lower, upper);
  return std::make_unique<MergedRows>(shared_from_this(), lower, upper);
}

std::unexpected<io::Error> UpstreamSnapshot::Refusal(io::Error error) const {
  error.detail.insert(0, "databend-meta's snapshot " + name_ + ": ");
  return std::unexpected(std::move(error));
}

std::unexpected<io::Error> UpstreamSnapshot::Corruption(const std::string& why) const {
  return Refusal({io::ErrorKind::kCorrupt, why});
}

std::unexpected<io::Error> UpstreamSnapshot::Corruption(const std::string& part, const io::Error& error) const {
  return error.kind == io::ErrorKind::kCorrupt ? Corruption(part + " " + error.detail) : std::unexpected(error);
}

UpstreamSnapshot::Status UpstreamSnapshot::ReadLayout() {
  if (file_->size() < kBlocksBegin + kFooterBytes) return Corruption("it ends too early");
  ASSIGN_OR_RETURN(const auto head, file_->Read(0, kBlocksBegin));
  if (auto checked = CheckVersion(head, "rotbl", "its head"); !checked) return Refusal(checked.error());
  const std::string_view table = std::string_view(head).substr(kHeadBytes);
  if (!ChecksumMatches(table.substr(0, 4), table.substr(4))) return Corruption("its head has a wrong checksum");
  const std::uint64_t footer_at = file_->size() - kFooterBytes;
  ASSIGN_OR_RETURN(const auto footer, file_->Read(footer_at, kFooterBytes));
  // The offset and the size of the index, the system data and the statistics.
  std::array<std::array<std::uint64_t, 2>, 3> parts{};
  for (std::size_t i = 0; i < parts.size(); ++i) {
    const auto part = CheckedNumbers<2>(std::string_view(footer).substr(i * kHeadBytes, kHeadBytes));
    if (!part) return Corruption("its footer " + part.error());
    const auto [begin, bytes] = parts[i] = *part;
    const bool fits = begin >= kBlocksBegin && begin <= footer_at && bytes >= kHeadBytes && bytes <= footer_at - begin;
    if (!fits) return Corruption("its footer names places outside of the file");
  }
  blocks_end_ = parts[0][0];
  if (auto checked = VerifyChecksum(*file_, blocks_end_, parts[0][1] - kChecksumBytes); !checked) {
    return Corruption("its index", checked.error());
  }
  RETURN_IF_ERROR(ReadSystemData(parts[1][0], parts[1][1]));
  return ReadStatistics(parts[2][0]);
}

UpstreamSnapshot::Status UpstreamSnapshot::ReadSystemData(std::uint64_t begin, std::uint64_t bytes) {
  constexpr std::size_t kTextBegin = kHeadBytes + kNumberBytes + kChecksumBytes;
  if (auto checked = VerifyChecksum(*file_, begin, bytes - kChecksumBytes); !checked) {
    return Corruption("its system data", checked.error());
  }
  ASSIGN_OR_RETURN(const auto section, file_->Read(begin, bytes));
  const std::string_view text(section);
  if (auto checked = CheckVersion(text, "rotbl_m", "its system data"); !checked) return Refusal(checked.error());
  const auto length = CheckedNumbers<1>(text.substr(kHeadBytes));
  if (!length || text.size() < kTextBegin || (*length)[0] > text.size() - kTextBegin) {
    return Corruption("its system data has a wrong length");
  }
  JsonParser parser;
  std::string user_data;
  const auto envelope = [&](Cursor c) { return c.Object({Ignored("seq"), Required("user_data", String(&user_data))}); };
  auto error = parser.Parse(text.substr(kTextBegin, (*length)[0]), envelope);
  SystemData system;
  if (!error) error = parser.Parse(user_data, As(ReadSystem, &system));
  if (error) return Refusal(Unreadable("its system data", *error).error());
  sm::ApplyTo(system_rows_, RowsOf(system));
  return {};
}

UpstreamSnapshot::Status UpstreamSnapshot::ReadStatistics(std::uint64_t begin) {
  BufferedReader reader(file_, begin, file_->size() - kFooterBytes);
  ASSIGN_OR_RETURN(const auto head, reader.Peek(kNumberBytes + kChecksumBytes));
  const auto length = CheckedNumbers<1>(head);
  if (!length) return Corruption("its statistics " + length.error());
  reader.Skip(kNumberBytes + kChecksumBytes);
  const std::uint64_t bytes = (*length)[0];
  ASSIGN_OR_RETURN(const auto text, reader.Peek(bytes > file_->size() ? 0 : bytes + kChecksumBytes));
  const bool is_whole = bytes <= file_->size() && text.size() >= bytes + kChecksumBytes;
  if (!is_whole || !ChecksumMatches(text.substr(0, bytes), text.substr(bytes))) {
    return Corruption("its statistics have a wrong checksum");
  }
  const auto read = [this](Cursor c) {
    return c.OpenObject({Required("key_num", U64([this](auto rows) { announced_rows_ = rows; }))});
  };
  if (auto error = JsonParser().Parse(text.substr(0, bytes), read))
    return Corruption("its statistics: " + error->reason);
  return {};
}

UpstreamSnapshot::Status UpstreamSnapshot::CheckRows() {
  FileRows rows(shared_from_this());
  std::string before;
  std::uint64_t old_expiries = 0;  // the value of sm::kOldExpiriesRow
  for (;; ++row_count_) {
    ASSIGN_OR_RETURN(const auto next, rows.Next());
    if (!next) break;
    if (row_count_ > 0 && rows.key() <= before) return Corruption("its rows are not in order");
    before = rows.key();
    if (before.front() != sm::kExpireTable || rows.own_seq() != sm::kExpiryValueSeq) continue;
    const std::uint64_t seq = sm::TimeAndSeqOfExpireRow(before).second;
    if (seq != sm::kExpiryValueSeq) old_expiries = std::max(old_expiries, seq);
  }
  if (rows.count() != announced_rows_) {
    return Corruption("it has " + std::to_string(rows.count()) + " rows and says " + std::to_string(announced_rows_));
  }
  if (old_expiries == 0) return {};
  sm::WriteBatch batch;
  batch.Put(std::string(sm::kOldExpiriesRow), std::to_string(old_expiries));
  sm::ApplyTo(system_rows_, std::move(batch));
  return {};
}

}  // namespace metasrv::backup
