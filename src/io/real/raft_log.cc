#include "io/real/raft_log.h"

#include <utility>

#include "io/real/log_conversion.h"
#include "io/real/log_directory.h"
#include "io/real/old_log.h"
#include "io/real/segment_log.h"

namespace metasrv::io {

std::expected<std::unique_ptr<LogStore>, Error> OpenRaftLog(const RaftLogOptions& options, EventLoop& loop) {
  auto disk = OpenLogDirectory(options.directory, LogUse::kWrite, options.epoll);
  if (!disk) return std::unexpected(disk.error());
  if (auto converted = ConvertOldLog(options.directory, **disk, options.on_progress); !converted) {
    return std::unexpected(converted.error());
  }
  return OpenSegmentLog({}, *std::move(disk), loop);
}

std::expected<std::unique_ptr<LogStore>, Error> OpenRaftLogToRead(const std::string& directory, EventLoop& loop) {
  if (IsOldLog(directory)) return OpenOldLog(directory);
  auto disk = OpenLogDirectory(directory, LogUse::kRead, nullptr);
  if (!disk) return std::unexpected(disk.error());
  SegmentLogOptions options;
  options.read_only = true;
  return OpenSegmentLog(options, *std::move(disk), loop);
}

}  // namespace metasrv::io
