#pragma once

namespace metasrv {

// Planted bugs that prove the simulator's power. docs/SIMULATION.md tells how soon it finds them.
enum class Mutant {
  kNone,
  kA01,  // the changes of a watch overtake its first state on the way to the client
  kA02,  // changes that find no room on the way to a client are left out
  kA03,  // the name that a client gives to its write is lost on the way
  kA04,  // keys that are asked for one by one are read from the present state
  kC01,  // an entry of an older term is committed by counting replicas
  kC03,  // a follower takes the leader's commit index without capping it at the last new entry
  kD01,  // an append is acknowledged before it is durable
  kE01,  // a vote is sent before it is durable
  kE05,  // votes are counted per message, not per voter
  kE07,  // votes are granted without the up-to-date check
  kE08,  // log ids are compared component by component
  kE11,  // a quorum is half of the voters
  kE12,  // a vote for the target of a transfer is granted without the up-to-date check
  kE13,  // votes go by term and index of the last entry, whoever led the term
  kL01,  // entries that were read back are used without comparing them with the log
  kM02,  // a joint configuration is left before it is committed
  kM03,  // a leader counts itself in a configuration without it
  kI01,  // a voter votes with any disk, and the vote counts
  kI02,  // a leader counts acknowledgements of any disk
  kQ01,  // a read is served without confirming leadership
  kQ02,  // a lease counts from the answers to its round, not from its sending
  kQ03,  // a lease outlives a jump of the clock
  kQ04,  // a voter forgets at a restart that it keeps the leader's lease
  kQ05,  // a lease outlives the message that lets another node campaign
  kR01,  // every append truncates the log after its previous entry
  kR02,  // the term of the previous entry is not compared
  kR04,  // a follower acknowledges its last index, not what the request proved
  kR05,  // the leader of the previous entry is not compared, only its term
  kT01,  // a leader whose transfer failed never accepts proposals again
  kS01,  // a resumed snapshot transfer goes on one row too late
  kV01,  // a node does not act on the majority's verdict about its state, nor on its own
  kW01,  // what does not fit into the buffer of a watcher is left out, and the watch goes on
  kW02,  // a watch gets the changes that its first state contains once more
  kW03,  // a watch goes on when the state under it was replaced
  kS02,  // what arrives of a snapshot is not compared with its checksums and hashes
  kC04,  // a joint configuration commits by its new half alone
  kE02,  // a voter votes for everybody who asks in its term
  kE04,  // a candidate asks for votes before its own is durable
  kE06,  // a voter is not loyal to the leader that it hears
  kE09,  // a voter forgets at a restart whom it voted for
  kE10,  // a node forgets its term at a restart, but for that of its log
  kD02,  // a leader counts its own entries before they are durable
  kD03,  // a write that was cut off counts as durable in its old length
  kD04,  // the answer to a heartbeat claims what is not durable yet
  kD05,  // a node applies entries that its own log may still lose
  kM04,  // a configuration outlives the entry that was cut off
  kM05,  // the next configuration does not wait until the last one is committed
  kM06,  // an election is won with a majority of one half of a joint configuration
  kM07,  // a leader that was removed leads on
  kM08,  // a snapshot leaves the old configuration in place
  kM09,  // a restart forgets configurations that are not applied yet
  kS03,  // a transfer goes on with pieces of another snapshot
  kS04,  // a snapshot keeps entries behind it that do not fit
  kS05,  // a state is replaced by an older snapshot
  kS06,  // a snapshot that was not wanted is reported as installed
  kS07,  // a snapshot counts for whatever disk is in the machine now
  kS08,  // a node goes on with the numbers of the state before the snapshot
  kS09,  // the log is purged up to what is applied, not to what is durable
  kS10,  // what was applied during a flush counts as flushed
  kS11,  // a snapshot is acknowledged before it is installed
  kN01,  // the names of writes are forgotten after a second
  kP01,  // a write is answered with whatever entry is at its index
  kQ06,  // a follower answers a read before it has applied enough
  kQ07,  // a new leader confirms reads before it has committed anything
  kX01,  // a record expires a millisecond early
  kM10,  // a joint configuration is left only by the leader that entered it
  kM11,  // a joint configuration is left without its learners
  kM12,  // a snapshot brings the membership without the names of its disks
  kS12,  // an installed snapshot counts as the whole log
  kD06,  // a log that its state has overtaken is kept
  kE15,  // a pre-vote is granted by a voter that hears its leader
  kS13,  // a follower whose state transfer failed is never tried again by this leader
  kM13,  // a snapshot that replaces the log leaves memberships of the replaced tail in effect
  kQ08,  // a read that came before the leader's first commit keeps the commit point of its arrival
  kL02,  // a read of old entries for a peer that brought nothing is never repeated
  kN02,  // after a restart the log clock forgets the times of entries that are not applied yet
  kS14,  // "installed" of an earlier transfer ends the present one
  kV02,  // the checkpoint hashes of a replaced state are kept, and judged against the new one
  kW04,  // the interval tree of watches does not widen the parents of a new range
  kP02,  // a write that failed keeps its bytes in the count of what waits
  kA05,  // KvTransaction tells an unknown outcome as "not leader"
  kX02,  // a repeated named write swallows the expiry events of its entry
  kX03,  // the cached earliest expiry is not lowered by an earlier one
  kX04,  // only named transactions whose condition held are remembered
  kA07,  // a long list lacks the item after each batch
  kQ09,  // a read joins the confirmation round that is on its way already
  kS15,  // a state that is replaced while entries are applied beside the loop stays busy for ever
  kV03,  // a restart forgets that the state was found wrong
  kN03,  // the kept reply to a named write lacks its records where nobody waited for it
  kA08,  // the last goodbye of a connection denies its newest call
  kQ10,  // a voter whose clock ran ahead does not renew its promise to the leader
  kM14,  // a removal needs a quorum of the present voters, not of those that remain
  kW05,  // a watch that ends during its first state stays open without changes
  kM15,  // a new leader begins a removal before the remaining voters have answered it
  kM16,  // a voter stops campaigning before its removal is committed
  kE16,  // a node gives no vote to a candidate that its membership lacks
  kE17,  // a node gives no vote while it takes itself for a learner
  kD07,  // a node goes on when its state has refused a write
  kM17,  // a leader sends entries to a learner before the first commit of its term
  kI03,  // a candidate of a pair overrules the newer log that has replaced its disk
  kI04,  // a late request of a disk that is gone displaces the one that counts
  kI05,  // a moved directory that finds no leader takes its former id back after a timeout
  kD09,  // a leader that made way for a full disk misses that it has room again
  kS16,  // a full disk takes pieces of a snapshot
};

#ifdef METASRV_MUTANTS
// The one mutant that is switched on in this process.
inline Mutant active_mutant = Mutant::kNone;
inline bool MutantOn(Mutant mutant) { return active_mutant == mutant; }
#else
constexpr bool MutantOn(Mutant) { return false; }
#endif

}  // namespace metasrv
