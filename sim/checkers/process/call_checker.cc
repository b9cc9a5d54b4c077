// Checks the clients' writes, reads, exports and watches inside the node, and records their states in the ApiLedger.
#include <map>
#include <utility>

#include "sim/checkers/backups/export_check.h"
#include "sim/checkers/lag_check.h"
#include "sim/checkers/process/checked_watch.h"
#include "sim/checkers/process/process_checkers.h"
#include "sm/read.h"

namespace metasrv::sim {
namespace {

class CallChecker final : public ProcessChecker {
 public:
  using ProcessChecker::ProcessChecker;

  void OnRequest(NodeId machine, std::uint64_t operation, std::string_view method,
                 std::string_view /*request*/) override {
    const Branch& branch = histories_.Of(machine);
    if (method.starts_with("Export")) ledger_.export_calls[operation] = {branch.oracle.finished_end(), &branch};
  }

  void OnCallStarted(NodeId machine, std::uint64_t operation, server::CallKind kind,
                     const PortUsage& /*usage*/) override {
    if (operation == 0 || kind == server::CallKind::kWrite) return;
    arrivals_[{machine, operation}] = {histories_.Epoch(machine), histories_.Of(machine).reads.Arrive()};
  }

  void OnWriteEnded(NodeId machine, const EndedWrite& write) override {
    const node::Outcome& outcome = write.outcome;
    if (outcome.entry && !outcome.forwarded_to)
      context_.lineage.Update(machine).time.OnWritten(machine, write.began, write.ended, outcome.entry->index);
    if (outcome.ok() && outcome.forwarded_to) probes_.Hit(Probe::k_write_forwarded);
    if (outcome.entry) ledger_.entries[write.operation] = *outcome.entry;
  }

  void OnReadServed(NodeId machine, std::uint64_t operation, const node::ReadResult& view) override {
    Branch& branch = context_.lineage.Update(machine);
    if (view.lag) CheckEarlyView(machine, view, branch.replicas.history());
    const bool is_trusted = branch.replicas.MayTrustRead(machine);
    // A read that skips pending entries (`view.lag`) must give the same answer as the state after those entries.
    ledger_.reads[operation] = {view.lag ? view.lag->last.index.Next() : view.applied_end, view.now,
                                view.lag ? view.lag->last : sm::ReadLastApplied(*view.state), is_trusted, &branch};
    branch.time.ttls().OnLogTime(view.now.value());
    const bool leads = view.leader == cluster_.NodeOf(machine);
    if (!leads) probes_.Hit(Probe::k_follower_read);
    const auto arrival = arrivals_.extract({machine, operation});
    if (arrival.empty() || arrival.mapped().epoch != histories_.Epoch(machine)) return;
    branch.reads.OnServed(machine, view.now, arrival.mapped().known);
    if (is_trusted && leads && options_.lease == 0) branch.reads.OnServedByLeader(machine, arrival.mapped().known);
  }

  void OnExportBegan(NodeId machine, std::uint64_t operation, bool is_confirmed) override {
    const auto call = ledger_.export_calls.extract(operation);
    Branch& branch = histories_.Of(machine);
    if (operation == 0 || !branch.replicas.MayTrustRead(machine)) return;
    probes_.Hit(Probe::k_export_checked);
    const auto source = [node = cluster_.Find(machine)] { return node->Export().value(); };
    History& history = branch.replicas.history();
    // A directory that has just followed a fork may be the first to show it the shared entries.
    if (const auto last = sm::ReadLastApplied(*source().state)) history.AdvanceTo(*last);
    CheckExport(Name(machine), source(), history, branch.replicas.EntriesOf(machine), verdict_);
    if (is_confirmed && !call.empty() && call.mapped().branch == &branch)
      CheckExportCovers(Name(machine), source(), call.mapped().acknowledged_end, verdict_);
    if (!verdict_.failed()) ledger_.exports.emplace(operation, ApiLedger::Export{{source(), history}, &branch});
  }

  std::unique_ptr<server::WatchObserver> ObserveWatch(NodeId machine, std::uint64_t operation,
                                                      const node::WatchSpec& spec, bool has_initial_flush) override {
    if (&context_.lineage.Update(machine) != &histories_.main()) return nullptr;
    WatchPlan plan{"a watch on " + Name(machine), spec.range.begin, spec.range.end, spec.filter, has_initial_flush, {}};
    return std::make_unique<CheckedWatch>(context_, machine, operation, std::move(plan));
  }

 private:
  struct Arrival {
    std::size_t epoch = 0;  // Histories::Epoch of the machine.
    ReadChecker::Arrival known;
  };

  void CheckEarlyView(NodeId machine, const node::ReadResult& view, History& history) {
    probes_.Hit(Probe::k_read_passed_entries);
    history.AdvanceTo(view.lag->last);
    if (!verdict_.failed()) CheckLag(machine, view.applied_end, *view.lag, history, verdict_);
  }

  ApiLedger& ledger_ = context_.ledger;
  std::map<std::pair<NodeId, std::uint64_t>, Arrival> arrivals_;  // By machine and operation.
};

}  // namespace

std::unique_ptr<ProcessChecker> MakeCallChecker(const ProcessChecker::Context& context) {
  return std::make_unique<CallChecker>(context);
}

}  // namespace metasrv::sim
