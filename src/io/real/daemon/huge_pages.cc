#include "io/real/daemon/huge_pages.h"

#include <jemalloc/jemalloc.h>
#include <sys/mman.h>
#include <sys/resource.h>

#include <array>
#include <atomic>
#include <cstddef>
#include <cstdlib>
#include <string>

#pragma weak mallctl  // builds with sanitizers have another allocator

// jemalloc reads these options before its first allocation:
// - Blocks of 8 MiB and more get their own arena.
// - Arenas for more threads than this program keeps busy would only take more memory.
// - Without a background thread, jemalloc returns memory only during allocations, so an idle node would keep what it
//   has freed.
// - All memory comes from mmap.
extern "C" {
extern const char* malloc_conf;
const char* malloc_conf =
    "oversize_threshold:8388608,narenas:4,background_thread:true,max_background_threads:1,dss:disabled";
}

namespace metasrv::io {
namespace {

constexpr std::size_t kLargeBlock = std::size_t{8} << 20U;
// jemalloc returns freed large blocks to the system at once, unless it is told to keep them as long as other blocks.
constexpr ssize_t kDecayMillis = 10'000;
// A budget up to this size cannot afford to keep freed memory. With a larger budget the allocator keeps it, because
// touching new memory takes ten times as long as a copy.
constexpr std::uint64_t kSmallBudget = std::uint64_t{1} << 30U;

struct Extent {
  void* bytes = nullptr;
  std::size_t size = 0;
};

std::atomic<bool> is_starting = true;
// The extents that were mapped for small blocks during the start. Those that do not fit into this array stay in huge
// pages.
std::array<Extent, 4096> startup_extents;
std::atomic<std::size_t> startup_extent_count = 0;
unsigned arena_of_large_blocks = 0;
extent_hooks_t* default_hooks = nullptr;
extent_hooks_t huge_page_hooks;

void SetJemallocOption(const std::string& name, void* value, std::size_t size) {
  static_cast<void>(mallctl(name.c_str(), nullptr, nullptr, value, size));
}

void* Allocate(extent_hooks_t* /*hooks*/, void* at, std::size_t size, std::size_t alignment, bool* zero, bool* commit,
               unsigned arena) {
  void* const bytes = default_hooks->alloc(default_hooks, at, size, alignment, zero, commit, arena);
  const bool is_large = arena == arena_of_large_blocks;
  if (bytes == nullptr || (!is_starting && !is_large)) return bytes;
  madvise(bytes, size, MADV_HUGEPAGE);
  if (is_large) return bytes;
  const std::size_t slot = startup_extent_count++;
  if (slot < startup_extents.size()) startup_extents[slot] = {bytes, size};
  return bytes;
}

// Allows every merge of adjacent extents. For jemalloc, `false` means success.
//
// A hook runs under the lock of its arena, so it must not allocate. Two of jemalloc's default hooks do allocate in a
// thread that has only freed memory so far, because they create that thread's cache. Such a thread never reaches
// `alloc`, but it does reach `merge`, so this function replaces the default.
bool Merge(extent_hooks_t* /*hooks*/, void* /*first*/, std::size_t /*first_size*/, void* /*second*/,
           std::size_t /*second_size*/, bool /*is_committed*/, unsigned /*arena*/) {
  return false;
}

// By default, each jemalloc arena retains the address ranges of freed memory forever, and RLIMIT_AS and RLIMIT_DATA
// count these ranges. Retention can only be turned off before jemalloc's first use.
void UnmapFreedMemoryUnderAddressLimits(int /*argc*/, char** /*argv*/, char** /*envp*/) {
  for (const auto resource : {RLIMIT_AS, RLIMIT_DATA}) {
    if (rlimit limit{}; getrlimit(resource, &limit) == 0 && limit.rlim_cur != RLIM_INFINITY) {
      malloc_conf =
          "oversize_threshold:8388608,narenas:4,background_thread:true,max_background_threads:1,dss:disabled,"
          "retain:false";
    }
  }
}
// This entry makes the function run before the constructors of all libraries.
[[gnu::section(".preinit_array"), gnu::used]] const auto kPreinit = &UnmapFreedMemoryUnderAddressLimits;

// jemalloc creates the arena for large blocks with the first such block, so this function allocates one.
void FindArenaOfLargeBlocks() {
  void* block = std::malloc(kLargeBlock);
  std::size_t size = sizeof arena_of_large_blocks;
  static_cast<void>(mallctl("arenas.lookup", &arena_of_large_blocks, &size, static_cast<void*>(&block), sizeof block));
  std::free(block);
}

}  // namespace

void EnableHugePages() {
  if (mallctl == nullptr) return;
  std::size_t size = sizeof(void*);
  if (mallctl("arena.0.extent_hooks", static_cast<void*>(&default_hooks), &size, nullptr, 0) != 0) return;
  huge_page_hooks = *default_hooks;
  huge_page_hooks.alloc = Allocate;
  huge_page_hooks.merge = Merge;
  FindArenaOfLargeBlocks();
  for (unsigned arena = 0; arena <= arena_of_large_blocks; ++arena) {
    extent_hooks_t* hooks = &huge_page_hooks;
    SetJemallocOption("arena." + std::to_string(arena) + ".extent_hooks", static_cast<void*>(&hooks), sizeof(void*));
  }
  const std::string arena = "arena." + std::to_string(arena_of_large_blocks);
  ssize_t keep = kDecayMillis;
  SetJemallocOption(arena + ".dirty_decay_ms", &keep, sizeof keep);
  std::size_t oversize_threshold = SIZE_MAX;
  SetJemallocOption(arena + ".oversize_threshold", &oversize_threshold, sizeof oversize_threshold);
}

void FitAllocatorTo(std::uint64_t budget_bytes) {
  if (default_hooks == nullptr || budget_bytes > kSmallBudget) return;
  for (unsigned index = 0; index <= arena_of_large_blocks; ++index) {
    const std::string arena = "arena." + std::to_string(index);
    ssize_t keep_millis = index == arena_of_large_blocks ? 0 : 200;
    SetJemallocOption(arena + ".dirty_decay_ms", &keep_millis, sizeof keep_millis);
  }
}

void RestrictHugePages() {
  is_starting = false;
  for (const Extent& part : startup_extents) {
    if (part.bytes != nullptr) madvise(part.bytes, part.size, MADV_NOHUGEPAGE);
  }
}

}  // namespace metasrv::io
