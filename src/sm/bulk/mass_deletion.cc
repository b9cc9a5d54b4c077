#include "sm/bulk/mass_deletion.h"

#include <algorithm>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "sm/bulk/bulk_entry.h"
#include "sm/bulk/stored_rows.h"
#include "sm/cascade_keys.h"

namespace metasrv::sm {
namespace {

using Kind = RowRun::Kind;

std::string After(std::string_view row) { return std::string(row) + '\0'; }

// No cascade can remove any other record, and the removal of any other record changes nothing else.
bool ConcernsCascades(std::string_view row, const RecordOutline& record) {
  return record.ids.any() || IsReservedKey(KeyOfRecordRow(row));
}

// Removes a stored record that concerns cascades, unless it is gone already. `cause` is the row of the walk that has
// led to it. `hide_until` makes the Survivors hide the walk's rows below the one that it gets.
void DeleteWithCascade(Overlay& state, Kind kind, std::string_view cause, std::string_view row,
                       const StoredOutline& record, const auto& hide_until) {
  BulkEntry& bulk = *state.bulk();
  const std::string_view key = KeyOfRecordRow(row);
  const std::string link = record.ids.owner ? LinkRow(*record.ids.owner, row) : std::string();
  if (IsReservedKey(key) || state.IsChanged(key) || (!link.empty() && state.IsChanged(KeyOfRecordRow(link)))) {
    bulk.log()->EndRun();
    hide_until(std::string(cause));
    return DeleteAndCascade(state, key);
  }
  if (bulk.survivors().IsRemoved(row, record)) return bulk.log()->EndRun();
  bulk.log()->Add(kind, cause);
  bulk.DeleteRecord(row, record);
  if (const auto value = link.empty() ? std::nullopt : bulk.links().Get(link)) bulk.DeleteRecord(link, {link, *value});
  if (!record.ids.own) return;
  hide_until(After(cause));
  EndCascade(state, *record.ids.own);
}

// Sweeps the next chunk of the expiry index. It looks the records up in the order of their keys, and deletes most of
// them at once. Only those that concern cascades must wait for their turn.
void SweepChunk(Overlay& state, Iterator& index, std::uint64_t time_ms) {
  struct Named {
    std::string row;
    std::size_t place;  // in `causes`
  };
  struct Waiting {
    Named named;
    StoredOutline record;
  };
  BulkEntry& bulk = *state.bulk();
  std::vector<std::string> causes;
  std::vector<Named> records;
  std::size_t bytes = 0;
  do {
    bulk.DeleteExpiryRow(index.key(), index.value());
    bytes += records.emplace_back(RecordRowNamedBy(index.value()), causes.size()).row.size();
    causes.emplace_back(index.key());
    index.Next();
  } while (index.Valid() && !bulk.IsChunkFull(bytes));

  std::vector<Waiting> waiting;
  LookUpRows(bulk.stored(), std::move(records), [&](const Named& named, std::string_view value) {
    const StoredOutline record(named.row, value);
    if (record.head != HeadOfExpireRow(causes[named.place])) return;
    if (!ConcernsCascades(named.row, record)) return bulk.DeleteRecord(named.row, record);
    waiting.push_back({named, record});
  });
  std::ranges::sort(waiting, {}, [](const Waiting& item) { return item.named.place; });

  const auto hide_until = [&](std::string end) { bulk.survivors().HideSwept(time_ms, std::move(end)); };
  auto next = waiting.begin();
  for (std::size_t place = 0; place < causes.size(); ++place) {
    if (next == waiting.end() || next->named.place != place) {
      bulk.log()->Add(Kind::kExpiries, causes[place]);
      continue;
    }
    DeleteWithCascade(state, Kind::kExpiries, causes[place], next->named.row, next->record, hide_until);
    ++next;
  }
  bulk.SpillIfFull(bytes);
}

// Calls `on_stored(lower, upper)` for the ranges of rows between the keys that the command has changed, and
// `on_changed(key)` for each of those keys, in order. The callbacks may lower `end`.
void SplitAtChangedKeys(const Overlay& state, std::string lower, const std::string& end, const auto& on_stored,
                        const auto& on_changed) {
  while (lower < end && !state.meter().is_exhausted()) {
    const std::optional<std::string_view> key = state.FirstChangedKey(KeyOfRecordRow(lower));
    const std::string row = key ? RecordRow(*key) : end;
    on_stored(lower, std::string(std::min(row, end)));
    if (row >= end) return;
    on_changed(*key);
    lower = After(row);
  }
}

// Deletes the first keys under a prefix. It counts them as it goes, until it meets a record that concerns cascades.
// Then it counts the rest first, because a cascade may remove some of them before their turn.
class PrefixDeletion {
 public:
  PrefixDeletion(Overlay& state, std::string_view prefix, std::uint64_t max)
      : state_(state), bulk_(*state.bulk()), prefix_(prefix), max_(max), end_(PrefixEnd(RecordRow(prefix))) {}

  [[nodiscard]] std::uint64_t Run() {
    SplitAtChangedKeys(
        state_, RecordRow(prefix_), end_,
        [this](std::string lower, const std::string& upper) { DeleteStored(std::move(lower), upper); },
        [this](std::string_view key) { DeleteChanged(key); });
    return count_;
  }

