// Checks the answers to the operator's requests: a success means that the effect has happened, and a refusal that it
// has not.
#include <algorithm>
#include <format>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <variant>

#include "consensus/core.h"
#include "sim/checkers/invariants/control_causes.h"
#include "sim/checkers/process/process_checkers.h"
#include "sm/read.h"

namespace metasrv::sim {
namespace {

constexpr Property kSuccessHasEffect = {
    "a request that succeeds has its effect",
    "What the answer to an operator's request reports has held at some moment between the request and that answer.",
    "docs/reference/administration.md"};

// The cause of effects that follow from what was done to a machine or its configuration. No request has this number.
constexpr std::uint64_t kCircumstances = 0;

std::string NameOfEffect(const ControlRequest& request, NodeId machine) {
  switch (request.action) {
    using enum ControlRequest::Action;
    case kBeginSnapshot:
    case kCompleteSnapshot: return "a requested snapshot";
    case kFullBackup: return "a requested full backup";
    case kTransfer: return "a requested leadership transfer";
    case kJoin: return "a join";
    case kRemove: return "the removal of " + Name(request.node.value_or(NodeId()));
    case kForceSingleVoter: return "the forced membership of " + Name(machine);
    case kConfirmMove: return "the confirmed move of " + Name(machine);
    case kEnableFeature: return "enabling " + request.feature;
    case kDisableFeature: return "disabling " + request.feature;
  }
  std::unreachable();
}

class ControlChecker final : public ProcessChecker {
 public:
  using ProcessChecker::ProcessChecker;

  void OnControlSent(NodeId machine, std::uint64_t number, const ControlRequest& request) override {
    if (request.action == Action::kFullBackup) NoteBackupOrders();
    causes_.OnSent(number, NameOfEffect(request, machine));
    calls_.emplace(number, BeginCall(machine, request));
  }

  void OnControlAnswered(std::uint64_t number, const ControlAnswer& answer) override {
    const Call call = std::move(calls_.extract(number).mapped());
    if (call.request.action == Action::kFullBackup) NoteBackupOrders();
    if (answer.outcome == ControlAnswer::Outcome::kUnknown) return probes_.Hit(Probe::k_control_unknown);
    if (answer.outcome == ControlAnswer::Outcome::kRefused) {
      probes_.Hit(Probe::k_control_refused);
      return causes_.OnRefused(number);
    }
    probes_.Hit(Probe::k_control_done);
    causes_.OnDone(number);
    CheckSuccess(call, causes_.HasEffect(number), answer.successor);
  }

  // A start with `join` is a request too, which succeeds when the node serves.
  void OnLaunched(NodeId machine, const node::NodeOptions& options) override {
    starts_.erase(machine);
    if (options.join.empty()) return;
    const ControlRequest join{.action = Action::kJoin, .node = cluster_.NodeOf(machine), .text = "its start"};
    starts_.emplace(machine, BeginCall(machine, join));
  }
  void OnStep(NodeId machine, server::Step step) override {
    if (step == server::Step::kServe && starts_.contains(machine)) CheckSuccess(starts_.at(machine), false, {});
  }

  void OnSizeDeclared(std::uint64_t size) override {
    for (const NodeId node : cluster_.nodes()) {
      if (node.value() >= size) AllowRemoval(node);
    }
  }
  // A leader removes a voter that asks with another directory, and then adds it again.
  void OnEmptied(NodeId machine, Emptying /*how*/) override { AllowRemoval(machine); }
  void OnRolledBack(NodeId machine) override { AllowRemoval(machine); }
  void OnMoved(NodeId machine) override { AllowRemoval(machine); }
  void OnCopied(NodeId original, NodeId /*copy*/) override { AllowRemoval(original); }

  // A signal asks a leader for a transfer too, under the number of its machine.
  void OnSignalled(NodeId machine) override {
    causes_.OnSent(machine.value(), NameOfEffect({Action::kTransfer}, machine));
  }
  void OnNodeEnded(NodeId machine) override {
    causes_.OnDone(machine.value());
    ++ended_nodes_;
    successors_.erase(machine);
  }

  void OnTrace(NodeId machine, const TraceEvent& event) override {
    if (IsElected(event)) NoteSuccessor(cluster_.NodeOf(machine));
    switch (event.kind) {
      case TraceKind::kTransferStarted: return NoteSuccessor(successors_[machine] = NodeId(event.b));
      case TraceKind::kTransferEnded: successors_.erase(machine); return;
      case TraceKind::kMembershipAppended: return NoteRemovals(machine);
      case TraceKind::kSnapshotRequested: return NoteEffect({Action::kBeginSnapshot}, machine);
      case TraceKind::kForcedSingleVoter: return NoteEffect({Action::kForceSingleVoter}, machine);
      case TraceKind::kHandOver:
        if (event.a == std::to_underlying(node::HandOverReason::kOperator)) NoteEffect({Action::kTransfer}, machine);
        return;
      case TraceKind::kWarning:
        if (event.text.starts_with("AUDIT: confirm-move")) NoteEffect({Action::kConfirmMove}, machine);
        return;
      default: return;
    }
  }

