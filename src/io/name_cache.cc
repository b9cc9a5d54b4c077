#include "io/name_cache.h"

#include <algorithm>

namespace metasrv::io {
namespace {

// Of names, and of demoted addresses.
constexpr std::size_t kRememberedMax = 256;

}  // namespace

void NameCache::Resolve(const Endpoint& name, Done done) {
  for (const bool spares_confirmed : {true, false}) {
    if (names_.size() < kRememberedMax) break;
    std::erase_if(names_, [&](const auto& other) {
      return !other.second.is_resolving && !(spares_confirmed && other.second.confirmed);
    });
  }
  Name& known = names_[name];
  known.waiting.push_back(std::move(done));
  if (!known.addresses.empty() && known.timer == 0) {
    known.timer = loop_.RunAt(clock_.Now() + patience_, lifetime_.Guard([this, name] {
      names_.at(name).timer = 0;
      Answer(name, names_.at(name).addresses);
    }));
  }
  if (std::exchange(known.is_resolving, true)) return;
  resolver_(name, lifetime_.Guard([this, name](Lookup lookup) { OnResolved(name, std::move(lookup)); }));
}

void NameCache::OnResolved(const Endpoint& name, Lookup lookup) {
  Name& known = names_.at(name);
  known.is_resolving = false;
  if (known.timer != 0) loop_.Cancel(std::exchange(known.timer, 0));
  if (lookup) known.addresses = *lookup;
  Answer(name, known.addresses.empty() ? std::move(lookup) : Lookup(known.addresses));
}

void NameCache::Answer(const Endpoint& name, Lookup lookup) {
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
  if (demoted_.size() > kRememberedMax) demoted_.pop_front();
}

}  // namespace metasrv::io
