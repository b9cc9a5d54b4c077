#pragma once

#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <span>
#include <vector>

#include "io/sim/sim_machine.h"
#include "io/sim/trace_ring.h"
#include "server/server.h"
#include "sim/base/observer_list.h"
#include "sim/base/options.h"
#include "sim/base/probes.h"
#include "sim/base/verdict.h"
#include "sim/cluster/admin_client.h"
#include "sim/cluster/api_port.h"
#include "sim/cluster/archive_site.h"
#include "sim/cluster/observer.h"
#include "sim/cluster/process/server_options.h"
#include "sim/cluster/process/sim_platform.h"
#include "sim/cluster/restore.h"
#include "sim/storage/storage.h"

namespace metasrv::sim {

// The remedy of a wait, an exit or a finding.
struct Advice {
  NodeId node;  // that it is about
  Remedy remedy;

  friend bool operator==(const Advice&, const Advice&) = default;
};

// Configures processes and reacts to their exits.
class Supervisor {
 public:
  virtual ~Supervisor() = default;
  // `machine` is about to be powered on. Returns the configuration of its process.
  virtual node::NodeOptions Configure(NodeId machine) = 0;
  // The process on `machine` has exited by itself.
  virtual void OnExit(NodeId machine, const node::Exit& exit) = 0;
};

// The machines of one run. Each has an address, a data directory, and at most one process with production's Server. The
// first machine of a node has that node's id, and a copy of its directory gets a machine of its own. A `NodeId id`
// below names a machine. All calls come from events of the harness. The cluster checks nothing: it reports what happens
// to its observers.
class Cluster : private io::NetworkObserver {
 public:
  // Everything borrowed outlives the cluster. All machines are down and empty.
  Cluster(io::World& world, const RunOptions& options, Verdict& verdict, Probes& probes);
  ~Cluster() override = default;
  Cluster(const Cluster&) = delete;
  Cluster& operator=(const Cluster&) = delete;

  // Before the first Start. Not owned.
  void SetSupervisor(Supervisor& supervisor) { supervisor_ = &supervisor; }
  [[nodiscard]] ObserverList<ClusterObserver>& observers() { return observers_; }
  // Removes all observers, and destroys all processes. Must be the last call.
  void Dismantle();

  // --- Processes ---
  // Powers the machine on and starts a server. Nothing when it has a process, or is to stay down.
  void Start(NodeId id);
  // Cuts the power at once: what was not durable is lost. Nothing without a process.
  void Crash(NodeId id);
  // Kills the process at once; what it issued still reaches the disk. Nothing without a process.
  void Kill(NodeId id);
  // Sends SIGTERM. `then` runs when the process has ended; not when it is killed or fails first.
  void StopGracefully(NodeId id, std::function<void()> then);
  // From now on the node stays down once it is down.
  void KeepDown(NodeId id) { At(id).keep_down = true; }
  // Later processes have a declared size and time to wait with a stop, as under the chart.
  void Orchestrate() { is_orchestrated_ = true; }
  // Puts all starts off until then.
  void HoldStartsUntil(Instant end) { starts_held_until_ = end; }

  using JobListener = std::function<Duration(NodeId id, server::Lane lane)>;  // as SimExecutor::OnJob
  void SetJobListener(JobListener listener) { on_job_ = std::move(listener); }

  // The next job of the apply thread takes so much longer.
  void DelayNextApply(NodeId id, Duration delay) { At(id).process.apply_delay = delay; }

  // Each upload of the present process takes so much longer.
  void SlowUploads(NodeId id, Duration delay) { At(id).process.upload_delay = delay; }

  // Gives the node `request` at once, as its raft port would. Requires: Running(id).
  void Forward(NodeId id, pb::ForwardRequest request, std::function<void(const pb::ForwardReply&)> done);

  // --- Configurations, from the next start on ---
  void SetSecrecy(NodeId id, Secrecy secrecy) { At(id).secrecy = secrecy; }
  void RemoveLearnerKey(NodeId id) { former_learners_ = With(former_learners_, NodeOf(id)); }

  // Returns how many bulk entries the running process has applied.
  [[nodiscard]] std::uint64_t BulkEntries(NodeId id) const { return At(id).process.bulk_entries; }

  // --- The file of `cluster_size_file`, which running nodes read too ---
  void DeclareSize(std::uint64_t size);
  [[nodiscard]] std::uint64_t declared_size() const { return declared_size_; }

