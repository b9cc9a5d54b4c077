// Fuzzes the reader of upstream's snapshots (backup/upstream/snapshot.h) with arbitrary rows and system data. The
// reader must either reject the snapshot, or return a state that can be exported and imported. The harness computes
// valid checksums. The input is a sequence of chunks, each with a two-byte length: first the system data, then the
// blocks.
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
  constexpr std::size_t kHeaderBytes = 2;
  std::vector<std::string> chunks;
  while (input.size() > kHeaderBytes) {
    const std::size_t length = static_cast<std::uint8_t>(input[0]) * 256U + static_cast<std::uint8_t>(input[1]);
    chunks.emplace_back(input.substr(kHeaderBytes, length));
    input.remove_prefix(std::min(input.size(), kHeaderBytes + length));
  }
  if (chunks.empty()) return {};
  const std::string system = chunks.front();
  chunks.erase(chunks.begin());
  std::uint64_t rows = 0;
  for (const std::string& block : chunks) rows += block.empty() ? 0 : static_cast<std::uint8_t>(block.front());
  return {{}, {{"1-1-1-1.snap", sim::UpstreamSnapshotFile(chunks, rows, system)}}};
}

void Run(std::string_view input) {
  const Lines lines = LinesOf(FilesOf(input));
  const std::size_t empty_state_lines = 5;
  if (lines.size() <= empty_state_lines) return;
  if (const auto directory = Import(lines)) CHECK(Export(**directory) == lines);
}

}  // namespace
}  // namespace metasrv::backup

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  metasrv::backup::Run({reinterpret_cast<const char*>(data), size});
  return 0;
}
