#include "sim/model/limits.h"

#include <algorithm>
#include <array>

namespace metasrv::sim {
namespace {

constexpr auto kLimitRows = std::to_array<LimitRow>({
    {Limit::kNoMajority, "no_majority",
     "Lost or corrupt directories leave no majority, or both voters of a pair are lost.",
     "A committed entry may exist only there.",
     "Yes, the rest has no quorum (disaster seeds). No if an empty node has `single`: it begins a second cluster, "
     "under another id."},
    {Limit::kChangeAfterLoss, "change_after_loss",
     "A directory is lost just before a leader removes or exchanges another voter, or promotes a learner, and the new "
     "voters have no majority. This includes a pair that grows.",
     "The leader cannot know of the loss yet, and a membership takes effect when it is appended.",
     "Yes, there is no quorum (disaster seeds)."},
    {Limit::kCorruptPair, "corrupt_pair", "The state of a pair's voter is corrupt.",
     "That voter must not lead, and may have the longer log.",
     "Once the scrubber has found it. Until then a corrupt row is served, in a cluster of any size."},
    {Limit::kMovedQuorum, "moved_quorum", "The cluster needs its moved directories for a quorum while a copy runs.",
     "A fork cannot tell a stale copy from its moved original.",
     "No: a fork of stale copies serves an earlier state, under a new cluster id."},
    {Limit::kRevivedPair, "revived_pair",
     "An old directory of a former pair returns while the other node's directory is empty.",
     "The two look like a pair that has lost one directory, which must recover.",
     "The pair serves an earlier state until the newer history reaches it, as in the next row."},
    {Limit::kRollback, "rollback",
     "A disk is rolled back past a vote, a membership, or an entry that not all others have. So are volumes that "
     "return to snapshots of different moments.",
     "The node breaks a promise without knowing it.",
     "Yes for nodes that reach each other: one history goes on, and nodes of another stop (disaster seeds). A node "
     "that is rolled back to when it was the only voter serves until the leader first reaches it."},
    {Limit::kForgottenEpochs, "forgotten_epochs",
     "After a rollback, 256 leaders follow each other before two histories meet.",
     "The leader keeps only so many epochs to compare (decision 0051). Disaster seeds do not shrink that limit.",
     "Mostly: the leader's snapshot replaces the other history, without a finding."},
    {Limit::kWriteOnlyInLog, "write_only_in_log",
     "After a rollback, the last copy of an acknowledged write is in a log that is in use, and in no state.",
     "Its node cannot tell it from an uncommitted entry, so a leader may overwrite it.",
     "Yes, but the write is lost without a finding."},
    {Limit::kStaleJoinAddress, "stale_join_address",
     "A stale name leads a node that has yet to join to another cluster.",
     "An empty node cannot tell that cluster from the one that its `join` means.",
     "No: it serves that cluster's data. A raft secret prevents it."},
    {Limit::kRemovalDuringStart, "removal_during_start",
     "A node that starts with a plain `join` is removed before a leader has answered it or sent it a snapshot.",
     "It cannot tell that from a start after its removal, which asks to return (decision 0053).",
     "Yes, but the node joins again, and the leader warns."},
    {Limit::kUnsyncedCopy, "unsynced_copy", "The power or an fsync fails before the first start has fsynced a copy.",
     "The copy was never durable. The simulated operator copies again.",
     "Yes: the copy is corrupt, or rolled back as above."},
    {Limit::kCopiedImport, "copied_import", "A single node's import is copied before its first start.",
     "The directory has no address yet, so the copy is a second import.", "No: both serve, as two clusters."},
    {Limit::kUnmarkedKey, "unmarked_key", "A node lacks the key before the archive has an encrypted object.",
     "Nothing tells it that a key was meant.", "Yes, but it uploads plain text."},
    {Limit::kCorruptArchive, "corrupt_archive", "The archive is corrupt, and then all volumes are lost.",
     "No copy is left to repair it from.", "Yes: a restore verifies what it reads."},
    {Limit::kUnclaimedBootstrap, "unclaimed_bootstrap",
     "A node with `single` loses its directory while it is being removed, before the cluster has recorded its move, or "
     "while a fork has left it behind.",
     "No member lists it at its address, so none claims it. The simulated operator replaces `single` by `join`, as the "
     "manual says, but may come too late.",
     "No: it begins a second cluster."},
    {Limit::kUnrecordedImport, "unrecorded_import",
     "In a cluster that began with a takeover or a plain import, a member is imported again before every voter has "
     "stored the record of the directory that it had, and is elected.",
     "Both imports derive the same cluster id, so such a voter cannot tell the two directories apart (decision 0056).",
     "As for a disk that is rolled back."},
    {Limit::kUnarchivedPeers, "unarchived_peers",
     "A node with `single` and `backup.if_empty = \"restore\"` loses its volume before the archive shows its peers.",
     "The node knows the voters only from the archive (decision 0047).",
     "No: it restores a second cluster. `bootstrap_if_empty` prevents it."},
    {Limit::kRestartWhileLagging, "restart_while_lagging",
     "A majority restarts while log time catches up with the wall clocks.",
     "A node remembers only in memory that log time lags, so log time may then leap (decision 0006).",
     "Yes, but a time to live can end early by the lag."},
    {Limit::kMovedAsCopy, "moved_as_copy", "A moved voter's copy runs, or its old process's message arrives late.",
     "Either looks like a running original.", "Yes, but the voter exits as a copy."},
});
static_assert(std::ranges::is_sorted(kLimitRows, {}, &LimitRow::limit));
static_assert(kLimitRows.size() == static_cast<std::size_t>(kLimitRows.back().limit) + 1);

}  // namespace

std::span<const LimitRow> Limits() { return kLimitRows; }

}  // namespace metasrv::sim
