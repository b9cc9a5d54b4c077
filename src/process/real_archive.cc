#include "process/real_archive.h"

#include <algorithm>
#include <chrono>
#include <iostream>
#include <thread>
#include <utility>

#include "client/memory_limit.h"
#include "common/result.h"
#include "ctl/bucket/tool_store.h"
#include "ctl/sources/data_directory.h"
#include "io/objects/open.h"
#include "io/real/rocks/rocks_engine.h"
#include "process/real_backend.h"

namespace metasrv {
namespace {

constexpr std::uint64_t kScratchTableBytesMax = std::uint64_t{128} << 20U;
constexpr std::uint64_t kScratchMemoryShare = 16;  // a row table gets 1/16 of the available memory

constexpr std::size_t kScratchCacheBytes = std::size_t{32} << 20U;

// Returns the row table size for the temporary state of a replay. A replay looks up every record that it replaces, and
// larger row tables produce fewer files for each lookup to search.
std::size_t ScratchTableBytes() {
  const client::SystemMemory memory = client::ReadSystemMemory();
  const std::uint64_t memory_bytes = memory.limit ? memory.limit->bytes : memory.ram_bytes;
  return std::clamp<std::uint64_t>(memory_bytes / kScratchMemoryShare, io::StateOptions().table_bytes,
                                   kScratchTableBytesMax);
}

stores::Backend ScratchBackend() {
  const std::size_t table_bytes = ScratchTableBytes();
  stores::Backend backend = RealBackend();
  backend.table_bytes = table_bytes;
  backend.open_engine = [table_bytes](const std::string& directory, bool /*read_only*/) {
    return io::OpenRocksEngine(
        {.directory = directory, .block_cache_bytes = kScratchCacheBytes, .table_bytes = table_bytes});
  };
  return backend;
}

std::expected<std::unique_ptr<io::ObjectStore>, std::string> OpenToolStore(const std::string& url,
                                                                           io::ObjectAccess access) {
  ASSIGN_OR_RETURN(auto store, io::OpenObjectStore(url, RealBackend().files, access));
  return ctl::WithPrefetchAndRetries(std::move(store), std::cerr);
}

}  // namespace

ctl::Backends RealBackends() {
  return {.open_directory = ctl::DirectoryOpener(RealBackend()),
          .scratch = ScratchBackend(),
          .open_store = OpenToolStore,
          .sleep = [](Duration span) { std::this_thread::sleep_for(std::chrono::microseconds(span.micros())); }};
}

}  // namespace metasrv
