#include "backup/upstream/log.h"

#include <algorithm>
#include <numeric>
#include <tuple>
#include <utility>

#include "backup/upstream/buffered_reader.h"
#include "common/parse.h"
#include "common/result.h"

namespace metasrv::backup {
namespace {

constexpr std::string_view kPrefix = "r-";
constexpr std::string_view kSuffix = ".wal";
constexpr std::size_t kNameDigits = 20;

auto Rank(const Vote& vote) { return std::tuple(vote.term, vote.node_id, vote.committed); }

// Adds the place of a record to `error`, which says what the record has or is.
std::unexpected<io::Error> AtRecord(const std::string& name, std::uint64_t at, io::Error error) {
  error.detail.insert(0, "databend-meta's log " + name + ": the record at byte " + std::to_string(at) + " ");
  return std::unexpected(std::move(error));
}

std::unexpected<io::Error> CorruptionAt(const std::string& name, std::uint64_t at, const std::string& why) {
  return AtRecord(name, at, {io::ErrorKind::kCorrupt, why});
}

std::unexpected<std::string> RegressionError(const char* what) {
  return std::unexpected(std::string(what) + " goes back");
}

}  // namespace

std::optional<std::uint64_t> StreamOffsetOfLogFile(std::string_view name) {
  if (!name.starts_with(kPrefix) || !name.ends_with(kSuffix)) return std::nullopt;
  std::string digits(name.substr(kPrefix.size(), name.size() - kPrefix.size() - kSuffix.size()));
  std::erase(digits, '_');
  return digits.size() == kNameDigits ? ParseNumber(digits) : std::nullopt;
}

// Iterates over the records of all log files, in order.
class UpstreamLog::RecordScanner {
 public:
  explicit RecordScanner(const UpstreamLog& log, std::size_t first_file = 0) : log_(log), next_file_(first_file) {}

  // Returns the next record without an entry's payload, or nullopt after the last record. Errors: as Open.
  std::expected<std::optional<UpstreamRecord>, io::Error> Next() {
    while (!reader_ || reader_->AtEnd()) {
      if (next_file_ == log_.files_.size()) return std::nullopt;
      const File& file = log_.files_[next_file_++];
      reader_.emplace(file.file, 0, file.file->size());
    }
    record_at_ = reader_->at();
    std::string why;
    const auto parse = [&](std::string_view bytes) -> std::expected<UpstreamRecordParser::Parsed, io::Error> {
      auto parsed = parser_.Parse(bytes, UpstreamRecordParser::Depth::kIds);
      if (parsed) return *std::move(parsed);
      if (parsed.error().kind != io::ErrorKind::kCorrupt) return AtRecord(file().name, record_at_, parsed.error());
      why = std::move(parsed.error().detail);
      return std::unexpected(io::Error{io::ErrorKind::kCorrupt, {}});
    };
    auto record = reader_->Take(parse);
    if (record && *record) {
      record_size_ = (*record)->second;
      return std::move((*record)->first);
    }
    if (!record && why.empty()) return std::unexpected(record.error());
    return HandleInvalidTail(why);
  }
  // Parses the current record again, with its payload. Requires: the record is an entry. Errors: as Open.
  std::expected<Entry, io::Error> ReadEntry() {
    auto record = parser_.Parse(reader_->LastValue(record_size_), UpstreamRecordParser::Depth::kAll);
    if (!record) return AtRecord(file().name, record_at_, record.error());
    return std::move((*record)->first.entry);
  }
  // The offset of the current record, in the record stream and in its file.
  [[nodiscard]] std::uint64_t at() const { return file().begin + record_at_; }
  [[nodiscard]] std::uint64_t at_in_file() const { return record_at_; }
  [[nodiscard]] const File& file() const { return log_.files_[next_file_ - 1]; }
  [[nodiscard]] const std::string& unfinished() const { return unfinished_; }

