#pragma once

#include <cstdint>
#include <string>

#include "common/ids.h"

// What an operator does about a wait, an exit or a finding. Parts exchange a Remedy; only remedy.cc has its words and
// its command (docs/decisions/0046).
namespace metasrv {

// How the tools reach one node and its data, from that node's machine.
struct Site {
  struct Port {
    std::string address;
    std::string variables = {};   // shell assignments, each followed by a space
    std::string flags = {};       // for TLS and the login, each preceded by a space
    bool needs_password = false;  // no file holds it, and it must not be printed
  };

  std::string directory = "raft_dir";
  Port admin = {"127.0.0.1:28002"};
  Port client = {"127.0.0.1:9191"};
  std::string context_file = {};  // the configuration file, if it can stand for the flags of the ports
  std::string archive_url = {};
  std::string archive_key_file = {};
  bool has_context = false;  // the reader is elsewhere, and has a context with the cluster's addresses and credentials
};

struct Remedy {
  // A comment names the fields that the action uses.
  enum class Action : std::uint8_t {
    kNone,    // the cause says it all
    kQuoted,  // subject: advice that a member has rendered for its own site
    kWait,
    // Members
    kStartMember,
    kStartOrRemoveMember,  // node
    kStartVoters,
    kStartSilentVoters,
    kStartOrNameMembers,
    kStartOrNameMovedVoters,
    kStartSurvivors,
    kStartFormerVoter,  // subject: its address
    kRestoreRedundancy,
    kRepairVoters,
    kAddVoter,
    kAwaitElection,
    kAwaitCatchUp,
    kCheckLeaderLink,
    kCheckLink,
    kFinishUpgrade,
    kFinishMigration,
    // Identity
    kRejoin,
    kEmptyAndJoin,
    kBackUpAndJoin,
    kReturnToAddress,      // subject: that address
    kBackUpOrCorrectJoin,  // subject: the address of the other cluster's node, as for the next two
    kStartOwnOrEmpty,
    kRestoreLikeOthers,
    kStopOriginal,  // node; subject: its address
    kStopNamesake,
    kConfirmMove,     // subject: the former address
    kConfirmPledge,   // subject: the former address
    kConfirmFork,     // subject: the address of the fork's node
    kStartOriginals,  // the same
    // Disks and data
    kFreeSpace,  // subject: the shortage, which ends with what to do (space_text.h)
    kRelieveDisk,
    kRepairStalledDisk,
    kCheckDisk,    // subject: the directory
    kReplaceDisk,  // subject: the directory
    kAwaitSnapshot,
    kCompareStates,
    kExportRunning,
    kExportDirectory,
    kRestartToRefill,
    kRestartWithJoin,
    kMoveAwayAndJoin,  // subject: the path
    kMoveContentsAndJoin,
    kReplaceDiskAndJoin,  // subject: the number of refills
    kSalvage,
    kStartVotersOrSalvage,
    kSalvageSetAside,  // subject: the path
    // Clocks and certificates
    kSynchroniseClocks,
    kAwaitLogTime,
    kRenewCertificate,  // subject: the setting
    kCorrectCertificate,
    // The archive
    kRepairArchive,
    kCheckArchiveAccess,
    kAwaitFullBackup,
    kKeepMoreLog,
    kEnlargeArchive,
    kAlignArchives,
    kChooseHistory,
    kCompleteArchive,
    kFindLostObjects,
    kSeparateArchives,
    kPrepareSelfRestore,
    kSynchroniseStoreClock,
    kRestoreOrRelocate,  // subject: the command of RestoreCommandFor
    kRestoreOrPrune,     // node; subject: the same, for that node
  };

  Action action = Action::kNone;
  std::string subject = {};
  NodeId node = {};

  friend bool operator==(const Remedy&, const Remedy&) = default;
};

// Commands stand in backticks. Empty for kNone.
[[nodiscard]] std::string Advise(const Remedy& remedy, const Site& site);
// `cause`, followed by the advice.
[[nodiscard]] std::string WithAdvice(const std::string& cause, const Remedy& remedy, const Site& site);

// Saves what is readable in `directory`.
[[nodiscard]] std::string SalvageCommand(const std::string& directory);
// Makes the site's node the first one of a cluster that continues `history` of the archive.
[[nodiscard]] std::string RestoreCommandFor(const std::string& history, bool is_encrypted, NodeId node,
                                            const Endpoint& address, const Site& site);

// `text` as one argument of a shell command.
[[nodiscard]] std::string ShellWord(const std::string& text);

}  // namespace metasrv
