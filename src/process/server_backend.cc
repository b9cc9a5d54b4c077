#include "process/server_backend.h"

#include "io/real/legacy/old_log.h"
#include "io/real/legacy/raft_log.h"
#include "io/real/rocks/rocks_engine.h"
#include "process/large_pages.h"
#include "process/node_ports.h"
#include "process/real_backend.h"
#include "server/logging/log.h"

namespace metasrv {
namespace {

void LogBeforeExit(const io::Error& error) {
  server::LogError(error.detail);
  server::AwaitLog();
}

}  // namespace

stores::Backend ServerBackend(const server::MemoryPlan& memory, AdminPort& admin_port) {
  stores::Backend backend = RealBackend();
  backend.table_bytes = memory.row_table;
  backend.open_log = [&admin_port](const io::SegmentLogOptions& options, const io::StorageEnv& env) {
    const server::Phase before = admin_port.phase();
    if (io::IsOldLog(env.files, options.directory).value_or(false)) admin_port.SetPhase(server::Phase::kConvertingLog);
    auto log = io::OpenRaftLog(options, env, [](std::uint64_t entries) {
      server::LogInfo("Converting the raft log of an earlier version: " + std::to_string(entries) + " entries");
    });
    admin_port.SetPhase(before);
    return log;
  };
  backend.open_engine = [&memory](const std::string& directory, bool read_only) {
    return io::OpenRocksEngine({.directory = directory,
                                .block_cache_bytes = memory.block_cache,
                                .table_bytes = memory.row_table,
                                .read_only = read_only,
                                .allocate_block = AllocateCacheBlock,
                                .on_bad_read = LogBeforeExit,
                                .open_files_max = FilesForState(RaiseFileLimit())});
  };
  return backend;
}

}  // namespace metasrv
