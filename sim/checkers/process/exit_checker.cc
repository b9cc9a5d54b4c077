// Checks that each process that fails has the cause that it names.
#include <algorithm>

#include "sim/checkers/process/exit_check.h"
#include "sim/checkers/process/process_checkers.h"

namespace metasrv::sim {
namespace {

class ExitChecker final : public ProcessChecker {
 public:
  using ProcessChecker::ProcessChecker;

  void OnFailure(NodeId machine, const node::Exit& exit) override {
    if (cluster_.Running(machine)) return Check(machine, exit);
    if (!cluster_.storage(machine).is_corrupt()) verdict_.Broken(kRestartable, Name(machine) + ": " + exit.text);
  }

  // A discard is checked again, because the client port has stayed open since the node decided on it.
  void OnExiting(NodeId machine, const std::optional<node::Exit>& failure) override {
    if (failure && failure->reason == ExitReason::kDiscard) Check(machine, *failure);
  }

 private:
  void Check(NodeId machine, const node::Exit& exit) {
    const io::SimDisk& disk = cluster_.machine(machine).disk();
    const Branch& branch = histories_.Of(machine);
    const Directory directory = truth_.DirectoryOf(machine);
    // An import in the main history has been superseded by the cluster, which therefore has all of the import's writes.
    const bool is_old_import = directory.is_imported && histories_.InMain(machine);
    const LogIndex own_begin = branch.is_import ? branch.own_begin : LogIndex();
    const auto has_own_write = [own_begin](const auto& key) { return key.second.back().end > own_begin; };
    const Raft& raft = cluster_.Find(machine)->raft();
    const Membership& own = raft.membership();
    CheckExit(
        exit,
        {.directory = directory,
         .memberships = histories_.main().replicas.Memberships(),
         .has_disk_error = disk.has_failed(),
         .has_no_space = disk.has_run_out_of_space(),
         .has_client_data = !is_old_import && std::ranges::any_of(branch.replicas.history().versions(), has_own_write),
         .is_voter_of_three_or_more =
             !own.IsJoint() && own.Voters().size() > 2 && RecordOf(own, directory.node) == raft.incarnation()},
        verdict_);
    if (verdict_.failed() && exit.reason == ExitReason::kCopy && directory.is_moved) probes_.Hit(Limit::kMovedAsCopy);
  }
};

}  // namespace

std::unique_ptr<ProcessChecker> MakeExitChecker(const ProcessChecker::Context& context) {
  return std::make_unique<ExitChecker>(context);
}

}  // namespace metasrv::sim
