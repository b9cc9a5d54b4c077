#include "archive/writer/catalog_watch.h"

#include <algorithm>

#include "archive/writer/ancestry.h"

namespace metasrv::archive {
namespace {

// The pause between listings of a healthy archive, in listing intervals. While there is a problem, the archive is
// listed every interval, so that the warning clears promptly.
constexpr std::int64_t kHealthyPauseIntervals = 4;
// Another cluster counts as writing to the archive for this many listing intervals after its last observed write.
constexpr std::int64_t kForeignWriterTimeoutIntervals = 20;
// The pause is at least this multiple of a listing's duration, so that slow listings take a small share of the thread's
// time.
constexpr std::int64_t kPausePerListingTime = 20;

}  // namespace

// A failed listing is not reported here, because the archiver's other listings already report a failing store. The
// listing runs on the thread of retention and merges, so no deletion by this node overlaps it.
void CatalogWatch::Poll(const std::optional<HistoryId>& history) {
  if (history_ != history) {
    history_ = history;
    shortfalls_ = {};
    restorable_since_.reset();
    due_at_ = Instant();
  }
  const Instant began = context_.env.clock.Now();
  if (!history || is_busy_ || began < due_at_) return;
  is_busy_ = true;
  if (!is_restored_to_end_) ReadOrigin();
  const auto list_archive = [own = history->cluster](const Bucket& bucket) {
    return ReadCatalog(bucket.store, {.needs_only_end = [own](ClusterId cluster) { return cluster != own; }});
  };
  context_.Run(
      context_.env.full_thread, list_archive, [this, began, id = *history](const io::Result<Catalog>& catalog) {
        is_busy_ = false;
        if (id != history_) return;
        if (catalog) Compare(*catalog, id);
        const Instant now = context_.env.clock.Now();
        const Duration interval = context_.options.listing_interval;
        const bool is_healthy = catalog && !shortfalls_.left_behind && !shortfalls_.points_lost_at;
        due_at_ = now + (is_healthy ? std::max(interval * kHealthyPauseIntervals, (now - began) * kPausePerListingTime)
                                    : interval);
      });
}

// This job is queued before the first listing on the same thread, so its result arrives first. LocalState() cannot
// fail, because only a leader with an intact state polls.
void CatalogWatch::ReadOrigin() {
  const auto read = [state = context_.env.node.LocalState().value()](const Bucket&) { return IsRestoredToEnd(*state); };
  context_.Run(context_.env.full_thread, read, [this](bool is_end) { is_restored_to_end_ = is_end; });
}

void CatalogWatch::Compare(const Catalog& catalog, const HistoryId& history) {
  CompareLineage(FindLeftBehind(catalog, history, is_restored_to_end_.value()));
  ComparePoints(catalog, history.cluster);
  shortfalls_.blocks_self_restore = catalog.HoldsData() && !FindUnambiguousEnd(catalog);
  const auto own = std::ranges::find(catalog.histories, history, &History::id);
  shortfalls_.has_clock_skew = own != catalog.histories.end() && HasClockSkew(*own, context_.env.clock.WallNow());
  restorable_since_.reset();
  if (own == catalog.histories.end()) return;
  // An interval that begins beyond the uploaded log is a new full backup, which the previous interval will reach.
  for (const Interval& interval : own->intervals) {
    const bool is_passed = own->log_end && own->log_end->index >= interval.from().index;
    if (is_passed || !restorable_since_) restorable_since_ = interval.from().time;
  }
}

void CatalogWatch::CompareLineage(const std::optional<LeftBehind>& left) {
  const std::optional<LeftBehind> known = std::exchange(shortfalls_.left_behind, left);
  const Instant now = context_.env.clock.Now();
  if (!left || !known || known->history != left->history) {
    foreign_write_at_.reset();
  } else if (left->end.index > known->end.index) {
    foreign_write_at_ = now;
  }
  shortfalls_.is_shared = foreign_write_at_ &&
                          now < *foreign_write_at_ + context_.options.listing_interval * kForeignWriterTimeoutIntervals;
  if (!left || !left->is_proven || (known && known->is_proven)) return;
  context_.Log(TraceKind::kWarning, "this cluster lacks writes of history " + ShortName(left->history) +
                                        ", which goes on to entry " + std::to_string(left->end.index.value()) +
                                        ". `databend-metactl status` shows the remedy");
}

void CatalogWatch::ComparePoints(const Catalog& catalog, ClusterId cluster) {
  const std::uint64_t now = context_.env.clock.WallNow().value();
  const WallMillis cutoff(now - std::min(now, static_cast<std::uint64_t>(context_.options.retention.millis())));
  std::map<Loss, Instant> losses;
  const auto add = [&](const Loss& loss) {
    losses.emplace(loss, losses_.contains(loss) ? losses_.at(loss) : context_.env.clock.Now());
  };
  for (const History& history : catalog.histories) {
    if (history.id.cluster != cluster || history.intervals.empty()) continue;
    const Span listed{history.intervals.front().from().time, history.intervals.back().to.time};
    restorable_spans_.try_emplace(history.id, listed).first->second.to = listed.to;
    for (const Interval& interval : std::span(history.intervals).subspan(1)) {
      // A new full backup is briefly ahead of the uploaded log. That gap is a loss only once the log has passed the
      // backup.
      const bool is_passed = history.log_end && history.log_end->index >= interval.from().index;
      if (is_passed && interval.from().time > cutoff) add({history.id, interval.from().index});
    }
  }
  std::erase_if(restorable_spans_,
                [&](const auto& one) { return one.first.cluster != cluster || one.second.to < cutoff; });
  for (auto& [id, span] : restorable_spans_) {
    span.from = std::max(span.from, cutoff);
    const auto history = std::ranges::find(catalog.histories, id, &History::id);
    if (history == catalog.histories.end() || history->intervals.empty()) {
      add({id, LogIndex()});
    } else if (const Mark& from = history->intervals.front().from(); from.time > span.from) {
      add({id, from.index});
    }
  }
  losses_ = std::move(losses);
  shortfalls_.points_lost_at.reset();
  for (const auto& [loss, at] : losses_) shortfalls_.points_lost_at = std::max(shortfalls_.points_lost_at, {at});
}

}  // namespace metasrv::archive