  // The entries of an imported log have no request in this run.
  void OnApplied(NodeId machine, const sm::Applied& /*applied*/) override {
    const History& history = histories_.main().replicas.history();
    features_end_ = std::max({features_end_, history.import_point(), history.begin()});
    for (; features_end_ < history.end(); features_end_ = features_end_.Next()) {
      const auto& before = history.FeaturesAt(features_end_);
      const auto& after = history.FeaturesAt(features_end_.Next());
      for (const std::string& feature : after) {
        if (!before.contains(feature)) NoteEffect({.action = Action::kEnableFeature, .feature = feature}, machine);
      }
      for (const std::string& feature : before) {
        if (!after.contains(feature)) NoteEffect({.action = Action::kDisableFeature, .feature = feature}, machine);
      }
    }
  }

 private:
  using Action = ControlRequest::Action;

  // A request, and what held when it was sent.
  struct Call {
    NodeId machine;
    ControlRequest request;
    const Branch* branch = nullptr;
    std::uint64_t ended_nodes = 0;
    LogIndex visible_end = {};
    std::optional<Membership> membership = {};     // the committed one
    bool had_record = false;                       // The node table had the node that the request names.
    std::map<NodeId, LogIndex> applied_ends = {};  // by running machine
    std::set<NodeId> successors = {};  // The nodes that have led, or were being handed the leadership, since then.
  };

  Call BeginCall(NodeId machine, const ControlRequest& request) {
    const Branch& branch = histories_.Of(machine);
    Call call{.machine = machine,
              .request = request,
              .branch = &branch,
              .ended_nodes = ended_nodes_,
              .visible_end = branch.replicas.visible_end(),
              .membership = CommittedMembership(branch),
              .had_record = request.node && branch.replicas.history().Nodes().contains(*request.node)};
    const bool is_snapshot = request.action == Action::kBeginSnapshot || request.action == Action::kCompleteSnapshot;
    for (const NodeId id : cluster_.ids()) {
      if (!cluster_.Running(id)) continue;
      if (cluster_.Find(id)->raft().leads()) call.successors.insert(cluster_.NodeOf(id));
      if (successors_.contains(id)) call.successors.insert(successors_.at(id));
      if (is_snapshot) call.applied_ends[id] = EndOf(StatusOf(id).last_applied);
    }
    return call;
  }

  [[nodiscard]] static std::optional<Membership> CommittedMembership(const Branch& branch) {
    const std::vector<Membership> memberships = branch.replicas.Memberships();
    return memberships.empty() ? std::nullopt : std::optional(memberships.front());
  }

  [[nodiscard]] node::NodeStatus StatusOf(NodeId machine) const {
    node::NodeStatus status;
    context_.world.OffLoop([&] { status = cluster_.Find(machine)->status(); });
    return status;
  }

  // --- Effects

  void NoteEffect(const ControlRequest& request, NodeId machine) { causes_.OnEffect(NameOfEffect(request, machine)); }

  void AllowRemoval(NodeId machine) {
    causes_.OnSent(kCircumstances, NameOfEffect({Action::kRemove, cluster_.NodeOf(machine)}, machine));
  }

  // A removal has begun once its entry is in a leader's log, because any later leader may complete it.
  void NoteRemovals(NodeId machine) {
    const node::Node* node = cluster_.Find(machine);
    const auto* leader = node != nullptr ? std::get_if<Leader>(&node->raft().core().role()) : nullptr;
    if (leader == nullptr) return;
    for (const Change& change : leader->changes.changes()) {
      if (change.request.goal == MembershipGoal::kAbsent && change.stage != Change::Stage::kQueued)
        NoteEffect({Action::kRemove, change.request.node}, machine);
    }
  }

  void NoteSuccessor(NodeId node) {
    for (auto& [number, call] : calls_) call.successors.insert(node);
  }

  void NoteBackupOrders() {
    for (const NodeId id : cluster_.ids()) {
      if (!cluster_.Running(id)) continue;
      const std::uint64_t orders = StatusOf(id).backup_orders;
      if (std::exchange(backup_orders_[{id, cluster_.Incarnation(id)}], orders) < orders)
        NoteEffect({Action::kFullBackup}, id);
    }
  }

  // --- Successes

