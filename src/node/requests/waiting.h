#pragma once

#include <algorithm>
#include <functional>
#include <map>
#include <optional>
#include <utility>
#include <vector>

#include "common/check.h"
#include "node/context.h"

namespace metasrv::node {

// A table of pending requests, each with a deadline, and keyed by whatever will complete it. One timer serves all
// deadlines. A request is removed from the table before it is returned, so answering it may safely add new requests.
template <class Key, class Request>
class Waiting {
 public:
  // `on_due` receives the requests whose deadline has passed, in key order. Deadlines are checked at most once per
  // `pause`, which keeps the checks cheap when many requests expire one by one.
  explicit Waiting(Context& context, std::function<void(Request)> on_due = nullptr, Duration pause = {})
      : context_(context), on_due_(std::move(on_due)), pause_(pause), timer_(context.env.loop) {}

  // The deadline `due` may be Instant::Never(). Requires: no request is pending under `key`.
  void Add(const Key& key, Request request, Instant due) {
    const bool added = entries_.try_emplace(key, std::move(request), due).second;
    CHECK(added);
    ScheduleCheck(due);
  }

  // Removes and returns the request under `key`, or returns nullopt if it is no longer pending.
  [[nodiscard]] std::optional<Request> Take(const Key& key) {
    const auto found = entries_.find(key);
    if (found == entries_.end()) return std::nullopt;
    return std::move(entries_.extract(found).mapped().request);
  }

  // Removes and returns the request with the smallest key, unless that key is greater than `last`.
  [[nodiscard]] std::optional<std::pair<Key, Request>> TakeUpTo(const Key& last) {
    if (entries_.empty() || last < entries_.begin()->first) return std::nullopt;
    return Remove(entries_.begin());
  }

  // Removes and returns the requests for which `chosen(request, due)` holds, in key order.
  template <class Chosen>
  [[nodiscard]] std::vector<Request> TakeIf(const Chosen& chosen) {
    std::vector<Request> taken;
    for (auto at = entries_.begin(); at != entries_.end();) {
      const auto entry = at++;
      if (chosen(entry->second.request, entry->second.due)) taken.push_back(Remove(entry).second);
    }
    return taken;
  }

  // Removes and returns all requests, in key order.
  std::vector<Request> Drain() {
    timer_.Cancel();
    return TakeIf([](const Request&, Instant) { return true; });
  }

  // Moves the deadline forward to `at` for the requests for which `chosen(key, request)` holds. An earlier deadline is
  // kept.
  template <class Chosen>
  void CapDeadlines(Instant at, const Chosen& chosen) {
    for (auto& [key, entry] : entries_) {
      if (!chosen(key, entry.request)) continue;
      entry.due = std::min(entry.due, at);
      ScheduleCheck(at);
    }
  }

  [[nodiscard]] bool empty() const { return entries_.empty(); }
  [[nodiscard]] bool contains(const Key& key) const { return entries_.contains(key); }

 private:
  struct Entry {
    Entry(Request&& waiting, Instant deadline) : request(std::move(waiting)), due(deadline) {}

    Request request;
    Instant due;
  };
  using Entries = std::map<Key, Entry>;

  std::pair<Key, Request> Remove(typename Entries::iterator entry) {
    std::pair<Key, Request> removed(entry->first, std::move(entry->second.request));
    entries_.erase(entry);
    return removed;
  }

  void ScheduleCheck(Instant at) {
    if (at != Instant::Never()) timer_.SetAtLatest(at, [this] { ExpireDue(); });
  }

  void ExpireDue() {
    const Instant now = context_.Now();
    Instant next = Instant::Never();
    std::vector<Request> due = TakeIf([&](const Request&, Instant at) {
      if (at > now) next = std::min(next, at);
      return at <= now;
    });
    ScheduleCheck(std::max(next, now + pause_));
    for (Request& request : due) on_due_(std::move(request));
  }

  Context& context_;
  std::function<void(Request)> on_due_;
  Duration pause_;
  Timer timer_;
  Entries entries_;
};

}  // namespace metasrv::node
