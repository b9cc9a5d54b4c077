#include "sim/storage/observed_state_store.h"

#include <map>
#include <utility>

#include "common/prng.h"
#include "meta.pb.h"
#include "sm/layout.h"

namespace metasrv::sim {
namespace {

std::optional<LogId> ParseLogId(std::string_view bytes) {
  meta::LogId id;
  if (!id.ParseFromArray(bytes.data(), static_cast<int>(bytes.size()))) return std::nullopt;
  return LogId{Term(id.term()), NodeId(id.node_id()), LogIndex(id.index())};
}

// An import stores the seq 0, for which a state that was built from the log has no row. Its record of itself differs
// between members that were imported from different backups, or not at all.
std::uint64_t HashOfRow(std::string_view key, std::string_view value) {
  return (key == sm::kLastSeqRow && value == "0") || key == sm::kImportRow ? 0 : Hash64(value, Hash64(key));
}

}  // namespace

void RowSum::Add(std::string_view key, std::string_view value) { sum_ += HashOfRow(key, value); }
void RowSum::Remove(std::string_view key, std::string_view value) { sum_ -= HashOfRow(key, value); }

std::uint64_t SumOfRows(const sm::Reader& state) {
  RowSum sum;
  for (auto row = state.Scan("", ""); row->Valid(); row->Next()) {
    if (row->key() != sm::kQuarantinedRow) sum.Add(row->key(), row->value());
  }
  return sum.value();
}

// Reports the new content once the inner installer has put it in place.
class ObservedInstaller : public sm::Installer {
 public:
  ObservedInstaller(std::unique_ptr<sm::Installer> inner, ObservedStateStore& store)
      : inner_(std::move(inner)), store_(store) {}

  using sm::Installer::Add;
  void Add(sm::RowBatch rows, std::string mark, Done written) override {
    const bool stages = !mark.empty();
    if (stages) store_.staged_rows_ += rows.rows.size();
    inner_->Add(std::move(rows), std::move(mark), std::move(written));
    if (stages) store_.listener_.staged();
  }
  void Flush(Done done) override { inner_->Flush(std::move(done)); }
  void Commit(Done done) override {
    ++store_.installs_;
    store_.is_installing_ = true;
    store_.listener_.install_begun();
    inner_->Commit([&store = store_, done = std::move(done)](bool ok) mutable {
      store.is_installing_ = false;
      if (ok) {
        store.Recount();
        store.Announce(true);
        store.listener_.promised(store.last_applied_);
      }
      done(ok);
    });
  }

 private:
  std::unique_ptr<sm::Installer> inner_;
  ObservedStateStore& store_;
};

// Reports the new content once the parts have become visible.
class ObservedBulkWrite : public sm::BulkWrite {
 public:
  explicit ObservedBulkWrite(ObservedStateStore& store) : inner_(store.inner_.NewBulkWrite()), store_(store) {}

  void Add(sm::WriteBatch part) override { inner_->Add(std::move(part)); }
  void AddWhole(sm::WriteBatch all) override { inner_->AddWhole(std::move(all)); }
  void Commit(std::move_only_function<void(bool ok)> done) override {
    inner_->Commit([&store = store_, done = std::move(done)](bool ok) mutable {
      const std::optional<LogId> before = store.last_applied_;
      if (ok) store.Recount();
      if (store.last_applied_ != before) store.Announce(false);
      done(ok);
    });
  }

 private:
  std::unique_ptr<sm::BulkWrite> inner_;
  ObservedStateStore& store_;
};

ObservedStateStore::ObservedStateStore(sm::Store& inner, Listener listener)
    : inner_(inner), listener_(std::move(listener)) {
  Recount();
}

void ObservedStateStore::Recount() {
  sum_ = RowSum();
  last_applied_.reset();
  for (auto row = inner_.Scan("", ""); row->Valid(); row->Next()) {
    if (row->key() == sm::kQuarantinedRow) continue;  // the one row that is the node's own
    sum_.Add(row->key(), row->value());
    if (row->key() == sm::kLastAppliedRow) last_applied_ = ParseLogId(row->value());
  }
}

void ObservedStateStore::Announce(bool installed) {
  if (last_applied_ && listener_.changed) listener_.changed(*last_applied_, sum_.value(), installed);
}

bool ObservedStateStore::Write(sm::WriteBatch batch) {
  std::map<std::string_view, const sm::WriteBatch::Change*> latest;  // a later change of a key wins
  for (const auto& change : batch.changes) latest[change.key] = &change;
  bool applied = false;
  for (const auto& [key, change] : latest) {
    if (key == sm::kQuarantinedRow) continue;
    if (const auto old = inner_.Get(key)) sum_.Remove(key, *old);
    if (change->value) sum_.Add(key, *change->value);
    if (key == sm::kLastAppliedRow && change->value) {
      last_applied_ = ParseLogId(*change->value);
      applied = true;
    }
  }
  if (!inner_.Write(std::move(batch))) return false;
  if (applied) Announce(false);
  return true;
}

std::unique_ptr<sm::BulkWrite> ObservedStateStore::NewBulkWrite() { return std::make_unique<ObservedBulkWrite>(*this); }

std::shared_ptr<const sm::Snapshot> ObservedStateStore::NewSnapshot() const {
  std::erase_if(snapshots_, [](const auto& snapshot) { return snapshot.expired(); });
  std::shared_ptr<const sm::Snapshot> snapshot = inner_.NewSnapshot();
  snapshots_.push_back(snapshot);
  return snapshot;
}

void ObservedStateStore::Flush(std::move_only_function<void(bool ok)> done) {
  // An install may replace what the flush covers.
  const auto installs = is_installing_ ? std::nullopt : std::optional(installs_);
  inner_.Flush([this, installs, last = last_applied_, done = std::move(done)](bool ok) mutable {
    if (ok && installs == installs_) listener_.promised(last);
    done(ok);
  });
  listener_.flush_begun();
}

std::unique_ptr<sm::Installer> ObservedStateStore::NewInstaller() {
  return std::make_unique<ObservedInstaller>(inner_.NewInstaller(), *this);
}

std::unique_ptr<sm::Installer> ObservedStateStore::ResumeInstaller() {
  return std::make_unique<ObservedInstaller>(inner_.ResumeInstaller(), *this);
}

}  // namespace metasrv::sim
