#include "sm/bulk/survivors.h"

#include <utility>

#include "sm/bulk/swept.h"

namespace metasrv::sm {

// Scans the gaps between the hidden ranges in order, and skips the records that have expired.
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
        if (!IsSwept(stored, key(), ParseRecordHead(value()), survivors_.swept_before_ms_)) return;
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

void Survivors::Hide(Range range) { hidden_.emplace(std::move(range.upper), std::move(range.lower)); }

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

bool Survivors::IsHiddenExpiry(std::string_view row, std::string_view value) const {
  const RecordHead head = HeadOfExpireRow(row);
  if (head.expiry_ms < swept_before_ms_) return true;
  const std::string record_row = RecordRowNamedBy(value);
  const auto record = IsInHiddenRange(record_row) ? stored_.Get(record_row) : std::nullopt;
  return record && ParseRecordHead(*record) == head;
}

std::optional<std::string> Survivors::Get(std::string_view key) const {
  if (IsInHiddenRange(key)) return std::nullopt;
  std::optional<std::string> value = stored_.Get(key);
  if (!value) return std::nullopt;
  if (key.starts_with(kExpireTable) && IsHiddenExpiry(key, *value)) return std::nullopt;
  if (key.starts_with(kRecordTable) && IsSwept(stored_, key, ParseRecordHead(*value), swept_before_ms_)) {
    return std::nullopt;
  }
  return value;
}

std::unique_ptr<Iterator> Survivors::Scan(std::string_view lower, std::string_view upper) const {
  return std::make_unique<RecordIterator>(*this, Range{std::string(lower), std::string(upper)});
}

}  // namespace metasrv::sm
