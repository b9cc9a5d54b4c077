#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "io/error.h"
#include "io/real/state/engine.h"
#include "io/real/state/flush_queue.h"
#include "io/worker.h"
#include "sm/installer.h"

namespace metasrv::io {

// What an installer needs of its store.
class InstallHost {
 public:
  using Done = std::move_only_function<void(bool ok)>;

  virtual ~InstallHost() = default;

  // On a worker. The generation as the engine has it now.
  [[nodiscard]] virtual std::shared_ptr<const FrozenRows> Freeze(Generation generation) const = 0;
  // On the loop. Queues the flush of earlier writes. From now on reads and writes use the generation of `base`, which
  // has all its rows.
  virtual void ShowGeneration(std::shared_ptr<const FrozenRows> base) = 0;
  // Its jobs also run when the store closes.
  [[nodiscard]] virtual FlushQueue& flushes() = 0;

  // On any thread. Calls `done(ok)` on the loop unless the store is gone. With `ok` the store also announces that more
  // of the state is durable.
  virtual void Report(Done done, bool ok) = 0;
  // On a worker. Fails the store for good (K6).
  virtual void Poison(Error error, std::string_view what) = 0;
  [[nodiscard]] virtual std::optional<Error> failure() const = 0;
};

// An unfinished installation: where its rows are, and the mark that goes with them.
struct StagedGeneration {
  Generation generation = 0;
  std::string mark;
};

struct StoredGenerations {
  Generation current = kFirstGeneration;
  std::optional<StagedGeneration> staged;
};

// Reads which generations are in use and, unless `read_only`, deletes the rows of all others.
[[nodiscard]] Result<StoredGenerations> RecoverGenerations(StateEngine& engine, bool read_only);

// Builds new generations of the state, switches to them and deletes old ones (docs/internals/storage.md, "Replacing the
// state"). Owns every row of the engine outside the current generation. Used on the loop; the disk work runs on a
// thread of its own, so that a transfer does not delay the flushes of the present state.
class Generations {
 public:
  // `host` and `engine` outlive this, and this outlives the jobs that it gives to `host`.
  Generations(InstallHost& host, StateEngine& engine, std::unique_ptr<Worker> worker, StoredGenerations stored);

  // As in sm::Store.
  [[nodiscard]] std::unique_ptr<sm::Installer> NewInstaller();
  [[nodiscard]] std::optional<std::string> Staged() const;
  [[nodiscard]] std::unique_ptr<sm::Installer> ResumeInstaller();

  // For shutdown: blocks until this has released every job that it holds among the host's flushes.
  void WaitForJobs() { worker_->WaitForJobs(0); }

 private:
  class Install;

  using Done = sm::Installer::Done;

  // Queues `work` for the installer's thread; `done`, if any, runs on the loop afterwards.
  void Run(Task work, Done done = nullptr);
  void SwitchTo(Generation generation, Done done);
  void OnSwitched(std::shared_ptr<const FrozenRows> base);
  void ForgetStaged();

  // On the flush worker.
  void ReportSwitch(Generation generation, Done done);

  // On the installer's thread.
  void WriteRows(Generation generation, sm::RowBatch batch, std::string mark);
  void IngestStaged();
  void PoisonUnlessOk(const Result<void>& result);

  InstallHost& host_;
  StateEngine& engine_;
  Generation current_;
  Generation newest_;
  std::optional<StagedGeneration> staged_;

  // The installer's thread owns these two.
  const std::unique_ptr<SortedFiles> files_;
  std::optional<StagedGeneration> unflushed_;  // set: `files_` holds the rows up to this mark, and no others

  const std::unique_ptr<Worker> worker_;  // last: its jobs use the rest
};

}  // namespace metasrv::io
