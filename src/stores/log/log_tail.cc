#include "stores/log/log_tail.h"

#include <algorithm>
#include <cstdlib>
#include <utility>

#include "common/check.h"
#include "common/result.h"
#include "stores/knobs.h"

namespace metasrv::stores {

LogTail::LogTail(StoredLog log, LogDirectory& directory, LogTailOptions options,
                 std::unique_ptr<io::Worker> file_worker)
    : log_(std::move(log)), directory_(directory), options_(options), file_worker_(std::move(file_worker)) {
  const auto note = [this](const SharedSegment& file) {
    last_file_number_ = std::max<std::uint64_t>(last_file_number_, std::strtoull(file->name.c_str(), nullptr, 10));
  };
  std::ranges::for_each(log_.free, note);
  std::ranges::for_each(log_.segments, note);
}

std::string LogTail::Encode(const std::vector<LogChange>& changes, std::uint64_t own_first) {
  const LogIndex first = changes.back().after.first;
  const bool is_stored = log_.metadata.extent.first <= first && first < log_.metadata.extent.end;
  head_.needed_from = is_stored ? log_.Find(first)->segment->first_write : own_first;
  std::string record = EncodeRecord(head_.needed_from, changes);
  head_.bytes = static_cast<std::uint32_t>(record.size());
  return record;
}

std::vector<Block> LogTail::LayOutRecord(const std::vector<LogChange>& changes) {
  file_ = log_.segments.empty() ? nullptr : log_.segments.back();
  sector_ = log_.next_sector;
  std::string record = file_ != nullptr ? Encode(changes, file_->first_write) : "";
  if (file_ == nullptr || sector_ + SectorsFor(record.size()) > file_->sectors()) {
    // A file starts with a copy of the log's metadata, because earlier files may be gone at the next recovery.
    std::vector<LogChange> all = {{BatchOf(log_.metadata.rest), log_.metadata.extent}};
    all.insert(all.end(), changes.begin(), changes.end());
    record = Encode(all, log_.last_write + 1);
    file_ = nullptr;
    sector_ = 0;
  }
  return SplitIntoSectors(record, log_.last_write + 1, options_.open_nonce, sector_);
}

io::Result<void> LogTail::Write(const std::vector<LogChange>& changes) {
  const std::vector<Block> blocks = LayOutRecord(changes);
  const std::string_view bytes(reinterpret_cast<const char*>(blocks.data()), blocks.size() * kBlockBytes);
  if (file_ == nullptr) {
    ASSIGN_OR_RETURN(file_, NextFile(bytes.size()));
  }
  return directory_.Write(file_->name, sector_ * kSectorBytes, bytes);
}

std::optional<LogMark> LogTail::MarkOfNewFile() const {
  return sector_ == 0 ? std::optional(LogMark{log_.last_write + 1, file_->file->size()}) : std::nullopt;
}

io::Result<SharedSegment> LogTail::NextFile(std::uint64_t bytes) {
  TakeSpare();
  const auto found = std::ranges::find_if(
      log_.free, [bytes](const SharedSegment& file) { return file->file->size() >= bytes && file.use_count() == 1; });
  if (found == log_.free.end())
    return CreateSegment(++last_file_number_, std::max(options_.segment_bytes, bytes), bytes);
  SharedSegment file = std::move(*found);
  log_.free.erase(found);
  return file;
}

io::Result<SharedSegment> LogTail::CreateSegment(std::uint64_t number, std::uint64_t bytes,
                                                 std::uint64_t write_bytes) const {
  constexpr std::uint64_t kTenDigits = 10'000'000'000;
  const std::string name = std::to_string(kTenDigits + number).substr(1) + std::string(kSegmentSuffix);
  ASSIGN_OR_RETURN(
      auto file,
      directory_.Create(name, bytes, write_bytes >= knobs.reserve_from_bytes ? Blocks::kReserved : Blocks::kWritten));
  return std::make_shared<LogSegment>(LogSegment{name, std::move(file)});
}

void LogTail::CompleteWrite(const std::vector<LogChange>& changes, std::optional<std::uint64_t> free_bytes) {
  if (sector_ == 0) file_->first_write = log_.last_write + 1;
  CHECK(log_.Apply(std::exchange(file_, nullptr), head_, changes));
  TakeSpare();
  for (SharedSegment& file : log_.TakeSurplusFiles(options_.segment_bytes, free_bytes)) {
    // The worker closes the file, because closing can block. It closes before it removes, because only the removal of a
    // closed file is paced. If the removal fails, the next start finds the file again.
    file_worker_->Add([this, file = std::move(file)]() mutable {
      const std::string name = std::exchange(file, nullptr)->name;
      static_cast<void>(directory_.Remove(name));
    });
  }
  const bool is_half_full = log_.next_sector * kSectorBytes > options_.segment_bytes / 2;
  if (log_.free.empty() && !awaits_spare_ && is_half_full) MakeSpare();
}

void LogTail::MakeSpare() {
  const std::uint64_t writes = log_.last_write + 1 - log_.segments.back()->first_write;
  const std::uint64_t mean_bytes = log_.next_sector * kSectorBytes / writes;
  awaits_spare_ = true;
  file_worker_->Add([this, number = ++last_file_number_, mean_bytes] {
    auto made = CreateSegment(number, options_.segment_bytes, mean_bytes);
    const io::MutexLock lock(spare_mutex_);
    spare_ = std::move(made);
  });
}

// Failing to create the spare file is no error, because the write that needs a file tries again.
void LogTail::TakeSpare() {
  if (!awaits_spare_) return;
  const io::MutexLock lock(spare_mutex_);
  if (!spare_) return;
  if (*spare_) log_.free.push_back(**std::move(spare_));
  spare_.reset();
  awaits_spare_ = false;
}

}  // namespace metasrv::stores
