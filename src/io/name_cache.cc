#include "io/name_cache.h"

#include <algorithm>

namespace metasrv::io {
namespace {

// Limits the number of cached names, and separately the number of demoted addresses.
constexpr std::size_t kCacheEntriesMax = 256;

}  // namespace

void NameCache::Resolve(const Endpoint& name, Done done) {
  for (const bool spares_confirmed : {true, false}) {
    if (names_.size() < kCacheEntriesMax) break;
    std::erase_if(names_, [&](const auto& other) {
      return !other.second.is_resolving && !(spares_confirmed && other.second.confirmed);
    });
  }
  CachedName& known = names_[name];
  known.waiting.push_back(std::move(done));
  if (!known.addresses.empty() && known.timer == 0) {
    known.timer = loop_.RunAt(clock_.Now() + lookup_timeout_, lifetime_.Guard([this, name] {
      names_.at(name).timer = 0;
      NotifyWaiters(name, names_.at(name).addresses);
    }));
  }
  if (known.is_resolving) return;
  known.is_resolving = true;
  resolver_(name, lifetime_.Guard([this, name](const LookupResult& lookup) { OnResolved(name, lookup); }));
}

void NameCache::OnResolved(const Endpoint& name, LookupResult lookup) {
  CachedName& known = names_.at(name);
  known.is_resolving = false;
  if (known.timer != 0) loop_.Cancel(std::exchange(known.timer, 0));
  if (lookup) known.addresses = *lookup;
  NotifyWaiters(name, known.addresses.empty() ? std::move(lookup) : LookupResult(known.addresses));
}

void NameCache::NotifyWaiters(const Endpoint& name, LookupResult lookup) {
  if (lookup) {
    const std::optional<HostAddress>& confirmed = names_.at(name).confirmed;
    if (confirmed && std::ranges::count(*lookup, confirmed->text, &HostAddress::text) == 0)
      lookup->push_back(*confirmed);
    std::ranges::stable_sort(*lookup, {}, [&](const HostAddress& address) {
      const auto found = std::ranges::find(demoted_, HostAndAddress(name.host, address.text));
      return found == demoted_.end() ? -1 : found - demoted_.begin();
    });
  }
  for (Done& done : std::exchange(names_.at(name).waiting, {})) done(lookup);
}

void NameCache::Confirm(const Endpoint& name, const std::string& address) {
  const auto known = names_.find(name);
  if (known == names_.end()) return;
  const auto found = std::ranges::find(known->second.addresses, address, &HostAddress::text);
  if (found != known->second.addresses.end()) known->second.confirmed = *found;
}

void NameCache::Demote(const std::string& host, const std::string& address) {
  std::erase(demoted_, HostAndAddress(host, address));
  demoted_.emplace_back(host, address);
  if (demoted_.size() > kCacheEntriesMax) demoted_.pop_front();
}

}  // namespace metasrv::io
