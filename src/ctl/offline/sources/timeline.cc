#include "ctl/offline/sources/timeline.h"

#include <utility>

#include "common/result.h"
#include "ctl/offline/sources/data_directory.h"
#include "ctl/offline/terminal/progress.h"

namespace metasrv::ctl {

namespace {

constexpr Duration kQuietTime = Duration::Seconds(2);
constexpr std::uint64_t kStepsBetweenLooks = 1'024;

SourceOptions::Kind KindOf(const SourceOptions& source, io::FileSystem& files) {
  if (source.kind != SourceOptions::Kind::kAny || source.url.contains("://")) return source.kind;
  const auto info = files.Stat(source.url, io::Links::kFollow);
  if (info && info->kind == io::FileKind::kFile) return SourceOptions::Kind::kFile;
  return IsDataDirectory(files, source.url).value_or(false) ? SourceOptions::Kind::kDirectory : source.kind;
}

}  // namespace

std::expected<std::unique_ptr<Timeline>, std::string> Timeline::Open(const Context& context) {
  const SourceOptions& source = context.source;
  if (source.url.empty()) {
    return std::unexpected(
        "name the source: --archive URL, as in backup.url, or --db FILE for a backup, or --raft-dir DIRECTORY");
  }
  const SourceOptions::Kind kind = KindOf(source, context.terminal.files);
  return kind == SourceOptions::Kind::kAny ? OpenArchiveTimeline(context) : OpenSavedTimeline(context, kind);
}

std::expected<std::unique_ptr<Timeline>, std::string> Timeline::OpenQuietly(const SourceOptions& source,
                                                                            const Backends& backends,
                                                                            const Terminal& terminal) {
  return Open({.source = source, .backends = backends, .terminal = terminal, .is_quiet = true});
}

void Timeline::Describe(const std::string& lines) {
  held_back_ += lines;
  if (context_.is_quiet && context_.terminal.clock.Now() < opened_at_ + kQuietTime) return;
  if (context_.is_quiet) WipeProgress(context_.terminal.progress_stream());
  context_.terminal.err << std::exchange(held_back_, {}) << std::flush;
}

Timeline::Observer Timeline::DescribingIfSlow(Observer observer) {
  observer.on_progress = [this, steps = std::uint64_t{0}]() mutable {
    if (!held_back_.empty() && ++steps % kStepsBetweenLooks == 0) Describe("");
  };
  return observer;
}

CommandResult Timeline::Announce(const Point& point) {
  ASSIGN_OR_RETURN(const std::string lines, Select(point));
  context_.terminal.err << lines << std::flush;
  return {};
}

std::expected<PastState, std::string> Timeline::StateAt(const Point& point) {
  RETURN_IF_ERROR(CheckHasState(point));
  ASSIGN_OR_RETURN(auto state, Replay(point, point, {}));
  const WallMillis now = point.TimeIn(state->replayed());
  return PastState{std::move(state), now};
}

std::expected<SelectedPoint, std::string> SelectedPoint::Open(const Timeline::Context& context) {
  ASSIGN_OR_RETURN(Point point, Point::Of(context.source, context.terminal));
  ASSIGN_OR_RETURN(auto timeline, Timeline::Open(context));
  ASSIGN_OR_RETURN(std::string preamble, timeline->Select(point));
  return SelectedPoint{std::move(timeline), std::move(point), std::move(preamble)};
}

TempStateOrError SelectedPoint::Replay() const {
  ASSIGN_OR_RETURN(PastState past, timeline->StateAt(point));
  if (past.state->scratch().machine().last_applied()) return std::move(past.state);
  return std::unexpected("the source has no log entry up to this point; choose a later one, or another source");
}

}  // namespace metasrv::ctl
