#include "io/real/rocks/external_file.h"

#include <atomic>
#include <cstdint>

namespace metasrv::io {
namespace {

constexpr std::string_view kFilePrefix = "rows.new";

// A name is never used twice: ingestion can leave it behind as a hard link to a live file, which Open would truncate.
std::atomic<std::uint64_t> last_number = 0;

}  // namespace

// The file stays in the page cache: the event loop soon reads its rows.
ExternalFile::ExternalFile(const rocksdb::Options& options, const std::string& directory, stores::Generation generation)
    : path_(directory + "/" + std::string(kFilePrefix) + "." + std::to_string(++last_number)),
      writer_(rocksdb::EnvOptions(options), options, nullptr, /*invalidate_page_cache=*/false),
      key_(stores::GenerationPrefix(generation)) {}

void ExternalFile::Add(std::string_view key, std::optional<std::string_view> value) {
  if (!is_open_) status_ = writer_.Open(path_);
  is_open_ = true;
  if (!status_.ok()) return;
  key_.replace(sizeof(stores::Generation), std::string::npos, key);
  status_ = value ? writer_.Put(key_, *value) : writer_.Delete(key_);
}

bool IsExternalFile(std::string_view path) { return path.substr(path.rfind('/') + 1).starts_with(kFilePrefix); }

rocksdb::Status IngestFiles(rocksdb::DB& db, const std::vector<std::string>& paths) {
  if (paths.empty()) return {};
  // RocksDB itself flushes the memtable only if its keys overlap with the files.
  if (rocksdb::Status flushed = db.Flush(rocksdb::FlushOptions()); !flushed.ok()) return flushed;
  rocksdb::IngestExternalFileOptions how;
  how.move_files = true;
  how.write_global_seqno = false;
  return db.IngestExternalFile(paths, how);
}

rocksdb::Status DeleteExternalFiles(rocksdb::DB& db) {
  std::vector<std::string> names;
  rocksdb::Status status = db.GetEnv()->GetChildren(db.GetName(), &names);
  for (const std::string& name : names) {
    if (status.ok() && IsExternalFile(name)) status = db.GetEnv()->DeleteFile(db.GetName() + "/" + name);
  }
  return status;
}

}  // namespace metasrv::io
