#pragma once

#include <cstdint>

#include "common/remedy.h"

// Only source files that name an action include this header, so that a new action recompiles few of them.
namespace metasrv {

// What the operator is advised to do; remedy.cc has the texts. The comment of an action names the fields of Remedy that
// it uses.
enum class Remedy::Action : std::uint8_t {
  kNone,    // The error message needs no advice.
  kQuoted,  // `quote`: the complete advice
  kWait,
  // Actions on the members of the cluster.
  kStartMember,
  kStartOrRemoveMember,  // `node`: the member that does not answer
  kStartVoters,
  kStartSilentVoters,
  kStartOrNameMembers,
  kStartOrNameMovedVoters,
  kStartSurvivors,
  kStartFormerVoter,  // `address`: the voter of the archived cluster
  kRestoreRedundancy,
  kRepairVoters,
  kAddVoter,
  kAwaitElection,
  kAwaitCatchUp,
  kCheckLeaderLink,
  kCheckLink,
  kFinishUpgrade,
  kFinishMigration,
  kAlignAccess,
  // Actions on the identity of a node or of its cluster.
  kRejoin,
  kMoveDataAwayAndJoin,
  kBackUpAndJoin,
  kReturnToAddress,      // `address`: the node's former address
  kBackUpOrCorrectJoin,  // `address`: a node of the other cluster
  kRestoreLikeOthers,    // `address`: a node of the other cluster
  kStopOriginal,         // `address`, `node`: the process whose directory was copied
  kStopDuplicate,        // Another process runs as this node at the same address.
  kConfirmMove,          // `address`: the node's former address
  kConfirmPledge,        // `address`: the node's former address
  kConfirmFork,          // `address`: a node of the forked cluster
  kStartOriginals,       // `address`: a node of the forked cluster
  // Actions on disks and data.
  kFreeSpace,  // `quote`: the description of the full disk, which ends with the advice (space_text.h)
  kRelieveDisk,
  kRepairStalledDisk,
  kCheckDisk,    // `path`: the member's data directory
  kReplaceDisk,  // `path`: the member's data directory
  kAwaitSnapshot,
  kCompareStates,
  kExportRunning,
  kExportDirectory,
  kRestartToRefill,
  kRestartWithJoin,
  kMoveAwayAndJoin,  // `path`: the directory to move away
  kMoveContentsAndJoin,
  kReplaceDiskAndJoin,  // `count`: the number of repairs in the last 24 hours
  kSalvage,
  kStartVotersOrSalvage,
  kSalvageSetAside,  // `path`: the corrupt data that was set aside
  // Actions on the load of a node.
  kRaiseConnectionLimit,
  kRaiseWatchLimit,
  kRelieveLoad,
  // Actions on clocks and certificates.
  kSynchroniseClocks,
  kAwaitLogTime,
  kRenewCertificate,  // `setting`: the setting that names the certificate
  kCorrectCertificate,
  // Actions on the backup archive.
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
  kRestoreOrRelocate,  // `restore_command`: the command that restores the archive
  kRestoreOrPrune,     // `node`, `restore_command`: the node to restore, and the command that does so
};

}  // namespace metasrv
