#include "loadgen/semaphore.h"

#include <absl/strings/str_format.h>
#include <absl/time/clock.h>

#include <algorithm>
#include <chrono>
#include <set>
#include <thread>

namespace metasrv::loadgen {
namespace {

using SteadyClock = std::chrono::steady_clock;
using Done = std::expected<void, std::string>;

std::chrono::microseconds Micros(Duration duration) { return std::chrono::microseconds(duration.micros()); }

// One use, from taking a place to leaving it.
class Use {
 public:
  Use(const SemaphoreOptions& options, const std::string& owner, const CallTarget& target)
      : options_(options),
        owner_(owner),
        client_(*target.client),
        queue_(options.name + "/queue/"),
        deadline_(SteadyClock::now() + Micros(target.timeout)) {}

  Done Run() {
    if (auto done = TakePlace(); !done) return done;
    auto done = AwaitTurn();
    if (done) done = Hold();
    const auto left = Leave();
    return done ? left : done;
  }

 private:
  Done TakePlace() {
    meta::TxnRequest request;
    if (options_.time_based) {
      key_ = absl::StrFormat("%s%020d-%s", queue_, absl::ToUnixMicros(absl::Now()), owner_);
      FillPut(*request.add_if_then()->mutable_put());
      return DoneOf(client_.Transact(request));
    }
    auto& put = *request.add_if_then()->mutable_put_sequential();
    put.set_prefix(queue_);
    put.set_sequence_key(options_.name + "/seq_generator");
    put.set_value(owner_);
    put.set_ttl_ms(static_cast<std::uint64_t>(options_.ttl.millis()));
    const auto reply = client_.Transact(request);
    if (!reply) return std::unexpected(reply.error());
    if (reply->responses_size() != 1 || !reply->responses(0).has_put())
      return std::unexpected("no place was given out");
    key_ = reply->responses(0).put().key();
    return {};
  }

  Done AwaitTurn() {
    meta::WatchRequest request;
    request.set_key(queue_);
    request.set_key_end(options_.name + "/queue0");
    request.set_initial_flush(true);
    client_.Stream<meta::WatchResponse>(
        events_, client::WatchCall(request), [this](const meta::WatchResponse& message) { return Apply(message); },
        [this](const Done&) { has_watch_ended_ = true; });
    while (flushing_ || !IsMyTurn()) {
      if (has_watch_ended_) return std::unexpected("the watch of the queue ended");
      const auto wait =
          std::chrono::ceil<std::chrono::microseconds>(std::min(renew_at_, deadline_) - SteadyClock::now());
      events_.RunOne(Duration::Micros(wait.count()));
      if (auto renewed = RenewIfDue(); !renewed) return renewed;
      if (SteadyClock::now() > deadline_) return std::unexpected("the semaphore was not acquired in time");
    }
    return {};
  }

  Done Apply(const meta::WatchResponse& message) {
    if (!message.has_event()) {
      flushing_ = false;
    } else if (message.event().has_current()) {
      places_.insert(message.event().key());
    } else {
      places_.erase(message.event().key());
    }
    return {};
  }

  [[nodiscard]] bool IsMyTurn() const {
    const auto mine = places_.find(key_);
    if (mine == places_.end()) return false;
    return static_cast<std::uint64_t>(std::distance(places_.begin(), mine)) < options_.capacity;
  }

  Done Hold() {
    const auto end = SteadyClock::now() + Micros(options_.hold);
    for (;;) {
      std::this_thread::sleep_until(std::min(end, renew_at_));
      if (SteadyClock::now() >= end) return {};
      if (auto renewed = RenewIfDue(); !renewed) return renewed;
    }
  }

  // Renews the place after each third of its life, whatever happens in the queue. A place that has expired already is
  // not renewed, because others may have come after it.
  Done RenewIfDue() {
    if (SteadyClock::now() < renew_at_) return {};
    renew_at_ = SteadyClock::now() + Micros(options_.ttl) / 3;
    meta::TxnRequest request;
    auto& condition = *request.add_condition();
    condition.set_key(key_);
    condition.set_seq(0);
    condition.set_expected(meta::TxnCondition::GT);
    FillPut(*request.add_if_then()->mutable_put());
    const auto reply = client_.Transact(request);
    if (!reply) return std::unexpected(reply.error());
    if (!reply->success()) return std::unexpected("the place in the queue has expired");
    return {};
  }

  Done Leave() {
    meta::TxnRequest request;
    request.add_if_then()->mutable_delete_()->set_key(key_);
    return DoneOf(client_.Transact(request));
  }

  void FillPut(meta::TxnPutRequest& put) const {
    put.set_key(key_);
    put.set_value(owner_);
    put.set_ttl_ms(static_cast<std::uint64_t>(options_.ttl.millis()));
  }

  static Done DoneOf(const std::expected<meta::TxnReply, std::string>& reply) {
    if (!reply) return std::unexpected(reply.error());
    return {};
  }

  const SemaphoreOptions& options_;
  const std::string& owner_;
  client::MetaClient& client_;
  const std::string queue_;
  const SteadyClock::time_point deadline_;
  SteadyClock::time_point renew_at_ = SteadyClock::now() + Micros(options_.ttl) / 3;
  std::string key_;  // the own place
  std::set<std::string> places_;
  bool flushing_ = true;
  bool has_watch_ended_ = false;
  client::CallQueue events_;  // last: its destructor cancels the watch, whose callbacks use the rest
};

}  // namespace

std::expected<void, std::string> UseSemaphore(const SemaphoreOptions& options, const std::string& owner,
                                              const CallTarget& target) {
  return Use(options, owner, target).Run();
}

}  // namespace metasrv::loadgen
