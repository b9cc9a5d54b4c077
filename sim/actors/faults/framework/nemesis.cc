#include "sim/actors/faults/framework/nemesis.h"

#include <algorithm>

#include "peer.pb.h"
#include "sim/actors/faults/framework/manual_faults.h"

namespace metasrv::sim {

Nemesis::Nemesis(io::World& world, const RunOptions& options, Cluster& cluster, Checkers& checkers,
                 Operator& operator_in_charge, const Tolerance& tolerance, Workload& workload, Verdict& verdict,
                 Probes& probes)
    : world_(world), options_(options), cluster_(cluster) {
  const FaultContext context{world,     options,  cluster, checkers, operator_in_charge,
                             tolerance, workload, verdict, probes,   active_};
  for (const FaultKind* kind : options.faults.kinds()) {
    if (!options.faults.IsOn(*kind)) continue;
    if (kind->make == nullptr) {
      probes.Hit(kind->name);
      continue;
    }
    faults_.push_back({kind, kind->make(*kind, context)});
  }
  if (!options.orders.empty()) faults_.push_back({&kManualFaults, Make<ManualFaults>(kManualFaults, context)});
  cluster_.observers().Add(*this);
  cluster_.SetJobListener([this](NodeId node, server::Lane lane) { return OnJob(node, lane); });
}

// Nodes and disks outlive the faults, and have something to tell when they end.
Nemesis::~Nemesis() {
  cluster_.observers().Remove(*this);
  cluster_.SetJobListener(nullptr);
}

void Nemesis::Start() {
  active_ = true;
  std::string lasting;
  for (const FaultKind* kind : options_.faults.kinds()) {
    if (options_.faults.IsOn(*kind) && kind->make == nullptr) lasting.append(" ").append(kind->name);
  }
  world_.Note(lasting.empty() ? "the faults begin" : "the faults begin, with these all along:" + lasting);
  cluster_.network().SetFaults(options_.ToWorldFaults().network);
  for (const Running& running : faults_) running.fault->Start();
  const auto any = [this](bool FaultKind::*property) {
    return std::ranges::any_of(faults_, [property](const Running& running) { return running.kind->*property; });
  };
  follows_pieces_ = any(&FaultKind::sees_chunks);
  if (!follows_pieces_ && !any(&FaultKind::sees_messages)) return;
  cluster_.network().SetMangler([this](const io::Packet& packet, std::string& bytes) { OnPacket(packet, bytes); });
}

void Nemesis::EndAll() {
  active_ = false;
  world_.Note("the faults end");
  for (const Running& running : faults_) running.fault->End();
  cluster_.network().SetMangler(nullptr);
  cluster_.network().Heal();
  io::NetworkFaults calm;
  calm.delay_max = Duration::Millis(2);
  cluster_.network().SetFaults(calm);
  cluster_.streams().SetFaults({});
  for (const NodeId id : cluster_.ids()) {
    cluster_.machine(id).disk().ClearFaults();
    if (world_.Paused(id)) world_.Resume(id);
  }
}

void Nemesis::OnTrace(NodeId node, const TraceEvent& event) {
  if (!active_) return;
  for (const Running& running : faults_) running.fault->OnTrace(node, event);
}

void Nemesis::OnDiskStep(NodeId node, DiskStep step) {
  if (!active_) return;
  for (const Running& running : faults_) running.fault->OnDiskStep(node, step);
}

void Nemesis::OnStep(NodeId node, server::Step step) {
  if (!active_) return;
  for (const Running& running : faults_) running.fault->OnServerStep(node, step);
}

Duration Nemesis::OnJob(NodeId node, server::Lane lane) {
  Duration delay;
  if (!active_) return delay;
  for (const Running& running : faults_) delay = delay + running.fault->OnJob(node, lane);
  return delay;
}

void Nemesis::OnPacket(const io::Packet& packet, std::string& bytes) {
  const bool is_request = packet.kind == io::PacketKind::kRequest;
  for (const Running& running : faults_) {
    if (running.kind->sees_messages) is_request ? running.fault->OnRequest(packet) : running.fault->OnMessage(packet);
  }
  pb::PeerMessage message;
  if (is_request || !follows_pieces_ || !message.ParseFromString(bytes) || !message.has_snapshot_chunk()) return;
  for (const Running& running : faults_) {
    if (running.kind->sees_chunks) running.fault->OnSnapshotChunk(packet, bytes);
  }
}

}  // namespace metasrv::sim
