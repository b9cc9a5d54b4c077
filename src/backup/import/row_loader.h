#pragma once

#include <cstddef>
#include <functional>
#include <memory>
#include <utility>

#include "sm/store.h"

namespace metasrv::backup {

// Fills a store with sorted rows the way a received snapshot does, which bypasses the store's memory table. All calls
// block, and return false after a disk error.
class RowLoader {
 public:
  // Runs the store's ready completions, and then waits for more until `is_done` returns true.
  using Wait = std::function<void(const std::function<bool()>& is_done)>;

  // `store` must outlive this object.
  RowLoader(sm::Store& store, Wait wait) : store_(store), wait_(std::move(wait)) {}

  // Begins a load, or continues it. Requires: the store is not written until Finish().
  [[nodiscard]] bool Add(const sm::RowBatch& batch);
  // Replaces the store's content by the rows of the load. Does nothing if no load has begun.
  [[nodiscard]] bool Finish();

 private:
  // The store may complete a call after the loader is destroyed.
  struct Progress {
    std::size_t pending = 0;
    bool is_ok = true;
  };

  [[nodiscard]] sm::Installer::Done Counted();
  [[nodiscard]] bool WaitForPending(std::size_t pending_max);

  sm::Store& store_;
  const Wait wait_;
  std::unique_ptr<sm::Installer> installer_;
  std::size_t file_bytes_ = 0;
  const std::shared_ptr<Progress> progress_ = std::make_shared<Progress>();
};

}  // namespace metasrv::backup
