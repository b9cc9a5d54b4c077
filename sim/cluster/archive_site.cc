#include "sim/cluster/archive_site.h"

#include <string>

namespace metasrv::sim {
namespace {

constexpr std::size_t kKeyDigits = 64;
constexpr std::size_t kDeleteStepObjects = 5;

std::vector<archive::Key> MakeKeys(std::uint64_t count) {
  std::vector<archive::Key> keys;
  for (std::uint64_t i = 0; i < count; ++i) {
    keys.push_back(archive::Key::Parse(KeyText(i)).value());
  }
  return keys;
}

}  // namespace

std::string KeyText(std::size_t number) { return std::string(kKeyDigits, static_cast<char>('1' + number % 9)); }

archive::ArchiverOptions ArchiverOptionsOf(const RunOptions& options) {
  return {.retention = Millis(options.archive_retention_ms),
          .full_interval = Millis(options.archive_full_ms),
          .full_after_entries = options.archive_full_entries,
          .upload_interval = Millis(options.archive_upload_ms),
          .listing_interval = Millis(options.archive_survey_ms),
          .log_object_bytes = options.archive_object_bytes,
          .full_step_bytes = options.archive_object_bytes,
          .delete_step_objects = kDeleteStepObjects,
          .merge_objects = options.archive_merge_objects};
}

ArchiveSite::ArchiveSite(io::World& world, const RunOptions& options)
    : keys_(MakeKeys(options.archive != 0 ? options.archive_keys : 0)), bucket_(world) {
  bucket_.SetVersioned(options.archive_versioned != 0);
}

archive::Bucket ArchiveSite::Connect(io::SimMachine& machine) {
  archive::Bucket bucket{*connections_.emplace_back(bucket_.Connect(machine.node(), machine.disk().files())),
                         std::nullopt};
  if (!keys_.empty() && machine.node() != keyless_machine_) bucket.key = keys_[machine.node().value() % keys_.size()];
  return bucket;
}

}  // namespace metasrv::sim
