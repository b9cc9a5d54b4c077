#pragma once

#include <rocksdb/db.h>

#include <expected>
#include <functional>
#include <memory>
#include <optional>
#include <string>

#include "io/error.h"
#include "io/real/install/install_host.h"
#include "io/real/install/sst_batch.h"
#include "io/real/state_layers.h"
#include "io/real/worker.h"
#include "sm/installer.h"

namespace metasrv::io {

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
[[nodiscard]] std::expected<StoredGenerations, Error> RecoverGenerations(rocksdb::DB& db, bool read_only);

// Builds new generations of the state, switches to them and deletes old ones (docs/STORAGE.md, "Replacing the state").
// Owns every row of the database outside the current generation. Used on the loop; the disk work runs on a thread of
// its own, so that a transfer does not delay the flushes of the present state.
class Generations {
 public:
  // `options`: those of the database. `host` outlives this, and this outlives the jobs that it gives to
  // `host`.
  Generations(InstallHost& host, std::shared_ptr<rocksdb::DB> db, const rocksdb::Options& options,
              StoredGenerations stored);

  // As in sm::Store.
  [[nodiscard]] std::unique_ptr<sm::Installer> NewInstaller();
  [[nodiscard]] std::optional<std::string> Staged() const;
  [[nodiscard]] std::unique_ptr<sm::Installer> ResumeInstaller();

 private:
  class Install;

  using Done = sm::Installer::Done;

  // Queues `work` for the installer's thread; `done`, if any, runs on the loop afterwards.
  void Run(Worker::Job work, Done done = nullptr);
  void SwitchTo(Generation generation, Done done);
  void OnSwitched(Generation generation);
  void ForgetStaged();

  // On the installer's thread.
  void WriteRows(Generation generation, sm::RowBatch batch, std::string mark);
  void IngestStaged();
  void DropUnread(Generation generation);
  void DropOld(Generation old);
  void PoisonUnlessOk(const rocksdb::Status& status);

  InstallHost& host_;
  const std::shared_ptr<rocksdb::DB> db_;
  Generation current_;
  Generation newest_;
  std::optional<StagedGeneration> staged_;

  // The installer's thread owns these two.
  SstBatch files_;
  std::optional<StagedGeneration> unflushed_;  // set: `files_` holds the rows up to this mark, and no others

  Worker worker_{"state-install"};  // last: its jobs use the rest
};

}  // namespace metasrv::io
