#pragma once

#include <sys/types.h>

#include <cstdint>
#include <string>
#include <vector>

#include "client.h"
#include "state.h"

namespace metasrv::bench {

struct PhaseOptions {
  ClientFactory (*clients)(Network& network, const std::string& address);
  std::string address;
  std::string phase;  // "quiet", or the name of a burst
  State state;
  std::uint64_t nodes;  // query nodes
  std::uint64_t rate;   // calls per second
  Duration warm_up;
  // A phase lasts `length`. It goes on until its first burst has ended, but no longer than `length_max`.
  Duration length;
  Duration length_max;
  std::vector<pid_t> pids;  // of the servers
};

}  // namespace metasrv::bench
