#include "process/large_pages.h"

#include <jemalloc/jemalloc.h>
#include <sys/mman.h>
#include <sys/resource.h>

#include <algorithm>
#include <array>
#include <atomic>
#include <climits>
#include <cstddef>
#include <cstdlib>
#include <new>
#include <string>

#pragma weak mallocx
#pragma weak mallctl  // builds with sanitizers have another allocator

// Read by jemalloc before anything else. Blocks from 8 MiB on get an arena of their own; arenas for more threads than
// this program keeps busy would only take more memory. Without a thread of its own jemalloc gives memory back only when
// it is asked for more, and a node that has become idle would keep what it has freed. All memory comes from mmap.
extern "C" {
extern const char* malloc_conf;
const char* malloc_conf =
    "oversize_threshold:8388608,narenas:4,background_thread:true,max_background_threads:1,dss:disabled";
}

namespace metasrv {
namespace {

constexpr std::size_t kLargeBlock = std::size_t{8} << 20U;
// jemalloc gives large blocks back at once unless it is told to keep them as long as others.
constexpr ssize_t kKeepMillis = 10'000;
// A budget up to this size has no room for memory that is kept after it was freed. A larger one keeps it, because
// touching new memory takes ten times as long as a copy.
constexpr std::uint64_t kSmallBudget = std::uint64_t{1} << 30U;

struct Taken {
  void* bytes = nullptr;
  std::size_t size = 0;
};

std::atomic<bool> is_starting = true;
// For small blocks, by the start. What is beyond stays in large pages.
std::array<Taken, 4096> taken;
std::atomic<std::size_t> taken_count = 0;
unsigned arena_of_large_blocks = 0;
std::atomic<unsigned> arena_of_cache = UINT_MAX;  // none
extent_hooks_t* usual = nullptr;
extent_hooks_t with_large_pages;

void Set(const std::string& name, void* value, std::size_t size) {
  static_cast<void>(mallctl(name.c_str(), nullptr, nullptr, value, size));
}

void* Allocate(extent_hooks_t* /*hooks*/, void* at, std::size_t size, std::size_t alignment, bool* zero, bool* commit,
               unsigned arena) {
  void* const bytes = usual->alloc(usual, at, size, alignment, zero, commit, arena);
  const bool is_large = arena == arena_of_large_blocks || arena == arena_of_cache;
  if (bytes == nullptr || (!is_starting && !is_large)) return bytes;
  madvise(bytes, size, MADV_HUGEPAGE);
  if (const std::size_t place = is_large ? taken.size() : taken_count++; place < taken.size()) {
    taken[place] = {bytes, size};
  }
  return bytes;
}

// Adjacent mappings can always be merged, which `false` reports.
//
// A hook runs under a lock of its arena, so it must not allocate. Two of jemalloc's default hooks do, in a thread that
// has only freed memory so far: they create its cache. Such a thread never reaches `alloc`, but it does reach `merge`.
bool Merge(extent_hooks_t* /*hooks*/, void* /*first*/, std::size_t /*first_size*/, void* /*second*/,
           std::size_t /*second_size*/, bool /*is_committed*/, unsigned /*arena*/) {
  return false;
}

// jemalloc keeps the addresses of freed memory for ever, and each arena its own, unless it is told otherwise before its
// first use. These limits count addresses.
void UnmapFreedMemoryUnderAddressLimits(int /*argc*/, char** /*argv*/, char** /*envp*/) {
  for (const auto resource : {RLIMIT_AS, RLIMIT_DATA}) {
    if (rlimit limit{}; getrlimit(resource, &limit) == 0 && limit.rlim_cur != RLIM_INFINITY) {
      malloc_conf =
          "oversize_threshold:8388608,narenas:4,background_thread:true,max_background_threads:1,dss:disabled,"
          "retain:false";
    }
  }
}
// Runs before the constructors of all libraries.
[[gnu::section(".preinit_array"), gnu::used]] const auto kPreinit = &UnmapFreedMemoryUnderAddressLimits;

void MakeArenaOfCache() {
  unsigned arena = 0;
  std::size_t size = sizeof arena;
  if (mallctl("arenas.create", &arena, &size, nullptr, 0) != 0) return;
  extent_hooks_t* hooks = &with_large_pages;
  Set("arena." + std::to_string(arena) + ".extent_hooks", static_cast<void*>(&hooks), sizeof(void*));
  arena_of_cache = arena;
}

// The arena is made with its first block.
void FindArenaOfLargeBlocks() {
  void* block = std::malloc(kLargeBlock);
  std::size_t size = sizeof arena_of_large_blocks;
  static_cast<void>(mallctl("arenas.lookup", &arena_of_large_blocks, &size, static_cast<void*>(&block), sizeof block));
  std::free(block);
}

}  // namespace

void BeginLargePages() {
  if (mallctl == nullptr) return;
  std::size_t size = sizeof(void*);
  if (mallctl("arena.0.extent_hooks", static_cast<void*>(&usual), &size, nullptr, 0) != 0) return;
  with_large_pages = *usual;
  with_large_pages.alloc = Allocate;
  with_large_pages.merge = Merge;
  FindArenaOfLargeBlocks();
  for (unsigned arena = 0; arena <= arena_of_large_blocks; ++arena) {
    extent_hooks_t* hooks = &with_large_pages;
    Set("arena." + std::to_string(arena) + ".extent_hooks", static_cast<void*>(&hooks), sizeof(void*));
  }
  const std::string arena = "arena." + std::to_string(arena_of_large_blocks);
  ssize_t keep = kKeepMillis;
  Set(arena + ".dirty_decay_ms", &keep, sizeof keep);
  std::size_t at_once_from = SIZE_MAX;
  Set(arena + ".oversize_threshold", &at_once_from, sizeof at_once_from);
}

void FitAllocatorTo(std::uint64_t budget_bytes) {
  if (usual == nullptr) return;
  if (budget_bytes > kSmallBudget) return MakeArenaOfCache();
  for (unsigned index = 0; index <= arena_of_large_blocks; ++index) {
    const std::string arena = "arena." + std::to_string(index);
    ssize_t keep_millis = index == arena_of_large_blocks ? 0 : 200;
    Set(arena + ".dirty_decay_ms", &keep_millis, sizeof keep_millis);
  }
}

void* AllocateCacheBlock(std::size_t bytes) {
  const unsigned arena = arena_of_cache;
  bytes = std::max<std::size_t>(bytes, 1);
  void* const block =
      arena == UINT_MAX ? std::malloc(bytes) : mallocx(bytes, MALLOCX_ARENA(arena) | MALLOCX_TCACHE_NONE);
  if (block == nullptr) throw std::bad_alloc();
  return block;
}

void EndLargePages() {
  is_starting = false;
  for (const Taken& part : taken) {
    if (part.bytes != nullptr) madvise(part.bytes, part.size, MADV_NOHUGEPAGE);
  }
}

}  // namespace metasrv
