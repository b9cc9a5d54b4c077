#pragma once

#include <expected>
#include <string>
#include <vector>

// Knows which files a process of this machine has changed and not closed yet, because inotify reports both. It sees no
// writer on another machine, and none if the system grants no inotify. Thread-safe.
namespace metasrv::io {

// Follows the writers of these files from now on.
void WatchWriters(const std::vector<std::string>& paths);

// Like WatchWriters. Errors: names one of the files that is being written.
[[nodiscard]] std::expected<void, std::string> CheckNoWriter(const std::vector<std::string>& paths);

}  // namespace metasrv::io
