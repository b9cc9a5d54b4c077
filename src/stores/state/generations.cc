#include "stores/state/generations.h"

#include <algorithm>
#include <limits>
#include <utility>

#include "common/check.h"
#include "common/result.h"

namespace metasrv::stores {
namespace {

std::unexpected<io::Error> FailedTo(std::string_view what, io::Error error) {
  error.detail = std::string(what) + ": " + error.detail;
  return std::unexpected(std::move(error));
}

io::Result<Generation> ReadCurrentGeneration(StateEngine& engine) {
  const auto row = engine.Get(kNoGeneration, kCurrentRow);
  if (!row) return FailedTo("read state", row.error());
  if (!row->has_value()) return kFirstGeneration;
  const auto generation = ParseGeneration(**row);
  if (!generation || (*row)->size() != sizeof(Generation)) {
    return std::unexpected(io::Error{io::ErrorKind::kCorrupt, "state: bad generation"});
  }
  return *generation;
}

// Returns nullopt unless a generation after `current` is staged.
io::Result<std::optional<StagedGeneration>> ReadStaged(StateEngine& engine, Generation current) {
  const auto row = engine.Get(kNoGeneration, kStagedRow);
  if (!row) return FailedTo("read state", row.error());
  if (!row->has_value()) return std::nullopt;
  const auto generation = ParseGeneration(**row);
  if (!generation) return std::unexpected(io::Error{io::ErrorKind::kCorrupt, "state: bad staged generation"});
  if (*generation <= current) return std::nullopt;
  return StagedGeneration{*generation, (*row)->substr(sizeof(Generation))};
}

// Deletes every generation except the current and the staged one. A crash during an install can leave others behind.
io::Result<void> DropLeftovers(StateEngine& engine, Generation current, const std::optional<StagedGeneration>& staged) {
  const Generation last = std::numeric_limits<Generation>::max();
  io::Result<void> dropped = engine.Drop(kFirstGeneration, current);
  if (dropped) dropped = engine.Drop(current + 1, staged ? staged->generation : last);
  if (dropped && staged) dropped = engine.Drop(staged->generation + 1, last);
  return dropped;
}

}  // namespace

io::Result<StoredGenerations> RecoverGenerations(StateEngine& engine, bool read_only) {
  ASSIGN_OR_RETURN(const auto current, ReadCurrentGeneration(engine));
  ASSIGN_OR_RETURN(auto staged, ReadStaged(engine, current));
  if (!read_only) {
    const io::Result<void> dropped = DropLeftovers(engine, current, staged);
    if (!dropped) return FailedTo("clean up state", dropped.error());
  }
  return StoredGenerations{current, std::move(staged)};
}

class Generations::Install final : public sm::Installer {
 public:
  Install(Generations& owner, Generation generation) : owner_(owner), generation_(generation) {}
  ~Install() override {
    if (committed_) return;
    owner_.Run([&owner = owner_] {
      owner.IngestStaged();
      owner.files_->Discard();
    });
  }
  Install(const Install&) = delete;
  Install& operator=(const Install&) = delete;

  using sm::Installer::Add;
  void Add(sm::RowBatch rows, std::string mark, Done written) override {
    CHECK(!committed_);
    if (!mark.empty()) owner_.staged_ = StagedGeneration{generation_, mark};
    owner_.Run([&owner = owner_, generation = generation_, rows = std::move(rows),
                mark = std::move(mark)]() mutable { owner.WriteRows(generation, std::move(rows), std::move(mark)); },
               std::move(written));
  }

  void Flush(Done done) override {
    owner_.Run([&owner = owner_] { owner.IngestStaged(); }, std::move(done));
  }

  void Commit(Done done) override {
    CHECK(!committed_);
    committed_ = true;
    owner_.SwitchTo(generation_, std::move(done));
  }

