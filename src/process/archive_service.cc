#include "process/archive_service.h"

#include <algorithm>
#include <chrono>
#include <future>
#include <utility>

#include "common/units.h"
#include "io/objects/open.h"
#include "io/posix/posix_file_system.h"
#include "server/config/backup.h"
#include "server/logging/log.h"

namespace metasrv {
namespace {

constexpr std::chrono::seconds kDrainPatience{2};
constexpr Duration kArchiveThreadPatience = Duration::Millis(500);

void LogArchive(const server::BackupConfig& backup, const archive::ArchiverOptions& options,
                const std::optional<archive::Key>& key) {
  server::LogInfo("Archive: " + backup.url + ", " +
                  (key ? "encrypted with key " + archive::KeyIdText(key->id()) : "not encrypted") + "; log every " +
                  FormatDuration(options.upload_interval) + ", full backup every " +
                  FormatDuration(options.full_interval) + ", retention " + FormatDuration(options.retention));
}

}  // namespace

std::expected<std::unique_ptr<ArchiveService>, std::string> ArchiveService::Open(const server::Config& config,
                                                                                 const server::MemoryPlan& memory,
                                                                                 const Host& host) {
  if (!config.backup.is_on()) return nullptr;
  const auto key = server::ReadArchiveKey(config);
  if (!key) return std::unexpected(key.error());
  auto store = io::OpenObjectStore(config.backup.url, io::PosixFileSystem(), io::ObjectAccess::kWrite);
  if (!store) return std::unexpected(NameOf(config, "backup.url") + ": " + store.error());
  archive::ArchiverOptions options = server::ArchiverOptionsOf(config.backup);
  options.log_object_bytes = memory.archive_object;
  options.full_step_bytes = std::min(options.full_step_bytes, options.log_object_bytes);
  LogArchive(config.backup, options, *key);
  return std::unique_ptr<ArchiveService>(new ArchiveService(config.backup.url, options, host, *std::move(store), *key));
}

ArchiveService::ArchiveService(const std::string& url, const archive::ArchiverOptions& options, const Host& host,
                               std::unique_ptr<io::ObjectStore> store, const std::optional<archive::Key>& key)
    : host_(host),
      observe_interval_(options.survey_interval),
      store_(std::move(store)),
      archiver_(options, {host.node, host.clock, host.loop, host.trace, archive::Bucket{*store_, key}, log_thread_,
                          *paced_full_thread_, host.random_seed}),
      monitor_(url, archive::Bucket{*store_, key}.key_id(), options) {}

void ArchiveService::Start() {
  archiver_.Start();
  ObserveRegularly();
}

void ArchiveService::ObserveRegularly() {
  Report();
  observe_timer_.Set(host_.clock.Now() + observe_interval_, [this] { ObserveRegularly(); });
}

void ArchiveService::Stop() {
  observe_timer_.Cancel();
  archiver_.Stop();
  store_->Cancel();
}

server::ArchiveReport ArchiveService::Report() {
  return monitor_.Observe(archiver_.status(), host_.clock.Now(), host_.clock.WallNow());
}

void ArchiveService::Drain() {
  const auto done = std::make_shared<std::promise<void>>();
  const std::future<void> drained = done->get_future();
  host_.loop.Post([this, done] { archiver_.Drain([done] { done->set_value(); }); });
  drained.wait_for(kDrainPatience);
}

bool ArchiveService::WaitIdle() {
  if (log_thread_.WaitIdle(kArchiveThreadPatience) && full_thread_.WaitIdle(kArchiveThreadPatience)) return true;
  server::LogWarn("archive: a call to its storage has not returned; stopping without it");
  return false;
}

}  // namespace metasrv
