#include "ctl/online/cluster/via.h"

#include <absl/strings/str_split.h>

namespace metasrv::ctl {

std::vector<std::string> SplitAddresses(const std::string& list) {
  return absl::StrSplit(list, absl::ByAnyChar(", "), absl::SkipEmpty());
}

std::vector<Address> GrpcAddresses(const std::string& list) {
  std::vector<Address> addresses;
  for (const std::string& address : SplitAddresses(list)) addresses.push_back({.grpc = address});
  return addresses;
}

}  // namespace metasrv::ctl
