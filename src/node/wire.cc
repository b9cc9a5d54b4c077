#include "node/wire.h"

#include <google/protobuf/io/coded_stream.h>

#include <algorithm>
#include <array>
#include <utility>

#include "common/check.h"
#include "common/prng.h"
#include "node/knobs.h"
#include "proto/wire_format.h"
#include "sm/row_codec.h"

namespace metasrv::node {
namespace {

using google::protobuf::io::CodedOutputStream;

bool StrictlyAscending(const NodeSet& set) {
  return std::adjacent_find(set.begin(), set.end(), [](NodeId a, NodeId b) { return a >= b; }) == set.end();
}

template <class Ids>
NodeSet ToNodeSet(const Ids& ids) {
  NodeSet set;
  set.reserve(static_cast<std::size_t>(ids.size()));
  for (const auto id : ids) set.push_back(NodeId(id));
  return set;
}

// Appends one RaftEntry as a field of RaftAppendRequest, but for its payload when `is_in_parts`. Payloads are copied
// straight into the message: through a protobuf object they would be copied twice.
void AppendEntry(std::string& out, const Entry& entry, bool is_in_parts) {
  pb::RaftEntry head;
  *head.mutable_id() = ToProto(entry.id);
  if (entry.kind == EntryKind::kMembership) {
    *head.mutable_membership() = ToProto(*entry.membership);
    *head.mutable_identity() = ToProto(entry.membership->identity);
  }
  const std::size_t head_size = head.ByteSizeLong();
  const bool normal = entry.kind == EntryKind::kNormal;
  const std::size_t payload_size = normal ? entry.payload->size() : 0;
  const std::size_t size = head_size + (normal ? FieldHeadSize(payload_size) + payload_size : 0);
  AppendFieldHead(out, pb::RaftAppendRequest::kEntriesFieldNumber, size);
  CHECK(head.AppendToString(&out));
  if (!normal) return;
  AppendFieldHead(out, pb::RaftEntry::kNormalFieldNumber, payload_size);
  if (!is_in_parts) out += *entry.payload;
}

template <class T>
std::optional<LogId> MaybeId(bool present, const T& id) {
  return present ? std::optional(FromProto(id)) : std::nullopt;
}

std::optional<Entry> ToEntry(pb::RaftEntry& entry) {
  const LogId id = FromProto(entry.id());
  if (entry.has_normal()) return Entry::Normal(id, std::move(*entry.mutable_normal()));
  if (!entry.has_membership()) return Entry::Blank(id);
  auto membership = FromProto(entry.membership());
  if (!membership) return std::nullopt;
  membership->identity = FromProto(entry.identity());
  return Entry::OfMembership(id, std::move(*membership));
}

// Entries must follow `prev` without a gap and with terms that never fall and never exceed the leader's.
bool Contiguous(const AppendRequest& request) {
  std::uint64_t next = request.prev ? request.prev->index.value() + 1 : 0;
  Term term = request.prev ? request.prev->term : Term(0);
  for (const Entry& entry : request.entries) {
    if (entry.id.index.value() != next++ || entry.id.term < term || entry.id.term > request.term) return false;
    term = entry.id.term;
  }
  return term <= request.term;
}

std::optional<Message> ToMessage(const pb::RaftVoteRequest& m) {
  return VoteRequest{
      Term(m.term()),   m.pre_vote(), MaybeId(m.has_last(), m.last()), m.transfer(), Incarnation(m.recorded()),
      m.indispensable()};
}

std::optional<Message> ToMessage(const pb::RaftVoteResponse& m) {
  return VoteResponse{Term(m.term()), m.pre_vote(), m.granted(), Incarnation(m.candidate())};
}

std::optional<Message> ToMessage(pb::RaftAppendRequest& m) {
  AppendRequest request{Term(m.term()),
                        MaybeId(m.has_prev(), m.prev()),
                        {},
                        LogIndex(m.commit_end()),
                        m.round(),
                        Incarnation(m.recorded()),
                        m.without_lease() ? LeaseKind::kNone : LeaseKind::kShort};
  request.entries.reserve(static_cast<std::size_t>(m.entries_size()));
  for (pb::RaftEntry& bytes : *m.mutable_entries()) {
    auto entry = ToEntry(bytes);
    if (!entry) return std::nullopt;
    request.entries.push_back(std::move(*entry));
  }
  if (!Contiguous(request)) return std::nullopt;
  return request;
}

std::optional<Message> ToMessage(const pb::RaftAppendResponse& m) {
  if (m.disk() > static_cast<std::uint32_t>(DiskLevel::kStalled)) return std::nullopt;
  const auto disk = static_cast<DiskLevel>(m.disk());
  AppendResponse response{Term(m.term()),
                          m.success(),
                          LogIndex(m.end()),
                          std::nullopt,
                          std::nullopt,
                          m.round(),
                          {disk, !m.cannot_lead(), m.is_short_of_space(), Duration::Micros(m.sync_micros())},
                          m.no_space(),
                          LogIndex(m.received_end()),
                          Duration::Micros(m.promise_micros())};
  if (m.has_hint_term()) response.hint_term = Term(m.hint_term());
  response.refused = MaybeId(m.has_refused(), m.refused());
  return response;
}

std::optional<Message> ToMessage(const pb::RaftReadIndexRequest& m) {
  return ReadIndexRequest{Term(m.term()), RequestId(m.id())};
}

std::optional<Message> ToMessage(const pb::RaftReadIndexResponse& m) {
  ReadIndexResponse response{Term(m.term()), RequestId(m.id()), std::nullopt, WallMillis(m.time_ms())};
  if (m.has_end()) response.end = LogIndex(m.end());
  return response;
}

std::optional<Message> ToMessage(const pb::RaftTimeoutNow& m) { return TimeoutNow{Term(m.term()), m.streak()}; }

void Fill(pb::PeerMessage& out, const VoteRequest& m) {
  auto* body = out.mutable_vote_request();
  body->set_term(m.term.value());
  body->set_pre_vote(m.pre_vote);
  body->set_transfer(m.transfer);
  if (m.last) *body->mutable_last() = ToProto(*m.last);
  body->set_recorded(m.recorded.value());
  body->set_indispensable(m.indispensable);
}

void Fill(pb::PeerMessage& out, const VoteResponse& m) {
  auto* body = out.mutable_vote_response();
  body->set_term(m.term.value());
  body->set_pre_vote(m.pre_vote);
  body->set_granted(m.granted);
  body->set_candidate(m.candidate.value());
}

void Fill(pb::PeerMessage& out, const AppendResponse& m) {
  auto* body = out.mutable_append_response();
  body->set_term(m.term.value());
  body->set_success(m.success);
  body->set_end(m.end.value());
  if (m.hint_term) body->set_hint_term(m.hint_term->value());
  if (m.refused) *body->mutable_refused() = ToProto(*m.refused);
  body->set_round(m.round);
  body->set_disk(static_cast<std::uint32_t>(m.fitness.disk));
  body->set_cannot_lead(!m.fitness.may_lead);
  body->set_is_short_of_space(m.fitness.is_short_of_space);
  body->set_sync_micros(static_cast<std::uint32_t>(m.fitness.sync_latency.micros()));
  body->set_no_space(m.no_space);
  body->set_received_end(m.received_end.value());
  body->set_promise_micros(static_cast<std::uint32_t>(m.promise.micros()));
}

void Fill(pb::PeerMessage& out, const TimeoutNow& m) {
  out.mutable_timeout_now()->set_term(m.term.value());
  out.mutable_timeout_now()->set_streak(m.streak);
}

void Fill(pb::PeerMessage& out, const ReadIndexRequest& m) {
  auto* body = out.mutable_read_index_request();
  body->set_term(m.term.value());
  body->set_id(m.id.value());
}

void Fill(pb::PeerMessage& out, const ReadIndexResponse& m) {
  auto* body = out.mutable_read_index_response();
  body->set_term(m.term.value());
  body->set_id(m.id.value());
  if (m.end) body->set_end(m.end->value());
  body->set_time_ms(m.time.value());
}

void Fill(pb::PeerMessage& out, const pb::SnapshotOffer& m) { *out.mutable_snapshot_offer() = m; }
void Fill(pb::PeerMessage& out, const pb::SnapshotAck& m) { *out.mutable_snapshot_ack() = m; }
void Fill(pb::PeerMessage& out, const pb::SnapshotRequest& m) { *out.mutable_snapshot_request() = m; }
void Fill(pb::PeerMessage& out, const pb::CheckpointReport& m) { *out.mutable_checkpoint_report() = m; }
void Fill(pb::PeerMessage& out, const pb::Displaced& m) { *out.mutable_displaced() = m; }
void Fill(pb::PeerMessage& out, const pb::HistoryQuery& m) { *out.mutable_history_query() = m; }
void Fill(pb::PeerMessage& out, const pb::HistoryAnswer& m) { *out.mutable_history_answer() = m; }

std::optional<Message> ToMessage(pb::PeerMessage& message) {
  switch (message.body_case()) {
    case pb::PeerMessage::kVoteRequest: return ToMessage(message.vote_request());
    case pb::PeerMessage::kVoteResponse: return ToMessage(message.vote_response());
    case pb::PeerMessage::kAppendRequest: return ToMessage(*message.mutable_append_request());
    case pb::PeerMessage::kAppendResponse: return ToMessage(message.append_response());
    case pb::PeerMessage::kReadIndexRequest: return ToMessage(message.read_index_request());
    case pb::PeerMessage::kReadIndexResponse: return ToMessage(message.read_index_response());
    case pb::PeerMessage::kTimeoutNow: return ToMessage(message.timeout_now());
    default: return std::nullopt;
  }
}

}  // namespace

std::size_t FieldHeadSize(std::size_t size) { return 1 + CodedOutputStream::VarintSize64(size); }

void AppendFieldHead(std::string& out, int field, std::size_t size) {
  std::array<std::uint8_t, 5 + 10> head{};  // two varints, of 32 and 64 bits
  std::uint8_t* end = CodedOutputStream::WriteTagToArray(proto::DelimitedTagOf(field), head.data());
  end = CodedOutputStream::WriteVarint64ToArray(size, end);
  out.append(reinterpret_cast<const char*>(head.data()), static_cast<std::size_t>(end - head.data()));
}

meta::LogId ToProto(const LogId& id) {
  meta::LogId out;
  out.set_term(id.term.value());
  out.set_node_id(id.leader.value());
  out.set_index(id.index.value());
  return out;
}

LogId FromProto(const meta::LogId& id) { return {Term(id.term()), NodeId(id.node_id()), LogIndex(id.index())}; }

meta::Membership ToProto(const Membership& membership) {
  meta::Membership out;
  for (const NodeSet& config : membership.configs) {
    auto* group = out.add_configs();
    for (const NodeId id : config) group->add_node_ids(id.value());
  }
  for (const NodeId id : membership.nodes) out.add_nodes(id.value());
  return out;
}

std::optional<Membership> FromProto(const meta::Membership& membership) {
  Membership out;
  for (const auto& group : membership.configs()) out.configs.push_back(ToNodeSet(group.node_ids()));
  out.nodes = ToNodeSet(membership.nodes());
  const bool sorted = std::ranges::all_of(out.configs, StrictlyAscending) && StrictlyAscending(out.nodes);
  return sorted ? std::optional(std::move(out)) : std::nullopt;
}

pb::RaftAddress ToProto(const Endpoint& address) {
  pb::RaftAddress out;
  out.set_host(address.host);
  out.set_port(address.port);
  return out;
}

Endpoint FromProto(const pb::RaftAddress& address) {
  return {address.host(), static_cast<std::uint16_t>(address.port())};
}

pb::Fork ToProto(const Fork& fork) {
  pb::Fork out;
  out.set_parent(fork.parent.value());
  *out.mutable_entry() = ToProto(fork.entry);
  for (const FormerAddress& former : fork.former) {
    auto* added = out.add_former();
    added->set_node_id(former.node.value());
    *added->mutable_address() = ToProto(former.address);
  }
  return out;
}

Fork FromProto(const pb::Fork& fork) {
  Fork out{ClusterId(fork.parent()), FromProto(fork.entry())};
  for (const auto& former : fork.former())
    out.former.push_back({NodeId(former.node_id()), FromProto(former.address())});
  return out;
}

pb::MembershipIdentity ToProto(const MembershipIdentity& identity) {
  pb::MembershipIdentity out;
  out.set_cluster_id(identity.cluster.value());
  for (const RecordedDisk& disk : identity.disks) {
    auto* recorded = out.add_disks();
    recorded->set_node_id(disk.node.value());
    recorded->set_incarnation(disk.disk.value());
  }
  if (identity.fork) *out.mutable_fork() = ToProto(*identity.fork);
  return out;
}

MembershipIdentity FromProto(const pb::MembershipIdentity& identity) {
  MembershipIdentity out;
  out.cluster = ClusterId(identity.cluster_id());
  for (const pb::RecordedDisk& disk : identity.disks()) {
    out.disks.push_back({NodeId(disk.node_id()), Incarnation(disk.incarnation())});
  }
  if (identity.has_fork()) out.fork = FromProto(identity.fork());
  return out;
}

pb::StoredMembership ToStored(const SnapshotMeta& meta) {
  pb::StoredMembership out;
  if (meta.membership_id) *out.mutable_log_id() = ToProto(*meta.membership_id);
  *out.mutable_membership() = ToProto(meta.membership);
  *out.mutable_identity() = ToProto(meta.membership.identity);
  return out;
}

std::optional<SnapshotMeta> FromStored(std::optional<LogId> last, const pb::StoredMembership& stored) {
  auto membership = FromProto(stored.membership());
  if (!membership) return std::nullopt;
  membership->identity = FromProto(stored.identity());
  return SnapshotMeta{last, MaybeId(stored.has_log_id(), stored.log_id()), std::move(*membership)};
}

void AddCandidateEpochs(pb::Epochs epochs, std::string& message) {
  pb::PeerMessage field;
  *field.mutable_candidate_epochs() = std::move(epochs);
  message += field.SerializeAsString();
}

pb::PeerMessage MessageEncoder::Header(NodeId to) const {
  pb::PeerMessage out;
  out.set_from(sender_.id.value());
  out.set_to(to.value());
  out.set_from_host(sender_.endpoint.host);
  out.set_from_port(sender_.endpoint.port);
  out.set_incarnation(sender_.incarnation.value());
  out.set_cluster_id(sender_.cluster.value());
  out.set_forked(sender_.forked);
  out.set_life(sender_.life);
  if (sender_.clock != nullptr) out.set_wall_ms(sender_.clock->WallNow().value());
  out.set_log_time_ms(log_time_.newest.value());
  out.set_log_time_lags(log_time_.lags);
  return out;
}

std::string MessageEncoder::Encode(NodeId to, const Message& message) {
  Parts parts = EncodeInParts(to, message);
  if (parts.rest) parts.head += *parts.rest;
  return std::move(parts.head);
}

MessageEncoder::Parts MessageEncoder::EncodeInParts(NodeId to, const Message& message) {
  return std::visit(
      [&](const auto& body) -> Parts {
        if constexpr (std::is_same_v<std::decay_t<decltype(body)>, AppendRequest>) {
          return EncodeAppend(to, body);
        } else {
          pb::PeerMessage out = Header(to);
          Fill(out, body);
          return {out.SerializeAsString(), nullptr};
        }
      },
      message);
}

std::string MessageEncoder::Encode(NodeId to, const Notice& notice) const {
  pb::PeerMessage out = Header(to);
  std::visit([&out](const auto& body) { Fill(out, body); }, notice);
  return out.SerializeAsString();
}

// The rows go last, so that they are sent without a copy.
MessageEncoder::Parts MessageEncoder::EncodeInParts(NodeId to, pb::SnapshotChunk chunk) const {
  auto rows = std::make_shared<const std::string>(std::exchange(*chunk.mutable_rows(), {}));
  std::string head = Header(to).SerializeAsString();
  AppendFieldHead(head, pb::PeerMessage::kSnapshotChunkFieldNumber,
                  chunk.ByteSizeLong() + FieldHeadSize(rows->size()) + rows->size());
  CHECK(chunk.AppendToString(&head));
  AppendFieldHead(head, pb::SnapshotChunk::kRowsFieldNumber, rows->size());
  return {std::move(head), std::move(rows)};
}

const MessageEncoder::Parts& MessageEncoder::EncodedEntries(const std::vector<Entry>& entries) {
  const Entry& last = entries.back();
  if (cached_.count == entries.size() && cached_.first == entries.front().id && cached_.last == last.id) {
    return cached_.parts;
  }
  cached_ = {entries.front().id, last.id, entries.size(), {}};
  std::size_t size = 0;
  for (const Entry& entry : entries) size += entry.ByteSize() + 48;
  // The head is copied several times for each peer, so it must be the small part.
  const std::size_t last_size = last.kind == EntryKind::kNormal ? last.payload->size() : 0;
  const bool is_in_parts = last_size >= knobs.shared_payload_bytes_min && size - last_size <= last_size / 8;
  std::string& bytes = cached_.parts.head;
  bytes.reserve(is_in_parts ? size - last_size : size);
  for (const Entry& entry : entries) AppendEntry(bytes, entry, is_in_parts && &entry == &last);
  if (is_in_parts) {
    cached_.parts.rest = last.payload;
  } else if (bytes.size() >= knobs.shared_entries_bytes_min) {
    cached_.parts.rest = std::make_shared<const std::string>(std::exchange(bytes, {}));
  }
  return cached_.parts;
}

// A protobuf message is the concatenation of its fields, so the entries are appended to the small rest.
MessageEncoder::Parts MessageEncoder::EncodeAppend(NodeId to, const AppendRequest& request) {
  pb::RaftAppendRequest head;
  head.set_term(request.term.value());
  if (request.prev) *head.mutable_prev() = ToProto(*request.prev);
  head.set_commit_end(request.commit_end.value());
  head.set_round(request.round);
  head.set_recorded(request.recorded.value());
  head.set_without_lease(request.lease == LeaseKind::kNone);
  head.set_short_lease(request.lease == LeaseKind::kShort);
  static const Parts kNoEntries;
  const Parts& entries = request.entries.empty() ? kNoEntries : EncodedEntries(request.entries);
  const std::size_t own_size = head.ByteSizeLong() + entries.head.size();
  const std::size_t size = own_size + (entries.rest ? entries.rest->size() : 0);

  const pb::PeerMessage envelope = Header(to);
  std::string out;
  out.reserve(envelope.ByteSizeLong() + FieldHeadSize(size) + own_size);
  CHECK(envelope.AppendToString(&out));
  AppendFieldHead(out, pb::PeerMessage::kAppendRequestFieldNumber, size);
  CHECK(head.AppendToString(&out));
  out += entries.head;
  return {std::move(out), entries.rest};
}

std::optional<Decoded> Decode(std::string_view bytes) {
  pb::PeerMessage message;
  if (!message.ParseFromArray(bytes.data(), static_cast<int>(bytes.size()))) return std::nullopt;
  if (message.from_port() > UINT16_MAX) return std::nullopt;
  Decoded out{NodeId(message.from()),
              NodeId(message.to()),
              {message.from_host(), static_cast<std::uint16_t>(message.from_port())},
              Incarnation(message.incarnation()),
              ClusterId(message.cluster_id()),
              {},
              message.forked(),
              WallMillis(message.wall_ms()),
              {WallMillis(message.log_time_ms()), message.log_time_lags()},
              message.life()};
  const pb::RaftAppendRequest& append = message.append_request();
  out.is_older_leader = message.has_append_request() && !append.without_lease() && !append.short_lease();
  if (message.has_candidate_epochs()) out.candidate_epochs = std::move(*message.mutable_candidate_epochs());
  if (message.has_checkpoint_report()) {
    out.body = std::move(*message.mutable_checkpoint_report());
  } else if (message.has_snapshot_request()) {
    out.body = message.snapshot_request();
  } else if (message.has_snapshot_offer()) {
    out.body = std::move(*message.mutable_snapshot_offer());
  } else if (message.has_snapshot_chunk()) {
    out.body = std::move(*message.mutable_snapshot_chunk());
  } else if (message.has_snapshot_ack()) {
    out.body = std::move(*message.mutable_snapshot_ack());
  } else if (message.has_displaced()) {
    out.body = std::move(*message.mutable_displaced());
  } else if (message.has_history_query()) {
    out.body = std::move(*message.mutable_history_query());
  } else if (message.has_history_answer()) {
    out.body = std::move(*message.mutable_history_answer());
  } else {
    auto body = ToMessage(message);
    if (!body) return std::nullopt;
    out.body = std::move(*body);
  }
  return out;
}

pb::Command NodeCommandIn(const Entry& entry) {
  pb::Command command;
  const bool has_one = entry.kind == EntryKind::kNormal && sm::MayChangeNodes(*entry.payload) &&
                       sm::ParseCommand(*entry.payload, command);
  return has_one ? command : pb::Command();
}

}  // namespace metasrv::node