  void CheckSuccess(const Call& call, bool has_effect, std::optional<NodeId> successor) {
    if (HasSucceeded(call, has_effect, successor)) return;
    verdict_.Broken(kSuccessHasEffect, std::format("{} reports success for {}, without {}", Name(call.machine),
                                                   call.request.text, NameOfEffect(call.request, call.machine)));
  }

  // A process takes the proof of a snapshot or a backup that it has begun with it when it ends.
  [[nodiscard]] bool HasSucceeded(const Call& call, bool has_effect, std::optional<NodeId> successor) const {
    const ControlRequest& request = call.request;
    const bool has_lost_proof = call.ended_nodes != ended_nodes_;
    switch (request.action) {
      case Action::kBeginSnapshot: return has_lost_proof || HasBegunSnapshot(call);
      case Action::kCompleteSnapshot: return has_lost_proof || HasDurableSnapshot(call);
      case Action::kFullBackup: return has_lost_proof || has_effect;
      case Action::kTransfer: return call.successors.contains(request.node ? *request.node : successor.value());
      case Action::kJoin: return HadMember(call, true);
      case Action::kRemove: return HadMember(call, false) && HadNoRecord(call);
      case Action::kForceSingleVoter:
      case Action::kConfirmMove: return has_effect;
      case Action::kEnableFeature: return HadFeature(call, true);
      case Action::kDisableFeature: return HadFeature(call, false);
    }
    std::unreachable();
  }

  [[nodiscard]] bool HasBegunSnapshot(const Call& call) const {
    return std::ranges::any_of(cluster_.ids(), [&](NodeId id) {
      const bool is_meant = call.request.node ? cluster_.NodeOf(id) == call.request.node : id == call.machine;
      if (!is_meant || !cluster_.Running(id)) return false;
      const node::NodeStatus status = StatusOf(id);
      return status.flushing || status.installing || EndOf(status.snapshot) >= AppliedEnd(call, id);
    });
  }

  [[nodiscard]] bool HasDurableSnapshot(const Call& call) const {
    return EndOf(sm::ReadLastApplied(cluster_.storage(call.machine).DurableState())) >= AppliedEnd(call, call.machine);
  }

  [[nodiscard]] static LogIndex AppliedEnd(const Call& call, NodeId machine) {
    return call.applied_ends.contains(machine) ? call.applied_ends.at(machine) : LogIndex();
  }

  // Returns the history of the machine that has answered, and the first of its entries that counts for `call`.
  [[nodiscard]] std::pair<const History&, LogIndex> SpanOf(const Call& call) const {
    const Branch& branch = histories_.Of(call.machine);
    const History& history = branch.replicas.history();
    return {history, std::max(history.begin(), &branch == call.branch ? call.visible_end : LogIndex())};
  }

  [[nodiscard]] bool HadMember(const Call& call, bool is_member) const {
    const auto fits = [&](const std::optional<Membership>& membership) {
      return membership && membership->Contains(*call.request.node) == is_member;
    };
    if (fits(call.membership) || fits(CommittedMembership(histories_.Of(call.machine)))) return true;
    const auto [history, first] = SpanOf(call);
    return std::ranges::any_of(truth_.stored_memberships(), [&](const auto& stored) {
      const LogId& id = stored.first;
      return id.index >= first && id.index < history.end() && history.At(id.index).id == id && fits(stored.second);
    });
  }

  // The node may have joined again before the answer has arrived.
  [[nodiscard]] bool HadNoRecord(const Call& call) const {
    const auto [history, first] = SpanOf(call);
    if (!call.had_record || !history.Nodes().contains(*call.request.node)) return true;
    for (LogIndex index = first; index < history.end(); index = index.Next()) {
      const pb::AppliedState& reply = history.At(index).reply;
      if (reply.has_node() && !reply.node().has_result()) return true;
    }
    return false;
  }

  [[nodiscard]] bool HadFeature(const Call& call, bool is_on) const {
    const auto [history, first] = SpanOf(call);
    for (LogIndex end = first; end <= history.end(); end = end.Next()) {
      if (history.FeaturesAt(end).contains(call.request.feature) == is_on) return true;
    }
    return false;
  }

  ControlCauses causes_{verdict_};
  std::map<std::uint64_t, Call> calls_;  // by number, until the answer
  std::map<NodeId, Call> starts_;        // by machine
  std::map<NodeId, NodeId> successors_;  // by the machine that transfers its leadership
  std::map<std::pair<NodeId, std::uint32_t>, std::uint64_t> backup_orders_;  // by process
  LogIndex features_end_;  // The changes of features are noted for so many entries of the main history.
  std::uint64_t ended_nodes_ = 0;
};

}  // namespace

std::unique_ptr<ProcessChecker> MakeControlChecker(const ProcessChecker::Context& context) {
  return std::make_unique<ControlChecker>(context);
}

}  // namespace metasrv::sim
