#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "sm/bulk/row_runs.h"
#include "sm/store.h"

namespace metasrv::sm {

// The rows of some runs, sorted by the record that each row deletes. With it, the readers of many key ranges share one
// scan of runs that are not in the order of their keys, such as those of the expiry index.
class RunIndex {
 public:
  // An indexed row takes about this much memory beside its key.
  static constexpr std::size_t kRowBytes = 128;

  // Scans the rows of `runs` in `state`.
  RunIndex(const Reader& state, const std::vector<RowRun>& runs);

  // Returns the parts of the runs that may delete a record row in [lower, upper), in their order. Links do not count.
  [[nodiscard]] std::vector<RowRun> RunsWithin(std::string_view lower, std::string_view upper) const;
  [[nodiscard]] std::size_t rows() const { return rows_.size(); }
  [[nodiscard]] std::size_t memory() const { return memory_; }

 private:
  struct Row {
    std::string key;
    RowRun::Kind kind;
    bool begins_run;
  };

  std::vector<Row> rows_;                                     // in the order of the runs
  std::vector<std::pair<std::string, std::size_t>> records_;  // the beginning of a record row, and its place in `rows_`
  std::size_t memory_ = 0;
};

// Keeps the indexes that were built last, so that readers at about the same place share them. Not thread-safe.
class RunIndexCache {
 public:
  // The newest index is kept even if it exceeds `memory_max`.
  explicit RunIndexCache(std::size_t memory_max) : memory_max_(memory_max) {}

  // Returns the index of the `step` of `owner`, which is valid until the next call. `owner` is not kept alive.
  [[nodiscard]] const RunIndex& Get(const std::shared_ptr<const void>& owner, std::size_t step,
                                    const std::function<RunIndex()>& build);

 private:
  using Steps = std::map<std::size_t, RunIndex>;
  using Owner = std::weak_ptr<const void>;

  const std::size_t memory_max_;
  std::map<Owner, Steps, std::owner_less<>> indexes_;
  std::deque<std::pair<Owner, std::size_t>> ages_;  // the oldest index first
  std::size_t memory_ = 0;
};

}  // namespace metasrv::sm
