#pragma once

#include <cstddef>
#include <deque>
#include <functional>
#include <memory>
#include <vector>

#include "node/driver/raft_driver.h"
#include "sm/key_set.h"

namespace metasrv::node {

// The keys that the entries of the log may write, from the first one that is not applied on. They are collected on
// demand: on the loop for a few small entries, otherwise on a thread.
class PendingWrites {
 public:
  // `on_extended` is called when the thread has covered more entries.
  PendingWrites(Context& context, const RaftDriver& driver, std::function<void()> on_extended);

  // Begins to cover the rest of the log.
  void Extend();
  // Forgets the entries that are applied, or replaced by those of another leader.
  void Trim();

  // No entry from the first unapplied one up to here writes a key outside keys(). Requires: trimmed.
  [[nodiscard]] LogIndex end() const;
  [[nodiscard]] std::vector<std::shared_ptr<const sm::KeySet>> keys() const;

 private:
  struct Run {
    LogId last;
    std::shared_ptr<const sm::KeySet> keys;
  };

  void Add(Run run);
  void DropLast();

  Context& context_;
  const RaftDriver& driver_;
  const std::function<void()> on_extended_;
  std::deque<Run> runs_;  // of consecutive entries
  std::size_t bytes_ = 0;
  bool is_extending_ = false;
};

}  // namespace metasrv::node
