#include "sim/archive/archive_site.h"

#include <string>
#include <utility>

namespace metasrv::sim {
namespace {

constexpr io::DrawKind kArchiverSeed("archiver.seed");
constexpr std::size_t kKeyDigits = 64;
constexpr std::size_t kDeleteStepObjects = 5;

std::vector<archive::Key> MakeKeys(std::uint64_t count) {
  std::vector<archive::Key> keys;
  for (std::uint64_t i = 0; i < count; ++i) {
    keys.push_back(archive::Key::Parse(std::string(kKeyDigits, static_cast<char>('1' + i % 9))).value());
  }
  return keys;
}

archive::ArchiverOptions ArchiverOptionsOf(const RunOptions& options) {
  const auto millis = [](std::uint64_t count) { return Duration::Millis(static_cast<std::int64_t>(count)); };
  return {.retention = millis(options.archive_retention_ms),
          .full_interval = millis(options.archive_full_ms),
          .full_after_entries = options.archive_full_entries,
          .upload_interval = millis(options.archive_upload_ms),
          .survey_interval = millis(options.archive_survey_ms),
          .log_object_bytes = options.archive_object_bytes,
          .full_step_bytes = options.archive_object_bytes,
          .delete_step_objects = kDeleteStepObjects};
}

}  // namespace

ArchiveProcess::ArchiveProcess(io::World& world, io::SimMachine& machine, const archive::ArchiverOptions& options,
                               node::Node& node, TraceSink& trace, archive::Bucket bucket, std::uint64_t seed)
    : log_thread(world, machine.loop().actor()),
      full_thread(world, machine.loop().actor()),
      archiver(options, {node, machine.clock(), machine.loop(), trace, bucket, log_thread, full_thread, seed}) {}

ArchiveSite::ArchiveSite(io::World& world, const RunOptions& options, Histories& histories, Verdict& verdict,
                         Probes& probes)
    : world_(world),
      options_(options),
      keys_(MakeKeys(options.archive != 0 ? options.archive_keys : 0)),
      bucket_(world),
      check_(world, options, bucket_, keys_, histories, verdict, probes) {}

std::unique_ptr<ArchiveProcess> ArchiveSite::Launch(NodeId id, io::SimMachine& machine, node::Node& node,
                                                    TraceSink& trace) {
  if (options_.archive == 0) return nullptr;
  archive::Bucket bucket{*connections_.emplace_back(bucket_.Connect(id, machine.disk().files())), std::nullopt};
  if (!keys_.empty()) bucket.key = keys_[id.value() % keys_.size()];
  const std::uint64_t seed = world_.draws().RawAt(kArchiverSeed, io::ActorOf(id), world_.Incarnation(id));
  auto process =
      std::make_unique<ArchiveProcess>(world_, machine, ArchiverOptionsOf(options_), node, trace, bucket, seed);
  process->archiver.Start();
  return process;
}

}  // namespace metasrv::sim
