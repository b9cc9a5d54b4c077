#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>

#include "io/sim/sim_streams.h"
#include "sim/cluster/control.h"

namespace metasrv::sim {

// Returns the address of the admin port of the machine `id`.
[[nodiscard]] Endpoint AdminEndpointOf(NodeId id);

struct AdminReply {
  int status = 0;  // the HTTP status, or 0 if the connection ended without a complete response
  std::string body = {};
};

// The header line of an HTTP Basic login.
[[nodiscard]] std::string LoginHeader(const std::string& user, const std::string& password);

// The HTTP client of the simulated operator. It also owns the simulated connections to the admin ports.
class AdminClient {
 public:
  using Done = std::function<void(const AdminReply& reply)>;
  using OnControl = std::function<OnControlAnswer(NodeId machine, const ControlRequest& request)>;

  // `world` outlives this. Get calls `on_control` before it sends a request that changes the cluster.
  AdminClient(io::World& world, OnControl on_control);
  ~AdminClient();
  AdminClient(const AdminClient&) = delete;
  AdminClient& operator=(const AdminClient&) = delete;

  // Sends GET `target` with the writer's login on a new connection. `done` runs in an event of the harness. After
  // `timeout` the client resets the connection.
  void Get(
      NodeId machine, const std::string& target, Done done = [](const AdminReply&) {},
      Duration timeout = Duration::Seconds(10));
  // Like Get, but sends raw `bytes`. When the connection ends, `done` gets everything that was received. After a
  // timeout it gets an empty string.
  void Send(NodeId machine, std::string bytes, std::function<void(const std::string& received)> done, Duration timeout);

  [[nodiscard]] io::SimStreams& streams() { return streams_; }

 private:
  class Request;

  io::World& world_;
  const OnControl on_control_;
  io::SimStreams streams_;
  std::map<std::uint64_t, std::unique_ptr<Request>> requests_;
  std::uint64_t last_request_ = 0;
};

}  // namespace metasrv::sim
