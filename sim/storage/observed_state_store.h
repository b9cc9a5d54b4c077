#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "common/ids.h"
#include "sm/store.h"

namespace metasrv::sim {

// A hash of all rows that does not depend on their order and follows each change in constant time.
class RowSum {
 public:
  void Add(std::string_view key, std::string_view value);
  void Remove(std::string_view key, std::string_view value);
  [[nodiscard]] std::uint64_t value() const { return sum_; }

 private:
  std::uint64_t sum_ = 0;
};

// Of all rows but the one that is the node's own.
[[nodiscard]] std::uint64_t SumOfRows(const sm::Reader& state);

// Passes everything on to the real store of a state machine and tells what the store stands for after each change.
class ObservedStateStore : public sm::Store {
 public:
  // The store now stands for the entries up to `last` and its rows have this sum. `installed`: by a snapshot, durably.
  using Changed = std::function<void(LogId last, std::uint64_t row_sum, bool installed)>;
  struct Listener {
    Changed changed;
    // A flush or an install has completed: the entries up to `last` are durable.
    std::function<void(const std::optional<LogId>& last)> promised = [](const auto&) {};
    std::function<void()> flush_begun = [] {};
    std::function<void()> staged = [] {};
    std::function<void()> install_begun = [] {};
  };

  // `inner` must outlive this. Reads every row once.
  ObservedStateStore(sm::Store& inner, Listener listener);

  [[nodiscard]] std::uint64_t row_sum() const { return sum_.value(); }
  // The last applied entry, as the rows say.
  [[nodiscard]] std::optional<LogId> last_applied() const { return last_applied_; }
  // That installers have been given with a mark.
  [[nodiscard]] std::size_t staged_rows() const { return staged_rows_; }
  [[nodiscard]] bool is_installing() const { return is_installing_; }
  // Returns at least the snapshots that are still in use. On a real disk, each keeps the rows that have been deleted
  // since.
  [[nodiscard]] std::vector<std::weak_ptr<const sm::Snapshot>> LiveSnapshots() const { return snapshots_; }

  [[nodiscard]] std::optional<std::string> Get(std::string_view key) const override { return inner_.Get(key); }
  [[nodiscard]] std::unique_ptr<sm::Iterator> Scan(std::string_view lower, std::string_view upper) const override {
    return inner_.Scan(lower, upper);
  }
  [[nodiscard]] std::expected<std::optional<std::string>, sm::WouldBlock> TryGet(std::string_view key) const override {
    return inner_.TryGet(key);
  }
  [[nodiscard]] std::unique_ptr<sm::Iterator> TryScan(std::string_view lower, std::string_view upper) const override {
    return inner_.TryScan(lower, upper);
  }
  void GetMany(std::span<const std::string_view> keys, const RowVisitor& visit) const override {
    inner_.GetMany(keys, visit);
  }
  [[nodiscard]] bool Write(sm::WriteBatch batch) override;
  [[nodiscard]] std::unique_ptr<sm::BulkWrite> NewBulkWrite() override;
  [[nodiscard]] bool IsBacklogged() const override { return inner_.IsBacklogged(); }
  void Flush(std::move_only_function<void(bool ok)> done) override;
  [[nodiscard]] std::shared_ptr<const sm::Snapshot> NewSnapshot() const override;
  [[nodiscard]] std::unique_ptr<sm::Installer> NewInstaller() override;
  [[nodiscard]] std::optional<std::string> Staged() const override { return inner_.Staged(); }
  [[nodiscard]] std::unique_ptr<sm::Installer> ResumeInstaller() override;

 private:
  friend class ObservedInstaller;
  friend class ObservedBulkWrite;
  // Counts all rows anew, after the store was opened or many rows have changed.
  void Recount();
  void Announce(bool installed);

  sm::Store& inner_;
  Listener listener_;
  RowSum sum_;
  std::uint64_t installs_ = 0;  // that have begun
  std::size_t staged_rows_ = 0;
  bool is_installing_ = false;
  std::optional<LogId> last_applied_;
  mutable std::vector<std::weak_ptr<const sm::Snapshot>> snapshots_;  // some may have expired
};

}  // namespace metasrv::sim