 private:
  // Handles bytes that are not a valid record. A crash leaves only a partial record or zeros, and only at the end of
  // the last file; anything else is corruption. `why` is the parse error, or empty if the record extends past the end
  // of the file.
  std::expected<std::optional<UpstreamRecord>, io::Error> HandleInvalidTail(const std::string& why) {
    ASSIGN_OR_RETURN(const auto rest, reader_->Peek(file().file->size() - record_at_));
    const bool is_empty = std::ranges::all_of(rest, [](char byte) { return byte == 0; });
    const bool is_partial_record = why.empty() && !ContainsRecordStart(rest);
    const bool is_last_file = next_file_ == log_.files_.size();
    if (!is_last_file || !(is_empty || is_partial_record)) {
      return CorruptionAt(file().name, record_at_, why.empty() ? "is cut short" : why);
    }
    unfinished_ = file().name + ": the last " + std::to_string(rest.size()) + " bytes, from byte " +
                  std::to_string(record_at_) + " on, are an unfinished record and were left out";
    reader_->Skip(rest.size());
    return std::nullopt;
  }

  const UpstreamLog& log_;
  UpstreamRecordParser parser_;
  std::size_t next_file_;
  std::optional<BufferedReader> reader_;
  std::uint64_t record_at_ = 0;
  std::size_t record_size_ = 0;
  std::string unfinished_;
};

// Reads all records again, and returns the entries that no later record has truncated or purged.
class UpstreamLog::Cursor final : public io::EntryCursor {
 public:
  Cursor(std::shared_ptr<const UpstreamLog> log, OnReadFailure on_failure)
      : log_(std::move(log)), on_failure_(std::move(on_failure)), scanner_(*log_) {
    LogIndex end = log_->end_;
    for (auto truncation = log_->truncations_.rbegin(); truncation != log_->truncations_.rend(); ++truncation) {
      end = std::min(end, truncation->end);
      truncations_ahead_.push_back({truncation->at, end});
    }
  }

  // Returns the next entry, or nullopt after the last one. Errors: as Open.
  std::expected<std::optional<Entry>, io::Error> Take() {
    while (true) {
      ASSIGN_OR_RETURN(const auto record, scanner_.Next());
      if (!record) return std::nullopt;
      while (!truncations_ahead_.empty() && truncations_ahead_.back().at < scanner_.at()) truncations_ahead_.pop_back();
      if (record->type != UpstreamRecord::Type::kAppend) continue;
      const LogIndex index = record->entry.id.index;
      if (index >= log_->begin_ && (truncations_ahead_.empty() || index < truncations_ahead_.back().end))
        return scanner_.ReadEntry();
    }
  }

  std::optional<Entry> Next() override {
    auto entry = Take();
    if (!entry) on_failure_(entry.error());
    return std::move(entry).value_or(std::nullopt);
  }

