#include "io/real/rocks/rocks_db.h"

#include <rocksdb/file_system.h>
#include <rocksdb/listener.h>

#include <algorithm>
#include <cstdarg>
#include <memory>
#include <vector>

#include "io/files.h"
#include "io/real/posix/posix_file_system.h"
#include "io/real/rocks/rocks_status.h"
#include "stores/disk_space.h"

namespace metasrv::io {
namespace {

// A store that failed stays failed (docs/internals/storage.md, K6). RocksDB would try again by itself when the disk was
// full, on a thread of its own, beside the node that is stopping.
class FailStop final : public rocksdb::EventListener {
 public:
  void OnErrorRecoveryBegin(rocksdb::BackgroundErrorReason, rocksdb::Status, bool* auto_recovery) override {
    *auto_recovery = false;
  }
};

// Otherwise RocksDB puts a file for its messages into the directory, and a message behind one that found the disk full
// ends the process with an assertion.
class NoLog final : public rocksdb::Logger {
 public:
  using rocksdb::Logger::Logv;
  void Logv(const char*, va_list) override {}
};

bool HasCurrent(const std::vector<std::string>& names) { return std::ranges::find(names, "CURRENT") != names.end(); }

// A file that names the others is written first and never goes. Without it RocksDB would take what is there for the
// rests of a creation, and delete it.
std::expected<void, Error> CheckCurrent(const std::string& directory, const std::vector<std::string>& names) {
  if (HasCurrent(names)) return {};
  for (const std::string& name : names) {
    if (!name.ends_with(".sst") && !name.ends_with(".log")) continue;
    return std::unexpected(
        Error{ErrorKind::kCorrupt, "open " + directory + ": the file CURRENT is missing beside " + name});
  }
  return {};
}

rocksdb::Status CreateAndList(rocksdb::Env& env, const std::string& directory, std::vector<std::string>& names) {
  std::unique_ptr<rocksdb::FSDirectory> parent;
  rocksdb::Status status = env.CreateDirIfMissing(directory);
  if (status.ok()) status = env.GetFileSystem()->NewDirectory(ParentOf(directory), {}, &parent, nullptr);
  if (status.ok()) status = parent->Fsync({}, nullptr);
  return status.ok() ? env.GetChildren(directory, &names) : status;
}

// The tables of a copied directory may be in the page cache only. RocksDB writes its other files again when it opens.
rocksdb::Status SyncTables(rocksdb::Env& env, const std::string& directory, const std::vector<std::string>& names) {
  for (const std::string& name : names) {
    if (!name.ends_with(".sst")) continue;
    std::unique_ptr<rocksdb::WritableFile> table;
    rocksdb::Status status = env.ReopenWritableFile(JoinPath(directory, name), &table, rocksdb::EnvOptions());
    if (status.ok()) status = table->Fsync();
    if (!status.ok()) return status;
  }
  return {};
}

}  // namespace

rocksdb::Options BaseOptions(rocksdb::Env* env) {
  rocksdb::Options options;
  if (env != nullptr) options.env = env;
  options.create_if_missing = true;
  options.paranoid_checks = true;
  options.max_bgerror_resume_count = 0;
  options.listeners.push_back(std::make_shared<FailStop>());
  options.stats_dump_period_sec = 0;
  options.stats_persist_period_sec = 0;
  options.info_log = std::make_shared<NoLog>();
  return options;
}

std::expected<std::unique_ptr<rocksdb::DB>, Error> OpenDb(rocksdb::Options options, const std::string& directory) {
  std::vector<std::string> names;
  rocksdb::Status status = CreateAndList(*options.env, directory, names);
  if (auto checked = CheckCurrent(directory, names); status.ok() && !checked) return std::unexpected(checked.error());
  // RocksDB takes some failures of its own look at CURRENT for absence, and would then replace the database.
  options.create_if_missing = !HasCurrent(names);
  if (status.ok()) status = SyncTables(*options.env, directory, names);
  rocksdb::DB* db = nullptr;
  if (status.ok()) status = rocksdb::DB::Open(options, directory, &db);
  if (!status.ok()) {
    return std::unexpected(
        stores::ExplainSpace(PosixFileSystem(), ToError(status, "open " + directory), directory, stores::kOpenBytes));
  }
  return std::unique_ptr<rocksdb::DB>(db);
}

std::expected<std::unique_ptr<rocksdb::DB>, Error> OpenDbToRead(rocksdb::Options options,
                                                                const std::string& directory) {
  options.create_if_missing = false;
  rocksdb::DB* db = nullptr;
  const rocksdb::Status status = rocksdb::DB::OpenForReadOnly(options, directory, &db);
  if (!status.ok()) return std::unexpected(ToError(status, "read " + directory));
  return std::unique_ptr<rocksdb::DB>(db);
}

void DieOfBadRead(const rocksdb::Status& status, const std::string& what) { DieOfFailedRead(ToError(status, what)); }

}  // namespace metasrv::io
