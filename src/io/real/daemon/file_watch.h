#pragma once

#include <expected>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

namespace metasrv::io {

// Reloads files that the operator may replace at any time. Only its own thread reads them, so a hanging disk delays no
// caller. Thread-safe.
class FileWatch {
 public:
  // Switches to the files on disk if they have changed and pass their checks. Errors: why they do not pass. The
  // function must own what it uses, because a hanging disk may keep it running after the watch is gone.
  using Reload = std::function<std::expected<void, std::string>()>;
  using Warn = std::function<void(const std::string& text)>;

  // Calls `reload` every two seconds. `warn` gets a line for the log when an error lasts. A change beside one of
  // `urgent_files` is also noticed by IsReloading.
  FileWatch(const std::vector<std::string>& urgent_files, Reload reload, Warn warn);
  ~FileWatch();
  FileWatch(const FileWatch&) = delete;
  FileWatch& operator=(const FileWatch&) = delete;

  // Starts a reload if an urgent file may have changed, and returns true until that has ended, for at most 250 ms.
  [[nodiscard]] bool IsReloading();
  // Returns why the files on disk have been unusable for some seconds, or nullopt if they are in use.
  [[nodiscard]] std::optional<std::string> problem();

 private:
  struct Shared;

  const std::shared_ptr<Shared> shared_;
};

}  // namespace metasrv::io