 private:
  const std::shared_ptr<const UpstreamLog> log_;
  const OnReadFailure on_failure_;
  RecordScanner scanner_;
  // The truncations ahead of the cursor, the nearest one last. Of the entries that precede a truncation in the stream,
  // only those below its `end` survive it and all later truncations.
  std::vector<Truncation> truncations_ahead_;
};

std::expected<std::shared_ptr<const UpstreamLog>, io::Error> UpstreamLog::Open(const io::StoredFolder& folder) {
  auto log = std::make_shared<UpstreamLog>();
  RETURN_IF_ERROR(log->FindFiles(folder));
  RETURN_IF_ERROR(log->ReadAll());
  for (Cursor entries(log, {});;) {
    ASSIGN_OR_RETURN(const auto entry, entries.Take());
    if (!entry) return log;
  }
}

std::unique_ptr<io::EntryCursor> UpstreamLog::Scan(OnReadFailure on_failure) const {
  return std::make_unique<Cursor>(shared_from_this(), std::move(on_failure));
}

std::uint64_t UpstreamLog::bytes() const {
  return std::accumulate(files_.begin(), files_.end(), std::uint64_t{0},
                         [](std::uint64_t sum, const File& file) { return sum + file.file->size(); });
}

UpstreamLog::Status UpstreamLog::FindFiles(const io::StoredFolder& folder) {
  ASSIGN_OR_RETURN(const auto names, folder.List());
  for (const std::string& name : names) {
    const auto begin = StreamOffsetOfLogFile(name);
    if (!begin) continue;
    ASSIGN_OR_RETURN(auto file, folder.Open(name));
    files_.push_back({name, *begin, std::move(file)});
  }
  std::ranges::sort(files_, {}, &File::begin);
  // Upstream creates the next file before it has written the last records of the full one. Nothing behind the end of
  // that one was acknowledged as long as the next file has no record, and upstream's own start removes such files.
  while (files_.size() > 1) {
    RecordScanner last_file(*this, files_.size() - 1);
    ASSIGN_OR_RETURN(const auto record, last_file.Next());
    if (record) break;
    if (unfinished_.empty()) unfinished_ = last_file.unfinished();
    files_.pop_back();
  }
  for (std::size_t i = 1; i < files_.size(); ++i) {
    const std::uint64_t expected = files_[i - 1].begin + files_[i - 1].file->size();
    if (files_[i].begin == expected) continue;
    return CorruptionAt(files_[i - 1].name, files_[i - 1].file->size(),
                        "is missing: the next file is " + files_[i].name);
  }
  return {};
}

UpstreamLog::Status UpstreamLog::ReadAll() {
  RecordScanner scanner(*this);
  while (true) {
    ASSIGN_OR_RETURN(const auto record, scanner.Next());
    if (!record) break;
    if (auto applied = Apply(*record, scanner.at()); !applied) {
      return CorruptionAt(scanner.file().name, scanner.at_in_file(), "does not fit: " + applied.error());
    }
  }
  if (!scanner.unfinished().empty()) unfinished_ = scanner.unfinished();
  if (vote_) metadata_.hard_state = HardStateOf(*vote_);
  return {};
}

std::expected<void, std::string> UpstreamLog::Apply(const UpstreamRecord& record, std::uint64_t at) {
  switch (record.type) {
    case UpstreamRecord::Type::kVote:
      if (vote_ && Rank(*record.vote) < Rank(*vote_)) return RegressionError("the vote");
      vote_ = record.vote;
      return {};
    case UpstreamRecord::Type::kAppend: return Append(record.entry.id);
    case UpstreamRecord::Type::kCommit:
      if (metadata_.committed && *record.id < *metadata_.committed) return RegressionError("the commit point");
      metadata_.committed = record.id;
      return {};
    case UpstreamRecord::Type::kTruncate: Truncate(record.id, at); return {};
    case UpstreamRecord::Type::kPurge: Purge(*record.id); return {};
    case UpstreamRecord::Type::kCheckpoint: break;
  }
  vote_ = record.vote;
  last_ = record.id;
  metadata_.committed = record.commit;
  metadata_.purged = record.purged;
  metadata_.node_id = record.node_id;
  return {};
}

std::expected<void, std::string> UpstreamLog::Append(const LogId& id) {
  const bool follows = !last_ || (id.index == last_->index.Next() && id > *last_);
  if (!follows) return std::unexpected("entry " + ToString(id) + " follows " + ToString(*last_));
  if (id.index.value() == UINT64_MAX) return std::unexpected("no entry could follow " + ToString(id));
  if (begin_ == end_) begin_ = id.index;
  end_ = id.index.Next();
  last_ = id;
  return {};
}

void UpstreamLog::Truncate(const std::optional<LogId>& last, std::uint64_t at) {
  const LogIndex end = last ? last->index.Next() : LogIndex(0);
  if (last_ > last) last_ = last;
  if (end >= end_) return;
  truncations_.push_back({at, end});
  end_ = std::max(begin_, end);
}

void UpstreamLog::Purge(const LogId& last) {
  metadata_.purged = std::max(metadata_.purged.value_or(last), last);
  last_ = std::max(last_.value_or(last), last);
  begin_ = std::max(begin_, last.index.Next());
  end_ = std::max(end_, begin_);
}

}  // namespace metasrv::backup
