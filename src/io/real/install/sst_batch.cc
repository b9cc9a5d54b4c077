#include "io/real/install/sst_batch.h"

#include <utility>

namespace metasrv::io {
namespace {

// A smaller file says little about the next ones.
constexpr std::uint64_t kSampleBytesMin = std::uint64_t{1} << 20U;
constexpr int kUncompressedFiles = 3;

}  // namespace

SstBatch::SstBatch(std::shared_ptr<rocksdb::DB> db, const rocksdb::Options& options)
    : db_(std::move(db)), compression_(options.compression), options_(options) {}

void SstBatch::Add(Generation generation, std::string_view key, std::optional<std::string_view> value) {
  // A file has rows of one generation: one that spanned others would be compacted with them.
  if (generation != generation_ || key <= last_key_) FinishFile();
  if (!status_.ok()) return;
  if (!file_) file_.emplace(options_, db_->GetName(), generation);
  file_->Add(key, value);
  generation_ = generation;
  last_key_ = key;
  bytes_ += key.size() + value.value_or(std::string_view()).size();
}

void SstBatch::FinishFile() {
  if (!file_) return;
  status_ = file_->Finish(paths_);
  file_.reset();
  if (status_.ok() && bytes_ >= kSampleBytesMin) ChooseCompression(paths_.back());
  bytes_ = 0;
}

// Failed attempts to compress take a third of this thread's time. After a file that has hardly shrunk, a few skip them.
void SstBatch::ChooseCompression(const std::string& path) {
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
  if (status_.ok()) status_ = IngestFiles(*db_, std::exchange(paths_, {}));
}

void SstBatch::Discard() {
  FinishFile();
  // The next start deletes a file that stays.
  for (const std::string& path : std::exchange(paths_, {})) options_.env->DeleteFile(path).PermitUncheckedError();
}

}  // namespace metasrv::io
