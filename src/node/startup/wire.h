#pragma once

#include <expected>
#include <optional>
#include <string>

#include "io/transport.h"
#include "node/lifecycle/input.h"
#include "node/lifecycle/join_plan.h"
#include "peer.pb.h"

// The lifecycle's requests and replies <-> their protobuf forms.
namespace metasrv::node {

// The addresses that a node's record has beside its raft address.
struct Published {
  std::optional<std::string> client_address = {};
  std::optional<std::string> tls_address = {};
};

[[nodiscard]] pb::ForwardRequest EncodeQuestion(const lifecycle::Question& question);
[[nodiscard]] lifecycle::Question DecodeQuestion(const pb::IdentifyRequest& request);

[[nodiscard]] pb::ForwardReply EncodeAnswer(const lifecycle::Answer& answer);
// The result of a call to `address`. Errors: why there is no answer, for the operator.
[[nodiscard]] std::expected<lifecycle::Answer, std::string> DecodeAnswer(const Endpoint& address, io::CallEnd end,
                                                                         const std::string& bytes);

[[nodiscard]] pb::ForwardRequest EncodeJoin(const lifecycle::JoinRequest& request, const Published& published);
// Requires: request.has_join().
[[nodiscard]] lifecycle::JoinRequest DecodeJoin(const pb::ForwardRequest& request);
[[nodiscard]] lifecycle::JoinEnded DecodeJoinReply(const Endpoint& address, io::CallEnd end, const std::string& bytes);

// The command that records a node's addresses in the node table.
[[nodiscard]] pb::Command AddNode(NodeId id, const Endpoint& address, const Published& published, bool overriding);
[[nodiscard]] pb::Command RemoveNode(NodeId id);

}  // namespace metasrv::node
