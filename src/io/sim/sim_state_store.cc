#include "io/sim/sim_state_store.h"

#include <utility>
#include <vector>

#include "common/check.h"
#include "sm/buffered_bulk_write.h"
#include "sm/mem_store.h"

namespace metasrv::io {

// Collects rows in memory; only marks and Commit touch the disk. As on a real disk, rows wait behind a Flush.
class SimStateStore::RowInstaller : public sm::Installer {
 public:
  RowInstaller(SimStateStore& store, StateMap rows) : store_(store), rows_(std::move(rows)) {}

  using sm::Installer::Add;
  void Add(sm::RowBatch batch, std::string mark, Done written) override {
    for (const auto& [key, value] : batch.rows) rows_.Put(std::string(key), std::string(value));
    if (!mark.empty()) store_.disk_.StageState(&store_, sm::StagedRows{rows_, std::move(mark)});
    if (const auto waiting = behind_flush_.lock()) return waiting->push_back(std::move(written));
    store_.loop_.Post([ok = !store_.disk_.state_.poisoned, written = std::move(written)]() mutable { written(ok); });
  }

  void Flush(Done done) override {
    auto waiting = std::make_shared<std::vector<Done>>();
    behind_flush_ = waiting;
    waiting->push_back(std::move(done));
    store_.Flush([waiting = std::move(waiting)](bool ok) mutable {
      std::vector<Done> all = std::move(*waiting);
      waiting.reset();
      for (Done& each : all) each(ok);
    });
  }

  void Commit(Done done) override {
    ++store_.installs_;
    store_.disk_.InstallState(&store_, std::move(rows_), std::move(done));
  }

 private:
  SimStateStore& store_;
  StateMap rows_;
  std::weak_ptr<std::vector<Done>> behind_flush_;  // callbacks of the last Flush that runs, and of later Adds
};

SimStateStore::SimStateStore(SimDisk& disk, EventLoop& loop) : disk_(disk), loop_(loop) {
  disk_.AttachState(this, loop);
}

SimStateStore::~SimStateStore() { disk_.DetachState(this); }

std::optional<std::string> SimStateStore::Get(std::string_view key) const {
  return sm::GetFrom(disk_.state_.issued.rows, key);
}

std::unique_ptr<sm::Iterator> SimStateStore::Scan(std::string_view lower, std::string_view upper) const {
  return sm::ScanOf(disk_.state_.issued.rows, lower, upper);
}

bool SimStateStore::Write(sm::WriteBatch batch) { return disk_.WriteState(this, std::move(batch)); }

std::unique_ptr<sm::BulkWrite> SimStateStore::NewBulkWrite() {
  return std::make_unique<sm::BufferedBulkWrite>(*this, [this, before = installs_] { return installs_ != before; });
}

void SimStateStore::Flush(std::move_only_function<void(bool ok)> done) { disk_.FlushState(this, std::move(done)); }

std::shared_ptr<const sm::Snapshot> SimStateStore::NewSnapshot() const {
  return std::make_shared<const sm::MapReader>(disk_.state_.issued.rows);
}

std::unique_ptr<sm::Installer> SimStateStore::NewInstaller() {
  if (disk_.state_.issued.staged) disk_.StageState(this, std::nullopt);
  return std::make_unique<RowInstaller>(*this, StateMap());
}

std::optional<std::string> SimStateStore::Staged() const {
  const auto& staged = disk_.state_.issued.staged;
  return staged ? std::optional(staged->mark) : std::nullopt;
}

std::unique_ptr<sm::Installer> SimStateStore::ResumeInstaller() {
  CHECK(disk_.state_.issued.staged.has_value());
  return std::make_unique<RowInstaller>(*this, disk_.state_.issued.staged->rows);
}

}  // namespace metasrv::io
