#pragma once

#include <string>
#include <vector>

namespace metasrv::ctl {

// The ports at which the tool looks for one node. With both, it tries the client port first.
struct Address {
  std::string grpc = {};
  std::string admin = {};

  [[nodiscard]] const std::string& text() const { return grpc.empty() ? admin : grpc; }
  friend bool operator==(const Address&, const Address&) = default;
};

// The addresses through which a command reaches its cluster.
struct Via {
  std::vector<Address> endpoints = {};
  std::vector<Address> others = {};  // the context's endpoints, if the command line has replaced them
};

// Splits a comma-separated list, and drops spaces and empty items.
[[nodiscard]] std::vector<std::string> SplitAddresses(const std::string& list);
[[nodiscard]] std::vector<Address> GrpcAddresses(const std::string& list);

}  // namespace metasrv::ctl
