#pragma once

#include <grpcpp/grpcpp.h>

#include <memory>
#include <string>

#include "server/api/meta_api.h"
#include "server/api/raft_api.h"
#include "tests/server/test_node.h"
#include "tests/support/loopback_port.h"

namespace metasrv::server {

// The services of a node on a port of the loopback interface, for gRPC's own client.
class TestPort {
 public:
  // `node` outlives the port.
  explicit TestPort(TestNode& node, const ClientLimits& limits = {})
      : node_(node), meta_api_(node.api(), limits), raft_api_(node.api(), {}) {
    meta_api_.AddTo(methods_);
    node.api().gate.Guard(access::Port::kClient, methods_);
    raft_api_.AddTo(methods_);
    node.RunOnLoop([this] { port_ = std::make_unique<test::LoopbackPort>(node_.sockets(), methods_); });
  }
  ~TestPort() {
    node_.RunOnLoop([this] { port_.reset(); });
  }
  TestPort(const TestPort&) = delete;
  TestPort& operator=(const TestPort&) = delete;

  // The receive window is fixed. By default gRPC widens it with the measured round-trip time, so that a slow machine
  // would decide how much a client takes in without reading.
  [[nodiscard]] std::shared_ptr<grpc::Channel> Connect() const {
    grpc::ChannelArguments arguments;
    arguments.SetInt(GRPC_ARG_HTTP2_BDP_PROBE, 0);
    return grpc::CreateCustomChannel(ToString(port_->endpoint()), grpc::InsecureChannelCredentials(), arguments);
  }

 private:
  TestNode& node_;
  MetaApi meta_api_;
  RaftApi raft_api_;
  net::Methods methods_;
  std::unique_ptr<test::LoopbackPort> port_;
};

}  // namespace metasrv::server
