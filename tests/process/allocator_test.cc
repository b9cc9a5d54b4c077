#include <gtest/gtest.h>

#include <algorithm>
#include <array>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <thread>

#include "io/real/daemon/huge_pages.h"

namespace metasrv {
namespace {

// This size is too large for the thread cache, so a freed block goes straight back to its arena.
constexpr std::size_t kBlockBytes = std::size_t{1} << 20U;

std::uintptr_t AddressOf(const std::unique_ptr<char[]>& block) { return reinterpret_cast<std::uintptr_t>(block.get()); }

// This happens in production: the state's cleanup thread frees row tables before its first allocation.
TEST(Allocator, MergesAdjacentBlocksThatAThreadFreesBeforeItsFirstAllocation) {
  io::EnableHugePages();
  io::RestrictHugePages();
  std::array<std::unique_ptr<char[]>, 16> blocks;
  for (auto& block : blocks) block = std::make_unique_for_overwrite<char[]>(kBlockBytes);
  const std::uintptr_t lowest = AddressOf(*std::ranges::min_element(blocks, {}, AddressOf));
  const std::uintptr_t highest = AddressOf(*std::ranges::max_element(blocks, {}, AddressOf));

  std::thread([&blocks] { blocks = {}; }).join();

  const auto merged = std::make_unique_for_overwrite<char[]>(2 * kBlockBytes);
  EXPECT_GT(AddressOf(merged) + kBlockBytes, lowest);
  EXPECT_LT(AddressOf(merged), highest);
}

}  // namespace
}  // namespace metasrv
