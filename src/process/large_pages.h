#pragma once

#include <cstddef>
#include <cstdint>

namespace metasrv {

// Decides which memory the allocator takes from the system in large pages: all of it while a node starts, since that
// takes new memory all the time; later only large blocks, so that the copies of a large value cost no thousands of
// small pages each. Huge pages for small blocks would cost a tenth of the put rate or more. Where the system has no
// large pages, or the program another allocator, nothing changes.

// Requires: called once, before there are other threads.
void BeginLargePages();
// The node serves from here on.
void EndLargePages();

// With a small memory budget the allocator returns freed memory to the system early, instead of after 10 s.
// Requires: BeginLargePages was called.
void FitAllocatorTo(std::uint64_t budget_bytes);

// Like malloc, but throws std::bad_alloc. With a large budget the block lies in huge pages: a cache of gigabytes fills
// ten times as fast, and its readers miss the TLB less often.
[[nodiscard]] void* AllocateCacheBlock(std::size_t bytes);

}  // namespace metasrv
