#include "backup/writer/catalog_watch.h"

#include <algorithm>

#include "backup/writer/ancestry.h"

namespace metasrv::archive {
namespace {

// In survey intervals. While something is wrong, the watch looks every interval, so that its finding ends promptly.
constexpr std::int64_t kCalmPause = 4;
constexpr std::int64_t kForeignSilenceMax = 20;
// Keeps slow listings to a small share of the thread's time.
constexpr std::int64_t kPausePerListingTime = 20;

}  // namespace

// The archiver's own listings report a store that fails. The thread is that of retention and merges, so no deletion by
// this node overlaps the listing.
void CatalogWatch::Poll(const std::optional<HistoryId>& history) {
  if (std::exchange(history_, history) != history) {
    shortfalls_ = {};
    due_at_ = Instant();
  }
  const Instant began = context_.env.clock.Now();
  if (!history || is_busy_ || began < due_at_) return;
  is_busy_ = true;
  if (!is_restored_to_end_) ReadOrigin();
  const auto survey = [own = history->cluster](const Bucket& bucket) {
    return ReadCatalog(bucket.store, {.needs_only_end = [own](ClusterId cluster) { return cluster != own; }});
  };
  context_.Run(context_.env.full_thread, survey, [this, began, id = *history](const io::Result<Catalog>& catalog) {
    is_busy_ = false;
    if (id != history_) return;
    if (catalog) Compare(*catalog, id);
    const Instant now = context_.env.clock.Now();
    const Duration interval = context_.options.survey_interval;
    const bool is_calm = catalog && !shortfalls_.left_behind && !shortfalls_.points_lost_at;
    due_at_ = now + (is_calm ? std::max(interval * kCalmPause, (now - began) * kPausePerListingTime) : interval);
  });
}

// The job runs ahead of the first listing, on the same thread. Only a writer polls, and its state has no defect.
void CatalogWatch::ReadOrigin() {
  const auto read = [state = context_.env.node.LocalState().value()](const Bucket&) { return IsRestoredToEnd(*state); };
  context_.Run(context_.env.full_thread, read, [this](bool is_end) { is_restored_to_end_ = is_end; });
}

void CatalogWatch::Compare(const Catalog& catalog, const HistoryId& history) {
  CompareLineage(FindLeftBehind(catalog, history, is_restored_to_end_.value()));
  ComparePoints(catalog, history.cluster);
  shortfalls_.blocks_self_restore = catalog.HoldsData() && !FindOnlyEnd(catalog);
  const auto own = std::ranges::find(catalog.histories, history, &History::id);
  shortfalls_.has_clock_skew = own != catalog.histories.end() && HasClockSkew(*own, context_.env.clock.WallNow());
}

void CatalogWatch::CompareLineage(const std::optional<LeftBehind>& left) {
  const std::optional<LeftBehind> known = std::exchange(shortfalls_.left_behind, left);
  const Instant now = context_.env.clock.Now();
  if (!left || !known || known->history != left->history) {
    foreign_write_at_.reset();
  } else if (left->end.index > known->end.index) {
    foreign_write_at_ = now;
  }
  shortfalls_.is_shared =
      foreign_write_at_ && now < *foreign_write_at_ + context_.options.survey_interval * kForeignSilenceMax;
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
    promised_.try_emplace(history.id, listed).first->second.to = listed.to;
    for (const Interval& interval : std::span(history.intervals).subspan(1)) {
      // A new full backup is ahead of the log for a moment.
      const bool is_passed = history.log_end && history.log_end->index >= interval.from().index;
      if (is_passed && interval.from().time > cutoff) add({history.id, interval.from().index});
    }
  }
  std::erase_if(promised_, [&](const auto& one) { return one.first.cluster != cluster || one.second.to < cutoff; });
  for (auto& [id, span] : promised_) {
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