 private:
  Generations& owner_;
  const Generation generation_;
  bool committed_ = false;
};

Generations::Generations(InstallHost& host, StateEngine& engine, std::unique_ptr<io::Worker> worker,
                         StoredGenerations stored)
    : host_(host),
      engine_(engine),
      current_(stored.current),
      newest_(stored.staged ? stored.staged->generation : stored.current),
      staged_(std::move(stored.staged)),
      files_(engine.NewFiles(FileUse::kWholeState)),
      worker_(std::move(worker)) {}

std::unique_ptr<sm::Installer> Generations::NewInstaller() {
  ForgetStaged();
  return std::make_unique<Install>(*this, ++newest_);
}

std::optional<std::string> Generations::Staged() const { return staged_ ? std::optional(staged_->mark) : std::nullopt; }

std::unique_ptr<sm::Installer> Generations::ResumeInstaller() {
  CHECK(staged_.has_value());
  return std::make_unique<Install>(*this, staged_->generation);
}

void Generations::Run(io::Closure work, Done done) {
  worker_->Add([this, work = std::move(work), done = std::move(done)]() mutable {
    if (!host_.failure()) work();
    PoisonUnlessOk(files_->status());
    if (!done) return;
    // Report gets `false` whatever the result, because this work has not made the current state more durable.
    host_.Report([done = std::move(done), ok = !host_.failure()](bool) mutable { done(ok); }, false);
  });
}

// One ingestion adds the last rows and switches the generation. The flush worker reports the switch, so that it is
// ordered with the flushes (storage.md, K15).
void Generations::SwitchTo(Generation generation, Done done) {
  staged_.reset();
  Run([this, generation] {
    unflushed_.reset();
    files_->Add(kNoGeneration, kCurrentRow, GenerationPrefix(generation));
    files_->Add(kNoGeneration, kStagedRow, std::nullopt);
    files_->Ingest();
  });
  const FlushQueue::Ticket report = host_.flushes().Hold(
      [this, generation, done = std::move(done)]() mutable { ReportSwitch(generation, std::move(done)); });
  worker_->Add([this, report] { host_.flushes().Release(report); });
}

void Generations::ReportSwitch(Generation generation, Done done) {
  Done switched = [this, base = host_.Freeze(generation), done = std::move(done)](bool ok) mutable {
    if (ok) OnSwitched(std::move(base));
    done(ok);
  };
  host_.Report(std::move(switched), !host_.failure());
}

void Generations::OnSwitched(std::shared_ptr<const FrozenRows> base) {
  const Generation old = std::exchange(current_, base->generation());
  host_.ActivateGeneration(std::move(base));
  // Drop the old generation after its last flush. If a crash comes before the drop is durable, the next start deletes
  // the rows.
  host_.flushes().Add([this, old] { Run([this, old] { PoisonUnlessOk(engine_.Drop(old, old + 1)); }); });
}

void Generations::ForgetStaged() {
  if (!staged_) return;
  Run([this, generation = std::exchange(staged_, std::nullopt)->generation] {
    files_->Add(kNoGeneration, kStagedRow, std::nullopt);
    files_->Ingest();
    if (files_->status()) PoisonUnlessOk(engine_.DropUnread(generation));
  });
}

void Generations::WriteRows(Generation generation, sm::RowBatch batch, std::string mark) {
  // Rows without a mark may have to be discarded, so they must not share a file with staged rows.
  if (mark.empty()) IngestStaged();
  if (!std::ranges::is_sorted(batch.rows)) std::ranges::sort(batch.rows);
  for (const auto& [key, value] : batch.rows) files_->Add(generation, key, value);
  if (!mark.empty()) unflushed_ = StagedGeneration{generation, std::move(mark)};
}

void Generations::IngestStaged() {
  if (!unflushed_) return;
  files_->Add(kNoGeneration, kStagedRow, GenerationPrefix(unflushed_->generation) + unflushed_->mark);
  files_->Ingest();
  unflushed_.reset();
}

void Generations::PoisonUnlessOk(const io::Result<void>& result) {
  if (!result) host_.Poison(result.error(), "install a snapshot");
}

}  // namespace metasrv::stores
