#include "backup/import/row_loader.h"

#include "backup/knobs.h"

namespace metasrv::backup {

// No load is ever resumed. The mark only lets Flush complete a file, which would otherwise hold the whole state.
bool RowLoader::Add(const sm::RowBatch& batch) {
  if (!installer_) installer_ = store_.NewInstaller();
  std::size_t bytes = 0;
  for (const auto& [key, value] : batch.rows) bytes += key.size() + value.size();
  file_bytes_ += bytes;
  const bool ends_file = file_bytes_ >= knobs.loaded_file_bytes;
  installer_->Add(batch, ends_file ? "import" : "", Counted());
  if (ends_file) {
    installer_->Flush(Counted());
    file_bytes_ = 0;
  }
  // A block with a large row leaves memory before the next one comes, so that the count of blocks bounds their bytes.
  return WaitForPending(bytes > 2 * knobs.row_block_bytes ? 0 : knobs.pending_blocks_max);
}

bool RowLoader::Finish() {
  if (!installer_) return true;
  std::exchange(installer_, nullptr)->Commit(Counted());
  return WaitForPending(0);
}

sm::Installer::Done RowLoader::Counted() {
  ++progress_->pending;
  return [progress = progress_](bool ok) {
    --progress->pending;
    progress->is_ok = progress->is_ok && ok;
  };
}

bool RowLoader::WaitForPending(std::size_t pending_max) {
  wait_([this, pending_max] { return progress_->pending <= pending_max; });
  return progress_->is_ok;
}

}  // namespace metasrv::backup
