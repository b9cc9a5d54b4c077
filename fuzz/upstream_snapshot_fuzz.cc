// Any rows and system data as a snapshot of databend-meta (backup/file/upstream/snapshot.h): refused, or a state that
// can be exported and imported. Checksums are right: the input is pieces of two bytes for the length and the bytes,
// first the system data and then the blocks.
#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "common/check.h"
#include "tests/backup/upstream_lines.h"

namespace metasrv::backup {
namespace {

sim::UpstreamFiles FilesOf(std::string_view input) {
  constexpr std::size_t kHead = 2;
  std::vector<std::string> pieces;
  while (input.size() > kHead) {
    const std::size_t length = static_cast<std::uint8_t>(input[0]) * 256U + static_cast<std::uint8_t>(input[1]);
    pieces.emplace_back(input.substr(kHead, length));
    input.remove_prefix(std::min(input.size(), kHead + length));
  }
  if (pieces.empty()) return {};
  const std::string system = pieces.front();
  pieces.erase(pieces.begin());
  std::uint64_t rows = 0;
  for (const std::string& block : pieces) rows += block.empty() ? 0 : static_cast<std::uint8_t>(block.front());
  return {{}, {{"1-1-1-1.snap", sim::UpstreamSnapshotFile(pieces, rows, system)}}};
}

void Run(std::string_view input) {
  const Lines lines = LinesOf(FilesOf(input));
  const std::size_t of_nothing = 5;
  if (lines.size() <= of_nothing) return;
  if (const auto directory = Import(lines)) CHECK(Export(**directory) == lines);
}

}  // namespace
}  // namespace metasrv::backup

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  metasrv::backup::Run({reinterpret_cast<const char*>(data), size});
  return 0;
}
