#include "node/watch/watch_feed.h"

#include <algorithm>
#include <utility>

#include "node/knobs.h"
#include "node/watch/watch_queue.h"
#include "sm/bulk/change_log.h"

namespace metasrv::node {
namespace {

// A slice is limited to 1/kSlicesPerTurn of one turn's work, because many watchers may receive a slice in the same
// turn.
constexpr std::size_t kSlicesPerTurn = 8;
constexpr Duration kPauseMin = Duration::Millis(1);
constexpr Duration kPauseMax = Duration::Millis(64);

sm::WorkLimit SliceOf(const NodeOptions& options) {
  return {options.loop_work.rows / kSlicesPerTurn,
          std::min(options.loop_work.bytes, options.watch.buffer_bytes) / kSlicesPerTurn};
}

}  // namespace

SharedWatchMessage ToWatchMessage(const sm::Change& change, std::shared_ptr<WatchLedger> ledger) {
  meta::WatchResponse response;
  meta::Event& event = *response.mutable_event();
  event.set_key(change.key);
  if (change.after != nullptr) *event.mutable_current() = change.after->Decode();
  if (change.before != nullptr) *event.mutable_prev() = change.before->Decode();
  return std::make_shared<WatchMessage>(response, std::move(ledger));
}

WatchFeed::WatchFeed(Context& context, const WatchSpec& spec, Watcher& watcher, std::shared_ptr<WatchLedger> ledger,
                     OnEnd on_end)
    : context_(context),
      spec_(spec),
      watcher_(watcher),
      ledger_(std::move(ledger)),
      on_end_(std::move(on_end)),
      timer_(context.env.loop) {
  timer_.Set(context_.Now(), [this] { Drain(); });
}

std::size_t WatchFeed::CostOf(const Item& item) const {
  if (const auto* message = std::get_if<SharedWatchMessage>(&item)) return (*message)->cost();
  return std::get<Log>(item)->bytes() + context_.options.watch.buffer_bytes / knobs.feed_logs_max;
}

bool WatchFeed::Add(Item item) {
  bytes_ += CostOf(item);
  items_.push_back(std::move(item));
  if (bytes_ - CostOf(items_.front()) <= context_.options.watch.buffer_bytes) fitted_at_ = context_.Now();
  return context_.Now() - fitted_at_ < WatchQueue::kBurstMax;
}

void WatchFeed::PopFront() {
  bytes_ -= CostOf(items_.front());
  items_.pop_front();
}

void WatchFeed::Drain() {
  const sm::WorkLimit slice = SliceOf(context_.options);
  for (std::size_t pushed = 0; !items_.empty(); ++pushed) {
    if (watcher_.backlog() > slice.bytes || pushed > slice.rows) {
      pause_ = pushed > 0 ? kPauseMin : std::clamp(pause_ * 2, kPauseMin, kPauseMax);
      return timer_.Set(context_.Now() + pause_, [this] { Drain(); });
    }
    const auto* message = std::get_if<SharedWatchMessage>(&items_.front());
    if (message == nullptr) return ReadSlice();
    if (!watcher_.Push(*message)) return End(false);
    PopFront();
  }
  End(true);
}

void WatchFeed::End(bool is_drained) {
  const OnEnd on_end = on_end_;
  on_end(is_drained);
}

void WatchFeed::ReadSlice() {
  pause_ = Duration();
  if (!cursor_) {
    cursor_ = std::make_shared<sm::ChangeCursor>(std::get<Log>(items_.front()), spec_.range.begin, spec_.range.end);
  }
  io::Offload(
      context_.env.background,
      [cursor = cursor_, filter = spec_.filter, ledger = ledger_, slice = SliceOf(context_.options)] {
        std::vector<SharedWatchMessage> messages;
        for (const sm::Change& change : cursor->Next(slice)) {
          if (Passes(filter, change.after != nullptr)) messages.push_back(ToWatchMessage(change, ledger));
        }
        return messages;
      },
      lifetime_.Guard([this](const std::vector<SharedWatchMessage>& messages) { OnSlice(messages); }));
}

void WatchFeed::OnSlice(const std::vector<SharedWatchMessage>& messages) {
  for (const SharedWatchMessage& message : messages) {
    if (!watcher_.Push(message)) return End(false);
  }
  if (cursor_->at_end()) {
    cursor_.reset();
    PopFront();
  }
  Drain();
}

}  // namespace metasrv::node
