#include "sm/bulk/survivors.h"

#include <utility>

#include "sm/bulk/stored_rows.h"

namespace metasrv::sm {

// Scans the gaps between the hidden ranges in order, and skips the other removed records.
class Survivors::RecordIterator final : public Iterator {
 public:
  RecordIterator(const Survivors& survivors, Range range) : survivors_(survivors), rest_(std::move(range)) {
    SkipHiddenRows();
  }

  [[nodiscard]] bool Valid() const override { return rows_ != nullptr && rows_->Valid(); }
  void Next() override {
    rows_->Next();
    SkipHiddenRows();
  }
  [[nodiscard]] std::string_view key() const override { return rows_->key(); }
  [[nodiscard]] std::string_view value() const override { return rows_->value(); }

 private:
  void SkipHiddenRows() {
    const Reader& stored = survivors_.stored_;
    for (;;) {
      for (; Valid(); rows_->Next()) {
        if (!survivors_.IsRemoved(key(), ParseRecordOutline(value()))) return;
      }
      const auto gap = survivors_.FirstGap(rest_);
      if (!gap) return;
      rows_ = stored.Scan(gap->lower, gap->upper);
      rest_.lower = gap->upper;
    }
  }

  const Survivors& survivors_;
  Range rest_;
  std::unique_ptr<Iterator> rows_;
};

void Survivors::HideSwept(std::uint64_t time_ms, std::string end) {
  swept_before_ms_ = time_ms;
  swept_end_ = std::move(end);
}

void Survivors::Hide(Range range) {
  if (range.lower >= range.upper) return;
  auto next = hidden_.upper_bound(range.lower);
  if (next != hidden_.end() && next->second == range.lower) next = hidden_.erase(next);
  hidden_.emplace_hint(next, std::move(range.upper), std::move(range.lower));
}

std::optional<Survivors::Range> Survivors::FirstGap(Range range) const {
  auto next = hidden_.upper_bound(range.lower);
  for (; next != hidden_.end() && next->second <= range.lower; ++next) range.lower = next->first;
  if (next != hidden_.end() && next->second < range.upper) range.upper = next->second;
  if (range.lower >= range.upper) return std::nullopt;
  return range;
}

bool Survivors::IsInHiddenRange(std::string_view row) const {
  const auto range = hidden_.upper_bound(row);
  return range != hidden_.end() && range->second <= row;
}

bool Survivors::IsHiddenCascade(std::uint64_t id) const {
  const auto block = cascades_.find(id / kIdsPerBlock);
  return block != cascades_.end() && block->second.test(id % kIdsPerBlock);
}

bool Survivors::IsSwept(std::string_view row, const RecordHead& head) const {
  return sm::IsSwept(stored_, row, head, swept_before_ms_) && ExpireRow(*head.expiry_ms, head.seq) < swept_end_;
}

bool Survivors::IsRemovedDirectly(std::string_view row, const RecordHead& head) const {
  return (IsInHiddenRange(row) || IsSwept(row, head)) && !taken_over_.contains(row);
}

bool Survivors::IsRemovedAsTarget(std::string_view row, std::uint64_t owner) const {
  if (!IsHiddenCascade(owner)) return false;
  const std::string link = LinkRow(owner, row);
  return !taken_over_.contains(link) && stored_.Get(link);
}

// The Overlay removes a target with a reserved key, so such a target takes no link along here.
bool Survivors::IsRemovedAsLink(std::string_view row) const {
  const auto link = ParseLinkKey(KeyOfRecordRow(row));
  if (!link) return false;
  if (IsHiddenCascade(link->id)) return true;
  const std::string target_row = RecordRow(link->target);
  const auto value = IsReservedKey(link->target) ? std::nullopt : stored_.Get(target_row);
  if (!value) return false;
  const RecordOutline target = ParseRecordOutline(*value);
  return target.ids.owner == link->id && IsRemovedDirectly(target_row, target.head);
}

bool Survivors::IsRemoved(std::string_view row, const RecordOutline& record) const {
  if (taken_over_.contains(row)) return false;
  return IsRemovedDirectly(row, record.head) || (record.ids.owner && IsRemovedAsTarget(row, *record.ids.owner)) ||
         IsRemovedAsLink(row);
}

bool Survivors::IsHiddenExpiry(std::string_view row, std::string_view value) const {
  if (row < swept_end_) return true;
  const std::string record_row = RecordRowNamedBy(value);
  const auto record = stored_.Get(record_row).transform(ParseRecordOutline);
  return record && record->head == HeadOfExpireRow(row) && IsRemoved(record_row, *record);
}

std::optional<std::string> Survivors::Get(std::string_view key) const {
  if (IsInHiddenRange(key)) return std::nullopt;
  std::optional<std::string> value = stored_.Get(key);
  if (!value) return std::nullopt;
  if (key.starts_with(kExpireTable) && IsHiddenExpiry(key, *value)) return std::nullopt;
  if (key.starts_with(kRecordTable) && IsRemoved(key, ParseRecordOutline(*value))) return std::nullopt;
  return value;
}

std::unique_ptr<Iterator> Survivors::Scan(std::string_view lower, std::string_view upper) const {
  return std::make_unique<RecordIterator>(*this, Range{std::string(lower), std::string(upper)});
}

}  // namespace metasrv::sm
