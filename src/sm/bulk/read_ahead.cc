#include "sm/bulk/read_ahead.h"

#include <bit>

namespace metasrv::sm {
namespace {

constexpr int kStepsMax = 16;

}  // namespace

bool ReadAhead::Seek(std::string_view row) {
  if (row < position_) scan_.reset();
  position_ = row;
  for (int steps = 0; scan_ != nullptr && steps < kStepsMax; ++steps, scan_->Next()) {
    if (!scan_->Valid() || scan_->key() >= row) return true;
  }
  scan_ = std::has_single_bit(++misses_) ? rows_.Scan(row, end_) : nullptr;
  return scan_ != nullptr;
}

std::optional<std::string_view> ReadAhead::Get(std::string_view row) {
  if (!Seek(row)) return value_ = rows_.Get(row);
  return scan_->Valid() && scan_->key() == row ? std::optional(scan_->value()) : std::nullopt;
}

void ReadAhead::Visit(std::string_view lower, std::string_view upper, const Visitor& visit) {
  const std::unique_ptr<Iterator> own = Seek(lower) ? nullptr : rows_.Scan(lower, upper);
  for (Iterator& rows = own ? *own : *scan_; rows.Valid() && rows.key() < upper; rows.Next()) {
    visit(rows.key(), rows.value());
  }
  position_ = upper;
}

}  // namespace metasrv::sm
