#include "sim/storage/charged_state_store.h"

#include <algorithm>
#include <utility>

#include "sm/layout.h"

namespace metasrv::sim {
namespace {

// Returns whether `row` is in a table whose size depends on the clients. The other tables are always small. An empty
// `row` begins a scan of all tables.
bool GrowsWithClients(std::string_view row) {
  return row.empty() || row[0] == sm::kRecordTable || row[0] == sm::kExpireTable || row[0] == sm::kRequestTable ||
         row[0] == sm::kRequestPlaceTable;
}

}  // namespace

// Counts the rows that one node's event loop touches. The store shares it with its snapshots and iterators.
class ChargedStateStore::Account {
 public:
  Account(NodeId node, const WorkCosts& costs, io::World& world, Verdict& verdict)
      : node_(node), costs_(costs), world_(world), verdict_(verdict) {}

  void Charge(std::uint64_t rows) {
    if (!world_.IsTurnOf(node_)) return;
    world_.Spend(costs_.per_row * static_cast<std::int64_t>(rows));
    Turn& turn = PresentTurn();
    turn.rows += rows;
    const std::uint64_t limit = costs_.turn_rows_max + turn.reads * costs_.read_rows;
    if (turn.rows > limit)
      verdict_.NotLive(kTurnBounded, Name() + " touches more than " + std::to_string(limit) + " rows");
  }

  void OnReadServed() { ++PresentTurn().reads; }

  void ChargeBlocking(std::string_view row) {
    Charge(1);
    if (world_.IsTurnOf(node_) && GrowsWithClients(row)) {
      verdict_.NotLive(kLoopNeverBlocks, Name() + " may wait for the table '" + std::string(row.substr(0, 1)) + "'");
    }
  }

  void OnAppliedOverBacklog() { verdict_.NotLive(kBacklogStopsApplying, Name() + " applies entries"); }

 private:
  struct Turn {
    std::uint64_t event = 0;
    std::uint64_t rows = 0;
    std::uint64_t reads = 0;
  };

  Turn& PresentTurn() {
    if (turn_.event != world_.event_count()) turn_ = {.event = world_.event_count()};
    return turn_;
  }
  [[nodiscard]] std::string Name() const { return "n" + std::to_string(node_.value()); }

  const NodeId node_;
  const WorkCosts costs_;
  io::World& world_;
  Verdict& verdict_;
  Turn turn_;  // The last turn that was charged.
};

class ChargedStateStore::ChargedIterator final : public sm::Iterator {
 public:
  ChargedIterator(std::unique_ptr<sm::Iterator> rows, std::shared_ptr<Account> account, bool may_block)
      : rows_(std::move(rows)), account_(std::move(account)), may_block_(may_block) {}

  [[nodiscard]] bool Valid() const override { return rows_->Valid(); }
  void Next() override {
    if (may_block_) {
      account_->ChargeBlocking(rows_->key());
    } else {
      account_->Charge(1);
    }
    rows_->Next();
  }
  [[nodiscard]] std::string_view key() const override { return rows_->key(); }
  [[nodiscard]] std::string_view value() const override { return rows_->value(); }
  [[nodiscard]] bool blocked() const override { return rows_->blocked(); }

 private:
  const std::unique_ptr<sm::Iterator> rows_;
  const std::shared_ptr<Account> account_;
  const bool may_block_;
};

class ChargedStateStore::ChargedReader final : public sm::Reader {
 public:
  ChargedReader(std::shared_ptr<const sm::Reader> rows, std::shared_ptr<Account> account)
      : rows_(std::move(rows)), account_(std::move(account)) {}

  [[nodiscard]] std::optional<std::string> Get(std::string_view key) const override {
    account_->ChargeBlocking(key);
    return rows_->Get(key);
  }
  [[nodiscard]] std::unique_ptr<sm::Iterator> Scan(std::string_view lower, std::string_view upper) const override {
    account_->ChargeBlocking(lower);
    return std::make_unique<ChargedIterator>(rows_->Scan(lower, upper), account_, true);
  }
  [[nodiscard]] std::expected<std::optional<std::string>, sm::WouldBlock> TryGet(std::string_view key) const override {
    account_->Charge(1);
    return rows_->TryGet(key);
  }
  [[nodiscard]] std::unique_ptr<sm::Iterator> TryScan(std::string_view lower, std::string_view upper) const override {
    account_->Charge(1);
    return std::make_unique<ChargedIterator>(rows_->TryScan(lower, upper), account_, false);
  }
  void GetMany(std::span<const std::string_view> keys, const RowVisitor& visit) const override {
    for (const std::string_view key : keys) account_->ChargeBlocking(key);
    rows_->GetMany(keys, visit);
  }

 private:
  const std::shared_ptr<const sm::Reader> rows_;
  const std::shared_ptr<Account> account_;
};

ChargedStateStore::ChargedStateStore(sm::Store& inner, NodeId node, const WorkCosts& costs, io::World& world,
                                     Verdict& verdict)
    : inner_(inner),
      account_(std::make_shared<Account>(node, costs, world, verdict)),
      rows_(std::make_unique<ChargedReader>(std::shared_ptr<const sm::Reader>(account_, &inner), account_)) {}

void ChargedStateStore::OnReadServed() { account_->OnReadServed(); }

bool ChargedStateStore::Write(sm::WriteBatch batch) {
  account_->Charge(batch.changes.size());
  const auto is_applied_mark = [](const sm::WriteBatch::Change& change) { return change.key == sm::kLastAppliedRow; };
  if (inner_.IsBacklogged() && std::ranges::any_of(batch.changes, is_applied_mark)) account_->OnAppliedOverBacklog();
  return inner_.Write(std::move(batch));
}

std::shared_ptr<const sm::Snapshot> ChargedStateStore::NewSnapshot() const {
  return std::make_shared<const ChargedReader>(inner_.NewSnapshot(), account_);
}

}  // namespace metasrv::sim
