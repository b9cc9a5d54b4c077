// The part of Storage that injects faults into starts, imports and takeovers. These take no virtual time, so a fault is
// aimed at one of their file system calls.
#include <array>
#include <cerrno>
#include <utility>

#include "common/check.h"
#include "io/files.h"
#include "sim/storage/storage.h"
#include "sm/read.h"

namespace metasrv::sim {
namespace {

constexpr io::DrawKind kIsInterrupted("storage.interrupted");
constexpr std::uint32_t kHalfChance = 500'000;
constexpr std::uint64_t kImportCallsMax = 250;  // A fault hits one of this many first file system calls.
constexpr std::uint64_t kRenamesMax = 8;
constexpr std::uint64_t kCallsAfterRenameMax = 6;

io::CallFault DrawCallFault(Prng& random) {
  constexpr std::array kErrors = {EIO, EIO, ENOSPC, EMFILE, ENOMEM, ESTALE};
  if (random.Chance(kHalfChance)) return {.halts = true};
  return {.error = kErrors[random.Below(kErrors.size())]};
}

}  // namespace

stores::Backend Storage::ToolBackend(io::FileSystem& files) {
  return MakeBackend(context_.shape, files, tool_workers_, machine_.clock(), random_);
}

io::Result<void> Storage::RetryUnderFaults(std::uint64_t calls_max, const Attempt& attempt,
                                           const std::function<void()>& after_failure) {
  io::SimFileSystem& files = disk_.files();
  for (;;) {
    files.Restart();
    if (context_.world.draws().Chance(kIsInterrupted, io::ActorOf(machine_.node()), disk_.faults().interrupted_ppm)) {
      // Renames are the commit points, so one fault in three comes shortly after a rename.
      const std::uint64_t renames = random_.Below(3) == 0 ? random_.Between(1, kRenamesMax) : 0;
      const std::uint64_t calls = random_.Below(renames > 0 ? kCallsAfterRenameMax : calls_max);
      disk_.FailCall(calls, DrawCallFault(random_), renames);
    }
    io::Result<void> result = attempt();
    const bool was_struck = disk_.EndFailCall();
    if (!was_struck || (result && !files.is_halted()) || context_.verdict.failed()) return result;
    const bool is_named = result || result.error().kind == io::ErrorKind::kIo ||
                          result.error().kind == io::ErrorKind::kNoSpace || is_corrupt_ || lost_state_;
    if (!is_named) Broken(kErrorIsNamed, std::string(ToString(result.error().kind)) + ": " + result.error().detail);
    context_.probes.Hit(files.is_halted() ? Probe::k_start_killed : Probe::k_start_failed);
    files.Halt();
    if (random_.Chance(kHalfChance)) files.CutPower();
    RepeatUnsyncedCopy();
    after_failure();
  }
}

// A power cut or a failed fsync destroys a copy that no start has fsynced yet, so the simulated operator copies again.
void Storage::RepeatUnsyncedCopy() {
  if (!unsynced_copy_) return;
  context_.probes.Hit(Limit::kUnsyncedCopy);
  disk_.files().Load(unsynced_copy_, false);
}

// Runs `attempt`, which must atomically replace the directory's content by `next`, under faults.
void Storage::ReplaceContent(const DiskImage& next, const Attempt& attempt) {
  const auto check = [&](bool may_be_old) {
    const auto image = ReadBack();
    if (!image && may_be_old && is_corrupt_) return;
    if (!image) return Broken(kImportIsAtomic, image.error().detail);
    const bool is_old = ledger_.Permits(image->log) && image->state.size() == found_.state.size();
    if (!HasSameContent(*image, next) && !(may_be_old && is_old)) Broken(kImportIsAtomic, "it has other content");
  };
  if (const auto done = RetryUnderFaults(kImportCallsMax, attempt, [&] { check(true); }); !done) {
    Broken(kImportIsAtomic, done.error().detail);
  }
  disk_.files().CutPower();
  check(false);
  ledger_.Reset(next.log);
  promised_state_.reset();
  unsynced_copy_ = nullptr;
  is_corrupt_ = false;
  lost_state_.reset();
  SetFound(next);
}

void Storage::Import(const DiskImage& image) {
  is_converted_ = random_.Chance(kHalfChance) && TakeOver(image);
  if (is_converted_) return;
  context_.probes.Hit(Probe::k_imported);
  // In half of the cases the directory first gets other data, which an interrupted import must not lose.
  DiskImage earlier;
  earlier.log.node_id = machine_.node();
  if (random_.Chance(kHalfChance))
    ReplaceContent(earlier, [&] { return ImportImage(ToolBackend(disk_.files()), earlier); });
  ReplaceContent(image, [&] { return ImportImage(ToolBackend(disk_.files()), image); });
}

// Writes `image` as upstream's files, and lets a start convert them. Returns false if those files cannot hold all of
// `image`.
bool Storage::TakeOver(const DiskImage& image) {
  if (sm::ReadImport(sm::MapReader(image.state)).is_seq_raise_due()) return false;
  const std::vector<std::string> backup = ExportLines(image);
  const auto converted = TakeOverLines(backup);
  if (!converted || converted->log != image.log) return false;
  context_.probes.Hit(Probe::k_taken_over);
  io::SimFileSystem upstream(0);
  upstream.Load(disk_.files());
  if (const auto written = WriteUpstreamDirectory(upstream, backup, random_); !written) return false;
  // In half of the cases the operator has gone back to upstream once before, and has left the folder of that takeover
  // in place.
  const stores::DataPaths kept(io::JoinPath(kRaftDir, "df_meta.databend-meta"));
  const bool is_second_attempt = random_.Chance(kHalfChance);
  if (is_second_attempt) CHECK(io::CreateDirectories(upstream, io::JoinPath(kept.meta, "first")).has_value());
  disk_.files().Load(upstream);
  ReplaceContent(*converted, [this] { return StartAndStop(ToolBackend(disk_.files())); });
  upstream.Load(disk_.files());
  const auto scan = stores::DataListing::Of(upstream, kept);
  if (!scan || !scan->IsUpstream()) Broken(kImportIsAtomic, "the files of databend-meta are gone");
  if (is_second_attempt && !io::Exists(upstream, kept.meta + ".earlier.1/first").value_or(false))
    Broken(kImportIsAtomic, "the files of an earlier conversion are gone");
  return true;
}

}  // namespace metasrv::sim
