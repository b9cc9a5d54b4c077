#pragma once

#include <cstddef>
#include <deque>
#include <functional>
#include <memory>
#include <vector>

#include "node/driver/raft_driver.h"
#include "sm/key_set.h"

namespace metasrv::node {

// Collects the keys that the unapplied entries of the log may write, so that a read of other keys need not wait for
// those entries. The keys are collected on demand: on the event loop for a few small entries, otherwise on a background
// thread.
class PendingWrites {
 public:
  // `on_extended` is called when the background thread has collected the keys of more entries.
  PendingWrites(Context& context, const RaftDriver& driver, std::function<void()> on_extended);

  // Starts to collect the keys of the entries from end() on.
  void Extend();
  // Forgets the entries that are applied, or replaced by those of another leader.
  void Trim();

  // Returns the end of the covered entries: no unapplied entry before it writes a key outside keys(). Requires: Trim
  // has been called.
  [[nodiscard]] LogIndex end() const;
  [[nodiscard]] std::vector<std::shared_ptr<const sm::KeySet>> keys() const;

 private:
  // The keys of a range of consecutive entries that ends with `last`.
  struct Run {
    LogId last;
    std::shared_ptr<const sm::KeySet> keys;
  };

  void Add(Run run);
  void DropLast();

  Context& context_;
  const RaftDriver& driver_;
  const std::function<void()> on_extended_;
  std::deque<Run> runs_;   // in log order, without gaps
  std::size_t bytes_ = 0;  // the memory of all key sets in `runs_`
  bool is_extending_ = false;
};

}  // namespace metasrv::node
