#include "sim/cli/mutants.h"

namespace metasrv::sim {

namespace {

#ifdef METASRV_MUTANTS
constexpr NamedMutant kKnown[] = {
    {"A01", Mutant::kA01, "the changes of a watch overtake its first state on the way"},
    {"A02", Mutant::kA02, "changes that find no room on the way are left out"},
    {"A03", Mutant::kA03, "the name of a write is lost on the way"},
    {"A04", Mutant::kA04, "keys asked for one by one are read from the present state"},
    {"C01", Mutant::kC01, "an entry of an older term is committed by counting replicas"},
    {"L01", Mutant::kL01, "entries that were read back are used unchecked"},
    {"C03", Mutant::kC03, "a follower does not cap the leader's commit index"},
    {"D01", Mutant::kD01, "an append is acknowledged before it is durable"},
    {"E01", Mutant::kE01, "a vote is sent before it is durable"},
    {"E05", Mutant::kE05, "votes are counted per message"},
    {"E07", Mutant::kE07, "votes are granted without the up-to-date check"},
    {"E08", Mutant::kE08, "log ids are compared component by component"},
    {"E11", Mutant::kE11, "a quorum is half of the voters"},
    {"E12", Mutant::kE12, "a transfer overrides the up-to-date check"},
    {"E13", Mutant::kE13, "votes do not ask who led the term of the last entry"},
    {"M02", Mutant::kM02, "a joint configuration is left before it is committed"},
    {"M03", Mutant::kM03, "a leader counts itself in a configuration without it"},
    {"I01", Mutant::kI01, "a wiped voter votes, and its vote counts"},
    {"I02", Mutant::kI02, "acknowledgements of a wiped voter count"},
    {"Q01", Mutant::kQ01, "a read is served without confirming leadership"},
    {"Q02", Mutant::kQ02, "a lease counts from the answers to its round"},
    {"Q03", Mutant::kQ03, "a lease outlives a jump of the clock"},
    {"Q04", Mutant::kQ04, "a voter forgets at a restart that it keeps a leader's lease"},
    {"Q05", Mutant::kQ05, "a lease outlives the message that lets another node campaign"},
    {"R01", Mutant::kR01, "every append truncates after its previous entry"},
    {"R02", Mutant::kR02, "the term of the previous entry is not compared"},
    {"R04", Mutant::kR04, "a follower acknowledges its last index"},
    {"R05", Mutant::kR05, "the leader of the previous entry is not compared"},
    {"T01", Mutant::kT01, "a leader never resumes after a failed transfer"},
    {"S01", Mutant::kS01, "a resumed snapshot transfer goes on one row too late"},
    {"V01", Mutant::kV01, "a node does not act on the knowledge that its state is wrong"},
    {"W01", Mutant::kW01, "what does not fit into a watcher's buffer is left out"},
    {"W02", Mutant::kW02, "a watch gets changes that its first state contains once more"},
    {"W03", Mutant::kW03, "a watch goes on when the state under it was replaced"},
    {"S02", Mutant::kS02, "a snapshot is not compared with its checksums and hashes"},
    {"C04", Mutant::kC04, "a joint configuration commits by its new half alone"},
    {"E02", Mutant::kE02, "a voter votes for everybody who asks in its term"},
    {"E04", Mutant::kE04, "a candidate asks for votes before its own is durable"},
    {"E06", Mutant::kE06, "a voter is not loyal to the leader that it hears"},
    {"E09", Mutant::kE09, "a voter forgets at a restart whom it voted for"},
    {"E10", Mutant::kE10, "a node forgets its term at a restart, but for that of its log"},
    {"D02", Mutant::kD02, "a leader counts its own entries before they are durable"},
    {"D03", Mutant::kD03, "a write that was cut off counts as durable in its old length"},
    {"D04", Mutant::kD04, "the answer to a heartbeat claims what is not durable yet"},
    {"D05", Mutant::kD05, "a node applies entries that its own log may still lose"},
    {"M04", Mutant::kM04, "a configuration outlives the entry that was cut off"},
    {"M05", Mutant::kM05, "the next configuration does not wait until the last one is committed"},
    {"M06", Mutant::kM06, "an election is won with a majority of one half of a joint configuration"},
    {"M07", Mutant::kM07, "a leader that was removed leads on"},
    {"M08", Mutant::kM08, "a snapshot leaves the old configuration in place"},
    {"M09", Mutant::kM09, "a restart forgets configurations that are not applied yet"},
    {"S03", Mutant::kS03, "a transfer goes on with pieces of another snapshot"},
    {"S04", Mutant::kS04, "a snapshot keeps entries behind it that do not fit"},
    {"S05", Mutant::kS05, "a state is replaced by an older snapshot"},
    {"S06", Mutant::kS06, "a snapshot that was not wanted is reported as installed"},
    {"S07", Mutant::kS07, "a snapshot counts for whatever disk is in the machine now"},
    {"S08", Mutant::kS08, "a node goes on with the numbers of the state before the snapshot"},
    {"S09", Mutant::kS09, "the log is purged up to what is applied, not to what is durable"},
    {"S10", Mutant::kS10, "what was applied during a flush counts as flushed"},
    {"S11", Mutant::kS11, "a snapshot is acknowledged before it is installed"},
    {"N01", Mutant::kN01, "the names of writes are forgotten after a second"},
    {"P01", Mutant::kP01, "a write is answered with whatever entry is at its index"},
    {"Q06", Mutant::kQ06, "a follower answers a read before it has applied enough"},
    {"Q07", Mutant::kQ07, "a new leader confirms reads before it has committed anything"},
    {"X01", Mutant::kX01, "a record expires a millisecond early"},
    {"M10", Mutant::kM10, "a joint configuration is left only by the leader that entered it"},
    {"M11", Mutant::kM11, "a joint configuration is left without its learners"},
    {"M12", Mutant::kM12, "a snapshot brings the membership without the names of its disks"},
    {"S12", Mutant::kS12, "an installed snapshot counts as the whole log"},
    {"D06", Mutant::kD06, "a log that its state has overtaken is kept"},
    {"E15", Mutant::kE15, "a pre-vote is granted by a voter that hears its leader"},
    {"S13", Mutant::kS13, "a follower whose state transfer failed is never tried again by this leader"},
    {"M13", Mutant::kM13, "a snapshot that replaces the log leaves memberships of the replaced tail in effect"},
    {"Q08", Mutant::kQ08, "a read that came before the leader's first commit keeps the commit point of its arrival"},
    {"L02", Mutant::kL02, "a read of old entries for a peer that brought nothing is never repeated"},
    {"N02", Mutant::kN02, "after a restart the log clock forgets the times of entries that are not applied yet"},
    {"S14", Mutant::kS14, "'installed' of an earlier transfer ends the present one"},
    {"V02", Mutant::kV02, "the checkpoint hashes of a replaced state are kept, and judged against the new one"},
    {"W04", Mutant::kW04, "the interval tree of watches does not widen the parents of a new range"},
    {"P02", Mutant::kP02, "a write that failed keeps its bytes in the count of what waits"},
    {"A05", Mutant::kA05, "KvTransaction tells an unknown outcome as 'not leader'"},
    {"X02", Mutant::kX02, "a repeated named write swallows the expiry events of its entry"},
    {"X03", Mutant::kX03, "the cached earliest expiry is not lowered by an earlier one"},
    {"X04", Mutant::kX04, "only named transactions whose condition held are remembered"},
    {"A07", Mutant::kA07, "a long list lacks the item after each batch"},
    {"Q09", Mutant::kQ09, "a read joins the confirmation round that is on its way already"},
    {"S15", Mutant::kS15, "a state that is replaced while entries are applied beside the loop stays busy for ever"},
    {"V03", Mutant::kV03, "a restart forgets that the state was found wrong"},
    {"N03", Mutant::kN03, "the kept reply to a named write lacks its records where nobody waited for it"},
    {"A08", Mutant::kA08, "the last goodbye of a connection denies its newest call"},
    {"Q10", Mutant::kQ10, "a voter whose clock ran ahead does not renew its promise to the leader"},
    {"M14", Mutant::kM14, "a removal needs a quorum of the present voters, not of those that remain"},
    {"W05", Mutant::kW05, "a watch that ends during its first state stays open without changes"},
    {"M15", Mutant::kM15, "a new leader begins a removal before the remaining voters have answered it"},
    {"M16", Mutant::kM16, "a voter stops campaigning before its removal is committed"},
    {"E16", Mutant::kE16, "a node gives no vote to a candidate that its membership lacks"},
    {"E17", Mutant::kE17, "a node gives no vote while it takes itself for a learner"},
    {"D07", Mutant::kD07, "a node goes on when its state has refused a write"},
    {"M17", Mutant::kM17, "a leader sends entries to a learner before the first commit of its term"},
    {"I03", Mutant::kI03, "a candidate of a pair overrules the newer log that has replaced its disk"},
    {"I04", Mutant::kI04, "a late request of a disk that is gone displaces the one that counts"},
    {"I05", Mutant::kI05, "a moved directory that finds no leader takes its former id back after a timeout"},
    {"D09", Mutant::kD09, "a leader that made way for a full disk misses that it has room again"},
    {"S16", Mutant::kS16, "a full disk takes pieces of a snapshot"},
};
#endif

}  // namespace

std::span<const NamedMutant> KnownMutants() {
#ifdef METASRV_MUTANTS
  return kKnown;
#else
  return {};
#endif
}

bool ActivateMutant(std::string_view id) {
  for (const NamedMutant& known : KnownMutants()) {
    if (known.id != id) continue;
#ifdef METASRV_MUTANTS
    active_mutant = known.mutant;
#endif
    return true;
  }
  return false;
}

}  // namespace metasrv::sim
