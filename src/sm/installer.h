#pragma once

#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace metasrv::sm {

using Row = std::pair<std::string, std::string>;

// Rows that share one buffer, so that they move between threads without a copy.
struct RowBatch {
  std::vector<std::pair<std::string_view, std::string_view>> rows;
  std::shared_ptr<const void> buffer;  // owns the bytes of `rows`
};

// Builds a complete new state, such as a received snapshot, beside the present state, which stays readable and writable
// until Commit. It is used on the event loop, where no call touches a row or waits for the disk. A callback receives
// false after a disk error, which poisons the store. Callbacks run even after the installer is destroyed.
class Installer {
 public:
  using Done = std::move_only_function<void(bool ok)>;

  // If Commit was not called, the rows added after the last mark are discarded, and the earlier rows stay staged.
  virtual ~Installer() = default;
  // Adds rows in any order, although ascending keys are much cheaper. Requires: no key is added twice. A non-empty
  // `mark` stages all rows added so far. After a crash, the store has the rows and the mark as of one Add call, which
  // is at least the last call that a completed Flush covers (docs/internals/storage.md, K16). `written` runs when the
  // rows have left memory, and the caller must limit how many batches are pending.
  virtual void Add(RowBatch rows, std::string mark, Done written) = 0;
  // Adds a few rows, without backpressure.
  void Add(std::vector<Row> rows, std::string mark = {}) {
    const auto buffer = std::make_shared<const std::vector<Row>>(std::move(rows));
    Add({{buffer->begin(), buffer->end()}, buffer}, std::move(mark), [](bool) {});
  }
  // Makes the staged rows durable.
  virtual void Flush(Done done) = 0;
  // Replaces the whole store by the collected rows, atomically and durably. The rows are visible at the latest when
  // `done` runs, and nothing remains staged. Requires: the store is not written until then.
  virtual void Commit(Done done) = 0;
};

}  // namespace metasrv::sm
