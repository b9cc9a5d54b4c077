// Invalid requests that reach a node only from a peer of another version, or through a bug in a higher layer.
#include <string>
#include <vector>

#include "sim/actors/faults/framework/fault.h"

namespace metasrv::sim {
namespace {

constexpr Property kInvalidIsRefused = {"an invalid request is refused",
                                        "A command that a replica could not apply or read never reaches the log.",
                                        "src/sm/validate.h"};

pb::ForwardRequest MakeInvalid(std::uint64_t which) {
  pb::ForwardRequest request;
  request.set_hops(1);
  if (which == 0) return request;
  pb::Command& command = *request.mutable_write();
  if (which == 1) command.mutable_upsert_kv()->set_key("without an operation");
  if (which == 2) command.mutable_add_node()->mutable_node()->set_port(65536);
  if (which == 3) command.mutable_set_feature()->set_feature("\xff");
  if (which == 4) {
    pb::Predicate* predicate = command.mutable_kv_transaction()->add_branches()->mutable_predicate();
    for (int level = 1; level < 99; ++level) predicate = predicate->mutable_any()->add_children();
  }
  return request;
}

class InvalidRequest final : public Fault {
 public:
  using Fault::Fault;
  void Strike() override {
    const NodeId node = tools_.DrawNode();
    if (!cluster_.Running(node)) return;
    tools_.Hit();
    const std::uint64_t which = tools_.Draw("which", 0, 6);
    if (which == 6) return CallWithGarbage(node);
    cluster_.machine(node).loop().Post([this, node, which] {
      cluster_.Forward(node, MakeInvalid(which), [this, node, which](const pb::ForwardReply& reply) {
        if (reply.error() == pb::FORWARD_REFUSED || !cluster_.Running(node) || cluster_.Stopping(node)) return;
        tools_.Broken(kInvalidIsRefused, "request " + std::to_string(which) + ": " + reply.ShortDebugString());
      });
    });
  }

 private:
  void CallWithGarbage(NodeId node) {
    const auto check = [this](io::CallEnd end, const std::string& bytes) {
      pb::ForwardReply reply;
      if (end != io::CallEnd::kAnswered || (reply.ParseFromString(bytes) && reply.error() != pb::FORWARD_OK)) return;
      tools_.Broken(kInvalidIsRefused, "a malformed call: " + reply.ShortDebugString());
    };
    cluster_.machine(node).loop().Post([this, node, check, to = cluster_.EndpointOf(tools_.DrawNode("to"))] {
      cluster_.transport(node).Call(to, "\xff", Duration::Seconds(1), check);
    });
  }
};

}  // namespace

extern const FaultKind k_invalid_request = {
    .name = "invalid_request",
    .group = FaultGroup::kOperators,
    .line = "a node gets a request that is malformed or empty, has no operation, is no UTF-8 or nests too deeply",
    .options = {EveryMs("invalid_request_every_ms", 50'000, 200, 2000)},
    .make = Make<InvalidRequest>,
};

}  // namespace metasrv::sim
