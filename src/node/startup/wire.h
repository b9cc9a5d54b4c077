#pragma once

#include <expected>
#include <optional>
#include <string>

#include "io/transport.h"
#include "lifecycle/base/input.h"
#include "lifecycle/base/join_plan.h"
#include "peer.pb.h"

// Converts the Lifecycle's requests and replies to and from protobuf.
namespace metasrv::node {

// The addresses in a node's record in the node table, apart from its Raft address.
struct AdvertisedAddresses {
  std::optional<std::string> client_address = {};
  std::optional<std::string> tls_address = {};
};

[[nodiscard]] pb::ForwardRequest EncodeProbeRequest(const lifecycle::ProbeRequest& question);
[[nodiscard]] lifecycle::ProbeRequest DecodeProbeRequest(const pb::IdentifyRequest& request);

[[nodiscard]] pb::ForwardReply EncodeProbeResponse(const lifecycle::ProbeResponse& answer);
// Decodes the result of a probe of `address`. Errors: why there is no response, as a text for the operator.
[[nodiscard]] std::expected<lifecycle::ProbeResponse, std::string> DecodeProbeResponse(const Endpoint& address,
                                                                                       io::CallEnd end,
                                                                                       const std::string& bytes);

[[nodiscard]] pb::ForwardRequest EncodeJoin(const lifecycle::JoinRequest& request,
                                            const AdvertisedAddresses& published);
// Requires: request.has_join().
[[nodiscard]] lifecycle::JoinRequest DecodeJoin(const pb::ForwardRequest& request);
[[nodiscard]] lifecycle::JoinEnded DecodeJoinReply(const Endpoint& address, io::CallEnd end, const std::string& bytes);

// Returns the command that records a node's addresses in the node table.
[[nodiscard]] pb::Command AddNode(NodeId id, const Endpoint& address, const AdvertisedAddresses& published,
                                  bool overriding);
[[nodiscard]] pb::Command RemoveNode(NodeId id);

}  // namespace metasrv::node