  // --- Directories. All but Copy, Delete and CorruptRecord require that the machine is down. ---
  // Gives all machines their first disks: those of `restored`, or a log that lists all nodes as members, as after an
  // import. Before the first Start.
  void Import(const Restored& restored);
  void ImportMembers();
  // Puts an empty disk into the machine, and keeps the old one.
  void WipeDisk(NodeId id);
  // Puts the disk that was taken out last back in. Requires: the machine has had one.
  void ReturnOldDisk(NodeId id);
  // The disk is as it was when `image` was taken of it.
  void PutBack(NodeId id, const Storage::Volume& image);
  // The directory gets a new address.
  void Move(NodeId id);
  // Each of the directories gets the address of the next one.
  void RotateAddresses(const NodeSet& ids);
  // An empty machine for `node` of an unrelated cluster: the one of `beside`, or a new one. It is down.
  NodeId AddNeighbour(NodeId node, std::optional<NodeId> beside);
  // The machines of a new cluster of `nodes` that is made of a backup, beside the original. They are down.
  NodeSet AddRestoredCluster(const std::vector<std::string>& backup, const NodeSet& nodes);
  // The directory is replaced by a plain import of an export of its node.
  void ImportOwnExport(NodeId id, const std::vector<std::string>& backup);
  // The directory is replaced by the import `image`, on a disk that has only the files of `kept`.
  void ImportSalvaged(NodeId id, const DiskImage& image, const Storage::Volume& kept);
  // The empty directory has heard of a leader, but has got no entry. Before the first Start.
  void LeaveTerm(NodeId id, Term term);
  // Gives what is durable on `id` to a new machine at a new address, which is down. Returns that machine.
  NodeId Copy(NodeId id);
  // The machine is switched off for good, and leaves ids().
  void Delete(NodeId id);
  // Changes a record of the node's state behind its back; `which` picks it. False when there is none.
  bool CorruptRecord(NodeId id, std::uint64_t which);

  // --- What there is ---
  // The node ids, which also name the first machines.
  [[nodiscard]] const NodeSet& nodes() const { return nodes_; }
  // The machines in use. Copy and Delete change the set.
  [[nodiscard]] const NodeSet& ids() const { return ids_; }
  // Returns the machines in use, and those that were deleted at most `span` ago.
  [[nodiscard]] NodeSet UsedWithin(Duration span) const;
  [[nodiscard]] std::size_t copy_count() const { return machines_.size() - nodes_.size(); }
  [[nodiscard]] NodeId NodeOf(NodeId id) const { return At(id).node; }
  [[nodiscard]] bool LearnsOnly(NodeId id) const;
  [[nodiscard]] bool IsNeighbour(NodeId id) const { return At(id).is_neighbour; }
  // The process has started its node. A failed or stopped node counts until the process ends.
  [[nodiscard]] bool Running(NodeId id) const { return At(id).process.node != nullptr; }
  // None: the machine has no process.
  [[nodiscard]] std::optional<server::Step> StepOf(NodeId id) const { return At(id).process.step; }
  // The process has completed its start.
  [[nodiscard]] bool Ready(NodeId id) const { return At(id).process.is_ready; }
  // It has got a signal, or has failed.
  [[nodiscard]] bool Stopping(NodeId id) const { return At(id).process.is_stopping; }
  // The errors with which its processes have exited.
  [[nodiscard]] const std::vector<std::string>& ErrorsOf(NodeId id) const { return At(id).errors; }
  // What its wait and its findings tell the operator. Requires: Running(id).
  [[nodiscard]] std::vector<Advice> AdviceOf(NodeId id) const;
  // Returns the findings of its last poll. Requires: Running(id).
  [[nodiscard]] std::vector<server::Finding> FindingsOf(NodeId id) const { return At(id).process.server->findings(); }
  // Null when it does not run.
  [[nodiscard]] node::Node* Find(NodeId id) { return At(id).process.node; }
  [[nodiscard]] std::uint32_t Incarnation(NodeId id) const { return world_.Incarnation(id); }
  // The number of entries that its state contains, as the rows say. Requires: Running(id).
  [[nodiscard]] LogIndex ReadableEnd(NodeId id) const;
  [[nodiscard]] io::SimMachine& machine(NodeId id) { return *At(id).hardware; }
  [[nodiscard]] Storage& storage(NodeId id) { return *At(id).storage; }
  [[nodiscard]] const Endpoint& EndpointOf(NodeId id) const { return At(id).hardware->endpoint(); }
  // A directory of the node `node` has been copied.
  [[nodiscard]] bool WasCopied(NodeId node) const;
  [[nodiscard]] io::SimNetwork& network() { return network_; }
  // Connections with the nodes' raft ports, when RunOptions::peer_streams is set.
  [[nodiscard]] PeerNetwork& peers() { return peers_; }
  // What the node sends with. Requires: Running(id).
  [[nodiscard]] io::Transport& transport(NodeId id) { return At(id).process.platform->transport(); }
  // Requires: Running(id).
  [[nodiscard]] const ClientPortTap::Tally& CallsOf(NodeId id) const {
    return At(id).process.platform->client_port().tally();
  }
  // Returns the slow jobs of the present process's thread that feeds watches.
  [[nodiscard]] std::span<const io::SimExecutor::SlowJob> SlowFeedJobsOf(NodeId id) const {
    return Running(id) ? At(id).process.platform->SlowJobsOf(server::Lane::kBackground)
                       : std::span<const io::SimExecutor::SlowJob>();
  }
  // Of the present process: when it began by its own clock, and the numbers of its trace events.
  [[nodiscard]] Instant StartOf(NodeId id) const { return At(id).process.started_at; }
  using EventCounts = std::map<TraceKind, std::uint64_t>;
  [[nodiscard]] const EventCounts& EventsOf(NodeId id) const { return At(id).process.events; }
  [[nodiscard]] std::uint64_t CountOf(NodeId id, TraceKind kind) const {
    return EventsOf(id).contains(kind) ? EventsOf(id).at(kind) : 0;
  }
  // Connections with the nodes' client ports.
  [[nodiscard]] io::SimStreams& streams() { return streams_; }
  [[nodiscard]] AdminClient& admin() { return admin_; }
  // Returns a unique operation number for a call that the oracle does not track.
  [[nodiscard]] std::uint64_t NewOperation() { return ++last_operation_; }
  [[nodiscard]] ArchiveSite& archive() { return archive_; }
  // Returns nullopt if the server has no archive at present. Requires: the machine has a process.
  [[nodiscard]] std::optional<server::ArchiveReport> FindArchiveReport(NodeId id) {
    return At(id).process.server->archive();
  }
  // Requires: it runs, with an archive.
  [[nodiscard]] server::ArchiveReport ArchiveReportOf(NodeId id) { return FindArchiveReport(id).value(); }
  [[nodiscard]] archive::ArchiveStatus ArchiveStatusOf(NodeId id) { return ArchiveReportOf(id).status; }

