#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "io/sim/world.h"
#include "sim/base/verdict.h"
#include "sm/store.h"

namespace metasrv::sim {

inline constexpr Property kTurnBounded = {
    "a turn is bounded", "One turn of a node's loop touches a bounded number of rows, however large the state is.",
    "decision 0041"};
inline constexpr Property kLoopNeverBlocks = {
    "the loop does not block", "A node's loop reads records only with calls that cannot wait for the disk.",
    "decision 0041"};

inline constexpr Property kBacklogStopsApplying = {
    "unflushed rows are bounded", "A node applies no entry while its state store reports a backlog of unflushed rows.",
    "src/sm/store.h"};

// The simulated cost of a node's accesses to its state store.
struct WorkCosts {
  Duration per_row;                 // The virtual time that the event loop spends on each row.
  std::uint64_t turn_rows_max = 0;  // The most rows that one turn of the event loop may touch.
  std::uint64_t read_rows = 0;      // What each read that a turn serves at a port adds to that limit.
};

// Wraps a node's state store. It delays the node's event loop by virtual time for each row that the loop touches, and
// checks that each turn of the loop is bounded and never blocks on the disk.
class ChargedStateStore final : public sm::Store {
 public:
  // `inner`, `world` and `verdict` must outlive this object. `world` and `verdict` must also outlive its snapshots.
  ChargedStateStore(sm::Store& inner, NodeId node, const WorkCosts& costs, io::World& world, Verdict& verdict);

  // The present turn begins to answer a read. A client may send any number of reads, and one turn answers all that
  // wait.
  void OnReadServed();

  [[nodiscard]] std::optional<std::string> Get(std::string_view key) const override { return rows_->Get(key); }
  [[nodiscard]] std::unique_ptr<sm::Iterator> Scan(std::string_view lower, std::string_view upper) const override {
    return rows_->Scan(lower, upper);
  }
  [[nodiscard]] std::expected<std::optional<std::string>, sm::WouldBlock> TryGet(std::string_view key) const override {
    return rows_->TryGet(key);
  }
  [[nodiscard]] std::unique_ptr<sm::Iterator> TryScan(std::string_view lower, std::string_view upper) const override {
    return rows_->TryScan(lower, upper);
  }
  void GetMany(std::span<const std::string_view> keys, const RowVisitor& visit) const override {
    rows_->GetMany(keys, visit);
  }
  [[nodiscard]] bool Write(sm::WriteBatch batch) override;
  [[nodiscard]] std::unique_ptr<sm::BulkWrite> NewBulkWrite() override { return inner_.NewBulkWrite(); }
  [[nodiscard]] bool IsBacklogged() const override { return inner_.IsBacklogged(); }
  void Flush(std::move_only_function<void(bool ok)> done) override { inner_.Flush(std::move(done)); }
  [[nodiscard]] std::shared_ptr<const sm::Snapshot> NewSnapshot() const override;
  [[nodiscard]] std::unique_ptr<sm::Installer> NewInstaller() override { return inner_.NewInstaller(); }
  [[nodiscard]] std::optional<std::string> Staged() const override { return inner_.Staged(); }
  [[nodiscard]] std::unique_ptr<sm::Installer> ResumeInstaller() override { return inner_.ResumeInstaller(); }

 private:
  class Account;
  class ChargedReader;
  class ChargedIterator;

  sm::Store& inner_;
  const std::shared_ptr<Account> account_;
  const std::unique_ptr<const sm::Reader> rows_;
};

}  // namespace metasrv::sim
