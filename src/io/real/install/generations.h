#pragma once

#include <rocksdb/db.h>

#include <expected>
#include <memory>
#include <optional>
#include <string>

#include "io/error.h"
#include "io/real/install/install_host.h"
#include "io/real/state_layers.h"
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
// Owns every row of the database outside the current generation. Used on the loop.
class Generations {
 public:
  // `options`: those of the database. `host` outlives this, and this outlives the jobs that it gives to `host`.
  Generations(InstallHost& host, std::shared_ptr<rocksdb::DB> db, const rocksdb::Options& options,
              StoredGenerations stored);

  // As in sm::Store.
  [[nodiscard]] std::unique_ptr<sm::Installer> NewInstaller();
  [[nodiscard]] std::optional<std::string> Staged() const;
  [[nodiscard]] std::unique_ptr<sm::Installer> ResumeInstaller();

 private:
  class Install;

  void Write(rocksdb::WriteBatch& rows);
  void SwitchTo(Generation generation, InstallHost::Done done);
  void ForgetStaged();
  void Abandon(Generation generation);
  void DropOld(Generation old);

  InstallHost& host_;
  const std::shared_ptr<rocksdb::DB> db_;
  const rocksdb::Options options_;
  Generation current_;
  Generation newest_;
  std::optional<StagedGeneration> staged_;
};

}  // namespace metasrv::io
