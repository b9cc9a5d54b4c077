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

// Requests that wait, each under the key of what will settle it, and each until some time at the latest; one timer
// serves them all. What is handed out has left the table, so that answering it may lead to new requests.
template <class Key, class Request>
class Waiting {
 public:
  // `on_due` gets the requests whose time has come, in the order of keys. Times are looked at no more often than once
  // in `pause`, so that it stays cheap when many requests end one by one.
  explicit Waiting(Context& context, std::function<void(Request)> on_due = nullptr, Duration pause = {})
      : context_(context), on_due_(std::move(on_due)), pause_(pause), timer_(context.env.loop) {}

  // `due` may be Never. Requires: nothing waits under `key`.
  void Add(const Key& key, Request request, Instant due) {
    const bool added = entries_.emplace(key, Entry{std::move(request), due}).second;
    CHECK(added);
    LookAt(due);
  }

  // Nothing when it has left already.
  [[nodiscard]] std::optional<Request> Take(const Key& key) {
    const auto found = entries_.find(key);
    if (found == entries_.end()) return std::nullopt;
    return Remove(found).second;
  }

  // The first one, unless its key is behind `last`.
  [[nodiscard]] std::optional<std::pair<Key, Request>> TakeUpTo(const Key& last) {
    if (entries_.empty() || last < entries_.begin()->first) return std::nullopt;
    return Remove(entries_.begin());
  }

  // Those for which `chosen(request, due)` holds, in the order of keys.
  template <class Chosen>
  [[nodiscard]] std::vector<Request> TakeIf(const Chosen& chosen) {
    std::vector<Request> taken;
    for (auto at = entries_.begin(); at != entries_.end();) {
      const auto entry = at++;
      if (chosen(entry->second.request, entry->second.due)) taken.push_back(Remove(entry).second);
    }
    return taken;
  }

  // All, in the order of keys.
  std::vector<Request> Drain() {
    timer_.Cancel();
    return TakeIf([](const Request&, Instant) { return true; });
  }

  // Those for which `chosen(key, request)` holds are due at `at`, or earlier.
  template <class Chosen>
  void Hasten(Instant at, const Chosen& chosen) {
    for (auto& [key, entry] : entries_) {
      if (!chosen(key, entry.request)) continue;
      entry.due = std::min(entry.due, at);
      LookAt(at);
    }
  }

  [[nodiscard]] bool contains(const Key& key) const { return entries_.contains(key); }

 private:
  struct Entry {
    Request request;
    Instant due;
  };
  using Entries = std::map<Key, Entry>;

  std::pair<Key, Request> Remove(typename Entries::iterator entry) {
    std::pair<Key, Request> removed(entry->first, std::move(entry->second.request));
    entries_.erase(entry);
    return removed;
  }

  void LookAt(Instant at) {
    if (at != Instant::Never()) timer_.SetAtLatest(at, [this] { Look(); });
  }

  void Look() {
    const Instant now = context_.Now();
    Instant next = Instant::Never();
    std::vector<Request> due = TakeIf([&](const Request&, Instant at) {
      if (at > now) next = std::min(next, at);
      return at <= now;
    });
    LookAt(std::max(next, now + pause_));
    for (Request& request : due) on_due_(std::move(request));
  }

  Context& context_;
  std::function<void(Request)> on_due_;
  Duration pause_;
  Timer timer_;
  Entries entries_;
};

}  // namespace metasrv::node
