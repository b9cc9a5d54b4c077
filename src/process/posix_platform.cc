#include "process/posix_platform.h"

#include <chrono>
#include <random>
#include <utility>

#include "common/parse.h"
#include "common/result.h"
#include "common/units.h"
#include "config/backup.h"
#include "io/files.h"
#include "io/real/bucket/open.h"
#include "io/real/daemon/profiler.h"
#include "io/real/host/directory_help.h"
#include "io/real/posix/posix_file_system.h"
#include "io/real/rocks/legacy/old_log.h"
#include "io/real/rocks/legacy/raft_log.h"
#include "io/real/rocks/real_backend.h"
#include "io/real/rocks/rocks_engine.h"
#include "logging/log.h"
#include "process/exit.h"
#include "process/file_limit.h"
#include "stores/open/corruption.h"

namespace metasrv {
namespace {

using server::Lane;
using server::Phase;

// A thread for reads pauses when the results of this much work wait for the event loop. At the speed of a copy, that is
// about 2 MiB of responses. The loop sends them in one turn, which delays short calls.
constexpr std::chrono::milliseconds kUndeliveredWorkMax{1};
// How long an exiting process waits for a lane, which a hanging disk or bucket may block.
constexpr Duration kLaneTimeout = Duration::Millis(500);

class ProcessLogger final : public server::Logger {
 public:
  [[nodiscard]] bool IsEnabled(server::LogLevel level) const override { return logging::LogTakes(level); }

