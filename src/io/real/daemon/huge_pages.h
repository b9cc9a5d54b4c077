#pragma once

#include <cstdint>

namespace metasrv::io {

// Controls which memory the allocator maps in transparent huge pages. While a node starts, all memory is, because the
// start allocates new memory all the time. Afterwards only large blocks are, so that each copy of a large value does
// not cost thousands of small pages. Huge pages for small blocks would cost a tenth of the put rate or more. Nothing
// changes if the system has no huge pages or the allocator is not jemalloc.

// Starts to map all new memory in huge pages. Requires: called once, before there are other threads.
void EnableHugePages();
// Restricts huge pages to large blocks. The process calls this when the node begins to serve.
void RestrictHugePages();

// Tunes the allocator for the memory budget. With a small budget, it returns freed memory to the system early instead
// of after 10 s. Requires: EnableHugePages was called.
void FitAllocatorTo(std::uint64_t budget_bytes);

}  // namespace metasrv::io
