#pragma once

#include <grpcpp/channel.h>

#include <cstdint>
#include <map>
#include <memory>

#include "call.h"
#include "orders.pb.h"

namespace conformance {

// Executes the tests' control requests (`Order`), and owns the channels and calls that they refer to. Only the thread
// that calls Execute destroys them, because gRPC cannot close its last channel from one of its own threads.
class Client {
 public:
  explicit Client(Listener& listener) : listener_(listener) {}

  void Execute(const Order& order);

 private:
  Listener& listener_;
  std::map<std::uint32_t, std::shared_ptr<grpc::Channel>> channels_;
  std::map<std::uint32_t, std::unique_ptr<Call>> calls_;
};

}  // namespace conformance
