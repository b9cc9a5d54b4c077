#include "common/remedy.h"

#include <string_view>

#include "common/remedy_action.h"

namespace metasrv {
namespace {

constexpr const char* kSeeLostQuorum = "see \"When the quorum is lost\" in the operations manual";
constexpr const char* kNameInJoin = "name a member in its `join`, instead of `single`, and start it again";
constexpr const char* kIfOtherNodeIsOurs =
    "If that node belongs to this cluster instead, stop and back up every node of that cluster, move their df_meta "
    "away and start them with `join`";
constexpr const char* kHowToSeparate =
    "To make a cluster of its own of the copy, export it with `databend-metactl export --raft-dir` and prepare new "
    "directories with `databend-metactl restore --initial-cluster`";

std::string InBackticks(const std::string& command) { return "`" + command + "`"; }

std::string ToolCall(const std::string& command, const Site& site, const Site::Port& port, const char* address_flag) {
  if (site.has_context)
    return InBackticks("databend-metactl " + command + " " + address_flag + " " + ShellWord(port.address));
  if (!port.flags.empty() && !site.context_file.empty())
    return InBackticks("databend-metactl -c " + ShellWord(site.context_file) + " " + command);
  return InBackticks(port.variables + "databend-metactl " + command + " " + address_flag + " " +
                     ShellWord(port.address) + port.flags) +
         (port.needs_password ? " with that user's password in METACTL_PASSWORD" : "");
}

std::string AdminToolCall(const std::string& command, const Site& site) {
  return ToolCall(command, site, site.admin, "--admin-api-address");
}

// Formats a command that any node accepts, so an operator with a context needs to give no address.
std::string ClusterCall(const std::string& command, const Site& site) {
  if (site.has_context) return InBackticks("databend-metactl " + command);
  return AdminToolCall(command, site) + " on the machine of the node that reports this";
}

std::string ConfirmCall(const Site& site) { return AdminToolCall("confirm-move", site); }

std::string ArchiveCall(const char* command, const Site& site, const std::string& flags = "") {
  const std::string url = site.has_context ? "" : " " + ShellWord(site.archive_url);
  return InBackticks(std::string("databend-metactl backup ") + command + url + flags);
}

std::string PruneCall(const Site& site, const std::string& flags) {
  const std::string& key = site.archive_key_file;
  return ArchiveCall("prune", site, flags + (key.empty() || site.has_context ? "" : " --key-file " + ShellWord(key)));
}

std::string AdviseOnMembers(const Remedy& remedy, const Site& site) {
  using enum Remedy::Action;
  switch (remedy.action) {
    case kQuoted: return remedy.quote;
    case kWait: return "This passes by itself. If it lasts, read that node's log.";
    case kStartMember: return "Start it, or check the network and its log.";
    case kStartOrRemoveMember:
      return "Start it, or check the network and its log. If its machine is lost, deploy the node again under the "
             "same host name, or remove it with " +
             ClusterCall("member remove " + std::to_string(remedy.node.value()), site) + ".";
    case kStartVoters: return std::string("Start the others. If a majority is lost for good, ") + kSeeLostQuorum + ".";
    case kStartSilentVoters:
      return std::string(
                 "Start them, or check these addresses and the network between the nodes. If this directory was made "
                 "of the backup of a larger cluster, import it again with `--initial-cluster`. If a majority is lost "
                 "for good, ") +
             kSeeLostQuorum;
    case kStartOrNameMembers:
      return std::string("Start the members, or name a running one in `join`. If a majority is lost for good, ") +
             kSeeLostQuorum;
    case kStartOrNameMovedVoters:
      return "Start the other members. If they have moved too, name a new address of one of them in `join`. If this "
             "directory was made of the backup of another cluster, import it again with `--initial-cluster`";
    case kStartSurvivors:
      return std::string("Start the other members that have data. If there are none, keep that member's data: ") +
             kSeeLostQuorum + ". To return to the export instead, stop that member and restore it too";
    case kStartFormerVoter: return "Start it; if it is gone for good, use `databend-metactl restore`";
    case kRestoreRedundancy: return "Bring back the others first.";
    case kRepairVoters: return "Resolve the findings about the voters first.";
    case kAddVoter: return "Let a third node join.";
    case kAwaitElection:
      return "An election takes a second or two. If this lasts, look for warnings in the logs of the voters.";
    case kAwaitCatchUp: return "It catches up by itself. If the number grows, its disk or its network is too slow.";
    case kCheckLeaderLink: return "Check that it reaches the leader, and the leader a majority.";
    case kCheckLink: return "Check firewalls, routes and DNS in this direction. An election may need this link.";
    case kFinishUpgrade: return "Finish the upgrade, one node after the other.";
    case kFinishMigration:
      return "Convert the remaining nodes, all at once. On each, stop upstream and start this program with the same "
             "configuration.";
    case kAlignAccess:
      return "Finish the rolling change: give all members the same settings and password files. Only logins and raft "
             "secrets take effect without a restart.";
    case kSynchroniseClocks: return "Synchronise the clocks of all machines. Expiry follows the majority's.";
    case kAwaitLogTime:
      return "A clock was ahead, or is behind now. A TTL still lasts as long as it says, but an absolute expiry comes "
             "early, and the archive's times are too late. The log loses 3 s a minute until the two agree.";
    case kRenewCertificate:
      return "Renew it, or correct " + remedy.setting + ". The node loads a replaced file without a restart.";
    case kCorrectCertificate: return "The last good files stay in use until the node restarts: correct the files.";
    default: return "";
  }
}

std::string AdviseOnIdentity(const Remedy& remedy, const Site& site) {
  using enum Remedy::Action;
  const std::string address = ToString(remedy.address);
  switch (remedy.action) {
    case kRejoin:
      return std::string("To add a removed node again, ") + kNameInJoin +
             ". With `bootstrap_if_empty`, which `init` sets, first back up and move its df_meta away: it may have "
             "writes that the cluster has lost";
    case kMoveDataAwayAndJoin:
      return "If the directory was replaced or is an old copy, stop the node, move its df_meta away and start it with "
             "--join";
    case kBackUpAndJoin:
      return std::string("Stop it and back up what only it has. Then move its df_meta away, ") + kNameInJoin +
             ". Do the same with every node that has joined it.";
    case kReturnToAddress:
      return "If that directory is lost, move df_meta away and start this node at its former address " + address;
    case kBackUpOrCorrectJoin:
      return std::string(
                 "If it belongs to that cluster, stop it, back up what only it has, move its df_meta away and start it "
                 "again, with only that node in `join`. Otherwise correct its `join`. ") +
             kIfOtherNodeIsOurs + ".";
    case kRestoreLikeOthers:
      return std::string(
                 "If the others were restored from a backup, restore this node from the same one; or back up what "
                 "only it has, move its df_meta away, ") +
             kNameInJoin + ". " + kIfOtherNodeIsOurs;
    case kStopOriginal:
      return "Stop the other one first if node " + std::to_string(remedy.node.value()) + " is to move here. " +
             kHowToSeparate;
    case kStopDuplicate:
      return std::string("If the node is to move here, stop the other one and correct the name. ") + kHowToSeparate;
    case kConfirmMove:
      return "Start the other members. If the process at " + address +
             " is gone for good and this directory is its latest state, run " + ConfirmCall(site);
    case kConfirmPledge:
      return "Start it again. If both it and the process at " + address + " are gone for good, run " +
             ConfirmCall(site);
    case kConfirmFork:
      return "If those are copies, stop them and start the originals. If the processes at the old addresses are gone "
             "for good, run " +
             ConfirmCall(site);
    case kStartOriginals:
      return "Start the originals; or, to join it and give up these entries, move df_meta out of " + site.directory +
             " and start this node with `join`";
    default: return "";
  }
}

std::string AdviseOnData(const Remedy& remedy, const Site& site) {
  using enum Remedy::Action;
  switch (remedy.action) {
    case kFreeSpace: return remedy.quote;
    case kRelieveDisk: return "Look for what else uses it. Another node leads meanwhile, if a quorum is faster.";
    case kRepairStalledDisk:
      return "Repair or replace it. The process exits after a minute, unless reads depend on it.";
    case kRaiseConnectionLimit:
      return "Stop the clients that are not needed, or raise `memory_budget`. For connections, also check its limit of "
             "open files.";
    case kRaiseWatchLimit:
      return "Stop the clients that are not needed, or raise `watch.streams_max` or "
             "`watch.streams_per_connection_max`.";
    case kRelieveLoad: return "If that lasts, look for the cause of slow writes, or raise `memory_budget`.";
    case kCheckDisk:
      return "It repairs itself from the other voters. Its log names the file; check the disk of " + remedy.path + ".";
    case kReplaceDisk:
      return "Replace the disk of " + remedy.path +
             ", and test the machine's memory. The node refills its directory at most three times a day.";
    case kAwaitSnapshot:
      return "If this does not end by itself within minutes, or comes back, check its memory and disk.";
    case kCompareStates: return "Compare /v1/cluster/state_hash of all nodes, and keep a backup of each.";
    case kExportRunning:
      return "Before any node stops, save the data with " +
             ToolCall("export --db rescued.jsonl", site, site.client, "--grpc-api-address") +
             ". Find what has changed the directory. If a majority is intact, stop the node, move its df_meta away and "
             "start it with `join`; otherwise restore the cluster from that file.";
    case kExportDirectory:
      return "Save it with " +
             InBackticks("databend-metactl export --raft-dir " + ShellWord(site.directory) + " --db saved.jsonl") +
             "; then move df_meta out of " + site.directory +
             " to follow the leader. Only if the cluster lacks data that you need, restore it from that file";
    case kRestartToRefill: return "start the node again, and it repairs itself from the other voters";
    case kRestartWithJoin:
      return "start the node again, and it refills its directory from the other voters in its `join`; without any, "
             "run " +
             InBackticks(SalvageCommand(site.directory));
    case kMoveAwayAndJoin: return "move " + remedy.path + " away, and start the node with `join`";
    case kMoveContentsAndJoin: return "move the contents of all its folders away, and start the node with `join`";
    case kReplaceDiskAndJoin:
      return "the node has refilled its directory " + std::to_string(remedy.count) +
             " times in 24 hours: replace the disk of " + site.directory + ", and start it with `join`";
    case kSalvage:
      return "no other voter is known to have this data: save what is readable with " +
             InBackticks(SalvageCommand(site.directory)) +
             " and restore that file, or restore a backup. If other voters have it, move df_meta away and start the "
             "node with `join`";
    case kStartVotersOrSalvage:
      return "Start the other voters. If a file was only moved away, put it back and restart this node. If the others "
             "have lost their data too, save what is readable with " +
             InBackticks(SalvageCommand(site.directory));
    case kSalvageSetAside:
      return "this node refills a corrupt directory; if the other voters have lost their data, save what is readable "
             "with " +
             InBackticks(SalvageCommand(remedy.path));
    default: return "";
  }
}

std::string AdviseOnArchive(const Remedy& remedy, const Site& site) {
  using enum Remedy::Action;
  switch (remedy.action) {
    case kRepairArchive:
      return "Repair the archive at " + site.archive_url +
             ". The node retries, and keeps its log up to `backup.log_keep`.";
    case kCheckArchiveAccess:
      return "Check the leader's log, and that every member reaches the same storage at " + site.archive_url + ".";
    case kAwaitFullBackup: return "Check the leader's log for errors. A full backup is slow under heavy writes.";
    case kKeepMoreLog:
      return ArchiveCall("status", site) +
             " shows the restorable intervals. To outlast a longer outage of the storage, raise `backup.log_keep`.";
    case kEnlargeArchive:
      return "Add space, or shorten `backup.retention`. " + PruneCall(site, " --keep 1d") +
             " shows what a shorter one would free.";
    case kAlignArchives:
      return "Give every member the same [backup] table and key. Only the leader uploads, so a leader change would "
             "interrupt the archive.";
    case kChooseHistory: return ArchiveCall("status", site) + " shows them; restore one with `--history`";
    case kCompleteArchive:
      return "If it is being copied, let the copy finish. Otherwise " + ArchiveCall("status", site) +
             " shows the incomplete history, and " + PruneCall(site, "") +
             " with that `--history` gives its writes up. Or give a new cluster another `backup.url`";
    case kFindLostObjects:
      return ArchiveCall("status", site) +
             " shows what is left. Put the objects back, and check that no lifecycle rule or script deletes them.";
    case kSeparateArchives: return "Give one of the two clusters another `backup.url`.";
    case kPrepareSelfRestore:
      return ArchiveCall("status", site) +
             " shows the histories. Put missing objects back, and prune the history of a cluster that is gone for "
             "good.";
    case kSynchroniseStoreClock: return "Synchronise the clocks of the nodes and of the storage, for example with NTP.";
    case kRestoreOrRelocate:
      return ArchiveCall("status", site) + " shows it. Restore it with " + InBackticks(remedy.restore_command) +
             ", or give the new cluster another `backup.url`";
    case kRestoreOrPrune:
      return "To get that data, stop all nodes and move their df_meta away. Run " +
             InBackticks(remedy.restore_command) + " on the machine of node " + std::to_string(remedy.node.value()) +
             ", start it, and let the others join. To give the data up, run " + PruneCall(site, "") +
             " with that `--history`.";
    default: return "";
  }
}

}  // namespace

// Each action is handled by only one of the four functions. The others return an empty string.
std::string Advise(const Remedy& remedy, const Site& site) {
  return AdviseOnMembers(remedy, site) + AdviseOnIdentity(remedy, site) + AdviseOnData(remedy, site) +
         AdviseOnArchive(remedy, site);
}

// Advice that begins in lower case continues the sentence of the cause. Other advice is a new sentence.
std::string WithAdvice(const std::string& cause, const Remedy& remedy, const Site& site) {
  const std::string advice = Advise(remedy, site);
  if (advice.empty()) return cause;
  return cause + (advice[0] >= 'a' && advice[0] <= 'z' ? "; " : ". ") + advice;
}

std::string SalvageCommand(const std::string& directory) {
  return "databend-metactl export --raft-dir " + ShellWord(directory) + " --salvage --db salvaged.jsonl";
}

std::string RestoreCommandFor(const std::string& history, bool is_encrypted, NodeId node, const Endpoint& address,
                              const Site& site) {
  const std::string id = std::to_string(node.value()) + "=";
  const std::string key_file = site.archive_key_file.empty() ? "FILE" : ShellWord(site.archive_key_file);
  return "databend-metactl restore --from " + ShellWord(site.archive_url) + " --history " + history +
         (is_encrypted ? " --key-file " + key_file : "") + " --raft-dir " + ShellWord(id + site.directory) +
         " --initial-cluster " + ShellWord(id + ToString(address));
}

std::string ShellWord(const std::string& text) {
  constexpr std::string_view kPlain = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_@%+=:,./-";
  if (!text.empty() && text.find_first_not_of(kPlain) == std::string::npos) return text;
  std::string word = "'";
  for (const char c : text) word += c == '\'' ? std::string("'\\''") : std::string(1, c);
  return word + "'";
}

}  // namespace metasrv
