// Any sectors as the files of a raft log (io/real/log_recovery.h): refused as damaged, or a log that can be read,
// written to, and then recovered as the same. Nearly no bytes have the right checksums, so each sector gets one: the
// input is sectors of a byte that says what is special about it, and its content.
#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "common/check.h"
#include "io/real/log_recovery.h"
#include "io/real/log_sectors.h"
#include "io/real/log_tail.h"
#include "tests/support/pump_loop.h"
#include "tests/support/torn_disk.h"

namespace metasrv::io {
namespace {

constexpr std::size_t kSectorsMax = 64;
enum : std::uint8_t { kNextFile = 0x40, kDamaged = 0x80 };

// The sector of write `kind & 15`, of opening `kind & 16`; of none when the write is 0.
std::string SectorOf(std::uint8_t kind, std::string_view content, std::uint64_t place) {
  if ((kind & 15U) == 0) return std::string(kSectorBytes, '\0');
  std::string record(content);
  record.resize(kSectorRoom);
  std::string sector(reinterpret_cast<const char*>(Seal(record, kind & 15U, kind & 16U, place).data()), kSectorBytes);
  if ((kind & kDamaged) != 0) ++sector[100];
  return sector;
}

void Fill(std::string_view input, test::TornDisk& disk) {
  std::shared_ptr<std::string> file;
  for (std::size_t sectors = 0; !input.empty() && sectors < kSectorsMax; ++sectors) {
    const auto kind = static_cast<std::uint8_t>(input.front());
    if (file == nullptr || (kind & kNextFile) != 0) {
      file = std::make_shared<std::string>();
      disk.files()[std::to_string(disk.files().size() + 1) + std::string(kSegmentSuffix)] = file;
    }
    *file += SectorOf(kind, input.substr(1, kSectorRoom), file->size() / kSectorBytes);
    input.remove_prefix(std::min(input.size(), 1 + kSectorRoom));
  }
  for (const auto& [name, bytes] : disk.files()) {
    bytes->resize((bytes->size() + kBlockBytes - 1) / kBlockBytes * kBlockBytes, '\0');
  }
}

std::string EntriesOf(const StoredLog& log) {
  std::string text;
  for (StoredEntries entries(log, log.facts.extent.first, log.facts.extent.end); !entries.AtEnd();) {
    const auto entry = entries.Next();
    CHECK(entry.has_value());
    text += ToString(entry->id) + " " + std::to_string(entry->ByteSize()) + " ";
  }
  return text;
}

void Check(std::string_view input) {
  test::PumpLoop loop;
  test::TornDisk disk(1, loop);
  Fill(input, disk);
  auto found = RecoverLog(disk);
  if (!found) {
    CHECK(found.error().kind == ErrorKind::kCorrupt);
    return;
  }
  const std::string before = EntriesOf(*found);
  for (const std::string& name : found->TakeWaste(kBlockBytes, disk)) CHECK(disk.Remove(name).has_value());
  std::vector<LogChange> changes(1);
  changes.front().batch.hard_state = HardState{.term = Term(77), .voted_for = NodeId(1)};
  changes.front().after = found->facts.extent;
  LogTail tail(*std::move(found), disk, kBlockBytes, 99, [](Task task) { task(); });
  tail.Lay(changes);
  CHECK(tail.Write().has_value());
  tail.Follow(changes);
  const auto again = RecoverLog(disk);
  CHECK_EQ(again ? std::string() : again.error().detail, "");
  CHECK_EQ(EntriesOf(*again), before);
  CHECK(again->facts.rest.hard_state->term == Term(77));
}

}  // namespace
}  // namespace metasrv::io

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  metasrv::io::Check({reinterpret_cast<const char*>(data), size});
  return 0;
}
