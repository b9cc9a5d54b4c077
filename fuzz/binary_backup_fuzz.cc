// Fuzzes the reader of binary backups with the unpacked bytes of a file. If the file can be imported, it must also
// read as lines that import alike, and its export must come back as itself.
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>

#include "common/check.h"
#include "ctl/offline/streams/part_reader.h"
#include "tests/backup/directory.h"

namespace metasrv::backup {
namespace {

// Returns all that `next` yields from a reader of `bytes`, or nullopt after an error.
template <class Items>
std::optional<Items> ReadAll(const std::string& bytes, auto next) {
  ctl::PartReader reader(ctl::Prepend(bytes, nullptr), bytes.size());
  for (Items items;;) {
    const auto item = (reader.*next)();
    if (!item) return std::nullopt;
    if (!*item) return items;
    items.emplace_back(**item);
  }
}

void CheckBinary(const std::string& bytes) {
  const auto lines = ReadAll<Lines>(bytes, &ctl::PartReader::NextLine);
  auto parts = ReadAll<Parts>(bytes, &ctl::PartReader::Next);
  if (!parts) return CHECK(!lines);
  // No mutation would keep the state hash right, so the checks go on without the end marker.
  const bool is_whole = ImportBinary(*parts).has_value();
  parts->pop_back();
  const auto directory = ImportBinary(*parts);
  if (!directory) return CHECK(!is_whole);
  CHECK(lines.has_value());
  const auto from_lines = Import(*lines);
  CHECK_EQ(from_lines.value()->report.record_count, (*directory)->report.record_count);
  if (!(*directory)->report.lost.empty()) return;
  const std::string exported = ExportBinary(**directory);
  CHECK(ExportBinary(*ImportBinary(PartsOf(exported)).value()) == exported);
}

}  // namespace
}  // namespace metasrv::backup

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  metasrv::backup::CheckBinary({reinterpret_cast<const char*>(data), size});
  return 0;
}
