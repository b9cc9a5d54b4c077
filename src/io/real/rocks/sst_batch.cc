#include "io/real/rocks/sst_batch.h"

#include <rocksdb/file_system.h>

#include <mutex>
#include <utility>

namespace metasrv::io {
namespace {

// The compression ratio of a file below this size is ignored, because it says little about the next files.
constexpr std::uint64_t kSampleBytesMin = std::uint64_t{1} << 20U;
constexpr std::uint64_t kProbeBytes = 4 * kSampleBytesMin;
constexpr int kUncompressedFiles = 3;

}  // namespace

SstBatch::SstBatch(const StateDatabase& database, stores::FileUse use)
    : database_(database),
      env_(database.env),
      directory_(database.db->GetName()),
      use_(use),
      compression_(database.options.compression),
      options_(database.options) {}

void SstBatch::Add(stores::Generation generation, std::string_view key, std::optional<std::string_view> value) {
  // A file holds rows of only one generation, because a file that spanned others would be compacted with them.
  if (file_ && (generation != generation_ || key <= file_->last_key())) FinishFile();
  if (!status_.ok()) return;
  if (!work_) work_.emplace(CommitDelay::kFlush);
  if (!file_) paths_.push_back(file_.emplace(options_, directory_, generation).path());
  file_->Add(key, value);
  generation_ = generation;
  bytes_ += key.size() + value.value_or(std::string_view()).size();
  if (is_probe_ && bytes_ >= kProbeBytes) FinishFile();
}

void SstBatch::FinishFile() {
  if (!file_) return;
  status_ = file_->Finish();
  file_.reset();
  if (status_.ok() && use_ == stores::FileUse::kWholeState && bytes_ >= kSampleBytesMin)
    ChooseCompression(paths_.back());
  bytes_ = 0;
}

// Compressing incompressible rows wastes a third of this thread's time. So after a file that has hardly shrunk, the
// next few are written uncompressed. Then a small file probes whether the rows compress again.
void SstBatch::ChooseCompression(const std::string& path) {
  is_probe_ = uncompressed_files_ == 1;
  if (uncompressed_files_ > 0) {
    --uncompressed_files_;
  } else {
    std::uint64_t file_bytes = 0;
    status_ = options_.env->GetFileSize(path, &file_bytes);
    if (file_bytes > bytes_ - bytes_ / 8) uncompressed_files_ = kUncompressedFiles;
  }
  options_.compression = uncompressed_files_ > 0 ? rocksdb::kNoCompression : compression_;
}

void SstBatch::Ingest() {
  FinishFile();
  const auto lock = paths_.size() > 1 ? database_.compaction_lock.Acquire() : std::unique_lock<std::mutex>();
  if (status_.ok()) {
    const MutexLock manifest(database_.manifest_mutex);
    status_ = IngestFiles(*database_.db, paths_);
  }
  // Remove the files' old names. RocksDB ignores its own failure to do so, and the hard link would keep the space in
  // use.
  Discard();
}

void SstBatch::Discard() {
  file_.reset();
  bytes_ = 0;
  // If a deletion fails, the next start deletes the file.
  for (const std::string& path : std::exchange(paths_, {})) {
    env_->GetFileSystem()->DeleteFile(path, {}, nullptr).PermitUncheckedError();
  }
  work_.reset();
}

}  // namespace metasrv::io
