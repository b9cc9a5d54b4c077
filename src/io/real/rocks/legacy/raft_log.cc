#include "io/real/rocks/legacy/raft_log.h"

#include <utility>

#include "common/result.h"
#include "io/real/rocks/legacy/old_log.h"

namespace metasrv::io {

Result<std::unique_ptr<LogStore>> OpenRaftLog(const stores::SegmentLogOptions& options, const StorageEnv& env,
                                              const ConversionProgress& on_progress) {
  if (options.use == stores::LogUse::kRead) {
    ASSIGN_OR_RETURN(const auto is_old, IsOldLog(env.files, options.directory));
    return is_old ? OpenOldLog(options.directory) : stores::OpenSegmentLog(options, env);
  }
  ASSIGN_OR_RETURN(auto directory, stores::LogDirectory::Open(env.files, options.directory, stores::LogUse::kWrite));
  RETURN_IF_ERROR(ConvertOldLog(options.directory, *directory, env, on_progress));
  return stores::OpenSegmentLog(options, env, std::move(directory));
}

}  // namespace metasrv::io
