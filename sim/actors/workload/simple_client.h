#pragma once

#include <functional>
#include <optional>
#include <string>

#include "log.pb.h"
#include "sim/actors/workload/api_clients.h"

namespace metasrv::sim {

// The client that drills, faults and disasters use. Its requests carry no token, so the oracle does not track them. It
// retries a request only if the connection or the login fails, because a port may close an idle connection at any time.
class SimpleClient {
 public:
  // Everything borrowed outlives this.
  SimpleClient(io::World& world, const RunOptions& options, Cluster& cluster);

  void Write(NodeId node, const pb::Command& command, std::function<void(bool is_acknowledged)> done);
  // `done` receives whether the record exists, or nullopt if the read fails.
  void Get(NodeId node, const std::string& key, std::function<void(std::optional<bool> exists)> done);
  // Opens a watch, which waits for a read of the whole state. `done` runs when the watch begins or is refused.
  void BeginWatch(NodeId node, std::function<void()> done);

 private:
  void Ask(NodeId node, ApiCall call, int tries_left, ApiClients::Answered done);

  Cluster& cluster_;
  ApiClients api_;
};

}  // namespace metasrv::sim
