#include "io/real/log_tail.h"

#include <algorithm>
#include <chrono>
#include <cstdlib>
#include <utility>

#include "common/check.h"

namespace metasrv::io {
namespace {

// For writes of this size a commit of the file system's journal costs less than filling their blocks with zeros first.
constexpr std::uint64_t kReserveFromBytes = std::uint64_t{128} << 10U;

}  // namespace

LogTail::LogTail(StoredLog log, LogDisk& disk, std::uint64_t segment_bytes, std::uint32_t opening,
                 std::function<void(Task)> run_aside)
    : log_(std::move(log)),
      disk_(disk),
      segment_bytes_(segment_bytes),
      opening_(opening),
      run_aside_(std::move(run_aside)) {
  const auto note = [this](const SharedSegment& file) {
    last_name_ = std::max<std::uint64_t>(last_name_, std::strtoull(file->name.c_str(), nullptr, 10));
  };
  std::ranges::for_each(log_.free, note);
  std::ranges::for_each(log_.segments, note);
}

std::string LogTail::Encode(const std::vector<LogChange>& changes, std::uint64_t own_first) {
  const LogIndex first = changes.back().after.first;
  const bool is_stored = log_.facts.extent.first <= first && first < log_.facts.extent.end;
  head_.needed_from = is_stored ? log_.Find(first)->segment->first_write : own_first;
  std::string record = EncodeRecord(head_.needed_from, changes);
  head_.bytes = static_cast<std::uint32_t>(record.size());
  return record;
}

void LogTail::Lay(const std::vector<LogChange>& changes) {
  file_ = log_.segments.empty() ? nullptr : log_.segments.back();
  sector_ = log_.next_sector;
  std::string record = file_ != nullptr ? Encode(changes, file_->first_write) : "";
  if (file_ == nullptr || sector_ + SectorsFor(record.size()) > file_->sectors()) {
    // Files before the new one may be gone when the log is read again.
    std::vector<LogChange> all = {{BatchOf(log_.facts.rest), log_.facts.extent}};
    all.insert(all.end(), changes.begin(), changes.end());
    record = Encode(all, log_.last_write + 1);
    file_ = nullptr;
    sector_ = 0;
  }
  blocks_ = Seal(record, log_.last_write + 1, opening_, sector_);
}

// A spare file that could not be made is no error: the write that needs one tries again.
void LogTail::TakeSpare() {
  if (!spare_.valid() || spare_.wait_for(std::chrono::seconds(0)) != std::future_status::ready) return;
  if (Made made = spare_.get()) log_.free.push_back(*std::move(made));
}

bool LogTail::FindFile() {
  if (file_ != nullptr) return true;
  TakeSpare();
  const auto found = std::ranges::find_if(log_.free, [this](const SharedSegment& file) {
    return file->file->size() >= bytes().size() && file.use_count() == 1;
  });
  if (found == log_.free.end()) return false;
  file_ = std::move(*found);
  log_.free.erase(found);
  return true;
}

bool LogTail::Begin(LogDisk::Written& done) {
  return FindFile() && disk_.BeginWrite(*file_->file, sector_ * kSectorBytes, bytes(), done);
}

LogDisk::Result LogTail::Write() {
  if (!FindFile()) {
    Made made = Make(++last_name_, std::max<std::uint64_t>(segment_bytes_, bytes().size()), bytes().size());
    if (!made) return std::unexpected(made.error());
    file_ = *std::move(made);
  }
  return file_->file->Write(sector_ * kSectorBytes, bytes());
}

LogTail::Made LogTail::Make(std::uint64_t number, std::uint64_t bytes, std::uint64_t write_bytes) const {
  constexpr std::uint64_t kTenDigits = 10'000'000'000;
  const std::string name = std::to_string(kTenDigits + number).substr(1) + std::string(kSegmentSuffix);
  auto file = write_bytes >= kReserveFromBytes ? disk_.Reserve(name, bytes) : disk_.Create(name, bytes);
  if (!file) return std::unexpected(file.error());
  return std::make_shared<LogSegment>(LogSegment{name, *std::move(file)});
}

void LogTail::Follow(const std::vector<LogChange>& changes) {
  if (sector_ == 0) file_->first_write = log_.last_write + 1;
  CHECK(log_.Apply(std::exchange(file_, nullptr), head_, changes));
  blocks_ = std::vector<Block>();
  TakeSpare();
  for (const std::string& name : log_.TakeWaste(segment_bytes_, disk_)) {
    run_aside_([this, name] { static_cast<void>(disk_.Remove(name)); });  // what stays is found at the next start
  }
  if (!log_.free.empty() || spare_.valid() || log_.next_sector * kSectorBytes <= segment_bytes_ / 2) return;
  const std::uint64_t writes = log_.last_write + 1 - log_.segments.back()->first_write;
  const std::uint64_t mean_bytes = log_.next_sector * kSectorBytes / writes;
  std::packaged_task make(
      [this, number = ++last_name_, mean_bytes] { return Make(number, segment_bytes_, mean_bytes); });
  spare_ = make.get_future();
  run_aside_(std::move(make));
}

}  // namespace metasrv::io
