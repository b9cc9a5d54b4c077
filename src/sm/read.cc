#include "sm/read.h"

#include <algorithm>
#include <utility>

#include "common/check.h"
#include "common/parse.h"
#include "sm/key_order.h"
#include "sm/layout.h"
#include "sm/record.h"
#include "sm/row_codec.h"

namespace metasrv::sm {
namespace {

bool IsVisible(std::string_view record, WallMillis now) {
  if (now == WallMillis(0)) return true;
  const auto expiry_ms = ParseRecordHead(record).expiry_ms;
  return !expiry_ms || *expiry_ms >= now.value();
}

std::unique_ptr<Iterator> ScanTable(const Reader& state, char table, std::string_view prefix) {
  std::string lower(1, table);
  lower.append(prefix);
  return state.Scan(lower, PrefixEnd(lower));
}

// A scalar row in decimal; 0 when it was never written.
std::uint64_t ReadNumber(const Reader& state, std::string_view row_key) {
  const std::optional<std::string> row = state.Get(row_key);
  if (!row.has_value()) return 0;
  const auto number = ParseNumber(*row);
  CHECK(number.has_value());
  return *number;
}

}  // namespace

std::optional<meta::SeqV> GetRecord(const Reader& state, std::string_view key, WallMillis now) {
  const std::optional<std::string> record = GetStored(state, key, now);
  if (!record) return std::nullopt;
  return ParseRow<meta::SeqV>(*record);
}

std::optional<std::string> GetStored(const Reader& state, std::string_view key, WallMillis now) {
  std::optional<std::string> record = state.Get(RecordRow(key));
  if (record && !IsVisible(*record, now)) record.reset();
  return record;
}

std::optional<StoredRecords> GetManyStored(const Reader& state, std::span<const std::string> keys, WallMillis now,
                                           std::size_t bytes_max) {
  const std::vector<std::size_t> order = AscendingOrder(std::vector<std::string_view>(keys.begin(), keys.end()));
  std::string all_rows;
  for (const std::size_t i : order) (all_rows += kRecordTable) += keys[i];
  std::vector<std::string_view> rows(keys.size());
  for (std::size_t i = 0, begin = 0; i < rows.size(); begin += rows[i++].size()) {
    rows[i] = std::string_view(all_rows).substr(begin, 1 + keys[order[i]].size());
  }
  StoredRecords records;
  records.buffer = std::make_unique_for_overwrite<char[]>(bytes_max);
  records.of_key.resize(keys.size());
  state.GetMany(rows, [&](std::size_t i, std::string_view record) {
    char* const place = records.buffer.get() + records.bytes;
    records.bytes += record.size();
    if (records.bytes > bytes_max) return false;
    if (IsVisible(record, now)) records.of_key[order[i]].emplace(place, record.copy(place, record.size()));
    return true;
  });
  if (records.bytes > bytes_max) return std::nullopt;
  return records;
}

PrefixScan::PrefixScan(const Reader& state, std::string_view prefix, WallMillis now)
    : PrefixScan(state, prefix, now, prefix) {}

PrefixScan::PrefixScan(const Reader& state, std::string_view prefix, WallMillis now, std::string_view from)
    : rows_(state.Scan(RecordRow(from), PrefixEnd(RecordRow(prefix)))), now_(now) {}

PrefixScan::PrefixScan(const Reader& state, std::string_view key, std::string_view key_end, WallMillis now)
    : rows_(state.Scan(RecordRow(key), RecordRow(key_end))), now_(now) {}

PrefixScan::~PrefixScan() = default;

std::optional<StoredRecord> PrefixScan::NextStored() {
  if (is_at_last_returned_) rows_->Next();
  while (rows_->Valid() && !IsVisible(rows_->value(), now_)) rows_->Next();
  is_at_last_returned_ = rows_->Valid();
  if (!is_at_last_returned_) return std::nullopt;
  return StoredRecord{KeyOfRecordRow(rows_->key()), rows_->value()};
}

std::optional<meta::StreamItem> PrefixScan::Next() {
  const std::optional<StoredRecord> stored = NextStored();
  if (!stored) return std::nullopt;
  meta::StreamItem item;
  item.mutable_key()->assign(stored->key);
  *item.mutable_value() = ParseRow<meta::SeqV>(stored->value);
  return item;
}

std::optional<LogId> ReadLastApplied(const Reader& state) {
  const std::optional<std::string> row = state.Get(kLastAppliedRow);
  if (!row.has_value()) return std::nullopt;
  return FromProto(ParseRow<meta::LogId>(*row));
}

pb::StoredMembership ReadLastMembership(const Reader& state) {
  const std::optional<std::string> row = state.Get(kLastMembershipRow);
  return row.has_value() ? ParseRow<pb::StoredMembership>(*row) : pb::StoredMembership();
}

std::uint64_t ReadLastSeq(const Reader& state) { return ReadNumber(state, kLastSeqRow); }

WallMillis ReadLogTime(const Reader& state) { return WallMillis(ReadNumber(state, kLogTimeRow)); }

std::uint64_t ReadOldExpiries(const Reader& state) { return ReadNumber(state, kOldExpiriesRow); }

pb::Import ReadImport(const Reader& state) { return ParseRow<pb::Import>(state.Get(kImportRow).value_or("")); }

std::map<NodeId, meta::Node> ReadNodes(const Reader& state) {
  std::map<NodeId, meta::Node> nodes;
  for (auto rows = ScanTable(state, kNodeTable, ""); rows->Valid(); rows->Next()) {
    nodes.emplace(IdOfNodeRow(rows->key()), ParseRow<meta::Node>(rows->value()));
  }
  return nodes;
}

std::vector<std::string> ReadFeatures(const Reader& state) {
  std::vector<std::string> names;
  for (auto rows = ScanTable(state, kFeatureTable, ""); rows->Valid(); rows->Next()) {
    names.emplace_back(rows->key().substr(1));
  }
  return names;
}

std::optional<std::string> ReadQuarantine(const Reader& state) { return state.Get(kQuarantinedRow); }

}  // namespace metasrv::sm
