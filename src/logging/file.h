#pragma once

#include <cstdint>
#include <cstdio>
#include <ctime>
#include <memory>
#include <string>
#include <string_view>

#include "io/error.h"
#include "logging/writer.h"

namespace metasrv::logging {

struct LogFileOptions {
  std::string dir;
  std::string name;            // "databend-meta-<id>@<cluster>"
  std::uint64_t max_size = 0;  // bytes; a file that reached it is followed by the next one of the hour
  std::uint64_t limit = 0;     // files kept; 0 keeps all
  unsigned umask = 077;        // of new directories and files; it can only widen what the process's umask allows
  bool is_audit = false;       // the files end in `.audit.log`, ignore `umask`, and have a `limit` of their own
};

// Appends lines to `<dir>/<name>.<YYYY-MM-DD-HH>.<n>.log` (local time), a new file every hour and whenever one is full,
// and deletes the oldest ones (config-and-cli.md §6.12). Not thread-safe.
class LogFile final : public LogTarget {
 public:
  // Creates the directory and opens the file of `now`. Errors: the reason, naming the path.
  [[nodiscard]] static io::Result<std::unique_ptr<LogFile>> Open(const LogFileOptions& options, std::time_t now);

  // Creates nothing before the first line.
  explicit LogFile(LogFileOptions options) : options_(std::move(options)) {}

  bool Write(std::string_view line, std::time_t now) override;
  void Reopen(std::time_t now) override;

  [[nodiscard]] const std::string& path() const { return path_; }

 private:
  struct Closer {
    void operator()(std::FILE* file) const { std::fclose(file); }
  };

  // Makes the directory, too. Errors: the reason, naming the path.
  io::Result<void> OpenFile(std::time_t now);
  void StartHour(const std::string& hour);
  void DeleteOldest() const;
  [[nodiscard]] std::string PathOf(std::uint64_t number) const;

  LogFileOptions options_;
  std::string hour_;
  std::uint64_t number_ = 0;
  std::string path_;
  std::uint64_t size_ = 0;
  std::unique_ptr<std::FILE, Closer> file_;  // none: it could not be opened
  std::time_t tried_ = 0;                    // when that was tried last
};

}  // namespace metasrv::logging
