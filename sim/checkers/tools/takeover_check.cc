#include "sim/checkers/tools/takeover_check.h"

#include <algorithm>
#include <ranges>

#include "common/check.h"
#include "io/files.h"
#include "sm/layout.h"

namespace metasrv::sim {
namespace {

constexpr std::uint64_t kTakeoverCallsMax = 150;  // A fault hits one of this many first file system calls.
constexpr std::size_t kUpstreamFileBytesMax = std::size_t{1} << 30U;

// Flips a bit of a log file or of the snapshot, or truncates the file.
void CorruptUpstreamFile(io::FileSystem& files, Prng& random) {
  const stores::DataPaths paths(io::JoinPath(kRaftDir, stores::kMetaDirName));
  const std::string& directory = random.Below(2) == 0 ? paths.log : paths.snapshot;
  const auto names = files.List(directory).value();
  if (names.empty()) return;
  const std::string path = io::JoinPath(directory, names[random.Below(names.size())]);
  std::string bytes = io::ReadFile(files, path, kUpstreamFileBytesMax).value();
  const std::size_t at = random.Below(bytes.size());
  bytes[at] ^= static_cast<char>(1U << random.Below(8));
  if (random.Below(3) == 0) bytes.resize(at);
  CHECK(io::ReplaceFile(files, path, bytes).has_value());
}

// Returns whether `found` has the state of `whole` and a prefix of its log. A shorter log is accepted, because a
// truncated file looks like one. Trailing blank entries are ignored: the writer adds such entries, and the record that
// removes them may have been cut off.
bool IsPrefixOf(const DiskImage& found, const DiskImage& whole) {
  auto entries = found.log.entries;
  while (!entries.empty() && entries.back().kind == EntryKind::kBlank) entries.pop_back();
  // The record of the import names the highest term, which may be that of the lost end.
  sm::PersistentMap state = found.state;
  state.Put(std::string(sm::kImportRow), *whole.state.Find(sm::kImportRow));
  return HasSameContent({whole.log, state}, whole) &&
         std::ranges::equal(entries, whole.log.entries | std::views::take(entries.size()));
}

}  // namespace

void CheckTakeover(const std::vector<std::string>& lines, ToolMachine& machine, Verdict& verdict, Probes& probes) {
  Prng& random = machine.random();
  CHECK(WriteUpstreamDirectory(machine.files(), lines, random).has_value());
  const DiskImage whole = TakeOverLines(lines).value();
  const bool is_corrupt = random.Below(2) == 0;
  if (is_corrupt) CorruptUpstreamFile(machine.files(), random);
  if (!is_corrupt) {
    ctl::ExportCommand command;
    command.raft_dir = kRaftDir;
    command.allow_stale = true;  // the backup may be that of a node that is not a member
    const auto exported = ctl::ExportFromDirectory(command, machine.open_directory(), machine.terminal());
    if (!exported) return verdict.Broken(kTakeoverKeepsData, exported.error());
    const std::vector<std::string> output = machine.TakeOutput();
    if (const auto [found, expected] = std::ranges::mismatch(output, lines); output != lines) {
      return verdict.Broken(kTakeoverKeepsData, "the export has " + (found == output.end() ? "nothing" : *found) +
                                                    " for " + (expected == lines.end() ? "nothing" : *expected));
    }
  }
  const auto start = [&] {
    const auto started = StartAndStop(machine.backend());
    return started ? ctl::CommandResult() : std::unexpected(started.error().detail);
  };
  const auto started = machine.Run({is_corrupt ? 0 : kTakeoverCallsMax}, start, [] {});
  if (!started && is_corrupt) return;
  if (!started) return verdict.Broken(kTakeoverKeepsData, started.error());
  const auto found = machine.Read(kRaftDir);
  if (!found) return verdict.Broken(kTakeoverKeepsData, found.error().detail);
  if (!(is_corrupt ? IsPrefixOf(*found, whole) : HasSameContent(*found, whole))) {
    verdict.Broken(kTakeoverKeepsData, is_corrupt ? "damage has changed the content" : "the content differs");
  }
  probes.Hit(Probe::k_tool_took_over);
}

}  // namespace metasrv::sim
