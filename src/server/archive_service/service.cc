#include "server/archive_service/service.h"

namespace metasrv::server {

ArchiveService::ArchiveService(const ServerOptions& options, Platform& platform, node::Node& node, TraceSink& trace,
                               const archive::Bucket& bucket)
    : clock_(platform.clock()),
      observe_interval_(options.archive->archiver.listing_interval),
      node_(node),
      log_lane_(platform.lane(Lane::kArchiveLog)),
      bucket_(bucket),
      full_lane_(node.Pace(platform.lane(Lane::kArchiveFull))),
      archiver_(options.archive->archiver, {node, clock_, platform.loop(), trace, bucket, log_lane_, *full_lane_,
                                            platform.lane(Lane::kArchiveCheck), platform.RandomSeed()}),
      monitor_(options.node.site, bucket.key_id(), options.archive->archiver,
               options.archive->if_empty == IfEmpty::kRestore),
      timer_(platform.loop()) {}

void ArchiveService::Start() {
  archiver_.Start();
  ObserveRegularly();
}

void ArchiveService::ObserveRegularly() {
  Report();
  timer_.Set(clock_.Now() + observe_interval_, [this] { ObserveRegularly(); });
}

void ArchiveService::Stop() {
  timer_.Cancel();
  archiver_.Stop();
  bucket_.store.Cancel();
}

void ArchiveService::CheckLogCoversArchive(std::function<void(std::expected<void, std::string>)> done) {
  const auto compare = [this, done = std::move(done)](const io::Result<std::optional<archive::Head>>& head) {
    if (!head)
      return done(std::unexpected("the archive may have newer writes, and cannot be listed: " + head.error().detail));
    const std::optional<archive::Head>& found = *head;
    const LogId own = node_.status().raft.last.value_or(LogId());
    for (const auto& mark : {found ? found->log_end : std::nullopt, found ? found->last_full : std::nullopt}) {
      if (!mark || (mark->index <= own.index && mark->term <= own.term)) continue;
      return done(std::unexpected("history " + ShortName(found->history) + " of the archive goes on to entry " +
                                  std::to_string(mark->index.value()) + ", and this node's log ends at " +
                                  ToString(own) + ". `databend-metactl restore --from` keeps those writes"));
    }
    done({});
  };
  io::Offload(
      log_lane_, [&store = bucket_.store, cluster = node_.cluster()] { return archive::ListHead(store, cluster, {}); },
      lifetime_.Guard(compare));
}

ArchiveReport ArchiveService::Report() { return monitor_.Observe(archiver_.status(), clock_.Now(), clock_.WallNow()); }

}  // namespace metasrv::server
