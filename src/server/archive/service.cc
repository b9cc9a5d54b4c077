#include "server/archive/service.h"

namespace metasrv::server {

ArchiveService::ArchiveService(const ArchiveOptions& options, Platform& platform, node::Node& node, TraceSink& trace,
                               const archive::Bucket& bucket)
    : clock_(platform.clock()),
      observe_interval_(options.archiver.survey_interval),
      store_(bucket.store),
      full_lane_(node.Pace(platform.lane(Lane::kArchiveFull))),
      archiver_(options.archiver, {node, clock_, platform.loop(), trace, bucket, platform.lane(Lane::kArchiveLog),
                                   *full_lane_, platform.RandomSeed()}),
      monitor_(options.url, bucket.key_id(), options.archiver),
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
  store_.Cancel();
}

ArchiveReport ArchiveService::Report() { return monitor_.Observe(archiver_.status(), clock_.Now(), clock_.WallNow()); }

}  // namespace metasrv::server
