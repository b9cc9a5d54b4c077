#pragma once

#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "node/addresses.h"
#include "node/compaction.h"
#include "node/context.h"
#include "node/disk_watch.h"
#include "node/forward.h"
#include "node/hand_over.h"
#include "node/identity_guard.h"
#include "node/members.h"
#include "node/operator_calls.h"
#include "node/outbox.h"
#include "node/proposals.h"
#include "node/pump.h"
#include "node/quarantine.h"
#include "node/reads.h"
#include "node/recovery.h"
#include "node/replication_times.h"
#include "node/scrubber.h"
#include "node/snapshot_receiver.h"
#include "node/snapshot_sender.h"
#include "node/space.h"
#include "node/startup/startup.h"
#include "node/state_audit.h"
#include "node/watchers.h"
#include "node/wire.h"

namespace metasrv::node {

// What Create found on the disk.
struct Findings {
  NodeId id;  // the stored one wins over the configured one
  Addresses addresses;
  RecoveredDisk disk;
  StoredFacts stored;
  std::vector<io::LogBatch> first_writes;
  lifecycle::Directory directory;
};

// The parts of a node, wired: events of the driver and of the transport go to the part that is responsible.
class Node::Impl final : public DriverListener {
 public:
  Impl(NodeOptions options, const Environment& environment, Findings findings);

  void Start();
  void Stop(const Exit& exit);

  void Write(pb::Command command, Forwarder::Reach reach, std::function<void(Outcome)> done);
  void Read(std::move_only_function<void(ReadResult)> done) { reads_.Add(std::move(done)); }
  void Forward(pb::ForwardRequest request, std::function<void(pb::ForwardReply)> done);
  void JoinAndRegister(std::function<void(const std::string&)> progress,
                       std::function<void(std::expected<void, Exit>)> done);
  void AfterBootstrap(std::function<void()> done) { startup_.AfterBootstrap(std::move(done)); }
  [[nodiscard]] std::expected<void, std::string> ConfirmMove() { return startup_.ConfirmMove(); }
  void TriggerSnapshot();
  [[nodiscard]] TransferReply TransferLeadership(std::optional<NodeId> to) { return hand_over_.Trigger(to); }
  void PrepareStop(std::function<void()> done);
  void ForceSingleVoter(std::function<void(std::expected<void, std::string>)> done);
  void SetChangeHook(ChangeHook hook) { change_hook_ = std::move(hook); }
  void SetInstallHook(InstallHook hook) { install_hook_ = std::move(hook); }

  [[nodiscard]] Watchers& watchers() { return watchers_; }
  [[nodiscard]] const OperatorCalls& operator_calls() const { return operator_calls_; }
  [[nodiscard]] NodeStatus status() const;
  [[nodiscard]] const Addresses& addresses() const { return addresses_; }
  [[nodiscard]] NodeSet UpstreamMembers() const;
  [[nodiscard]] ExportSource Export() const;
  void HoldLog(LogIndex first) { compaction_.HoldForArchive(first); }
  [[nodiscard]] std::shared_ptr<const sm::Snapshot> LocalState() const {
    return context_.env.state_store.NewSnapshot();
  }
  [[nodiscard]] RaftDriver& driver() { return driver_; }
  [[nodiscard]] const RaftDriver& driver() const { return driver_; }
  [[nodiscard]] NodeId id() const { return context_.id(); }
  [[nodiscard]] ClusterId cluster() const { return context_.cluster; }

 private:
  // DriverListener
  void OnTrace(const TraceEvent& event) override;
  void OnProposed(const Proposed& proposed) override { proposals_.OnProposed(proposed); }
  void OnSend(NodeId to, const Message& message) override { outbox_.Add(to, message); }
  [[nodiscard]] bool IsAwaited(const LogId& entry) const override { return proposals_.IsAwaited(entry); }
  void OnApplied(const Entry& entry, sm::Applied& applied) override;
  void OnBatchApplied() override;
  void OnReadReady(const ReadReady& read) override { reads_.OnReadReady(read); }
  void OnMembershipDone(const MembershipDone& done) override { members_.OnMembershipDone(done); }
  void OnTransferDone(const TransferDone& done) override { hand_over_.OnTransferDone(done); }
  void OnLogWrite() override { disk_watch_.OnIssued(); }
  void OnLogWritten() override { disk_watch_.OnDone(); }
  void OnCancelSnapshot(NodeId to) override { sender_.Cancel(to); }
  void OnSendSnapshot(const SendSnapshot& send) override { sender_.Start(send); }
  void OnInstallSnapshot(const SnapshotMeta& meta) override { receiver_.Install(meta); }
  [[nodiscard]] SpaceLevel CheckSpace() override { return space_.Check(); }
  void OnQuiet() override;
  void OnFatal(const Exit& exit) override;

  // The transport
  void ListenToPeers();
  void OnMessage(std::string_view bytes);
  // Whether consensus and the other parts may see the message.
  [[nodiscard]] bool Admit(const Decoded& message);
  void OnDisconnect(const Endpoint& peer);
  void OnCall(const std::string& bytes, io::Transport::Responder respond);
  void SendBytes(NodeId to, std::string bytes) { Send(to, {std::move(bytes), nullptr}); }
  void Send(NodeId to, MessageEncoder::Parts message);
  [[nodiscard]] bool IsHeard(NodeId node) const;
  // As Send, to the address in the node table when the node was heard elsewhere since.
  void SendWhereRecorded(NodeId to, MessageEncoder::Parts message);
  void SendTo(const Endpoint& there, MessageEncoder::Parts message);

  std::expected<void, std::string> CarryOut(const pb::OrderRequest& order);
  [[nodiscard]] bool MayCompact() const;
  void OnNodeCommand(const Entry& entry);
  void OnInstalled(const SnapshotMeta& meta);
  void OnWrongState(const std::string& reason);
  // Nothing is read from this state, nor watched.
  void Bar(bool barred);
  void OnSnapshotBody(Decoded& message);

  Context context_;
  sm::Machine machine_;
  Addresses addresses_;
  ReplicationTimes replication_times_{context_};
  MessageEncoder encoder_;
  Outbox outbox_;
  RaftDriver driver_;
  Space space_;
  Proposals proposals_;
  Members members_;
  Forwarder forwarder_;
  Reads reads_;
  Watchers watchers_;
  SnapshotSender sender_;
  SnapshotReceiver receiver_;
  Compaction compaction_;
  Quarantine quarantine_;
  StateAudit audit_;
  Scrubber scrubber_;
  LeadershipTransfer hand_over_;
  std::map<NodeId, std::uint64_t> received_bytes_;  // of admitted messages, by sender
  std::map<NodeId, Instant> last_heard_;            // as above
  RaftView view_;                                   // that the parts were last told
  DiskWatch disk_watch_;
  IdentityGuard identity_;
  Startup startup_;
  Timer disconnect_{context_.env.loop};
  OperatorCalls operator_calls_;
  ChangeHook change_hook_;
  InstallHook install_hook_;
  std::vector<io::LogBatch> first_writes_;
  bool stopped_ = false;
  Exit exit_;  // once stopped
};

}  // namespace metasrv::node
