#pragma once

#include <cstdint>
#include <expected>
#include <functional>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "sm/installer.h"

namespace metasrv::sm {

// Walks the rows of a Reader in ascending key order, compared as unsigned bytes. Views stay valid until Next().
class Iterator {
 public:
  virtual ~Iterator() = default;
  [[nodiscard]] virtual bool Valid() const = 0;
  virtual void Next() = 0;                                   // Requires: Valid()
  [[nodiscard]] virtual std::string_view key() const = 0;    // Requires: Valid()
  [[nodiscard]] virtual std::string_view value() const = 0;  // Requires: Valid()
  // The scan ended before its last row, because going on would block. Only after Reader::TryScan. Requires: !Valid().
  [[nodiscard]] virtual bool blocked() const { return false; }
};

// A read needs the disk, or would skip an unbounded number of tombstones.
struct WouldBlock {};

// An ordered map of bytes to bytes that does not change while it is read. A read that fails (disk error, bad checksum)
// ends the process with the reason: a replica that cannot read its own state must not answer.
class Reader {
 public:
  virtual ~Reader() = default;
  [[nodiscard]] virtual std::optional<std::string> Get(std::string_view key) const = 0;
  // Rows with lower <= key < upper; an empty `upper` means no upper bound.
  [[nodiscard]] virtual std::unique_ptr<Iterator> Scan(std::string_view lower, std::string_view upper) const = 0;

  // Get and Scan for the event loop: each step takes bounded time and never waits for the disk. A read that would block
  // starts to prefetch its row, so that several of them overlap. The defaults suit rows that are all in memory.
  [[nodiscard]] virtual std::expected<std::optional<std::string>, WouldBlock> TryGet(std::string_view key) const {
    return Get(key);
  }
  [[nodiscard]] virtual std::unique_ptr<Iterator> TryScan(std::string_view lower, std::string_view upper) const {
    return Scan(lower, upper);
  }

  // Visits those of `keys` that exist, in order; `value` is valid during the visit. Faster than a Get for each, and
  // needs memory for a few values only. Requires: `keys` ascend; a key may repeat.
  // The visitor returns whether to go on.
  using RowVisitor = std::function<bool(std::size_t index, std::string_view value)>;
  virtual void GetMany(std::span<const std::string_view> keys, const RowVisitor& visit) const {
    for (std::size_t i = 0; i < keys.size(); ++i) {
      if (const auto value = Get(keys[i]); value && !visit(i, *value)) return;
    }
  }
};

// A frozen view. Safe to use from any thread, also while the store is written; must not outlive its store.
using Snapshot = Reader;

// Changes that take effect as one. A later change of a key wins.
struct WriteBatch {
  struct Change {
    std::string key;
    std::optional<std::string> value;  // none: delete
  };
  std::vector<Change> changes;

  void Put(std::string key, std::string value) { changes.emplace_back(std::move(key), std::move(value)); }
  void Delete(std::string key) { changes.push_back({std::move(key), std::nullopt}); }
};

// One atomic write that is too large for memory or for a turn of the event loop. Its parts go to the disk once they
// exceed what the store keeps in memory. Without Commit it has no effect. It may be destroyed on any thread, also after
// its store.
class BulkWrite {
 public:
  virtual ~BulkWrite() = default;
  // On any thread, one call at a time; may block. A later change of a key wins. Commit reports a disk error.
  virtual void Add(WriteBatch part) = 0;
  // Add for a write that has only this part, which the store may keep in memory whatever its size.
  virtual void AddWhole(WriteBatch all) { Add(std::move(all)); }
  // On the loop. All parts become visible just before `done(true)` runs, and durable at the latest with the next Flush;
  // a crash leaves all or none. `done(false)` after a disk error, which poisons the store. If an installer commits
  // before `done` runs, the parts are dropped. Requires: writes between this call and `done` change other rows.
  virtual void Commit(std::move_only_function<void(bool ok)> done) = 0;
};

// The storage of the state machine: an ordered map with snapshots and atomic batches, owned by `sm` and implemented by
// io::StateStore, also in the simulator. After a crash it holds the effect of a prefix of the batches, at least those
// covered by the last completed Flush (docs/internals/storage.md K3, K4, K10). Used from the node's event loop.
class Store : public Reader {
 public:
  // Applies the batch. Visible at once, durable at the latest with the next Flush.
  // Errors: false after a disk error; the store is then poisoned and the node must stop.
  [[nodiscard]] virtual bool Write(WriteBatch batch) = 0;

  // Requires: no other one is being committed when this one is.
  [[nodiscard]] virtual std::unique_ptr<BulkWrite> NewBulkWrite() = 0;

  // Too much was written that is not durable yet. A node's Write never waits for the disk, so the caller bounds the
  // memory: it writes no more until a Flush has completed.
  [[nodiscard]] virtual bool IsBacklogged() const { return false; }

  // Makes every earlier Write durable, then calls `done(true)`; `done(false)` after a disk error.
  virtual void Flush(std::move_only_function<void(bool ok)> done) = 0;

  // Shared ownership: the view lives until the last user lets go.
  [[nodiscard]] virtual std::shared_ptr<const Snapshot> NewSnapshot() const = 0;

  // Forgets what is staged. Requires: no other installer is in use.
  [[nodiscard]] virtual std::unique_ptr<Installer> NewInstaller() = 0;

  // The last mark of what is staged; none when nothing is.
  [[nodiscard]] virtual std::optional<std::string> Staged() const = 0;
  // Goes on with what is staged. Requires: Staged(), and no other installer is in use.
  [[nodiscard]] virtual std::unique_ptr<Installer> ResumeInstaller() = 0;
};

}  // namespace metasrv::sm
