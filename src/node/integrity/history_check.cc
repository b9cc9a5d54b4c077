#include "node/integrity/history_check.h"

#include <algorithm>
#include <string>
#include <utility>

#include "common/remedy_action.h"

namespace metasrv::node {
namespace {

// Several accepted leaders are remembered, because a deposed leader may still send messages alongside its successor.
constexpr std::size_t kAcceptedMax = 4;
// A refusal is remembered for this many election timeouts, within which a candidate asks again.
constexpr int kRefusalTimeouts = 4;

const AppendRequest* AppendIn(const Decoded& message) {
  return std::get_if<AppendRequest>(std::get_if<Message>(&message.body));
}

// Returns the term of `message` if only a leader sends such a message, and otherwise nullopt.
std::optional<Term> LeadersTerm(const Decoded& message) {
  if (const auto* offer = std::get_if<pb::SnapshotOffer>(&message.body)) return Term(offer->term());
  const auto* raft = std::get_if<Message>(&message.body);
  const auto* read = std::get_if<ReadIndexResponse>(raft);
  const bool is_from_leader =
      AppendIn(message) != nullptr || (read != nullptr && read->end) || std::get_if<TimeoutNow>(raft) != nullptr;
  return is_from_leader ? std::optional(TermOf(*raft)) : std::nullopt;
}

bool IsHeartbeat(const Decoded& message) {
  const AppendRequest* append = AppendIn(message);
  return append != nullptr && append->entries.empty();
}

}  // namespace

void Append(const Entry& entry, sm::Epochs& epochs) {
  epochs.Append(entry.id, entry.kind == EntryKind::kNormal ? std::string_view(*entry.payload) : std::string_view());
}

HistoryCheck::HistoryCheck(Context& context, RaftDriver& driver, Peers& peers, Reads& reads, sm::Epochs epochs,
                           Deliver deliver)
    : context_(context),
      driver_(driver),
      peers_(peers),
      reads_(reads),
      epochs_(std::move(epochs)),
      deliver_(std::move(deliver)) {
  peers_.SetOwnEpochs([this] { return epochs_.ToProto(); });
}

void HistoryCheck::OnAppended(std::span<const Entry> entries) {
  for (const Entry& entry : entries) Append(entry, epochs_);
}

// If the log contains the snapshot's last entry, it keeps the entries after it, and its epochs remain valid.
void HistoryCheck::OnInstalled(const LogId& last) {
  if (driver_.raft().log().IdAt(last.index) != last) epochs_ = sm::Epochs::Load(context_.env.state_store);
}

void HistoryCheck::OnMessage(Decoded message) {
  if (const auto* query = std::get_if<pb::HistoryQuery>(&message.body)) return Answer(message.from, *query);
  if (const auto* answer = std::get_if<pb::HistoryAnswer>(&message.body))
    return OnAnswer({Term(answer->term()), message.life}, *answer);
  if (const auto* request = std::get_if<VoteRequest>(std::get_if<Message>(&message.body))) {
    if (const auto missing = FindMissingEntry(*request, message)) return RefuseCandidate(message.from, *missing);
  }
  const std::optional<Term> term = LeadersTerm(message);
  if (!term) return deliver_(std::move(message));
  const Leadership leadership{*term, message.life};
  if (std::ranges::find(accepted_, leadership) != accepted_.end()) return deliver_(std::move(message));
  if (!driver_.raft().log().last()) {
    Accept(leadership);
    return deliver_(std::move(message));
  }
  // A leader of an earlier term is queried too. Raft would depose it at once, although this node's higher term may
  // belong to another history.
  Ask(message.from, leadership);
  if (*term >= driver_.raft().term()) Hold(leadership, std::move(message));
}

// --- the voter's side

// Returns a committed entry of this node that the candidate lacks, by the comparison that the candidate would make as
// the leader. By leader completeness (thesis §3.6.3) such a candidate cannot win unless disks have lost data, so
// refusing it delays no regular election.
std::optional<LogId> HistoryCheck::FindMissingEntry(const VoteRequest& request, const Decoded& message) const {
  const Raft& raft = driver_.raft();
  const bool overrules_log = request.indispensable && !Counts(request.recorded, raft.incarnation());
  const bool is_refused_by_raft = request.last < raft.log().last() && !overrules_log;
  if (is_refused_by_raft || !message.candidate_epochs) return std::nullopt;
  std::optional<sm::Epochs> as_leader = sm::Epochs::FromProto(*message.candidate_epochs);
  if (!as_leader) return std::nullopt;
  as_leader->Append({request.term, message.from, EndOf(request.last)}, {});
  return as_leader->FindDivergence(epochs_, raft.commit_end());
}

void HistoryCheck::RefuseCandidate(NodeId candidate, const LogId& missing) {
  if (!RefusedCandidate()) {
    context_.Warn("node " + std::to_string(candidate.value()) + " gets no vote, because it lacks the entry " +
                  ToString(missing) + " of this node's history");
  }
  refusal_ = {candidate, context_.Now()};
}

std::optional<NodeId> HistoryCheck::RefusedCandidate() const {
  const Duration span = context_.options.raft.election_timeout_max * kRefusalTimeouts;
  return refusal_ && context_.Now() <= refusal_->at + span ? std::optional(refusal_->candidate) : std::nullopt;
}

// --- the follower's side

pb::HistoryQuery HistoryCheck::Query() const {
  const LogIndex commit_end = driver_.raft().commit_end();
  pb::HistoryQuery query;
  query.set_asker_life(context_.life());
  query.set_commit_end(commit_end.value());
  *query.mutable_epochs() = epochs_.ToProto(commit_end == LogIndex(0) ? commit_end : commit_end.Prev());
  return query;
}

// Sends this node's epochs to the leader. The query needs no retry timer, because each message from the leader triggers
// it again.
void HistoryCheck::Ask(NodeId leader, const Leadership& leadership) {
  pb::HistoryQuery query = Query();
  query.set_term(leadership.term.value());
  query.set_life(leadership.instance_id);
  if (contradiction_ && contradiction_->term == leadership.term)
    *query.mutable_contradicted() = ToProto(contradiction_->entry);
  peers_.Send(leader, query);
}

// Holds back one message. The leader resends any dropped message, but entries only with its next heartbeat, so a
// heartbeat does not replace a held message with entries.
void HistoryCheck::Hold(const Leadership& leadership, Decoded message) {
  if (!held_ || held_->leadership != leadership || !IsHeartbeat(message) || IsHeartbeat(held_->message)) {
    held_ = {leadership, std::move(message)};
  }
}

// Only the latest epochs are kept, so Raft can find a divergence that their comparison has missed. The leader must
// confirm that divergence too. If the leader does not answer history queries, the node exits at once.
void HistoryCheck::OnContradicted(const LogId& entry) {
  const Term term = driver_.raft().term();
  if (contradiction_ && contradiction_->term == term) return;
  contradiction_ = {term, entry};
  const auto is_of_term = [term](const Leadership& leadership) { return leadership.term == term; };
  if (std::erase_if(accepted_, is_of_term) == 0) Exit(term, entry, {});
}

void HistoryCheck::OnAnswer(const Leadership& leadership, const pb::HistoryAnswer& answer) {
  if (answer.asker_life() != context_.life() || std::ranges::find(accepted_, leadership) != accepted_.end()) return;
  if (answer.has_diverged()) {
    std::vector<Endpoint> voters;
    for (const pb::RaftAddress& voter : answer.voters()) voters.push_back(FromProto(voter));
    return Exit(leadership.term, FromProto(answer.diverged()), std::move(voters));
  }
  // The answer may be to a query from before the contradiction.
  if (contradiction_ && contradiction_->term == leadership.term)
    return Exit(leadership.term, contradiction_->entry, {});
  Accept(leadership);
  if (held_ && held_->leadership == leadership) deliver_(std::exchange(held_, std::nullopt)->message);
}

void HistoryCheck::Accept(const Leadership& leadership) {
  accepted_.push_front(leadership);
  if (accepted_.size() > kAcceptedMax) accepted_.pop_back();
}

void HistoryCheck::Exit(Term term, const LogId& entry, std::vector<Endpoint> voters) {
  driver_.Fail({.reason = ExitReason::kContradicted,
                .text = "the leader of term " + std::to_string(term.value()) + " lacks the " +
                        (entry.index < driver_.raft().commit_end() ? "committed entry " : "entry ") + ToString(entry) +
                        ": the other voters have lost acknowledged writes, or were forced or restored without this "
                        "node. This node keeps its data",
                .remedy = {Remedy::Action::kExportDirectory},
                .other_history_voters = std::move(voters)});
}

// --- the leader's side

// Answers a follower's history query. A divergence is reported only after a linearizable read, for two reasons: a
// deposed leader lacks its successor's entries, and a leader that has committed nothing may have been elected by
// mistake. The read rules out both, because it needs a commit in this term, and a quorum that still follows after the
// query.
void HistoryCheck::Answer(NodeId from, const pb::HistoryQuery& query) {
  if (!Leads(Term(query.term())) || query.life() != context_.life()) return;
  const auto theirs = sm::Epochs::FromProto(query.epochs());
  if (!theirs) return context_.Warn("a malformed message was dropped");
  pb::HistoryAnswer answer;
  answer.set_term(query.term());
  answer.set_asker_life(query.asker_life());
  const std::optional<LogId> diverged = query.has_contradicted()
                                            ? FromProto(query.contradicted())
                                            : epochs_.FindDivergence(*theirs, LogIndex(query.commit_end()));
  if (!diverged) return peers_.Send(from, answer);
  if (!confirming_.insert(from).second) return;
  *answer.mutable_diverged() = ToProto(*diverged);
  reads_.Add(Reads::View::kFull, [this, from, answer](const ReadResult& read) {
    confirming_.erase(from);
    if (read.status == ReadStatus::kReady && Leads(Term(answer.term()))) ReportDivergence(from, answer);
  });
}

bool HistoryCheck::Examine(NodeId node, const Endpoint& address, pb::HistoryQuery query) {
  const auto theirs = sm::Epochs::FromProto(query.epochs());
  if (!theirs || !epochs_.FindDivergence(*theirs, LogIndex(query.commit_end()))) return false;
  query.set_term(driver_.raft().term().value());
  query.set_life(context_.life());
  peers_.addresses().Learn(node, address);
  Answer(node, query);
  return true;
}

void HistoryCheck::ReportDivergence(NodeId follower, pb::HistoryAnswer answer) {
  for (const NodeId voter : Without(driver_.raft().membership().Voters(), follower)) {
    const std::optional<Endpoint> address =
        voter == context_.id() ? context_.options.raft_advertise : peers_.addresses().Find(voter);
    if (address) *answer.add_voters() = ToProto(*address);
  }
  context_.Warn("node " + std::to_string(follower.value()) + " has the entry " +
                ToString(FromProto(answer.diverged())) +
                " of another history, which this cluster lacks. It stops and keeps its data; its log names the remedy");
  peers_.Send(follower, answer);
}

}  // namespace metasrv::node
