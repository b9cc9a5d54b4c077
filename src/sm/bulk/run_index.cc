#include "sm/bulk/run_index.h"

#include <algorithm>
#include <ranges>

#include "sm/bulk/stored_rows.h"
#include "sm/cascade_keys.h"

namespace metasrv::sm {
namespace {

// Longer record rows are cut, which keeps their order and never makes one greater.
constexpr std::size_t kRecordRowBytesMax = 256;

std::string RecordRowDeletedBy(RowRun::Kind kind, const Iterator& row) {
  switch (kind) {
    case RowRun::Kind::kExpiries: return RecordRowNamedBy(row.value());
    case RowRun::Kind::kLinks: return RecordRow(ParseLinkKey(KeyOfRecordRow(row.key())).value().target);
    case RowRun::Kind::kRecords: break;
  }
  return std::string(row.key());
}

}  // namespace

RunIndex::RunIndex(const Reader& state, const std::vector<RowRun>& runs) {
  for (const RowRun& run : runs) {
    bool begins_run = true;
    for (const auto row = state.Scan(run.first, run.last + '\0'); row->Valid(); row->Next()) {
      records_.emplace_back(std::string_view(RecordRowDeletedBy(run.kind, *row)).substr(0, kRecordRowBytesMax),
                            rows_.size());
      rows_.push_back({std::string(row->key()), run.kind, std::exchange(begins_run, false)});
      memory_ += kRowBytes + row->key().size() + records_.back().first.size();
    }
  }
  std::ranges::sort(records_);
}

std::vector<RowRun> RunIndex::RunsWithin(std::string_view lower, std::string_view upper) const {
  std::vector<std::size_t> places;
  const auto record_row = [](const auto& record) { return std::string_view(record.first); };
  for (auto record = std::ranges::lower_bound(records_, lower.substr(0, kRecordRowBytesMax), {}, record_row);
       record != records_.end() && record->first < upper; ++record) {
    places.push_back(record->second);
  }
  std::ranges::sort(places);
  std::vector<RowRun> runs;
  const auto are_in_one_run = [this](std::size_t a, std::size_t b) { return a + 1 == b && !rows_[b].begins_run; };
  for (const auto run : places | std::views::chunk_by(are_in_one_run))
    runs.push_back({rows_[run.front()].kind, rows_[run.front()].key, rows_[run.back()].key});
  return runs;
}

const RunIndex& RunIndexCache::Get(const std::shared_ptr<const void>& owner, std::size_t step,
                                   const std::function<RunIndex()>& build) {
  Steps& steps = indexes_[owner];
  if (const auto cached = steps.find(step); cached != steps.end()) return cached->second;
  const RunIndex& index = steps.emplace(step, build()).first->second;
  memory_ += index.memory();
  for (; memory_ > memory_max_ && !ages_.empty(); ages_.pop_front()) {
    const auto oldest = indexes_.find(ages_.front().first);
    memory_ -= oldest->second.extract(ages_.front().second).mapped().memory();
    if (oldest->second.empty()) indexes_.erase(oldest);
  }
  ages_.emplace_back(owner, step);
  return index;
}

}  // namespace metasrv::sm
