#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>

#include "io/sim/sim_streams.h"

namespace metasrv::sim {

// Where operators reach the machine `id`.
[[nodiscard]] Endpoint AdminEndpointOf(NodeId id);

struct AdminReply {
  int status = 0;  // 0: the connection ended without a complete answer
  std::string body = {};
};

// The header line of an HTTP Basic login.
[[nodiscard]] std::string LoginHeader(const std::string& user, const std::string& password);

// The operator's HTTP client, and the connections with the admin ports.
class AdminClient {
 public:
  using Done = std::function<void(const AdminReply& reply)>;

  // `world` outlives this.
  explicit AdminClient(io::World& world);
  ~AdminClient();
  AdminClient(const AdminClient&) = delete;
  AdminClient& operator=(const AdminClient&) = delete;

  // Sends GET `target` with the writer's login on a new connection. `done` runs in an event of the harness. After
  // `timeout` the client resets the connection.
  void Get(
      NodeId machine, const std::string& target, Done done = [](const AdminReply&) {},
      Duration timeout = Duration::Seconds(10));
  // The same for any bytes. `done` gets all that has arrived when the connection ends; nothing after the timeout.
  void Send(NodeId machine, std::string bytes, std::function<void(const std::string& received)> done, Duration timeout);

  [[nodiscard]] io::SimStreams& streams() { return streams_; }

 private:
  class Request;

  io::World& world_;
  io::SimStreams streams_;
  std::map<std::uint64_t, std::unique_ptr<Request>> requests_;
  std::uint64_t last_request_ = 0;
};

}  // namespace metasrv::sim
