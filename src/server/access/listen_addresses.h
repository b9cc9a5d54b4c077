#pragma once

#include <string>
#include <string_view>
#include <vector>

namespace metasrv::server::access {

// Returns whether `address` is a loopback address. Requires: it is an IP address in its shortest form, without
// brackets.
[[nodiscard]] inline bool IsLoopback(std::string_view address) {
  return address.starts_with("127.") || address == "::1";
}

// The IP addresses that a port has bound, in the form that IsLoopback requires. They decide which callers can connect
// to it; firewalls are not considered. Without any address the port counts as reachable from other machines, but from
// no particular one.
struct ListenAddresses {
  std::vector<std::string> addresses = {};

  // Returns whether only this machine can connect.
  [[nodiscard]] bool is_loopback() const;
  // Returns whether a caller that reaches this machine at `address` can connect.
  [[nodiscard]] bool Admits(std::string_view address) const;
};

}  // namespace metasrv::server::access
