#pragma once

#include <functional>
#include <list>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <vector>

#include "io/sim/sim_machine.h"
#include "io/sim/trace_ring.h"
#include "server/server.h"
#include "sim/base/options.h"
#include "sim/base/probes.h"
#include "sim/base/verdict.h"
#include "sim/checkers/process/log_retention.h"
#include "sim/cluster/admin_client.h"
#include "sim/cluster/api_port.h"
#include "sim/cluster/archive_site.h"
#include "sim/cluster/process/server_options.h"
#include "sim/cluster/process/sim_platform.h"
#include "sim/cluster/restore.h"
#include "sim/model/fault_model.h"
#include "sim/storage/storage.h"

namespace metasrv::sim {

class Judges;
class NodeObserver;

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
// below names a machine. All calls come from events of the harness.
class Cluster : private io::NetworkObserver {
 public:
  // Everything borrowed outlives the cluster. `restored`: the disks that its machines start with, if not null.
  Cluster(io::World& world, const RunOptions& options, Histories& histories, Verdict& verdict, Probes& probes,
          const Restored* restored = nullptr);
  ~Cluster() override;
  Cluster(const Cluster&) = delete;
  Cluster& operator=(const Cluster&) = delete;

  // Before the first Start. Not owned.
  void SetSupervisor(Supervisor& supervisor) { supervisor_ = &supervisor; }
  // Likewise. Takes the place of the checkers of histories, which hold only within the fault model.
  void SetObserver(NodeObserver& observer) { observer_ = &observer; }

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
  // Told of every trace event, inside the node's step.
  void SetTraceListener(io::SimTrace::Observer listener) { on_trace_ = std::move(listener); }
  using DiskListener = std::function<void(NodeId id, DiskStep step)>;
  void SetDiskListener(DiskListener listener) { on_disk_step_ = std::move(listener); }
  using StepListener = std::function<void(NodeId id, server::Step step)>;
  void SetStepListener(StepListener listener) { on_step_ = std::move(listener); }

  using JobListener = std::function<Duration(NodeId id, server::Lane lane)>;  // as SimExecutor::OnJob
  void SetJobListener(JobListener listener) { on_job_ = std::move(listener); }

  // The next job of the apply thread takes so much longer.
  void DelayNextApply(NodeId id, Duration delay) { At(id).process.apply_delay = delay; }

  // --- Configurations, from the next start on ---
  void SetSecrecy(NodeId id, Secrecy secrecy) { At(id).secrecy = secrecy; }
  void RemoveLearnerKey(NodeId id) { former_learners_ = With(former_learners_, NodeOf(id)); }

  // The packets that the present process has sent while it led or had a fresh leader.
  [[nodiscard]] std::uint64_t SentWithLeader(NodeId id) const { return At(id).process.sent_with_leader; }
  // Returns how many bulk entries the running process has applied.
  [[nodiscard]] std::uint64_t BulkEntries(NodeId id) const { return At(id).process.bulk_entries; }

  // --- The file of `cluster_size_file`, which running nodes read too ---
  void DeclareSize(std::uint64_t size) { declared_size_ = size; }
  [[nodiscard]] std::uint64_t declared_size() const { return declared_size_; }

  // --- Directories. All but Copy, Delete and Rot require that the machine is down. ---
  // Puts an empty disk into the machine, and keeps the old one if it is sound.
  void WipeDisk(NodeId id);
  // Puts the disk that was taken out last back in. Requires: HasOldDisk(id).
  void ReturnOldDisk(NodeId id);
  [[nodiscard]] bool HasOldDisk(NodeId id) const { return At(id).old_disk.has_value(); }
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
  // All directories are lost, and the end of the archive has `records`. Before the first Start.
  void ExpectRestore(std::map<std::string, meta::SeqV> records) { archived_records_ = std::move(records); }
  // The empty directory has heard of a leader, but has got no entry. Before the first Start.
  void LeaveTerm(NodeId id, Term term);
  // Gives what is durable on `id` to a new machine at a new address, which is down. Returns that machine.
  NodeId Copy(NodeId id);
  // The machine is switched off for good, and leaves ids().
  void Delete(NodeId id);
  // Changes a record of the node's state behind its back; `which` picks it. False when there is none.
  bool Rot(NodeId id, std::uint64_t which);

