#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "io/error.h"
#include "io/worker.h"
#include "sm/installer.h"
#include "stores/state/engine.h"
#include "stores/state/flush_queue.h"

namespace metasrv::stores {

// The part of the state store that Generations uses to install a snapshot.
class InstallHost {
 public:
  using Done = std::move_only_function<void(bool ok)>;

  virtual ~InstallHost() = default;

  // Returns an engine snapshot of `generation`. Called on a worker.
  [[nodiscard]] virtual std::shared_ptr<const FrozenRows> Freeze(Generation generation) const = 0;
  // Switches reads and writes to the generation of `base`, which holds all its rows. Earlier writes are queued for a
  // flush first. Called on the loop.
  virtual void ActivateGeneration(std::shared_ptr<const FrozenRows> base) = 0;
  // Returns the store's flush queue, whose jobs also run when the store closes.
  [[nodiscard]] virtual FlushQueue& flushes() = 0;

  // Calls `done(ok)` on the loop, unless the store is destroyed first. If `ok`, the store also announces that more of
  // the state is durable. May be called on any thread.
  virtual void Report(Done done, bool ok) = 0;
  // Fails the store permanently (storage.md, K6). Called on a worker.
  virtual void Poison(io::Error error, std::string_view what) = 0;
  [[nodiscard]] virtual std::optional<io::Error> failure() const = 0;
};

// An unfinished snapshot install: the generation that holds its rows, and the position mark from which it can resume.
struct StagedGeneration {
  Generation generation = 0;
  std::string mark;
};

struct StoredGenerations {
  Generation current = kFirstGeneration;
  std::optional<StagedGeneration> staged;
};

// Reads which generations are in use and, unless `read_only`, deletes the rows of all others.
[[nodiscard]] io::Result<StoredGenerations> RecoverGenerations(StateEngine& engine, bool read_only);

// Builds new generations of the state, switches to them and deletes old ones (docs/internals/storage.md, "Replacing the
// state"). Owns every row of the engine outside the current generation. Used on the loop; the disk work runs on a
// thread of its own, so that a transfer does not delay the flushes of the present state.
class Generations {
 public:
  // `host` and `engine` must outlive this object, which must outlive the jobs that it gives to `host`.
  Generations(InstallHost& host, StateEngine& engine, std::unique_ptr<io::Worker> worker, StoredGenerations stored);

  // These three implement the methods of sm::Store with the same names.
  [[nodiscard]] std::unique_ptr<sm::Installer> NewInstaller();
  [[nodiscard]] std::optional<std::string> Staged() const;
  [[nodiscard]] std::unique_ptr<sm::Installer> ResumeInstaller();

  // Blocks until this object has released every job that it holds in the host's flush queue. Used at shutdown.
  void WaitForJobs() { worker_->WaitForJobs(0); }

 private:
  class Install;

  using Done = sm::Installer::Done;

  // Queues `work` for the installer's thread; `done`, if any, runs on the loop afterwards.
  void Run(io::Closure work, Done done = nullptr);
  void SwitchTo(Generation generation, Done done);
  void OnSwitched(std::shared_ptr<const FrozenRows> base);
  void ForgetStaged();

  // Runs on the flush worker.
  void ReportSwitch(Generation generation, Done done);

  // These methods run on the installer's thread.
  void WriteRows(Generation generation, sm::RowBatch batch, std::string mark);
  void IngestStaged();
  void PoisonUnlessOk(const io::Result<void>& result);

  InstallHost& host_;
  StateEngine& engine_;
  Generation current_;
  Generation newest_;
  std::optional<StagedGeneration> staged_;

  // Only the installer's thread uses `files_` and `unflushed_`.
  const std::unique_ptr<SortedFiles> files_;
  std::optional<StagedGeneration> unflushed_;  // if set, `files_` holds exactly the rows up to this mark

  const std::unique_ptr<io::Worker> worker_;  // declared last, because its jobs use the other members
};

}  // namespace metasrv::stores
