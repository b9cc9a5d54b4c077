#pragma once

#include <deque>
#include <expected>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "common/ids.h"
#include "io/clock.h"
#include "io/connection_fault.h"
#include "io/event_loop.h"
#include "io/lifetime.h"

namespace metasrv::io {

struct HostAddress {
  std::string text;    // as Stream::peer gives it
  std::string native;  // what the dialer connects with
};

struct LookupError {
  bool is_unknown = false;  // there is no such name; false: the resolver could not tell
  std::string reason;
  ConnectionFault fault = ConnectionFault::kUnresolvedName;
};

using Lookup = std::expected<std::vector<HostAddress>, LookupError>;

// What a dialer remembers of names, so that a running cluster does not depend on DNS.
//
// Every dial looks its name up. If that takes longer than `patience` or fails, the dial gets the last answer. The
// address that has worked last follows any answer that lacks it. Addresses that have not failed come first, in the
// resolver's order, then the others, the most recent failure last. So a dial returns to the address that worked, and
// repeated failures rotate through all addresses even if the resolver shuffles them. Lives on the loop.
class NameCache {
 public:
  static constexpr Duration kPatience = Duration::Millis(50);

  using Done = std::move_only_function<void(Lookup)>;
  // Calls `done` once on the loop, perhaps inside the call.
  using Resolver = std::function<void(const Endpoint& name, Done done)>;

  // `loop` and `clock` outlive every call.
  NameCache(EventLoop& loop, const Clock& clock, Resolver resolver, Duration patience = kPatience)
      : loop_(loop), clock_(clock), resolver_(std::move(resolver)), patience_(patience) {}

  // `done` may run inside the call, and is dropped with the cache.
  void Resolve(const Endpoint& name, Done done);
  void Demote(const std::string& host, const std::string& address);
  void Confirm(const Endpoint& name, const std::string& address);

 private:
  struct Name {
    std::vector<HostAddress> addresses;
    std::optional<HostAddress> confirmed;
    std::vector<Done> waiting;
    bool is_resolving = false;
    TimerId timer = 0;
  };
  using HostAndAddress = std::pair<std::string, std::string>;

  void OnResolved(const Endpoint& name, Lookup lookup);
  void Answer(const Endpoint& name, Lookup lookup);

  EventLoop& loop_;
  const Clock& clock_;
  const Resolver resolver_;
  const Duration patience_;
  std::map<Endpoint, Name> names_;
  std::deque<HostAndAddress> demoted_;  // the most recent last
  Lifetime lifetime_;
};

}  // namespace metasrv::io
