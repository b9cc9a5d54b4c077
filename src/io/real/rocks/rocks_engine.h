#pragma once

#include <chrono>
#include <cstddef>
#include <functional>
#include <memory>
#include <optional>
#include <string>

#include "io/error.h"
#include "io/event_loop.h"
#include "stores/state/engine.h"
#include "stores/state/state_store.h"

namespace rocksdb {
class Env;
}

namespace metasrv::io {

struct RocksStateOptions {
  std::string directory;  // created when missing
  std::size_t block_cache_bytes = std::size_t{64} << 20U;
  std::size_t table_bytes = stores::StateOptions().table_bytes;  // the size of a row table; file sizes scale with it
  // If set, nothing on the disk is changed, and writes fail. Requires: there is a state in `directory`.
  bool read_only = false;
  rocksdb::Env* env = nullptr;       // not owned; null selects RocksDB's default environment
  std::function<void()> on_durable;  // see StateOptions::on_durable
  // How often the store flushes its rows and looks for space to reclaim.
  std::chrono::milliseconds reclaim_interval{8'000};
  // Called on the reading thread after a failed read, before the process exits with status 1; may be empty.
  std::function<void(const Error&)> on_bad_read;
  // Beyond this many descriptors, files are closed and reopened on demand, which is slower. Nullopt means no limit.
  std::optional<int> open_files_max;
  bool writes_may_block = false;  // see StateOptions::writes_may_block
};

// Opens or creates the StateEngine that is backed by RocksDB. Errors: those of an EngineOpener.
[[nodiscard]] Result<std::shared_ptr<stores::StateEngine>> OpenRocksEngine(const RocksStateOptions& options);

// Opens a StateStore on RocksDB, with real threads as its workers. `loop` runs the completions and must outlive the
// store.
[[nodiscard]] Result<std::unique_ptr<stores::StateStore>> OpenRocksState(const RocksStateOptions& options,
                                                                         EventLoop& loop);

}  // namespace metasrv::io