 private:
  // Names the machine in the story, not the node.
  class Trace final : public TraceSink {
   public:
    Trace(io::SimTrace& story, NodeId machine) : story_(story), machine_(machine) {}
    void Emit(NodeId /*node*/, const TraceEvent& event) override { story_.Emit(machine_, event); }

   private:
    io::SimTrace& story_;
    NodeId machine_;
  };
  struct Process {
    std::unique_ptr<Trace> trace;
    std::unique_ptr<SimPlatform> platform;
    std::unique_ptr<server::Server> server;
    std::optional<server::Step> step;
    node::Node* node = nullptr;  // from its start on
    std::optional<node::Exit> failure;
    std::optional<ExitReason> replaces;  // stays if the replacement fails
    std::function<void()> after_stop;
    Instant started_at;
    Duration apply_delay;
    Duration upload_delay;
    EventCounts events;
    bool is_ready = false;
    std::uint64_t bulk_entries = 0;
    bool is_stopping = false;
  };
  struct OldDisk {
    Storage::Volume image;
    Endpoint address;
  };
  struct Machine {
    NodeId id;
    NodeId node;
    std::unique_ptr<io::SimMachine> hardware;
    std::unique_ptr<Storage> storage;
    Process process;
    std::optional<OldDisk> old_disk;
    Instant down_since;
    std::vector<std::string> errors;
    Secrecy secrecy{};
    bool keep_down = false;
    bool is_neighbour = false;
  };

  [[nodiscard]] Machine& At(NodeId id) { return machines_.at(id); }
  [[nodiscard]] const Machine& At(NodeId id) const { return machines_.at(id); }

  // cluster.cc
  Machine& AddMachine(NodeId id, NodeId node);
  OnControlAnswer AnnounceControl(NodeId id, const ControlRequest& request);
  void OnLeave(const io::Packet& packet) override;
  void OnArrive(const io::Packet& packet) override;
  void OnDisconnect(NodeId node, NodeId peer) override;

  // cluster_processes.cc
  void Launch(Machine& machine, node::NodeOptions options);
  void OnStep(Machine& machine, server::Step step);
  void OnTrace(Machine& machine, const TraceEvent& event);
  void OnStoresOpened(Machine& machine);
  void OnNodeStarted(Machine& machine);
  void OnFailure(Machine& machine, const node::Exit& exit);
  void EndProcess(Machine& machine);
  void TakeDown(Machine& machine);

  // cluster_directories.cc
  void MoveTo(NodeId id, const Endpoint& address);
  void OnEmptied(Machine& machine, Emptying how);
  void OnReplaced(Machine& machine, ExitReason reason);

  io::World& world_;
  const RunOptions& options_;
  Verdict& verdict_;
  Probes& probes_;
  std::uint64_t declared_size_ = UINT64_MAX;
  server::IfEmpty if_empty_ = static_cast<server::IfEmpty>(options_.if_empty);
  Supervisor* supervisor_ = nullptr;
  ObserverList<ClusterObserver> observers_;
  io::SimEngineImages engine_images_;
  io::SimNetwork network_;
  io::SimStreams streams_;
  AdminClient admin_;
  PeerNetwork peers_;
  ArchiveSite archive_;
  io::SimTrace trace_;
  NodeSet nodes_;
  NodeSet ids_;
  std::map<NodeId, Machine> machines_;
  std::uint32_t move_count_ = 0;
  bool is_orchestrated_ = false;
  NodeSet former_learners_;
  Instant starts_held_until_;
  std::uint64_t last_operation_ = std::uint64_t{1} << 32U;  // above the oracle's tokens
  pb::PeerMessage message_;                                 // reused for parsing
  JobListener on_job_;
};

// Where the machine `id` is reached at first.
[[nodiscard]] Endpoint FirstEndpointOf(NodeId id);

}  // namespace metasrv::sim
