#include "ctl/cli/real_backends.h"

#include <algorithm>
#include <chrono>
#include <iostream>
#include <thread>
#include <utility>

#include "common/result.h"
#include "ctl/cli/tool_store/tool_store.h"
#include "ctl/offline/sources/data_directory.h"
#include "io/real/bucket/open.h"
#include "io/real/host/memory_limit.h"
#include "io/real/rocks/real_backend.h"
#include "io/real/rocks/rocks_engine.h"

namespace metasrv::ctl {
namespace {

constexpr std::uint64_t kScratchTableBytesMax = std::uint64_t{128} << 20U;
constexpr std::uint64_t kScratchMemoryShare = 16;  // a row table gets 1/16 of the available memory

constexpr std::size_t kScratchCacheBytes = std::size_t{32} << 20U;

// Returns the row table size for the temporary state of a replay. A replay looks up every record that it replaces, and
// larger row tables produce fewer files for each lookup to search.
std::size_t ScratchTableBytes() {
  const io::SystemMemory memory = io::ReadSystemMemory();
  const std::uint64_t memory_bytes = memory.limit ? memory.limit->bytes : memory.ram_bytes;
  return std::clamp<std::uint64_t>(memory_bytes / kScratchMemoryShare, stores::StateOptions().table_bytes,
                                   kScratchTableBytesMax);
}

stores::Backend ScratchBackend() {
  const std::size_t table_bytes = ScratchTableBytes();
  stores::Backend backend = io::RealBackend();
  backend.table_bytes = table_bytes;
  backend.open_engine = [table_bytes](const std::string& directory, bool /*read_only*/) {
    return io::OpenRocksEngine(
        {.directory = directory, .block_cache_bytes = kScratchCacheBytes, .table_bytes = table_bytes});
  };
  return backend;
}

std::expected<std::unique_ptr<io::ObjectStore>, std::string> OpenToolStore(const std::string& url,
                                                                           io::ObjectAccess access) {
  ASSIGN_OR_RETURN(auto store, io::OpenObjectStore(url, io::RealBackend().files, access));
  return WithPrefetchAndRetries(std::move(store), std::cerr);
}

}  // namespace

Backends RealBackends() {
  return {.open_directory = DirectoryOpener(io::RealBackend()),
          .scratch = ScratchBackend(),
          .open_store = OpenToolStore,
          .sleep = [](Duration span) { std::this_thread::sleep_for(std::chrono::microseconds(span.micros())); }};
}

}  // namespace metasrv::ctl