 private:
  void Write(server::LogLevel level, std::string_view message, Where where) override {
    logging::Log(level, message, where);
  }
  void WriteAudit(server::LogLevel level, std::string_view message, Where where) override {
    logging::LogAudit(level, message, where);
  }
};

io::Error WithRemedy(io::Error error) {
  if (error.kind == io::ErrorKind::kLocked) error.detail += "; stop that process, or name another directory";
  return error;
}

// A read-only state store gets this many open files, which is enough to find its last applied entry.
constexpr int kFilesToReadState = 16;

// Returns whether the directory belongs to an initialized node: it has a log, a vote or a state, or the node is
// rejoining.
io::Result<bool> IsInitialized(stores::NodeStores& stores) {
  ASSIGN_OR_RETURN(const auto log, stores.log().Visit(nullptr));
  return stores.repair().rejoins || log.hard_state || log.purged || stores.log().Stats().entry_count > 0 ||
         stores.state().Scan("", "")->Valid();
}

void LogArchive(const config::BackupConfig& backup, const std::optional<archive::Key>& key) {
  const archive::ArchiverOptions options = config::ArchiverOptionsOf(backup);
  logging::LogInfo("Archive: " + backup.url + ", " +
                   (key ? "encrypted with key " + archive::KeyIdText(key->id()) : "not encrypted") + "; log every " +
                   FormatDuration(options.upload_interval) + ", full backup every " +
                   FormatDuration(options.full_interval) + ", retention " + FormatDuration(options.retention));
}

}  // namespace

PosixPlatform::PosixPlatform(const config::Config& config, const config::MemoryPlan& memory,
                             AdminSockets& admin_sockets, CredentialWatch& credentials)
    : config_(config),
      memory_(memory),
      credentials_(credentials),
      trace_(logging::MakeLogTraceSink()),
      network_(config, memory.connections, loop_, clock_, admin_sockets) {
  if (config.raft.busy_poll) loop_.AllowBusyPoll();
  using enum io::ThreadPriority;
  lanes_.try_emplace(Lane::kAdmin, loop_, io::ThreadOptions{.name = "admin"});
  lanes_.try_emplace(Lane::kApply, loop_, io::ThreadOptions{.name = "apply", .priority = kBulk});
  lanes_.try_emplace(Lane::kBackground, loop_, io::ThreadOptions{.name = "background"});
  lanes_.try_emplace(Lane::kLists, loop_, io::ThreadOptions{.name = "lists", .priority = kBulk, .yields = true},
                     kUndeliveredWorkMax);
  lanes_.try_emplace(Lane::kShortReads, loop_, io::ThreadOptions{.name = "short-reads"}, kUndeliveredWorkMax);
  lanes_.try_emplace(Lane::kExports, loop_, io::ThreadOptions{.name = "exports", .priority = kBulk});
  if (!config.backup.is_on()) return;
  lanes_.try_emplace(Lane::kArchiveLog, loop_, io::ThreadOptions{.name = "archive-log"});
  lanes_.try_emplace(Lane::kArchiveFull, loop_, io::ThreadOptions{.name = "archive-full", .priority = kBulk});
  lanes_.try_emplace(Lane::kArchiveCheck, loop_, io::ThreadOptions{.name = "archive-check"});
}

// Startup work borrows the admin thread, because the admin routes have no background work before the node runs.
io::Executor& PosixPlatform::lane(Lane lane) { return lanes_.at(lane == Lane::kStartup ? Lane::kAdmin : lane); }

PosixPlatform::Result<std::uint64_t> PosixPlatform::ReadClusterSize() {
  constexpr std::size_t kBytesMax = 64;
  const std::string& path = config_.raft.cluster_size_file;
  const auto text = io::ReadFile(io::PosixFileSystem(), path, kBytesMax);
  if (!text) return std::unexpected("`raft_config.cluster_size_file`: " + text.error().detail);
  if (const auto size = ParseNumber(TrimSpace(*text)); size > 0U) return *size;
  return std::unexpected("`raft_config.cluster_size_file`: " + path + " does not hold a positive number");
}

std::vector<std::string> PosixPlatform::ReloadProblems() {
  std::vector<std::string> problems = network_.CertificateProblems();
  if (auto problem = credentials_.problem()) problems.push_back(*std::move(problem));
  return problems;
}

std::vector<std::string> PosixPlatform::RecentLog() { return logging::RecentLog(); }

bool PosixPlatform::StopLanes() {
  const auto hangs = [this](Lane lane) { return lanes_.contains(lane) && !lanes_.at(lane).WaitIdle(kLaneTimeout); };
  if (hangs(Lane::kAdmin)) return false;
  if (hangs(Lane::kArchiveLog) || hangs(Lane::kArchiveFull) || hangs(Lane::kArchiveCheck)) {
    logging::LogWarn("archive: a call to its storage has not returned; stopping without it");
    return false;
  }
  lanes_.clear();
  return true;
}

server::Logger& PosixPlatform::log() {
  static ProcessLogger logger;
  return logger;
}

std::uint64_t PosixPlatform::RandomSeed() {
  std::random_device random;
  return (std::uint64_t{random()} << 32U) | random();
}

stores::Backend PosixPlatform::Backend(const std::function<void(Phase)>& on_phase) const {
  stores::Backend backend = io::RealBackend();
  backend.table_bytes = memory_.row_table;
  const auto on_bad_read = std::bind_front(&PosixPlatform::ExitAfterBadRead, this);
  backend.open_log = [on_phase, on_bad_read](stores::SegmentLogOptions options, const io::StorageEnv& env) {
    options.on_bad_read = on_bad_read;
    const bool is_old = io::IsOldLog(env.files, options.directory).value_or(false);
    if (is_old) on_phase(Phase::kConvertingLog);
    auto log = io::OpenRaftLog(options, env, [](std::uint64_t entries) {
      logging::LogInfo("Converting the raft log of an earlier version: " + std::to_string(entries) + " entries");
    });
    if (is_old) on_phase(Phase::kRecovering);
    return log;
  };
  backend.open_engine = [this, on_bad_read](const std::string& directory, bool read_only) {
    return io::OpenRocksEngine({.directory = directory,
                                .block_cache_bytes = memory_.block_cache,
                                .table_bytes = memory_.row_table,
                                .read_only = read_only,
                                .on_bad_read = on_bad_read,
                                .open_files_max = read_only ? kFilesToReadState : FilesForState()});
  };
  return backend;
}

std::string PosixPlatform::NoteCorruption(const std::string& corruption) const {
  const std::string& directory = config_.raft.raft_dir;
  const Remedy remedy = stores_ ? stores_->NoteCorruption(corruption)
                                : stores::NoteCorruption(io::PosixFileSystem(), directory, corruption);
  return WithAdvice(corruption, remedy, {.directory = directory});
}

// The process must exit, because the failed read has no way to return an error. If this node leads, its followers see
// their connections close and elect a new leader at once.
void PosixPlatform::ExitAfterBadRead(const io::Error& error) const {
  SetExitDeadline(kFailure);
  const std::string text = error.kind == io::ErrorKind::kCorrupt ? NoteCorruption(error.detail) : error.detail;
  logging::LogError(text);
  logging::AwaitLog();
  io::DieOfFailedRead({error.kind, text});
}

std::unexpected<std::string> PosixPlatform::DirectoryError(const io::Error& error) const {
  return std::unexpected(
      io::ExplainDirectory(NameOf(config_, "raft_config.raft_dir"), config_.raft.raft_dir, WithRemedy(error)));
}

std::expected<server::Stores, server::StartError> PosixPlatform::OpenStores(std::vector<Endpoint> join,
                                                                            server::StoreEvents events) {
  stores::NodeStoresOptions options{.raft_dir = config_.raft.raft_dir, .id = NodeId(config_.raft.id)};
  options.join = std::move(join);
  options.messages = {[](const std::string& line) { logging::LogInfo(line); },
                      [](const std::string& line) { logging::LogWarn(line); }};
  options.on_takeover = [on_phase = events.on_phase](bool is_running) {
    on_phase(is_running ? Phase::kConvertingUpstreamData : Phase::kRecovering);
  };
  options.on_single_append = [this] { loop_.NoteDiskWrite(); };
  options.on_durable = std::move(events.on_durable);
  auto opened = stores::NodeStores::Open(Backend(events.on_phase), std::move(options), store_loop_);
  if (!opened)
    return std::unexpected(server::StartError(DirectoryError(opened.error()).error(), opened.error().remedy));
  stores_ = *std::move(opened);
  const auto is_initialized = IsInitialized(*stores_);
  if (!is_initialized) return DirectoryError(is_initialized.error());
  if (!*is_initialized) logging::LogInfo("Initialize on-disk data at " + config_.raft.raft_dir);
  RETURN_IF_ERROR(ValidateRaft(config_, *is_initialized));
  return server::Stores{*stores_,          stores_->log(),         stores_->state(), [this] { store_loop_.Release(); },
                        io::RealBackend(), stores_->is_converted()};
}

PosixPlatform::Result<archive::Bucket> PosixPlatform::OpenBucket() {
  ASSIGN_OR_RETURN(const auto key, config::ReadArchiveKey(config_));
  auto store = io::OpenObjectStore(config_.backup.url, io::PosixFileSystem(), io::ObjectAccess::kWrite);
  if (!store) return std::unexpected(NameOf(config_, "backup.url") + ": " + store.error());
  bucket_ = *std::move(store);
  LogArchive(config_.backup, key);
  return archive::Bucket{*bucket_, key};
}

PosixPlatform::Result<std::unique_ptr<io::CpuProfile>> PosixPlatform::BeginProfile(Duration duration, int frequency) {
  return io::BeginCpuProfile(duration, frequency);
}

}  // namespace metasrv
