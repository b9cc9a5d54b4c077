#pragma once

#include <functional>
#include <utility>

#include "sm/store.h"

namespace metasrv::sm {

// The BulkWrite of a store that keeps all rows in memory: it collects the parts, waits for a flush, and writes them.
class BufferedBulkWrite final : public BulkWrite {
 public:
  // `is_replaced`: whether an installer has committed since this was made.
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
