#pragma once

#include <functional>
#include <utility>

#include "sm/store.h"

namespace metasrv::sm {

// The BulkWrite of a store that keeps all rows in memory. It collects the parts, and on Commit waits for a flush and
// then writes them as one batch.
class BufferedBulkWrite final : public BulkWrite {
 public:
  // `is_replaced` returns true if an Installer has replaced the store's content since this object was created. Commit
  // then drops the batch.
  BufferedBulkWrite(Store& store, std::function<bool()> is_replaced)
      : store_(store), is_replaced_(std::move(is_replaced)) {}

  void Add(WriteBatch part) override {
    for (WriteBatch::Change& change : part.changes) batch_.changes.push_back(std::move(change));
  }

  void Commit(std::move_only_function<void(bool ok)> done) override {
    store_.Flush(
        [&store = store_, is_replaced = std::move(is_replaced_), batch = std::move(batch_),
         done = std::move(done)](bool ok) mutable { done(ok && (is_replaced() || store.Write(std::move(batch)))); });
  }

 private:
  Store& store_;
  std::function<bool()> is_replaced_;
  WriteBatch batch_;
};

}  // namespace metasrv::sm
