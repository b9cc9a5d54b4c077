#include "stores/backend.h"

#include <utility>

namespace metasrv::stores {

io::Result<std::unique_ptr<io::LogStore>> Backend::OpenLog(const DataPaths& paths, LogUse use, io::EventLoop& loop,
                                                           const RecoveryOptions& recovery,
                                                           std::function<void()> on_single_append,
                                                           LogBarrier* barrier) const {
  return open_log({.directory = paths.log,
                   .state_directory = paths.state,
                   .use = use,
                   .segment_bytes = segment_bytes,
                   .on_single_append = std::move(on_single_append),
                   .recovery = recovery,
                   .barrier = barrier},
                  {files, workers, clock, loop, random()});
}

io::Result<std::unique_ptr<StateStore>> Backend::OpenState(const DataPaths& paths, StateOptions options,
                                                           io::EventLoop& loop) const {
  auto engine = open_engine(paths.state, options.read_only);
  if (!engine) return std::unexpected(engine.error());
  options.table_bytes = table_bytes;
  return StateStore::Open(options, *std::move(engine), {files, workers, clock, loop, random()});
}

}  // namespace metasrv::stores
