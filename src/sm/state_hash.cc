#include "sm/state_hash.h"

#include <fmt/compile.h>
#include <array>
#include <limits>
#include <ranges>
#include <string>
#include <utility>

#include "common/check.h"
#include "common/parse.h"
#include "common/prng.h"
#include "sm/layout.h"
#include "sm/record.h"

namespace metasrv::sm {
namespace {

constexpr std::string_view kCascadesWord = "cascades ";

// Takes a number off the front of `text`, and the blank behind it.
std::uint64_t TakeDecimal(std::string_view& text) {
  const auto number = ParseNumber(TakeUntil(text, ' '));
  CHECK(number.has_value());
  return *number;
}

bool IsSummed(std::string_view row, std::string_view value) {
  const bool says_nothing = row == kLastSeqRow && value == "0";
  return IsHashed(row) && !says_nothing;
}

std::uint64_t SumAll(auto&& rows) {
  std::uint64_t sum = 0;
  std::array<HashInput, kHashLanes> keys;
  std::array<HashInput, kHashLanes> values;
  std::size_t filled = 0;
  for (const auto& [row, value] : rows) {
    if (!IsSummed(row, value)) continue;
    keys[filled] = {row};
    values[filled] = {value};
    if (++filled < kHashLanes) continue;
    const auto seeds = Hash64Lanes(keys);
    for (std::size_t lane = 0; lane < kHashLanes; ++lane) values[lane].seed = seeds[lane];
    for (const std::uint64_t hash : Hash64Lanes(values)) sum += hash;
    filled = 0;
  }
  for (std::size_t lane = 0; lane < filled; ++lane) sum += RowHash(keys[lane].bytes, values[lane].bytes);
  return sum;
}

}  // namespace

bool IsHashed(std::string_view row) {
  if (row.empty()) return false;
  return row[0] == kRecordTable || row[0] == kExpireTable || row == kLastSeqRow;
}

std::uint64_t RowHash(std::string_view row, std::string_view value) { return Hash64(value, Hash64(row)); }

std::uint64_t SeqHash(std::uint64_t last_seq) {
  return last_seq == 0 ? 0 : RowHash(kLastSeqRow, fmt::format_int(last_seq).c_str());
}

std::uint64_t SumPuts(const WriteBatch& batch) {
  using Row = std::pair<std::string_view, std::string_view>;
  return SumAll(batch.changes | std::views::filter([](const auto& change) { return change.value.has_value(); }) |
                std::views::transform([](const auto& change) { return Row(change.key, *change.value); }));
}

void RowsHash::Count(std::string_view row, std::string_view value) {
  if (row.starts_with(kRecordTable)) ++counts_.records;
  if (row.starts_with(kRecordTable) && ParseCascadeIds(value).any()) ++counts_.with_cascade_ids;
  if (row.starts_with(kExpireTable)) ++counts_.expiries;
}

void RowsHash::Add(std::string_view row, std::string_view value) {
  Count(row, value);
  if (IsSummed(row, value)) sum_ += RowHash(row, value);
}

void RowsHash::Add(const RowBatch& batch) {
  for (const auto& [row, value] : batch.rows) Count(row, value);
  sum_ += SumAll(batch.rows);
}

RowsHash SumRows(const Reader& state) {
  RowsHash sum;
  for (auto rows = state.Scan({}, {}); rows->Valid(); rows->Next()) sum.Add(rows->key(), rows->value());
  return sum;
}

std::optional<std::uint64_t> ReadStateHash(const Reader& state) {
  const std::optional<std::string> row = state.Get(kStateHashRow);
  if (!row) return std::nullopt;
  std::string_view text = *row;
  const std::uint64_t hash = TakeDecimal(text);
  CHECK(text.empty());
  return hash;
}

std::optional<RowCounts> ReadRowCounts(const Reader& state) {
  const std::optional<std::string> row = state.Get(kRowCountsRow);
  if (!row) return std::nullopt;
  std::string_view text = *row;
  RowCounts counts;
  if (text.starts_with(kCascadesWord)) {
    text.remove_prefix(kCascadesWord.size());
    counts.with_cascade_ids = TakeDecimal(text);
  }
  if (TakeDecimal(text) != ReadStateHash(state)) return std::nullopt;
  counts.records = TakeDecimal(text);
  counts.expiries = TakeDecimal(text);
  return counts;
}

std::string RowCountsText(const RowCounts& counts, std::uint64_t state_hash) {
  std::array<char, 3 * (std::numeric_limits<std::uint64_t>::digits10 + 2)> digits;
  std::string text(digits.data(),
                   fmt::format_to(digits.data(), FMT_COMPILE("{} {} {}"), state_hash, counts.records, counts.expiries));
  if (counts.with_cascade_ids == 0) return text;
  return std::string(kCascadesWord) + std::to_string(counts.with_cascade_ids) + ' ' + text;
}

}  // namespace metasrv::sm
