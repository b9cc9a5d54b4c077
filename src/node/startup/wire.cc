#include "node/startup/wire.h"

#include <cstdint>
#include <utility>

#include "node/describe.h"
#include "node/peers/addresses.h"
#include "node/wire.h"

namespace metasrv::node {
namespace {

using lifecycle::MemberStatus;
using lifecycle::Profile;

// A moved directory sends this as its former id. The leader tests only that the field is set.
constexpr std::uint64_t kAnyFormerId = UINT64_MAX;

pb::ProcessIdentity Encode(const Profile& profile) {
  pb::ProcessIdentity out;
  out.set_node_id(profile.node.value());
  out.set_incarnation(profile.directory.value());
  out.set_life(profile.instance_id);
  out.set_cluster_id(profile.cluster.value());
  out.set_standing(static_cast<std::uint32_t>(profile.status));
  *out.mutable_address() = ToProto(profile.address);
  if (profile.client_address) out.set_client_address(*profile.client_address);
  out.set_cluster_name(profile.cluster_name);
  out.set_leads(profile.leads);
  out.set_has_leader(profile.has_leader);
  out.set_term(profile.term.value());
  if (profile.last) *out.mutable_last() = ToProto(*profile.last);
  if (profile.committed) *out.mutable_committed() = ToProto(*profile.committed);
  if (profile.fork) *out.mutable_fork() = ToProto(*profile.fork);
  out.set_may_bootstrap(profile.may_bootstrap);
  out.set_keeps_data(profile.has_corrupt_copy);
  out.set_former(profile.former.value());
  out.set_pledge(profile.pledge.value());
  out.set_gathers(profile.collects_pledges);
  return out;
}

Profile DecodeIdentity(const pb::ProcessIdentity& in) {
  const bool is_known = in.standing() >= std::to_underlying(MemberStatus::kOutside) &&
                        in.standing() <= std::to_underlying(MemberStatus::kMoved) && in.incarnation() != 0;
  Profile profile{.node = NodeId(in.node_id()),
                  .directory = Incarnation(in.incarnation()),
                  .instance_id = in.life(),
                  .cluster = ClusterId(in.cluster_id()),
                  .status = is_known ? static_cast<MemberStatus>(in.standing()) : MemberStatus::kOutside,
                  .address = FromProto(in.address()),
                  .cluster_name = in.cluster_name(),
                  .leads = in.leads(),
                  .has_leader = in.has_leader(),
                  .term = Term(in.term()),
                  .may_bootstrap = in.may_bootstrap(),
                  .has_corrupt_copy = in.keeps_data(),
                  .former = Incarnation(in.former()),
                  .pledge = Incarnation(in.pledge()),
                  .collects_pledges = in.gathers()};
  if (in.has_client_address()) profile.client_address = in.client_address();
  if (in.has_last()) profile.last = FromProto(in.last());
  if (in.has_committed()) profile.committed = FromProto(in.committed());
  if (in.has_fork() && in.cluster_id() != 0) profile.fork = FromProto(in.fork());
  return profile;
}

std::expected<pb::ForwardReply, std::string> ReplyOf(const Endpoint& from, io::CallEnd end, const std::string& bytes) {
  const std::string no_answer = "no answer from " + ToString(from);
  if (end != io::CallEnd::kAnswered) return std::unexpected(bytes.empty() ? no_answer : no_answer + ": " + bytes);
  pb::ForwardReply reply;
  if (!reply.ParseFromString(bytes)) return std::unexpected(no_answer);
  return reply;
}

}  // namespace

pb::ForwardRequest EncodeProbeRequest(const lifecycle::ProbeRequest& question) {
  pb::ForwardRequest request;
  *request.mutable_identify()->mutable_asker() = Encode(question.asker);
  if (question.expected) request.mutable_identify()->set_expected_node(question.expected->value());
  return request;
}

lifecycle::ProbeRequest DecodeProbeRequest(const pb::IdentifyRequest& request) {
  return {DecodeIdentity(request.asker()),
          request.has_expected_node() ? std::optional(NodeId(request.expected_node())) : std::nullopt};
}

pb::ForwardReply EncodeProbeResponse(const lifecycle::ProbeResponse& answer) {
  pb::ForwardReply reply;
  *reply.mutable_process() = Encode(answer.profile);
  pb::SurveyAnswer& out = *reply.mutable_survey();
  out.set_claims(answer.claims);
  out.set_left_behind(answer.left_behind);
  out.set_has_no_vote(answer.has_no_vote);
  out.set_recorded(answer.recorded.value());
  out.set_has_purged_end(answer.has_purged_end);
  out.set_wall_ms(answer.wall.value());
  out.set_oldest_import_ms(answer.oldest_import.value());
  out.set_can_refill(answer.can_refill);
  if (answer.voter_address) *out.mutable_voter_address() = ToProto(*answer.voter_address);
  if (answer.holds_end) out.set_holds_end(answer.holds_end->value());
  for (const Endpoint& peer : answer.peers) *out.add_peers() = ToProto(peer);
  return reply;
}

std::expected<lifecycle::ProbeResponse, std::string> DecodeProbeResponse(const Endpoint& address, io::CallEnd end,
                                                                         const std::string& bytes) {
  const auto reply = ReplyOf(address, end, bytes);
  if (!reply) return std::unexpected(reply.error());
  if (reply->error() == pb::FORWARD_REFUSED || (reply->has_process() && reply->process().standing() == 0))
    return std::unexpected(DescribeOlderRelease("the node at " + ToString(address)));
  if (!reply->has_process()) return std::unexpected(reply->detail());
  const pb::SurveyAnswer& in = reply->survey();
  lifecycle::ProbeResponse answer{DecodeIdentity(reply->process()), in.claims(), in.left_behind(),
                                  Incarnation(in.recorded())};
  answer.has_no_vote = in.has_no_vote();
  answer.has_purged_end = in.has_purged_end();
  answer.wall = WallMillis(in.wall_ms());
  answer.oldest_import = WallMillis(in.oldest_import_ms());
  answer.can_refill = in.can_refill();
  if (in.has_voter_address()) answer.voter_address = FromProto(in.voter_address());
  if (in.has_holds_end()) answer.holds_end = LogIndex(in.holds_end());
  for (const pb::RaftAddress& peer : in.peers()) answer.peers.push_back(FromProto(peer));
  return answer;
}

pb::ForwardRequest EncodeJoin(const lifecycle::JoinRequest& request, const AdvertisedAddresses& published) {
  pb::ForwardRequest out;
  out.set_hops(1);
  out.set_registers(request.must_be_listed);
  pb::JoinRequest& join = *out.mutable_join();
  join.set_node_id(request.node.value());
  join.set_host(request.address.host);
  join.set_port(request.address.port);
  if (published.client_address) join.set_grpc_api_advertise_address(*published.client_address);
  if (published.tls_address) join.set_raft_tls_advertise_address(*published.tls_address);
  join.set_learner(request.learner);
  join.set_incarnation(request.directory.value());
  join.set_cluster_id(request.cluster.value());
  join.set_is_empty(request.is_empty);
  if (request.has_moved) join.set_former_incarnation(kAnyFormerId);
  join.set_owns_former_address(request.owns_former_address);
  if (request.last_removal) join.set_last_removal(request.last_removal->value());
  join.set_asks_last_removal(request.asks_last_removal);
  return out;
}

lifecycle::JoinRequest DecodeJoin(const pb::ForwardRequest& request) {
  const pb::JoinRequest& join = request.join();
  return {.node = NodeId(join.node_id()),
          .address = EndpointOf(join),
          .directory = Incarnation(join.incarnation()),
          .cluster = ClusterId(join.cluster_id()),
          .is_empty = join.is_empty() || join.cluster_id() == 0,
          .learner = join.learner(),
          .has_moved = join.former_incarnation() != 0,
          .owns_former_address = join.owns_former_address(),
          .must_be_listed = request.registers(),
          .last_removal = join.has_last_removal() ? std::optional(LogIndex(join.last_removal())) : std::nullopt,
          .asks_last_removal = join.asks_last_removal()};
}

lifecycle::JoinEnded DecodeJoinReply(const Endpoint& address, io::CallEnd end, const std::string& bytes) {
  using Result = lifecycle::JoinEnded::Result;
  const auto reply = ReplyOf(address, end, bytes);
  if (!reply) return {Result::kRetry, reply.error()};
  if (reply->has_last_removal()) return {.result = Result::kRetry, .last_removal = LogIndex(reply->last_removal())};
  switch (reply->error()) {
    case pb::FORWARD_OK: return {Result::kJoined};
    case pb::FORWARD_REFUSED: return {Result::kRefused, reply->detail()};
    case pb::FORWARD_COPY: return {Result::kCopy, reply->detail()};
    case pb::FORWARD_NOT_A_MEMBER: return {Result::kRemoved, reply->detail()};
    default: return {Result::kRetry, reply->detail()};
  }
}

pb::Command AddNode(NodeId id, const Endpoint& address, const AdvertisedAddresses& published, bool overriding) {
  pb::Command command;
  auto* add = command.mutable_add_node();
  add->set_node_id(id.value());
  add->set_overriding(overriding);
  auto* node = add->mutable_node();
  node->set_name(std::to_string(id.value()));
  node->set_addr(address.host);
  node->set_port(address.port);
  if (published.client_address) node->set_grpc_api_advertise_address(*published.client_address);
  if (published.tls_address) node->set_raft_tls_advertise_address(*published.tls_address);
  return command;
}

pb::Command RemoveNode(NodeId id) {
  pb::Command command;
  command.mutable_remove_node()->set_node_id(id.value());
  return command;
}

}  // namespace metasrv::node
