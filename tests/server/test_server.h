#pragma once

#include <grpcpp/channel.h>

#include <functional>
#include <memory>
#include <set>
#include <string>

#include "server/server.h"

namespace metasrv::server {

struct TestReply {
  int status = 0;
  std::string body;
  std::string content_type;
};

// Runs a real Server for a test, with a temporary directory and ports on the loopback interface.
class TestServer {
 public:
  // kSingle bootstraps a one-node cluster. kAlone is an empty node that belongs to no cluster.
  enum class Kind { kSingle, kAlone };

  // Returns once the client port is open and, for kSingle, the start has completed.
  explicit TestServer(Kind kind, const std::function<void(ServerOptions&)>& adjust = {});
  ~TestServer();
  TestServer(const TestServer&) = delete;
  TestServer& operator=(const TestServer&) = delete;

  // Runs `task` on the event loop and waits for it.
  void WithNode(const std::function<void(node::Node&)>& task);
  pb::ForwardError Write(const pb::Command& command);
  [[nodiscard]] node::NodeStatus Status();
  // Writes a record past the state machine, and returns once the scrubber has quarantined the state. Requires: a short
  // `state_scrub_interval`.
  void CorruptState();

  [[nodiscard]] TestReply Get(const std::string& target);
  [[nodiscard]] std::shared_ptr<grpc::Channel> Connect(PortName port = PortName::kClient);
  // Returns the paths of the gRPC methods that `port` serves.
  [[nodiscard]] std::set<std::string> Calls(PortName port);

 private:
  class TestPlatform;

  const std::unique_ptr<TestPlatform> platform_;
  std::unique_ptr<Server> server_;
};

}  // namespace metasrv::server
