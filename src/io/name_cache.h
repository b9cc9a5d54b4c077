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
  std::string text;    // the printable address, as Stream::peer returns it
  std::string native;  // the address in the form that the dialer connects to
};

struct LookupError {
  bool is_unknown = false;  // true: the name does not exist; false: the resolver itself failed
  std::string reason;
  ConnectionFault fault = ConnectionFault::kUnresolvedName;
};

using LookupResult = std::expected<std::vector<HostAddress>, LookupError>;

// A dialer's cache of DNS results, which keeps a running cluster independent of DNS.
//
// Every dial resolves its name again. If the lookup fails or takes longer than `lookup_timeout`, the dial gets the
// previous result. The address that worked last is appended to any result that lacks it.
//
// Addresses that have not failed come first, in the resolver's order. The others follow, with the most recent failure
// last. So a dial returns to the address that worked, and repeated failures rotate through all addresses even if the
// resolver shuffles them. Used only on the event loop.
class NameCache {
 public:
  static constexpr Duration kLookupTimeout = Duration::Millis(50);

  using Done = std::move_only_function<void(LookupResult)>;
  // Resolves `name`, and calls `done` once on the event loop, possibly before it returns.
  using Resolver = std::function<void(const Endpoint& name, Done done)>;

  // `loop` and `clock` must outlive every call.
  NameCache(EventLoop& loop, const Clock& clock, Resolver resolver, Duration lookup_timeout = kLookupTimeout)
      : loop_(loop), clock_(clock), resolver_(std::move(resolver)), lookup_timeout_(lookup_timeout) {}

  // `done` may run before Resolve returns. It never runs if the cache is destroyed first.
  void Resolve(const Endpoint& name, Done done);
  // Records that `address` has failed, which moves it to the end of later results.
  void Demote(const std::string& host, const std::string& address);
  // Records that `address` has worked, which keeps it in later results whatever DNS returns.
  void Confirm(const Endpoint& name, const std::string& address);

 private:
  struct CachedName {
    std::vector<HostAddress> addresses;    // the last successful result
    std::optional<HostAddress> confirmed;  // the address that worked last
    std::vector<Done> waiting;             // callbacks that wait for the running lookup
    bool is_resolving = false;
    TimerId timer = 0;  // fires at the lookup timeout; 0 if not set
  };
  using HostAndAddress = std::pair<std::string, std::string>;

  void OnResolved(const Endpoint& name, LookupResult lookup);
  void NotifyWaiters(const Endpoint& name, LookupResult lookup);

  EventLoop& loop_;
  const Clock& clock_;
  const Resolver resolver_;
  const Duration lookup_timeout_;
  std::map<Endpoint, CachedName> names_;
  std::deque<HostAndAddress> demoted_;  // addresses that have failed, the most recent last
  Lifetime lifetime_;
};

}  // namespace metasrv::io
