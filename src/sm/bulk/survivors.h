#pragma once

#include <bitset>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <unordered_map>

#include "sm/record.h"
#include "sm/store.h"

namespace metasrv::sm {

// A view of the stored state without the rows that the mass deletions of one BulkEntry have removed so far. It
// represents the deletions as a place in the expiry index, key ranges and the ids of owners, not as individual rows:
//
// - A record is removed directly if it is swept, or lies in a hidden range. It takes its link along.
// - The links of a hidden cascade are removed, and so is each target that is bound to it and has its link.
// - Neither rule holds for a record that the Overlay has taken over, because the Overlay decides what becomes of it.
class Survivors final : public Reader {
 public:
  struct Range {
    std::string lower;
    std::string upper;
  };

  // `stored` must outlive this object.
  explicit Survivors(const Reader& stored) : stored_(stored) {}

  // Hides the rows of the expiry index below `end`, and their records. `time_ms` is the entry's log time.
  void HideSwept(std::uint64_t time_ms, std::string end);
  // Hides the records in `range`, and their rows in the expiry index. It replaces a shorter range with the same
  // beginning. Requires: no other part of the range is hidden yet.
  void Hide(Range range);
  void HideCascade(std::uint64_t id) { cascades_[id / kIdsPerBlock].set(id % kIdsPerBlock); }
  // Requires: the record survives so far.
  void HandToOverlay(std::string row) { taken_over_.insert(std::move(row)); }

  // Returns the first part of `range` that was not passed to Hide, or nullopt if there is no such part.
  [[nodiscard]] std::optional<Range> FirstGap(Range range) const;
  [[nodiscard]] std::uint64_t swept_before_ms() const { return swept_before_ms_; }
  [[nodiscard]] bool IsHiddenCascade(std::uint64_t id) const;
  // These three take a stored record.
  [[nodiscard]] bool IsSwept(std::string_view row, const RecordHead& head) const;
  [[nodiscard]] bool IsRemovedDirectly(std::string_view row, const RecordHead& head) const;
  [[nodiscard]] bool IsRemoved(std::string_view row, const RecordOutline& record) const;

  [[nodiscard]] std::optional<std::string> Get(std::string_view key) const override;
  // Requires: both bounds are keys of record rows; no further rows are hidden while the iterator is in use.
  [[nodiscard]] std::unique_ptr<Iterator> Scan(std::string_view lower, std::string_view upper) const override;

 private:
  class RecordIterator;
  // Ids are seqs, so those of one cascade often lie close together.
  static constexpr std::size_t kIdsPerBlock = 64;

  [[nodiscard]] bool IsInHiddenRange(std::string_view row) const;
  [[nodiscard]] bool IsRemovedAsTarget(std::string_view row, std::uint64_t owner) const;
  [[nodiscard]] bool IsRemovedAsLink(std::string_view row) const;
  [[nodiscard]] bool IsHiddenExpiry(std::string_view row, std::string_view value) const;

  const Reader& stored_;
  std::uint64_t swept_before_ms_ = 0;
  std::string swept_end_;
  std::map<std::string, std::string, std::less<>> hidden_;  // disjoint ranges, as upper bound -> lower bound
  std::unordered_map<std::uint64_t, std::bitset<kIdsPerBlock>> cascades_;
  std::set<std::string, std::less<>> taken_over_;
};

}  // namespace metasrv::sm
