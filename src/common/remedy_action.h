#pragma once

#include <cstdint>

#include "common/remedy.h"

// Only source files that name an action include this header, so that a new action recompiles few of them.
namespace metasrv {

// A comment names the arguments of Remedy that the action takes.
enum class Remedy::Action : std::uint8_t {
  kNone,    // The cause says it all.
  kQuoted,  // quote: the advice
  kWait,
  // Members
  kStartMember,
  kStartOrRemoveMember,  // node
  kStartVoters,
  kStartSilentVoters,
  kStartOrNameMembers,
  kStartOrNameMovedVoters,
  kStartSurvivors,
  kStartFormerVoter,  // address: of that voter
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
  // Identity
  kRejoin,
  kEmptyAndJoin,
  kBackUpAndJoin,
  kReturnToAddress,      // address: the former one
  kBackUpOrCorrectJoin,  // address: of the other cluster's node
  kStartOwnOrEmpty,      // address: of the other cluster's node
  kRestoreLikeOthers,    // address: of the other cluster's node
  kStopOriginal,         // address and node: of the original
  kStopNamesake,
  kConfirmMove,     // address: the former one
  kConfirmPledge,   // address: the former one
  kConfirmFork,     // address: of the fork's node
  kStartOriginals,  // address: of the fork's node
  // Disks and data
  kFreeSpace,  // quote: the shortage, which ends with what to do (space_text.h)
  kRelieveDisk,
  kRepairStalledDisk,
  kCheckDisk,    // path: the member's directory
  kReplaceDisk,  // path: the member's directory
  kAwaitSnapshot,
  kCompareStates,
  kExportRunning,
  kExportDirectory,
  kRestartToRefill,
  kRestartWithJoin,
  kMoveAwayAndJoin,  // path: what to move
  kMoveContentsAndJoin,
  kReplaceDiskAndJoin,  // count: of the refills
  kSalvage,
  kStartVotersOrSalvage,
  kSalvageSetAside,  // path: the corrupt copy
  // Clocks and certificates
  kSynchroniseClocks,
  kAwaitLogTime,
  kRenewCertificate,  // setting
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
  kRestoreOrRelocate,  // restore_command
  kRestoreOrPrune,     // node, and the restore_command for it
};

}  // namespace metasrv
