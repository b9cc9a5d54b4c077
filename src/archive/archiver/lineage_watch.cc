#include "archive/archiver/lineage_watch.h"

#include <utility>

#include "archive/archiver/survey.h"

namespace metasrv::archive {

void LineageWatch::Poll(const std::optional<HistoryId>& history) {
  if (std::exchange(history_, history) != history) {
    left_behind_.reset();
    due_at_ = Instant();
  }
  if (!history || is_busy_ || context_.env.clock.Now() < due_at_) return;
  is_busy_ = true;
  context_.Run(
      context_.env.check_thread, [](const Bucket& bucket) { return SurveyAll(bucket.store); },
      [this, id = *history](const io::Result<Catalog>& catalog) { OnSurveyed(id, catalog); });
}

// The archiver's own listings report a store that fails.
void LineageWatch::OnSurveyed(const HistoryId& history, const io::Result<Catalog>& catalog) {
  is_busy_ = false;
  if (history != history_) return;
  due_at_ = context_.env.clock.Now() + context_.options.survey_interval;
  if (!catalog) return;
  const bool was_known = left_behind_.has_value();
  left_behind_ = FindLeftBehind(*catalog, history);
  if (!left_behind_) {
    due_at_ = Instant::Never();
  } else if (!was_known) {
    context_.Log(TraceKind::kWarning, "this cluster lacks writes of history " + ShortName(left_behind_->history) +
                                          ", which goes on to entry " +
                                          std::to_string(left_behind_->end.index.value()) +
                                          ". `databend-metactl status` shows the remedy");
  }
}

}  // namespace metasrv::archive
