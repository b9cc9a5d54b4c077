// Checks that a node speaks only under a cluster id that it has stored, and only answers nodes with the same id.
#include <algorithm>
#include <map>
#include <set>
#include <string>
#include <utility>

#include "sim/checkers/process/process_checkers.h"

namespace metasrv::sim {
namespace {

constexpr Property kBoundBeforeRaft = {
    "a directory belongs to one cluster before it speaks",
    "Every Raft message, forwarded write and acknowledged write has a cluster id that its directory has stored. A node "
    "answers only messages with that id.",
    "docs/decisions/0056"};

bool IsAnswer(const pb::PeerMessage& message) {
  return message.has_vote_response() || message.has_append_response() || message.has_read_index_response() ||
         message.has_snapshot_ack() || message.has_history_query() || message.has_history_answer();
}

class BindingChecker final : public ProcessChecker {
 public:
  using ProcessChecker::ProcessChecker;

  void OnLaunched(NodeId machine, const node::NodeOptions& /*options*/) override { heard_.erase(machine); }

  void OnPacketArrived(const io::Packet& packet) override { heard_[packet.to].insert(packet.from); }

  void OnMessageSent(const io::Packet& packet, const pb::PeerMessage& message) override {
    const ClusterId cluster(message.cluster_id());
    if (identities_[packet.from].emplace(message.from(), cluster).second) CheckStored(packet.from, cluster);
    const auto has_asked = [&](NodeId machine) {
      return identities_[machine].contains({NodeId(message.to()), cluster});
    };
    if (IsAnswer(message) && std::ranges::none_of(heard_[packet.from], has_asked))
      verdict_.Broken(kBoundBeforeRaft, Name(packet.from) + " answers " + Name(packet.to) + " of another cluster");
  }

  void OnPacketSent(const io::Packet& packet) override {
    pb::ForwardRequest request;
    if (packet.kind != io::PacketKind::kRequest || !request.ParseFromString(std::string(packet.bytes))) return;
    if (request.has_write()) CheckStored(packet.from, ClusterId(request.cluster_id()));
  }

  void OnWriteEnded(NodeId machine, const EndedWrite& write) override {
    if (write.outcome.ok() && cluster_.Running(machine)) CheckStored(machine, cluster_.Find(machine)->cluster());
  }

 private:
  // The id of a directory with entries may be in any of them, so only an empty one is compared with its record.
  void CheckStored(NodeId machine, ClusterId cluster) {
    const auto& record = cluster_.storage(machine).DurableLog().record;
    const bool is_recorded = record && (record->bound == cluster || record->follows == cluster);
    if (cluster == ClusterId() || (!is_recorded && cluster_.storage(machine).IsEmpty()))
      verdict_.Broken(kBoundBeforeRaft, Name(machine) + " acts for cluster " + std::to_string(cluster.value()));
  }

  std::map<NodeId, std::set<NodeId>> heard_;  // By machine: those from which its process has had a packet.
  std::map<NodeId, std::set<std::pair<NodeId, ClusterId>>> identities_;  // By machine: all that it has spoken under.
};

}  // namespace

std::unique_ptr<ProcessChecker> MakeBindingChecker(const ProcessChecker::Context& context) {
  return std::make_unique<BindingChecker>(context);
}

}  // namespace metasrv::sim
