#pragma once

#include "consensus/core.h"
#include "sim/base/verdict.h"
#include "sim/checkers/invariants/node_view.h"

namespace metasrv::sim {

inline constexpr Property kCommitsBeforeChange = {
    "a leader commits before it changes the members",
    "A leader appends other members only once it has committed an entry of its own term.",
    "Ongaro's thesis, §4.1, and its erratum"};

inline constexpr Property kCommitsBeforeLearners = {
    "a leader commits before it fills a learner",
    "A learner gets entries only once its leader has committed one of its own term.", "docs/internals/consensus.md"};

inline constexpr Property kSuccessorHasLog = {
    "a successor has the whole log",
    "A leader tells a node to campaign only once that node has acknowledged all of its entries.",
    "Ongaro's thesis, §3.10"};

inline constexpr Property kSuccessorIsAble = {
    "a leader chooses an able successor",
    "Unless the operator names it, a successor has answered lately, needs no snapshot, and has said that it can lead.",
    "docs/decisions/0012"};

inline constexpr Property kRemovalIsHeldBack = {
    "a voter learns of its removal last",
    "A leader sends a voter the entry that removes it only once that is committed.", "docs/decisions/0014"};

// Checks that `leader`, which has just replaced the membership `before`, has committed an entry of its own term.
void CheckMembershipChange(const NodeView& leader, const Membership& before, Verdict& verdict);

// Checks that `leader` sends entries to a learner `peer` only after it has committed an entry of its own term.
void CheckEntriesSent(const NodeView& leader, NodeId peer, Verdict& verdict);

// Checks that `successor`, which `leader` asks to campaign, has acknowledged the whole log. It has acknowledged the
// entries before `match_end`.
void CheckLeadershipTransfer(const NodeView& leader, NodeId successor, LogIndex match_end, Verdict& verdict);

// Checks that `leader` does not send `peer` the entry that removes it before that entry is committed. The append
// reaches up to `end`, and `peer` need not be a member.
void CheckRemovalHeldBack(const RaftCore& leader, NodeId peer, LogIndex end, Verdict& verdict);

// Checks that `successor`, which `leader` has chosen for a leadership transfer at `now`, has answered recently, needs
// no snapshot, and is able to lead.
void CheckSuccessor(const RaftCore& leader, NodeId successor, Instant now, Verdict& verdict);

}  // namespace metasrv::sim
