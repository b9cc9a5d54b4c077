#include "sim/actors/workload/story.h"

#include <algorithm>
#include <string_view>

#include "node/wire.h"
#include "peer.pb.h"
#include "sm/row_codec.h"

namespace metasrv::sim {
namespace {

constexpr std::size_t kTextMax = 300;

std::string Truncated(std::string text) {
  if (text.size() > kTextMax) text.replace(kTextMax, std::string::npos, " ...");
  return text;
}

std::string Decimal(std::uint64_t number) { return std::to_string(number); }

std::string EntryText(const meta::LogId& id) { return ToString(node::FromProto(id)); }

std::string EntriesText(const pb::RaftAppendRequest& append) {
  const auto& entries = append.entries();
  const std::string term = "term " + Decimal(append.term()) + ", committed " + Decimal(append.commit_end());
  if (entries.empty()) return "heartbeat: " + term;
  std::string text = "append: " + EntryText(entries.begin()->id());
  if (entries.size() > 1) text += " to " + EntryText(entries.rbegin()->id());
  if (std::ranges::any_of(entries, &pb::RaftEntry::has_membership)) text += " with a membership";
  return text + (append.has_prev() ? " after " + EntryText(append.prev()) : "") + ", " + term;
}

std::string StoryOfVote(const pb::RaftVoteRequest& vote) {
  return std::string("vote: asks for one") + (vote.pre_vote() ? " on trial" : "") + ", term " + Decimal(vote.term()) +
         (vote.has_last() ? ", its log ends with " + EntryText(vote.last()) : ", its log is empty");
}

std::string StoryOfVote(const pb::RaftVoteResponse& vote) {
  return std::string("vote: ") + (vote.granted() ? "granted" : "refused") + (vote.pre_vote() ? " on trial" : "") +
         ", term " + Decimal(vote.term());
}

std::string AnswerText(const pb::RaftAppendResponse& answer) {
  return (answer.success() ? "answer: confirms " : "answer: does not fit, has at most ") + Decimal(answer.end()) +
         " of the leader's entries, term " + Decimal(answer.term());
}

std::string ReadText(const pb::RaftReadIndexResponse& read) {
  return read.has_end() ? "read: needs " + Decimal(read.end()) + " entries applied" : "read: refused";
}

std::string ChunkText(const pb::SnapshotChunk& chunk) {
  return "snapshot: piece " + Decimal(chunk.number()) + (chunk.has_done() ? ", the last one" : "");
}

std::string SnapshotAnswerText(const pb::SnapshotAck& answer) {
  if (answer.installed()) return "snapshot: installed, up to " + EntryText(answer.last());
  if (answer.refused()) return "snapshot: refused";
  if (answer.unknown()) return "snapshot: knows no such transfer";
  return "snapshot: wants piece " + Decimal(answer.next());
}

std::string StoryOfRecord(const std::string& key, const meta::SeqV& record) {
  return key + " has seq " + Decimal(record.seq());
}

std::string MessageText(const pb::PeerMessage& message) {
  switch (message.body_case()) {
    case pb::PeerMessage::kVoteRequest: return StoryOfVote(message.vote_request());
    case pb::PeerMessage::kVoteResponse: return StoryOfVote(message.vote_response());
    case pb::PeerMessage::kAppendRequest: return EntriesText(message.append_request());
    case pb::PeerMessage::kAppendResponse: return AnswerText(message.append_response());
    case pb::PeerMessage::kReadIndexRequest: return "read: asks for the index to read at";
    case pb::PeerMessage::kReadIndexResponse: return ReadText(message.read_index_response());
    case pb::PeerMessage::kTimeoutNow: return "vote: lead now";
    case pb::PeerMessage::kSnapshotOffer:
      return "snapshot: offered, up to " + EntryText(message.snapshot_offer().snapshot().last());
    case pb::PeerMessage::kSnapshotChunk: return ChunkText(message.snapshot_chunk());
    case pb::PeerMessage::kSnapshotAck: return SnapshotAnswerText(message.snapshot_ack());
    case pb::PeerMessage::kSnapshotRequest: return "snapshot: asked for";
    case pb::PeerMessage::kCheckpointReport: return "other: the hash of its state";
    default: return "other: " + Truncated(message.ShortDebugString());
  }
}

}  // namespace

std::string DescribePacket(const io::Packet& packet) {
  if (packet.kind == io::PacketKind::kMessage) {
    pb::PeerMessage message;
    const bool parsed = message.ParseFromArray(packet.bytes.data(), static_cast<int>(packet.bytes.size()));
    return parsed ? MessageText(message) : "other: damaged";
  }
  if (packet.kind == io::PacketKind::kUnreachable) return "call: nobody there";
  if (packet.kind == io::PacketKind::kReply) return "call: answered";
  pb::ForwardRequest request;
  if (!sm::ParseCommand(packet.bytes, request)) return "call: damaged";
  if (request.has_write()) return "call: passes a write on, " + DescribeRequest(request.write());
  return "call: " + Truncated(request.ShortDebugString());
}

std::string DescribeRequest(const pb::Command& command) { return Truncated("write: " + command.ShortDebugString()); }

std::string DescribeRequest(const ReadPlan& plan) {
  std::string text = "read:";
  for (const std::string& key : plan.keys) text += " " + key;
  for (const ReadPlan::List& list : plan.lists) text += " " + list.prefix + "*";
  return Truncated(std::move(text));
}

std::string DescribeResponse(const node::Outcome& result) {
  return Truncated(result.ok() ? result.reply.applied().ShortDebugString() : result.reply.detail());
}

std::string DescribeResponse(const ReadSeen& seen) {
  std::string text = "from a state of " + Decimal(seen.applied_end.value()) + " entries";
  for (const auto& [key, record] : seen.gets)
    text += ", " + (record ? StoryOfRecord(key, *record) : key + " is absent");
  for (const ReadSeen::List& list : seen.lists) {
    if (list.items.empty()) text += ", " + list.prefix + "* is empty";
    for (const auto& [key, record] : list.items) text += ", " + StoryOfRecord(key, record);
  }
  return Truncated(std::move(text));
}

}  // namespace metasrv::sim
