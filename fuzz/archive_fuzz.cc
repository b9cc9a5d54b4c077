// Fuzzes the archive reader with arbitrary objects. The catalog must describe them, and every replay that it offers
// must either fail with an error or reach its target in a state that can be exported.
//
// In the input, an object is "\n@@", a letter, its name, "\n" and its body. The letter selects an encoding, so that
// mutated inputs still have valid checksums and sizes:
//   l  the body is the lines before compression; "#" in this and later names stands for their state hash
//   r  the body is the records before compression, separated by "\n%%"
//   c  the body is the content before compression
//   any other: the body is the object's bytes
#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "archive/full_upload.h"
#include "backup/import/verify.h"
#include "common/check.h"
#include "io/sim/bucket/sim_bucket.h"
#include "io/sim/disk/inline_workers.h"
#include "restore/archive_source.h"
#include "restore/replay.h"
#include "sm/mem_store.h"

namespace metasrv::archive {
namespace {

// Only this many restorable intervals of one input are replayed, so that each run stays fast.
constexpr std::size_t kIntervalsMax = 2;

std::vector<std::string_view> Split(std::string_view text, std::string_view separator) {
  std::vector<std::string_view> parts;
  for (std::size_t end = 0; (end = text.find(separator)) != std::string_view::npos;) {
    parts.push_back(text.substr(0, end));
    text.remove_prefix(end + separator.size());
  }
  parts.push_back(text);
  return parts;
}

std::optional<Key> KeyOf(const std::optional<HistoryId>& history) {
  return history && history->key_id ? std::optional(Key::Parse(std::string(64, '7')).value()) : std::nullopt;
}

std::string HashOfLines(std::string_view body) {
  backup::Verifier verifier;
  for (const std::string_view line : Split(body, "\n")) {
    if (!verifier.Add(line)) break;
  }
  const auto report = verifier.Finish();
  const std::uint64_t hash = report ? report->import.state_hash : 0;
  return KeyIdText(static_cast<std::uint32_t>(hash >> 32U)) + KeyIdText(static_cast<std::uint32_t>(hash));
}

// Splits `body` into records and prefixes each with its length as a varint.
std::string FrameRecords(std::string_view body) {
  std::string content;
  for (const std::string_view record : Split(body, "\n%%")) {
    std::size_t size = record.size();
    for (; size >= 0x80; size >>= 7U) content += static_cast<char>(size | 0x80U);
    content += static_cast<char>(size);
    content += record;
  }
  return content;
}

void CheckName(const std::string& name) {
  if (const auto log = ParseLogName(name)) CHECK(NameOf(*log) == name && ParseHistory(name) == log->history);
  if (const auto full = ParseFullName(name)) CHECK(ParseRequestsName(RequestsNameOf(*full)).has_value());
}

void Fill(io::ObjectStore& store, std::string_view input) {
  std::string hash;
  for (const std::string_view object : Split(input, "\n@@")) {
    const std::size_t head = object.find('\n');
    if (head == 0 || head == std::string_view::npos) continue;
    const char form = object.front();
    std::string name(object.substr(1, head - 1));
    std::string body(object.substr(head + 1));
    if (form == 'l') hash = HashOfLines(body);
    if (const std::size_t at = name.find('#'); at != std::string::npos) name.replace(at, 1, hash);
    CheckName(name);
    if (!io::CheckObjectName(name)) continue;
    if (form == 'l') body += '\n';
    if (form == 'r') body = FrameRecords(body);
    if (std::string_view("lrc").contains(form)) body = ObjectEncoder(KeyOf(ParseHistory(name)), name).Finish(body);
    CHECK(store.Put(name, body).has_value());
  }
}

void CheckReplay(const Bucket& bucket, const Interval& interval, const FullBackup& base, const Target& target) {
  sm::MemStore store;
  const Plan plan = PlanFrom(interval, base, target);
  restore::ArchiveSource source(bucket, plan);
  restore::ScratchState state(store, [](const auto& is_done) { CHECK(is_done()); });
  const auto replayed = restore::Replay(source, target, state, *io::InlineWorkers().Start("read"));
  if (!replayed) {
    CHECK(replayed.error().kind == io::ErrorKind::kCorrupt || replayed.error().kind == io::ErrorKind::kIncompatible);
    return;
  }
  if (!target.time) CHECK_EQ(replayed->index, target.index.value_or(interval.to.index));
  for (const std::string& line : backup::ExportLines(BackupOfState(store.NewSnapshot()))) CHECK(!line.empty());
}

void CheckInterval(io::ObjectStore& store, const Catalog& catalog, const Interval& interval) {
  const Bucket bucket{store, KeyOf(interval.history())};
  CHECK(!FindIntervals(catalog, {.index = interval.to.index}).empty());
  CheckReplay(bucket, interval, interval.fulls.front(), {});
  const std::uint64_t from = interval.from().index.value();
  const Target by_index{.index = LogIndex(from + (interval.to.index.value() - from) / 2)};
  const Target by_time{.time = WallMillis(std::max(interval.from().time.value() + 1, interval.to.time.value()) - 1)};
  for (const Target& target : {by_index, by_time}) {
    const std::vector<FullBackup> bases = BasesFor(interval, target);
    if (!bases.empty()) CheckReplay(bucket, interval, bases.front(), target);
  }
}

void CheckArchive(std::string_view input) {
  io::SimBucket objects;
  const auto store = objects.Connect();
  Fill(*store, input);
  const Catalog catalog = ReadCatalog(*store).value();
  std::uint64_t counted = catalog.foreign_objects;
  std::size_t intervals = 0;
  for (const History& history : catalog.histories) {
    counted += history.objects;
    CHECK_GE(catalog.SeqMax(), history.seq_max);
    for (const Interval& interval : history.intervals) {
      if (++intervals <= kIntervalsMax) CheckInterval(*store, catalog, interval);
    }
  }
  CHECK_LE(counted, objects.objects().size());  // the listing skips objects that no restore needs
  CHECK_EQ(FindIntervals(catalog, {}).empty(), intervals == 0);
}

}  // namespace
}  // namespace metasrv::archive

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  metasrv::archive::CheckArchive({reinterpret_cast<const char*>(data), size});
  return 0;
}
