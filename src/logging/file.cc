#include "logging/file.h"

#include <fmt/chrono.h>
#include <algorithm>
#include <array>
#include <cerrno>
#include <charconv>
#include <cstdlib>
#include <filesystem>
#include <regex>
#include <vector>

#include "common/result.h"

namespace metasrv::logging {
namespace {

namespace fs = std::filesystem;

// Between two attempts to open a file that could not be opened.
constexpr std::time_t kPauseSeconds = 5;
constexpr const char* kAuditEnding = ".audit.log";

std::string HourOf(std::time_t now) { return fmt::format("{:%Y-%m-%d-%H}", fmt::localtime(now)); }

// Those that can be read: a range-for over the directory itself throws when the disk fails.
std::vector<fs::directory_entry> EntriesOf(const std::string& directory) {
  std::vector<fs::directory_entry> entries;
  std::error_code error;
  for (fs::directory_iterator at(directory, error); at != fs::directory_iterator(); at.increment(error)) {
    entries.push_back(*at);
  }
  return entries;
}

// Errors are ignored: some file systems have no modes, and the node can log without them.
void AddPermissions(const fs::path& path, unsigned mode) {
  std::error_code ignored;
  fs::permissions(path, static_cast<fs::perms>(mode), fs::perm_options::add, ignored);
}

// Existing directories keep their mode.
std::error_code CreateDirectories(const fs::path& directory, unsigned mode) {
  std::error_code error;
  fs::path path;
  for (const fs::path& name : directory) {
    path /= name;
    if (fs::create_directory(path, error)) AddPermissions(path, mode);
  }
  fs::create_directories(directory, error);  // names the cause if a step has failed
  return error;
}

}  // namespace

io::Result<std::unique_ptr<LogFile>> LogFile::Open(const LogFileOptions& options, std::time_t now) {
  std::unique_ptr<LogFile> file(new LogFile(options));
  file->StartHour(HourOf(now));
  RETURN_IF_ERROR(file->OpenFile(now));
  return file;
}

std::string LogFile::PathOf(std::uint64_t number) const {
  return options_.dir + "/" + options_.name + "." + hour_ + "." + std::to_string(number) +
         (options_.is_audit ? kAuditEnding : ".log");
}

// Continues the last file of the hour unless it is full. The first ones may be deleted already.
void LogFile::StartHour(const std::string& hour) {
  hour_ = hour;
  number_ = 0;
  const std::string prefix = options_.name + "." + hour + ".";
  for (const auto& entry : EntriesOf(options_.dir)) {
    const std::string name = entry.path().filename();
    if (!name.starts_with(prefix)) continue;
    std::uint64_t number = 0;
    std::from_chars(name.data() + prefix.size(), name.data() + name.size(), number);
    if (name == fs::path(PathOf(number)).filename()) number_ = std::max(number_, number);
  }
  std::error_code error;
  const auto size = fs::file_size(PathOf(number_), error);
  if (!error && size >= options_.max_size) ++number_;
}

io::Result<void> LogFile::OpenFile(std::time_t now) {
  file_.reset();
  tried_ = now;
  size_ = 0;
  path_ = PathOf(number_);
  std::error_code error = CreateDirectories(options_.dir, 0777U & ~options_.umask);
  if (error) return io::FailedCall(error.value(), "cannot create log directory", options_.dir);
  const bool is_new = !fs::exists(path_, error) && !error;
  if (is_new) DeleteOldest();
  file_.reset(std::fopen(path_.c_str(), "ae"));
  if (file_ == nullptr) return io::FailedCall(errno, "cannot open log file", path_);
  if (is_new && !options_.is_audit) AddPermissions(path_, 0666U & ~options_.umask);
  // What is buffered for a disk or pipe that hangs would hold up the end of the process.
  std::setvbuf(file_.get(), nullptr, _IONBF, 0);
  size_ = fs::file_size(path_, error);
  if (error) size_ = 0;
  return {};
}

// Only the names that PathOf makes count. Other nodes may log into the directory, and operators keep compressed files
// there.
void LogFile::DeleteOldest() const {
  if (options_.limit == 0) return;
  const std::string prefix = options_.name + ".";
  const std::regex rest(R"(\d{4}(-\d\d){3}\.\d+)" + std::string(options_.is_audit ? R"(\.audit\.log)" : R"(\.log)"));
  std::vector<std::pair<fs::file_time_type, fs::path>> files;
  std::error_code error;
  for (const auto& entry : EntriesOf(options_.dir)) {
    const std::string name = entry.path().filename();
    const bool is_own = name.starts_with(prefix) && std::regex_match(name.substr(prefix.size()), rest);
    if (!is_own || !entry.is_regular_file(error)) continue;
    // A file of unknown age must not count as the oldest.
    if (const auto written = entry.last_write_time(error); !error) files.emplace_back(written, entry.path());
  }
  std::ranges::sort(files);
  // One more file is about to be made.
  for (std::size_t i = 0; i + options_.limit <= files.size(); ++i) fs::remove(files[i].second, error);
}

bool LogFile::Write(std::string_view line, std::time_t now) {
  const bool try_again = file_ == nullptr && std::abs(now - tried_) >= kPauseSeconds;
  if (try_again || HourOf(now) != hour_) {
    StartHour(HourOf(now));
    static_cast<void>(OpenFile(now));
  } else if (size_ >= options_.max_size) {
    ++number_;
    static_cast<void>(OpenFile(now));
  }
  if (file_ == nullptr) return false;
  const std::string text = std::string(line) + "\n";
  size_ += text.size();
  return std::fwrite(text.data(), 1, text.size(), file_.get()) == text.size();
}

void LogFile::Reopen(std::time_t now) {
  if (path_.empty()) return;
  StartHour(HourOf(now));
  static_cast<void>(OpenFile(now));
}

}  // namespace metasrv::logging