 private:
  void DeleteChanged(std::string_view key) {
    const SharedRecord record = state_.FindRecord(key);
    if (record == nullptr) return;
    const std::string row = RecordRow(key);
    record->ids().any() ? CountRest(row) : Count(row);
    DeleteAndCascade(state_, key);
  }

  void DeleteStored(std::string lower, const std::string& upper) {
    while (const auto gap = bulk_.survivors().FirstGap({lower, std::min(upper, end_)})) {
      const auto hide_until = [&](std::string end) { bulk_.survivors().Hide({gap->lower, std::move(end)}); };
      for (auto rows = bulk_.stored().Scan(gap->lower, gap->upper); rows->Valid() && rows->key() < end_; rows->Next()) {
        DeleteRow(rows->key(), {rows->key(), rows->value()}, hide_until);
        bulk_.SpillIfFull();
      }
      lower = std::min(gap->upper, end_);
      hide_until(lower);
      bulk_.log()->EndRun();
    }
  }

  void DeleteRow(std::string_view row, const StoredOutline& record, const auto& hide_until) {
    if (bulk_.survivors().IsSwept(row, record.head)) return;
    if (ConcernsCascades(row, record)) {
      CountRest(row);
      return DeleteWithCascade(state_, Kind::kRecords, row, row, record, hide_until);
    }
    Count(row);
    bulk_.log()->Add(Kind::kRecords, row);
    bulk_.DeleteRecord(row, record);
  }

  void Count(std::string_view row) {
    if (!is_counted_ && ++count_ == max_) end_ = After(row);
  }

  void CountRest(std::string_view row) {
    if (std::exchange(is_counted_, true)) return;
    state_.VisitKeys(prefix_, KeyOfRecordRow(row), [&](std::string_view key, const std::string_view*) {
      if (++count_ == max_) end_ = After(RecordRow(key));
      return count_ < max_;
    });
  }

  Overlay& state_;
  BulkEntry& bulk_;
  const std::string_view prefix_;
  const std::uint64_t max_;
  std::string end_;  // the row after the last one to delete, as far as that is known
  std::uint64_t count_ = 0;
  bool is_counted_ = false;
};

void DeleteStoredLink(Overlay& state, const Link& link, std::string_view row, const StoredOutline& record,
                      OwnerStack& owners) {
  BulkEntry& bulk = *state.bulk();
  const bool is_irregular = record.ids.any() || link.target.empty() || IsReservedKey(link.target);
  if (is_irregular || state.IsChanged(link.target)) {
    bulk.log()->EndRun();
    return DeleteTargetAndLink(state, link.id, KeyOfRecordRow(row), owners);
  }
  const std::string target_row = RecordRow(link.target);
  if (const auto value = bulk.targets().Get(target_row)) {
    if (const StoredOutline target(target_row, *value); target.ids.owner == link.id) {
      if (bulk.survivors().IsRemovedDirectly(target_row, target.head)) return bulk.log()->EndRun();
      bulk.DeleteRecord(target_row, target);
      if (target.ids.own) owners.push_back(*target.ids.own);
    }
  }
  bulk.log()->Add(Kind::kLinks, row);
  bulk.DeleteRecord(row, record);
  bulk.SpillIfFull();
}

}  // namespace

void SweepInBulk(Overlay& state, std::uint64_t time_ms) {
  BulkEntry& bulk = *state.bulk();
  bulk.log()->SetSweepTime(time_ms);
  bulk.survivors().HideSwept(time_ms, "");
  const std::string end = ExpireRow(time_ms, 0);
  if (const std::uint64_t floor_ms = state.expire_floor_ms(); floor_ms < time_ms) {
    for (auto index = bulk.stored().Scan(ExpireRow(floor_ms, 0), end); index->Valid();) {
      SweepChunk(state, *index, time_ms);
    }
  }
  bulk.log()->EndRun();
  bulk.survivors().HideSwept(time_ms, end);
  state.RaiseExpireFloor(time_ms);
}

std::uint64_t DeleteKeysInBulk(Overlay& state, std::string_view prefix, std::uint64_t max) {
  return max == 0 ? 0 : PrefixDeletion(state, prefix, max).Run();
}

void DeleteTargetsInBulk(Overlay& state, std::uint64_t id, OwnerStack& owners) {
  BulkEntry& bulk = *state.bulk();
  const std::string prefix = RecordRow(LinkKey(id, ""));
  const bool has_ended_before = bulk.survivors().IsHiddenCascade(id);
  bool has_stored_links = false;
  const ReadAhead::Visitor on_link = [&](std::string_view row, std::string_view value) {
    has_stored_links = true;
    DeleteStoredLink(state, {id, row.substr(prefix.size())}, row, {row, value}, owners);
  };
  SplitAtChangedKeys(
      state, prefix, PrefixEnd(prefix),
      [&](const std::string& lower, const std::string& upper) {
        if (!has_ended_before) bulk.links().Visit(lower, upper, on_link);
        bulk.log()->EndRun();
      },
      [&](std::string_view key) { DeleteTargetAndLink(state, id, key, owners); });
  if (has_stored_links) bulk.survivors().HideCascade(id);
}

}  // namespace metasrv::sm