  // --- What there is ---
  // The node ids, which also name the first machines.
  [[nodiscard]] const NodeSet& nodes() const { return nodes_; }
  // The machines in use. Copy and Delete change the set.
  [[nodiscard]] const NodeSet& ids() const { return ids_; }
  [[nodiscard]] std::size_t copy_count() const { return machines_.size() - nodes_.size(); }
  [[nodiscard]] NodeId NodeOf(NodeId id) const { return At(id).volume.directory.node; }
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
  // Some process has completed a start with this directory.
  [[nodiscard]] bool EverJoined(NodeId id) const { return At(id).volume.has_served; }
  // Null when it does not run.
  [[nodiscard]] node::Node* Find(NodeId id) { return At(id).process.node; }
  [[nodiscard]] std::uint32_t Incarnation(NodeId id) const { return world_.Incarnation(id); }
  // The number of entries that its state contains, as the rows say. Requires: Running(id).
  [[nodiscard]] LogIndex ReadableEnd(NodeId id) const;
  [[nodiscard]] io::SimMachine& machine(NodeId id) { return *At(id).hardware; }
  [[nodiscard]] Storage& storage(NodeId id) { return *At(id).storage; }
  [[nodiscard]] const Endpoint& EndpointOf(NodeId id) const { return At(id).hardware->endpoint(); }
  [[nodiscard]] Directory DirectoryOf(NodeId id) const;
  // For the fault model; without the removals, which the operator knows.
  [[nodiscard]] Situation SituationOf(const Branch& branch) const;
  // A directory of the node `node` has been copied.
  [[nodiscard]] bool WasCopied(NodeId node) const;
  // The directory was put back, or its node has been copied. So it may not be the node's latest state.
  [[nodiscard]] bool HasOtherDirectory(NodeId id) const { return At(id).volume.was_put_back || WasCopied(NodeOf(id)); }
  // The machine of the running leader with the highest term, in the main history.
  [[nodiscard]] std::optional<NodeId> Leader() const;
  [[nodiscard]] Histories& histories() const { return histories_; }
  // The checkers that see what the machine does.
  NodeObserver& ObserverOf(NodeId id);
  [[nodiscard]] io::SimNetwork& network() { return network_; }
  // Connections with the nodes' raft ports, when RunOptions::peer_streams is set.
  [[nodiscard]] PeerNetwork& peers() { return peers_; }
  // What the node sends with. Requires: Running(id).
  [[nodiscard]] io::Transport& transport(NodeId id) { return At(id).process.platform->transport(); }
  // Requires: Running(id).
  [[nodiscard]] const ClientPortObserver::Tally& CallsOf(NodeId id) const {
    return At(id).process.platform->client_port().tally();
  }
  // Of the present process: when it began by its own clock, and the numbers of its trace events.
  [[nodiscard]] Instant StartOf(NodeId id) const { return At(id).process.started_at; }
  using EventCounts = std::map<TraceKind, std::uint64_t>;
  [[nodiscard]] const EventCounts& EventsOf(NodeId id) const { return At(id).process.events; }
  [[nodiscard]] std::uint64_t CountOf(NodeId id, TraceKind kind) const {
    return EventsOf(id).contains(kind) ? EventsOf(id).at(kind) : 0;
  }
  // Requires: the machine has a process.
  [[nodiscard]] AuditCheck& AuditOf(NodeId id) { return *At(id).process.audit; }
  // Connections with the nodes' client ports.
  [[nodiscard]] io::SimStreams& streams() { return streams_; }
  [[nodiscard]] AdminClient& admin() { return admin_; }
  [[nodiscard]] ApiLedger& api_ledger() { return api_ledger_; }
  [[nodiscard]] ArchiveSite& archive() { return archive_; }
  // Requires: it runs, with an archive.
  [[nodiscard]] server::ArchiveReport ArchiveReportOf(NodeId id) { return At(id).process.server->archive().value(); }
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
    std::unique_ptr<AuditCheck> audit;
    std::unique_ptr<LogRetention> retention;
    std::unique_ptr<StopCheck> stop_check;
    std::unique_ptr<SimPlatform> platform;
    std::unique_ptr<server::Server> server;
    std::optional<server::Step> step;
    node::Node* node = nullptr;  // from its start on
    std::optional<node::Exit> failure;
    std::optional<ExitReason> replaces;  // stays if the replacement fails
    std::function<void()> after_stop;
    Instant started_at;
    Duration apply_delay;
    EventCounts events;
    bool is_ready = false;
    std::uint64_t sent_with_leader = 0;
    std::uint64_t bulk_entries = 0;
    bool asks_peers_first = false;  // before a bootstrap
    bool is_stopping = false;
  };
  // What the simulator knows of a directory besides its contents.
  struct Volume {
    Directory directory;  // without its health
    bool has_served = false;
    bool is_unrecorded_import = false;                // see Limit::kUnrecordedImport
    bool was_put_back = false;                        // and has not completed a start since
    std::optional<metasrv::Incarnation> inherited{};  // by a copy
    LogIndex forgotten_end{};                         // of its log before it was rolled back
    std::optional<LogIndex> frozen_end{};             // of the committed entries when it stopped following
  };
  struct OldDisk {
    Storage::Volume image;
    Volume volume;
    Endpoint address;
  };
  // Corrupt data that the node keeps.
  struct SetAside {
    Directory directory;
    bool is_replaced = false;  // a membership has counted the refilled directory
  };
  struct Machine {
    NodeId id;
    std::unique_ptr<io::SimMachine> hardware;
    std::unique_ptr<Storage> storage;
    Volume volume;
    Process process;
    std::optional<OldDisk> old_disk;
    std::optional<SetAside> set_aside;
    Instant down_since;
    std::vector<std::string> errors;
    Secrecy secrecy{};
    bool keep_down = false;
    bool is_neighbour = false;
  };

