#pragma once

#include <sys/types.h>

#include <cstdint>
#include <string>
#include <vector>

#include "client.h"
#include "state.h"

namespace metasrv::loadgen {

// Describes one phase of bench/databend, which passes these options as JSON.
struct PhaseOptions {
  std::function<ClientFactory(Network& network, const std::string& address)> clients;  // MetaClients or EtcdClients
  std::string address;
  std::string phase;  // "fill", "quiet", or the name of a burst
  State state;
  std::uint64_t nodes;  // the number of simulated query nodes
  std::uint64_t rate;   // calls per second
  Duration warm_up;
  // A phase lasts `length`. If its first burst has not ended by then, it continues until that ends, up to `length_max`.
  Duration length;
  Duration length_max;
  std::vector<pid_t> pids;  // the server processes, whose CPU time is measured
};

}  // namespace metasrv::loadgen
