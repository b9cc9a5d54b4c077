#include "server/access/listen_addresses.h"

#include <algorithm>

namespace metasrv::server::access {

bool ListenAddresses::is_loopback() const { return !addresses.empty() && std::ranges::all_of(addresses, IsLoopback); }

// A caller on this machine reaches every address of it.
bool ListenAddresses::Admits(std::string_view address) const {
  return std::ranges::any_of(addresses, [address](const std::string& bound) {
    return IsLoopback(address) || bound == address || bound == "::" || (bound == "0.0.0.0" && !address.contains(':'));
  });
}

}  // namespace metasrv::server::access
