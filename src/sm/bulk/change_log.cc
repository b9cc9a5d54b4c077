#include "sm/bulk/change_log.h"

#include <algorithm>
#include <utility>

#include "common/check.h"
#include "sm/bulk/stored_rows.h"
#include "sm/cascade_keys.h"
#include "sm/knobs.h"

namespace metasrv::sm {
namespace {

// A cursor unpacks a whole step for each slice.
constexpr std::size_t kPackedBytesMax = 4096;
// This many indexed rows count as one row of work, whether the index is built or found. So the cursors of a log advance
// at the same pace, and find each other's indexes.
constexpr std::size_t kIndexedRowsPerRow = 32;

}  // namespace

void ChangeLog::SetSweepTime(std::uint64_t time_ms) {
  CHECK(steps_.empty());
  time_ms_ = time_ms;
}

void ChangeLog::Add(Change change) {
  EndRun();
  NoteKey(change.key);
  bytes_ += sizeof(Step) + change.memory();
  steps_.emplace_back(std::move(change));
}

void ChangeLog::Add(StoredChange change) {
  EndRun();
  NoteKey(change.key);
  bytes_ += sizeof(Step) + change.key.size() + MemoryOf(change.after);
  steps_.emplace_back(std::move(change));
}

void ChangeLog::Add(RowRun::Kind kind, std::string_view row) {
  if (kind != run_.kind) EndRun();
  run_.kind = kind;
  if (run_.first.empty()) run_.first = row;
  run_.last = row;
  run_index_bytes_ += RunIndex::kRowBytes + row.size();
  if (run_index_bytes_ >= knobs.log_step_bytes) EndRun();
}

void ChangeLog::EndRun() {
  if (run_.first.empty()) return;
  auto* packed = steps_.empty() ? nullptr : std::get_if<PackedRuns>(&steps_.back());
  if (packed == nullptr || packed->bytes.size() >= kPackedBytesMax ||
      packed->index_bytes + run_index_bytes_ > knobs.log_step_bytes) {
    if (packed != nullptr) packed->bytes.shrink_to_fit();
    packed = &std::get<PackedRuns>(steps_.emplace_back(PackedRuns()));
    bytes_ += sizeof(Step);
  }
  const std::size_t before = packed->bytes.size();
  packed->is_one_range = before == 0 && run_.kind != RowRun::Kind::kExpiries;
  packed->index_bytes += std::exchange(run_index_bytes_, 0);
  packer_.Append(run_, packed->bytes);
  bytes_ += packed->bytes.size() - before;
  run_.first.clear();
}

void ChangeLog::NoteKey(std::string_view key) {
  keys_.Add(key);
  ++count_;
}

ChangeCursor::ChangeCursor(std::shared_ptr<const ChangeLog> log, std::string_view begin,
                           std::optional<std::string_view> end, Position from, RunIndexCache* indexes)
    : log_(std::move(log)),
      lower_(RecordRow(begin)),
      upper_(end ? RecordRow(*end) : PrefixEnd(RecordRow(""))),
      may_contain_links_(lower_ < PrefixEnd(RecordRow(kLinkPrefix)) && RecordRow(kLinkPrefix) < upper_),
      indexes_(indexes),
      at_(std::move(from)) {}

ChangeCursor::Position ChangeCursor::position() const {
  return {at_.step, at_.run, rows_ == nullptr ? at_.row : std::string(rows_->key())};
}

std::vector<Change> ChangeCursor::Next(WorkLimit limit) {
  meter_ = WorkMeter(limit);
  while (!at_end() && !meter_.is_exhausted()) {
    meter_.Charge(1, 0);
    if (!std::visit([this](const auto& step) { return Advance(step); }, log_->steps_[at_.step])) continue;
    runs_.clear();
    at_ = {at_.step + 1, 0, {}};
  }
  return std::exchange(slice_, {});
}

void ChangeCursor::Emit(Change change) {
  meter_.Charge(kRowsPerChange, change.memory());
  slice_.push_back(std::move(change));
}

bool ChangeCursor::Advance(const Change& change) {
  if (Contains(RecordRow(change.key))) Emit(change);
  return true;
}

bool ChangeCursor::Advance(const ChangeLog::StoredChange& change) {
  const std::string row = RecordRow(change.key);
  if (!Contains(row)) return true;
  auto stored = log_->before_->Get(row);
  CHECK(stored.has_value());
  Emit({change.key, std::make_shared<const Record>(*std::move(stored)), change.after});
  return true;
}

bool ChangeCursor::Advance(const ChangeLog::PackedRuns& packed) {
  if (runs_.empty()) runs_ = RunsOf(packed);
  if (runs_.empty()) return true;
  const RowRun& run = runs_[at_.run];
  if (rows_ == nullptr) rows_ = Open(run);
  if (rows_ != nullptr && rows_->Valid()) {
    EmitDeletionsOf(run.kind, rows_->key(), rows_->value());
    rows_->Next();
    if (rows_->Valid()) return false;
  }
  rows_.reset();
  at_.row.clear();
  return ++at_.run == runs_.size();
}

std::vector<RowRun> ChangeCursor::RunsOf(const ChangeLog::PackedRuns& packed) {
  if (indexes_ == nullptr || may_contain_links_ || packed.is_one_range) return UnpackRuns(packed.bytes);
  const RunIndex& index =
      indexes_->Get(log_, at_.step, [&] { return RunIndex(*log_->before_, UnpackRuns(packed.bytes)); });
  if (at_.run == 0 && at_.row.empty()) meter_.Charge(index.rows() / kIndexedRowsPerRow, 0);
  return index.RunsWithin(lower_, upper_);
}

std::unique_ptr<Iterator> ChangeCursor::Open(const RowRun& run) const {
  std::string lower = std::max(run.first, at_.row);
  std::string upper = run.last + '\0';
  if (!may_contain_links_ && run.kind == RowRun::Kind::kRecords) {
    lower = std::max(lower, lower_);
    upper = std::min(upper, upper_);
  } else if (!may_contain_links_ && run.kind == RowRun::Kind::kLinks) {
    const std::uint64_t id = ParseLinkKey(KeyOfRecordRow(run.first))->id;
    lower = std::max(lower, LinkRow(id, lower_));
    if (upper_.starts_with(kRecordTable)) upper = std::min(upper, LinkRow(id, upper_));
  }
  return lower < upper ? log_->before_->Scan(lower, upper) : nullptr;
}

void ChangeCursor::EmitDeletionsOf(RowRun::Kind kind, std::string_view row, std::string_view value) {
  const Reader& before = *log_->before_;
  switch (kind) {
    case RowRun::Kind::kRecords:
      if (!IsSwept(before, row, ParseRecordHead(value), log_->time_ms_)) EmitRecordAndLink(row, value);
      return;
    case RowRun::Kind::kExpiries: {
      const std::string named = RecordRowNamedBy(value);
      const auto stored = may_contain_links_ || Contains(named) ? before.Get(named) : std::nullopt;
      if (stored && ParseRecordHead(*stored) == HeadOfExpireRow(row)) EmitRecordAndLink(named, *stored);
      return;
    }
    case RowRun::Kind::kLinks: {
      const Link link = *ParseLinkKey(KeyOfRecordRow(row));
      const std::string target = RecordRow(link.target);
      const auto stored = Contains(target) ? before.Get(target) : std::nullopt;
      if (stored && ParseCascadeIds(*stored).owner == link.id) EmitDeletion(target, *stored);
      return EmitDeletion(row, value);
    }
  }
}

void ChangeCursor::EmitRecordAndLink(std::string_view row, std::string_view value) {
  EmitDeletion(row, value);
  const auto owner = may_contain_links_ ? ParseCascadeIds(value).owner : std::nullopt;
  if (!owner) return;
  const std::string link = LinkRow(*owner, row);
  if (const auto stored = Contains(link) ? log_->before_->Get(link) : std::nullopt) EmitDeletion(link, *stored);
}

void ChangeCursor::EmitDeletion(std::string_view row, std::string_view value) {
  if (Contains(row))
    Emit({std::string(KeyOfRecordRow(row)), std::make_shared<const Record>(std::string(value)), nullptr});
}

}  // namespace metasrv::sm
