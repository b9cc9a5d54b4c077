#pragma once

#include <functional>
#include <optional>
#include <string>

#include "log.pb.h"
#include "sim/workload/api_clients.h"

namespace metasrv::sim {

// The client of drills, faults and disasters. Its requests carry no token, so the oracle does not follow them. It
// repeats a request only if the connection or the login fails, because a port may close an idle connection at any time.
class SimpleClient {
 public:
  // Everything borrowed outlives this.
  SimpleClient(io::World& world, const RunOptions& options, Cluster& cluster);

  void Write(NodeId node, const pb::Command& command, std::function<void(bool is_acknowledged)> done);
  // `done` gets whether the record exists, or nothing if the read fails.
  void Get(NodeId node, const std::string& key, std::function<void(std::optional<bool> exists)> done);
  // Opens a watch, which waits for a read of the whole state. `done` runs when the watch begins or is refused.
  void BeginWatch(NodeId node, std::function<void()> done);

 private:
  void Ask(NodeId node, ApiCall call, int tries_left, ApiClients::Answered done);

  Cluster& cluster_;
  ApiClients api_;
};

}  // namespace metasrv::sim
