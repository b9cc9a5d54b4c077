#include "io/real/legacy/raft_log.h"

#include <utility>

#include "io/real/legacy/old_log.h"

namespace metasrv::io {

Result<std::unique_ptr<LogStore>> OpenRaftLog(const SegmentLogOptions& options, const StorageEnv& env,
                                              const ConversionProgress& on_progress) {
  if (options.use == LogUse::kRead) {
    const auto is_old = IsOldLog(env.files, options.directory);
    if (!is_old) return std::unexpected(is_old.error());
    return *is_old ? OpenOldLog(options.directory) : OpenSegmentLog(options, env);
  }
  auto directory = LogDirectory::Open(env.files, options.directory, LogUse::kWrite);
  if (!directory) return std::unexpected(directory.error());
  if (auto converted = ConvertOldLog(options.directory, **directory, env, on_progress); !converted) {
    return std::unexpected(converted.error());
  }
  return OpenSegmentLog(options, env, *std::move(directory));
}

}  // namespace metasrv::io
