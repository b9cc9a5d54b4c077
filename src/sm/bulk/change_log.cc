#include "sm/bulk/change_log.h"

#include <algorithm>
#include <utility>

#include "common/check.h"
#include "sm/bulk/swept.h"

namespace metasrv::sm {
namespace {

Change DeletionOf(std::string_view row, std::string_view stored) {
  return {std::string(KeyOfRecordRow(row)), std::make_shared<const Record>(stored), nullptr};
}

}  // namespace

void ChangeLog::AddSweep(std::uint64_t from_ms, std::uint64_t time_ms) {
  CHECK(steps_.empty());
  time_ms_ = time_ms;
  if (from_ms < time_ms) steps_.emplace_back(Sweep{from_ms});
}

void ChangeLog::Add(Change change) {
  NoteKey(change.key);
  bytes_ += sizeof(Step) + change.memory();
  steps_.emplace_back(std::move(change));
}

void ChangeLog::Add(StoredChange change) {
  NoteKey(change.key);
  bytes_ += sizeof(Step) + change.key.size() + MemoryOf(change.after);
  steps_.emplace_back(std::move(change));
}

void ChangeLog::Add(Erasure erasure) {
  bytes_ += sizeof(Step) + erasure.lower.size() + erasure.upper.size();
  steps_.emplace_back(std::move(erasure));
}

void ChangeLog::NoteKey(std::string_view key) {
  keys_.Add(key);
  ++count_;
}

ChangeCursor::ChangeCursor(std::shared_ptr<const ChangeLog> log, std::string_view begin,
                           std::optional<std::string_view> end, Position from)
    : log_(std::move(log)),
      lower_(RecordRow(begin)),
      upper_(end ? RecordRow(*end) : PrefixEnd(RecordRow(""))),
      step_(from.step),
      first_row_(std::move(from.row)) {}

ChangeCursor::Position ChangeCursor::position() const {
  if (rows_ == nullptr) return {step_, first_row_};
  return rows_->Valid() ? Position{step_, std::string(rows_->key())} : Position{step_ + 1, {}};
}

std::vector<Change> ChangeCursor::Next(WorkLimit limit) {
  meter_ = WorkMeter(limit);
  while (!at_end() && !meter_.is_exhausted()) {
    meter_.Charge(1, 0);
    if (!std::visit([this](const auto& step) { return Advance(step); }, log_->steps_[step_])) continue;
    rows_.reset();
    first_row_.clear();
    ++step_;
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
  const auto stored = log_->before_->Get(row);
  CHECK(stored.has_value());
  Emit({change.key, std::make_shared<const Record>(*stored), change.after});
  return true;
}

bool ChangeCursor::Advance(const ChangeLog::Sweep& sweep) {
  const Reader& before = *log_->before_;
  if (rows_ == nullptr)
    rows_ = before.Scan(std::max(ExpireRow(sweep.from_ms, 0), first_row_), ExpireRow(log_->time_ms_, 0));
  if (!rows_->Valid()) return true;
  const std::string row = RecordRowNamedBy(rows_->value());
  const auto stored = Contains(row) ? before.Get(row) : std::nullopt;
  if (stored && ParseRecordHead(*stored) == HeadOfExpireRow(rows_->key())) Emit(DeletionOf(row, *stored));
  rows_->Next();
  return false;
}

bool ChangeCursor::Advance(const ChangeLog::Erasure& erasure) {
  const Reader& before = *log_->before_;
  const std::string& lower = std::max(erasure.lower, lower_);
  const std::string& upper = std::min(erasure.upper, upper_);
  if (lower >= upper) return true;
  if (rows_ == nullptr) rows_ = before.Scan(std::max(lower, first_row_), upper);
  if (!rows_->Valid()) return true;
  if (!IsSwept(before, rows_->key(), ParseRecordHead(rows_->value()), log_->time_ms_)) {
    Emit(DeletionOf(rows_->key(), rows_->value()));
  }
  rows_->Next();
  return false;
}

}  // namespace metasrv::sm
