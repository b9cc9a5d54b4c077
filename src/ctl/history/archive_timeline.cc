#include <algorithm>
#include <utility>

#include "common/result.h"
#include "ctl/archive/point_in_time.h"
#include "ctl/archive/selection.h"
#include "ctl/archive/texts.h"
#include "ctl/history/timeline.h"

namespace metasrv::ctl {
namespace {

class ArchiveTimeline final : public Timeline {
 public:
  ArchiveTimeline(const ArchiveSource& source, std::optional<std::uint32_t> history,
                  std::shared_ptr<OpenArchive> opened)
      : source_(source), history_(history), archive_(std::move(opened)) {}

  std::expected<void, std::string> Select(const Point& point) override {
    archive::Target target = point.target;
    target.history = history_;
    const bool is_after_end = target.time && std::ranges::all_of(Intervals(), [&](const archive::Interval* interval) {
                                return interval->to.time < *target.time;
                              });
    if (is_after_end) target.time.reset();
    ASSIGN_OR_RETURN(interval_, SelectInterval(archive_->catalog(), target, point.flag));
    flag_ = point.flag;
    Announce(point, is_after_end);
    return archive_->CheckKey(interval_->history());
  }

  std::expected<void, std::string> CheckHasState(const Point& /*point*/) const override { return {}; }

  std::expected<std::unique_ptr<TempState>, std::string> Replay(const Point& base, const Point& until,
                                                                const Observer& observer) override {
    std::vector<archive::FullBackup> bases = BasesFor(*interval_, base.target);
    if (bases.empty()) bases = {interval_->fulls.front()};
    return PointInTime(source_, archive_, until.target, *interval_, flag_)
        .ReplayFrom(bases, DefaultTempDir(), observer.on_applied);
  }

 private:
  [[nodiscard]] std::vector<const archive::Interval*> Intervals() const {
    return IntervalsOf(archive_->catalog(), history_);
  }

  void Announce(const Point& point, bool is_after_end) const {
    std::ostream& err = archive_->terminal().err;
    err << "    From: " << source_.url << ", " << IntervalText(*interval_) << "\n";
    if (point.target.time) err << "    " << point.flag << ": " << TargetText(point.target) << "\n";
    if (is_after_end) err << "NOTE: the archive ends before " << point.flag << "; later writes, if any, are missing\n";
    if (Intervals().size() > 1) {
      err << "NOTE: this is one of " << Intervals().size()
          << " intervals, which `backup status` lists; choose another with " << point.flag << " or --history\n";
    }
    err << std::flush;
  }

  const ArchiveSource& source_;
  const std::optional<std::uint32_t> history_;
  const std::shared_ptr<OpenArchive> archive_;
  const archive::Interval* interval_ = nullptr;
  std::string flag_;
};

}  // namespace

std::expected<std::unique_ptr<Timeline>, std::string> OpenArchiveTimeline(const ArchiveSource& source,
                                                                          const ArchiveBackend& backend,
                                                                          const Terminal& terminal) {
  ASSIGN_OR_RETURN(const auto target, TargetOf(source));
  ASSIGN_OR_RETURN(auto opened, OpenArchive::Open(source.url, source.key_file, backend, terminal));
  return std::make_unique<ArchiveTimeline>(source, target.history, std::move(opened));
}

}  // namespace metasrv::ctl
