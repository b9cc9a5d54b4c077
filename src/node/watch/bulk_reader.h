#pragma once

#include <cstddef>
#include <functional>
#include <memory>
#include <optional>
#include <vector>

#include "node/context.h"
#include "node/watch.h"
#include "sm/bulk/change_log.h"

namespace metasrv::node {

// Consecutive messages of a bulk entry. The watches of one spec share a slice while they read at the same pace, and a
// watch that comes after the slice is gone reads it again.
struct BulkSlice {
  bool is_read = false;
  std::vector<WatchId> waiting;  // the watches to wake once the slice is read
  std::vector<WatchMessage> messages;
  std::size_t memory = 0;
  std::optional<sm::ChangeCursor::Position> rest;  // where the next slice begins; nullopt after the last one
  std::weak_ptr<BulkSlice> next;
  std::shared_ptr<sm::RunIndexCache> indexes;  // lives while any slice does; only the background thread uses it
};

// Derives the messages of bulk entries on a background thread, one slice at a time (decision 0041), and counts the
// memory of the slices that are in use.
class BulkReader {
 public:
  using OnRead = std::function<void(const std::vector<WatchId>& waiting)>;

  BulkReader(Context& context, OnRead on_read) : context_(context), on_read_(std::move(on_read)) {}

  // Returns the slice of `log` for `spec` that begins at `from`. That is `shared` if a watch still uses it. Otherwise a
  // read starts, and `shared` is set to its slice. The slice must not outlive this object.
  [[nodiscard]] std::shared_ptr<BulkSlice> SliceAt(std::weak_ptr<BulkSlice>& shared,
                                                   const std::shared_ptr<const sm::ChangeLog>& log,
                                                   const WatchSpec& spec, const sm::ChangeCursor::Position& from);
  [[nodiscard]] std::size_t memory() const { return memory_; }

 private:
  Context& context_;
  const OnRead on_read_;
  std::size_t memory_ = 0;
  std::weak_ptr<sm::RunIndexCache> indexes_;
};

}  // namespace metasrv::node
