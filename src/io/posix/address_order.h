#pragma once

#include <deque>
#include <string>
#include <utility>

#include "io/posix/socket_address.h"

namespace metasrv::io {

// The order in which a dialer tries the addresses of a name: first those that have not failed, in the resolver's order,
// then the others, the most recent failure last. Repeated failures therefore rotate through all addresses, even if the
// resolver shuffles its answers. Remembers a bounded number of failures.
class AddressOrder {
 public:
  // `address`: as AddressText gives it.
  void Demote(const std::string& host, const std::string& address);
  void Sort(const std::string& host, Addresses& addresses) const;

 private:
  using HostAndAddress = std::pair<std::string, std::string>;
  std::deque<HostAndAddress> demoted_;  // the most recent last
};

}  // namespace metasrv::io