  [[nodiscard]] Machine& At(NodeId id) { return machines_.at(id); }
  [[nodiscard]] const Machine& At(NodeId id) const { return machines_.at(id); }
  // The checkers of the history that the directory is bound to now.
  Judges& JudgesOf(NodeId id);

  // cluster.cc
  Machine& AddMachine(NodeId id, NodeId node);

  // cluster_processes.cc
  void Launch(Machine& machine, node::NodeOptions options);
  void OnStep(Machine& machine, server::Step step);
  void OnTrace(Machine& machine, const TraceEvent& event);
  void OnStoresOpened(Machine& machine);
  void OnNodeStarted(Machine& machine);
  void OnStarted(Machine& machine);
  void OnFailure(Machine& machine, const node::Exit& exit);
  void CheckExitOf(const Machine& machine);
  void AwaitEnd(Machine& machine, int seconds_left);
  void EndProcess(Machine& machine);
  void TakeDown(Machine& machine);

  // cluster_directories.cc
  // Every node starts with the same entry, as after an import: all are members and no disk is recorded.
  void Import(Machine& machine);
  void Freeze(Volume& volume);
  void MoveTo(NodeId id, const Endpoint& address);
  // What the checkers and the fault model must know of a directory that is about to be emptied.
  void NoteEmptied(Machine& machine);
  void OnReplaced(Machine& machine, ExitReason reason);
  void OnSetAside(Machine& machine);
  void CheckSetAside(Machine& machine);
  void CheckRetention(Machine& machine, const TraceEvent& event);
  [[nodiscard]] bool IsEmpty(const Machine& machine) const;
  [[nodiscard]] DirectoryHealth HealthOf(const Machine& machine) const;

  // cluster_restores.cc
  void OnRestoredItself(Machine& machine);
  [[nodiscard]] bool ArchiveShowsOneVoter();
  // The durable log of `holder` has `node` as a voter, but not the record of its directory.
  [[nodiscard]] bool LacksRecord(NodeId holder, NodeId node) const;
  void CheckContact(const io::Packet& packet);
  // cluster_lineage.cc
  void OnLogIssued(Machine& machine, const io::LogBatch& batch);
  void NoteMembership(const Entry& entry);
  void OnBootstrap(const Machine& machine);
  void OnFork(const Machine& founder, const Entry& entry);
  void OnLeave(const io::Packet& packet) override;
  void OnArrive(const io::Packet& packet) override;
  void OnDisconnect(NodeId node, NodeId peer) override;

  io::World& world_;
  const RunOptions& options_;
  Histories& histories_;
  Verdict& verdict_;
  Probes& probes_;
  bool is_imported_;
  std::uint64_t declared_size_ = UINT64_MAX;
  server::IfEmpty if_empty_ = static_cast<server::IfEmpty>(options_.if_empty);
  std::optional<std::map<std::string, meta::SeqV>> archived_records_;  // until a node has restored them
  std::list<Restored> imports_;                                        // of this run
  std::set<const Branch*> called_;                                     // by a machine that is no neighbour
  Supervisor* supervisor_ = nullptr;
  NodeObserver* observer_ = nullptr;
  io::SimEngineImages engine_images_;
  io::SimNetwork network_;
  io::SimStreams streams_;
  AdminClient admin_;
  PeerNetwork peers_;
  ApiLedger api_ledger_;
  ArchiveSite archive_;
  io::SimTrace trace_;
  NodeSet nodes_;
  NodeSet ids_;
  std::map<NodeId, Machine> machines_;
  std::uint32_t move_count_ = 0;
  bool is_orchestrated_ = false;
  std::map<LogId, Membership> stored_memberships_;  // by any machine, without joint ones
  NodeSet former_learners_;
  Instant starts_held_until_;
  io::SimTrace::Observer on_trace_;
  DiskListener on_disk_step_;
  StepListener on_step_;
  JobListener on_job_;
};

// Where the machine `id` is reached at first.
[[nodiscard]] Endpoint FirstEndpointOf(NodeId id);

}  // namespace metasrv::sim
