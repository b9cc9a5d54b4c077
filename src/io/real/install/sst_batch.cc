#include "io/real/install/sst_batch.h"

#include <utility>

namespace metasrv::io {
namespace {

constexpr std::string_view kFilePrefix = "install.";
// Writeback starts in steps of this size. One large fsync would delay the fsyncs of the Raft log on the same disk.
constexpr std::uint64_t kWritebackBytes = std::uint64_t{1} << 20U;

}  // namespace

SstBatch::SstBatch(std::shared_ptr<rocksdb::DB> db, const rocksdb::Options& options)
    : db_(std::move(db)), options_(options) {}

void SstBatch::DeleteLeftovers(rocksdb::DB& db) {
  std::vector<std::string> names;
  db.GetEnv()->GetChildren(db.GetName(), &names).PermitUncheckedError();
  for (const std::string& name : names) {
    if (name.starts_with(kFilePrefix)) db.GetEnv()->DeleteFile(db.GetName() + "/" + name).PermitUncheckedError();
  }
}

void SstBatch::Put(Generation generation, std::string_view key, std::string_view value) {
  if (MoveTo(generation, key)) status_ = file_->Put(key_, {value.data(), value.size()});
}

void SstBatch::Delete(Generation generation, std::string_view key) {
  if (MoveTo(generation, key)) status_ = file_->Delete(key_);
}

void SstBatch::DeleteAll(Generation generation) {
  if (status_.ok()) status_ = file_->DeleteRange(GenerationPrefix(generation), GenerationPrefix(generation + 1));
}

// A file has rows of one generation: one that spanned others would be compacted with them.
bool SstBatch::MoveTo(Generation generation, std::string_view key) {
  const bool follows = file_ && generation == generation_ && std::string_view(key_).substr(sizeof(Generation)) < key;
  if (!follows) OpenFile(generation);
  if (!status_.ok()) return false;
  key_.resize(sizeof(Generation));
  key_ += key;
  return true;
}

void SstBatch::OpenFile(Generation generation) {
  FinishFile();
  if (!status_.ok()) return;
  generation_ = generation;
  key_ = GenerationPrefix(generation);
  const std::string& path =
      paths_.emplace_back(db_->GetName() + "/" + std::string(kFilePrefix) + std::to_string(++files_));
  // A leftover of this name may be a hard link to a file of the database, which Open would truncate.
  if (options_.env->FileExists(path).ok()) status_ = options_.env->DeleteFile(path);
  rocksdb::EnvOptions how(options_);
  how.bytes_per_sync = kWritebackBytes;
  file_.emplace(how, options_, nullptr, /*invalidate_page_cache=*/false);
  if (status_.ok()) status_ = file_->Open(path);
}

void SstBatch::FinishFile() {
  if (file_ && status_.ok()) status_ = file_->Finish();
  file_.reset();
}

void SstBatch::Ingest() {
  FinishFile();
  if (!status_.ok() || paths_.empty()) return;
  rocksdb::IngestExternalFileOptions how;
  how.move_files = true;
  how.write_global_seqno = false;
  // No snapshot reads a new generation. Its files get sequence number 0; RocksDB would rewrite each one otherwise.
  how.snapshot_consistency = false;
  status_ = db_->IngestExternalFile(paths_, how);
  if (status_.ok()) paths_.clear();
}

void SstBatch::Discard() {
  file_.reset();
  // The next start deletes a file that stays.
  for (const std::string& path : std::exchange(paths_, {})) options_.env->DeleteFile(path).PermitUncheckedError();
}

}  // namespace metasrv::io
