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

// Collects a complete new state beside the present one, which stays readable and writable until Commit. Used on the
// loop; no call touches a row or waits for the disk there. A callback gets false after a disk error, which poisons the
// store. Callbacks also run after the installer is destroyed.
class Installer {
 public:
  using Done = std::move_only_function<void(bool ok)>;

  // Without Commit: rows behind the last mark are forgotten, the others stay staged.
  virtual ~Installer() = default;
  // No key twice; any order, but ascending keys are much cheaper. A `mark` that is not empty stages everything so far:
  // a crash leaves the rows and the mark of one Add, at least those that a completed Flush covers
  // (docs/internals/storage.md, K16). `written` runs when the rows have left memory; the caller limits how many wait
  // for that.
  virtual void Add(RowBatch rows, std::string mark, Done written) = 0;
  // The same for a few rows, without backpressure.
  void Add(std::vector<Row> rows, std::string mark = {}) {
    const auto buffer = std::make_shared<const std::vector<Row>>(std::move(rows));
    Add({{buffer->begin(), buffer->end()}, buffer}, std::move(mark), [](bool) {});
  }
  // Makes what is staged durable.
  virtual void Flush(Done done) = 0;
  // Replaces the whole store by the collected rows, atomically and durably. They are visible at the latest when `done`
  // runs. Nothing is staged any more. Requires: the store is not written until then.
  virtual void Commit(Done done) = 0;
};

}  // namespace metasrv::sm
