#include "node/integrity/history_check.h"

#include <algorithm>
#include <string>
#include <utility>

namespace metasrv::node {
namespace {

// A deposed leader may still send beside its successor.
constexpr std::size_t kAcceptedMax = 4;

const AppendRequest* AppendIn(const Decoded& message) {
  return std::get_if<AppendRequest>(std::get_if<Message>(&message.body));
}

// The term of a message that only a leader sends.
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

HistoryCheck::HistoryCheck(Context& context, RaftDriver& driver, Peers& peers, sm::Epochs epochs, Deliver deliver)
    : context_(context), driver_(driver), peers_(peers), epochs_(std::move(epochs)), deliver_(std::move(deliver)) {}

void HistoryCheck::OnAppended(std::span<const Entry> entries) {
  for (const Entry& entry : entries) Append(entry, epochs_);
}

// A log that has the snapshot's last entry keeps the entries behind it.
void HistoryCheck::OnInstalled(const LogId& last) {
  if (driver_.raft().log().IdAt(last.index) != last) epochs_ = sm::Epochs::Load(context_.env.state_store);
}

void HistoryCheck::OnMessage(Decoded message) {
  if (const auto* query = std::get_if<pb::HistoryQuery>(&message.body)) return Answer(message.from, *query);
  if (const auto* answer = std::get_if<pb::HistoryAnswer>(&message.body))
    return OnAnswer({Term(answer->term()), message.life}, *answer);
  // Consensus rejects an earlier term. A leader of an older version cannot be asked.
  const std::optional<Term> term = LeadersTerm(message);
  if (!term || *term < driver_.raft().term() || message.life == 0) return deliver_(std::move(message));
  const Leadership leadership{*term, message.life};
  if (std::ranges::find(accepted_, leadership) == accepted_.end()) {
    if (driver_.raft().log().last()) return Hold(leadership, std::move(message));
    Accept(leadership);
  }
  deliver_(std::move(message));
}

// The leader repeats what is dropped here, but entries only with its next heartbeat. Each message repeats the query.
void HistoryCheck::Hold(const Leadership& leadership, Decoded message) {
  const NodeId leader = message.from;
  if (!held_ || held_->leadership != leadership || !IsHeartbeat(message) || IsHeartbeat(held_->message)) {
    held_ = {leadership, std::move(message)};
  }
  const LogIndex commit_end = driver_.raft().commit_end();
  pb::HistoryQuery query;
  query.set_term(leadership.term.value());
  query.set_life(leadership.life);
  query.set_asker_life(context_.life());
  query.set_commit_end(commit_end.value());
  *query.mutable_epochs() = epochs_.ToProto(commit_end == LogIndex(0) ? commit_end : commit_end.Prev());
  peers_.Send(leader, query);
}

void HistoryCheck::Answer(NodeId from, const pb::HistoryQuery& query) {
  if (!driver_.leads() || driver_.view().term != Term(query.term()) || query.life() != context_.life()) return;
  const auto theirs = sm::Epochs::FromProto(query.epochs());
  if (!theirs) return context_.Warn("a malformed message was dropped");
  pb::HistoryAnswer answer;
  answer.set_term(query.term());
  answer.set_asker_life(query.asker_life());
  if (const auto diverged = epochs_.FindDivergence(*theirs, LogIndex(query.commit_end()))) {
    *answer.mutable_diverged() = ToProto(*diverged);
    context_.Warn(
        "node " + std::to_string(from.value()) + " has the entry " + ToString(*diverged) +
        " of another history, which this cluster lacks. It stops and keeps its data; its log names the remedy");
  }
  peers_.Send(from, answer);
}

void HistoryCheck::OnAnswer(const Leadership& leadership, const pb::HistoryAnswer& answer) {
  if (!held_ || held_->leadership != leadership || answer.asker_life() != context_.life()) return;
  if (answer.has_diverged()) return driver_.FailContradicted(leadership.term, FromProto(answer.diverged()));
  Accept(leadership);
  deliver_(std::exchange(held_, std::nullopt)->message);
}

void HistoryCheck::Accept(const Leadership& leadership) {
  accepted_.push_front(leadership);
  if (accepted_.size() > kAcceptedMax) accepted_.pop_back();
}

}  // namespace metasrv::node
