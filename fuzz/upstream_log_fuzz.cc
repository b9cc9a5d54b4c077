// Fuzzes the reader of upstream's raft log (backup/upstream/log.h) with arbitrary records. The reader must either
// reject the log, or return entries that can be exported.
//
// Random bytes almost never have valid checksums, so the harness computes them. For each record, the input has one byte
// for the type and flags, two bytes for the length, and then the values.
#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

#include "backup/format/parse.h"
#include "common/check.h"
#include "tests/backup/upstream_lines.h"

namespace metasrv::backup {
namespace {

// Flags of a record: it begins a new file; its second half is cut off.
enum : std::uint8_t { kNextFile = 0x40, kTruncated = 0x80 };

sim::UpstreamFiles FilesOf(std::string_view input) {
  constexpr std::size_t kHeaderBytes = 3;
  sim::UpstreamFiles files;
  std::string file;
  std::uint64_t begin = 0;
  const auto end_file = [&] {
    files.log[sim::UpstreamLogName(begin)] = file;
    begin += file.size();
    file.clear();
  };
  while (input.size() > kHeaderBytes) {
    const auto kind = static_cast<std::uint8_t>(input.front());
    const std::size_t length = static_cast<std::uint8_t>(input[1]) * 256U + static_cast<std::uint8_t>(input[2]);
    std::string record = sim::UpstreamRecord(kind & 7U, input.substr(kHeaderBytes, length));
    if ((kind & kTruncated) != 0) record.resize(record.size() / 2);
    if ((kind & kNextFile) != 0 && !file.empty()) end_file();
    file += record;
    input.remove_prefix(std::min(input.size(), kHeaderBytes + length));
  }
  end_file();
  return files;
}

void Run(std::string_view input) {
  const auto files = FilesOf(input);
  LineParser parser;
  for (const std::string& line : LinesOf(files)) CHECK(parser.Parse(line).has_value());
}

}  // namespace
}  // namespace metasrv::backup

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  metasrv::backup::Run({reinterpret_cast<const char*>(data), size});
  return 0;
}
