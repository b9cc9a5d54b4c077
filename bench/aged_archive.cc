// aged-archive DIRECTORY DAYS: generates the archive that a cluster with default options has after DAYS days of
// continuous writes. The leader's real merge and retention code runs on an in-memory bucket. Prints the names of the
// objects that this code has deleted.
#include <chrono>
#include <filesystem>
#include <fstream>
#include <iostream>
#include <span>
#include <string>

#include "archive/full_upload.h"
#include "archive/log_object.h"
#include "archive/writer/merge.h"
#include "archive/writer/retention.h"
#include "common/check.h"
#include "common/parse.h"
#include "io/sim/bucket/sim_bucket.h"
#include "log.pb.h"
#include "sm/machine.h"
#include "sm/mem_store.h"

namespace metasrv::archive {
namespace {

constexpr std::uint64_t kKeys = 1000;
constexpr std::uint64_t kDayMillis = 86'400'000;
constexpr Term kTerm(1);

// Acts as the leader's archiver: uploads log objects, merges them, takes full backups and deletes expired objects.
class SimulatedArchiver {
 public:
  explicit SimulatedArchiver(io::ObjectStore& store) : bucket_{store, std::nullopt} {}

  // Simulates the time from `begin_ms` to `end_ms`. Each upload interval produces one log object with one entry.
  void Run(std::uint64_t begin_ms, std::uint64_t end_ms) {
    const auto step = static_cast<std::uint64_t>(options_.upload_interval.millis());
    const auto uploads_per_full = static_cast<std::uint64_t>(options_.full_interval.millis()) / step;
    for (std::uint64_t index = 0, now = begin_ms; now < end_ms; ++index, now += step) {
      Upload(LogIndex(index), WallMillis(now));
      if (index % options_.merge_objects == 0) Merge();
      if (index % uploads_per_full == 0) TakeFullBackup(WallMillis(now));
    }
  }

 private:
  void Upload(LogIndex index, WallMillis now) {
    pb::Command command;
    command.set_time_ms(now.value());
    command.mutable_upsert_kv()->set_key("key/" + std::to_string(index.value() % kKeys));
    command.mutable_upsert_kv()->mutable_seq()->mutable_any();
    command.mutable_upsert_kv()->mutable_value()->set_update("version " + std::to_string(index.value()));
    const Entry entry = Entry::Normal({kTerm, NodeId(1), index}, command.SerializeAsString());
    const WallMillis before = machine_.log_time();
    const sm::LogEntry applied{entry.id, *entry.payload, nullptr};
    CHECK(machine_.Apply(std::span(&applied, 1)).has_value());
    const LogObject log{history_, index, {index, kTerm, now, machine_.last_seq().value()}, ++tag_};
    const LogContent content{kTerm, before, {{entry, now}}, machine_.state_hash()};
    CHECK(bucket_.store.Put(NameOf(log), EncodeLog(std::nullopt, log, content)).has_value());
  }

  void Merge() {
    for (MergeStep step{merged_end_, 0, true}; step.has_more; merged_end_ = step.merged_end)
      step = MergeSome(bucket_, history_, merged_end_, ++tag_, options_).value();
  }

  void TakeFullBackup(WallMillis now) {
    FullUpload upload(bucket_, history_, state_.NewSnapshot(), now, ++tag_);
    while (!upload.Step(options_.full_step_bytes).value()) {
    }
    while (ExpireSome(bucket_.store, history_, now, options_, [](const auto& /*full*/) {
             return io::Result<void>();
           }).value()) {
    }
  }

  const ArchiverOptions options_;
  const HistoryId history_{ClusterId(1), 1, 1, Reason::kFirst, std::nullopt};
  const Bucket bucket_;
  sm::MemStore state_;
  sm::Machine machine_{state_};
  LogIndex merged_end_;    // the log objects have been merged up to this index
  std::uint64_t tag_ = 0;  // a counter that makes object names unique
};

int Generate(const std::filesystem::path& directory, std::uint64_t days) {
  io::SimBucket objects;
  objects.SetObserver({{}, [](const std::string& name) { std::cout << name << '\n'; }});
  const auto now = std::chrono::floor<std::chrono::milliseconds>(std::chrono::system_clock::now().time_since_epoch());
  const auto end_ms = static_cast<std::uint64_t>(now.count());
  SimulatedArchiver(*objects.Connect()).Run(end_ms - days * kDayMillis, end_ms);
  for (const auto& [name, object] : objects.objects()) {
    std::filesystem::create_directories((directory / name).parent_path());
    if (!(std::ofstream(directory / name) << object.bytes << std::flush)) return 1;
  }
  return std::cout.flush() ? 0 : 1;
}

}  // namespace
}  // namespace metasrv::archive

int main(int count, char** arguments) {
  const auto days = count == 3 ? metasrv::ParseNumber(arguments[2]) : std::nullopt;
  if (days) return metasrv::archive::Generate(arguments[1], *days);
  std::cerr << "usage: aged-archive DIRECTORY DAYS\n";
  return 2;
}
