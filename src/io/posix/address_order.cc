#include "io/posix/address_order.h"

#include <algorithm>
#include <cstddef>

namespace metasrv::io {
namespace {

constexpr std::size_t kDemotedMax = 256;

}  // namespace

void AddressOrder::Demote(const std::string& host, const std::string& address) {
  std::erase(demoted_, HostAndAddress(host, address));
  demoted_.emplace_back(host, address);
  if (demoted_.size() > kDemotedMax) demoted_.pop_front();
}

void AddressOrder::Sort(const std::string& host, Addresses& addresses) const {
  std::ranges::stable_sort(addresses, {}, [&](const sockaddr_storage& address) {
    const auto found = std::ranges::find(demoted_, HostAndAddress(host, AddressText(address)));
    return found == demoted_.end() ? -1 : found - demoted_.begin();
  });
}

}  // namespace metasrv::io
