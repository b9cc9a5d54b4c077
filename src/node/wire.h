#pragma once

#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

#include "common/ids.h"
#include "consensus/message.h"
#include "io/clock.h"
#include "log.pb.h"
#include "meta.pb.h"
#include "node/driver/log_clock.h"
#include "peer.pb.h"

namespace metasrv::node {

// Starts a length-delimited protobuf field; the caller appends `size` bytes.
void AppendFieldHead(std::string& out, int field, std::size_t size);
// Of a field whose number is below 16.
[[nodiscard]] std::size_t FieldHeadSize(std::size_t size);

// Values of consensus <-> their protobuf forms. Decoders check what the code behind them relies on.

[[nodiscard]] meta::LogId ToProto(const LogId& id);
[[nodiscard]] LogId FromProto(const meta::LogId& id);

[[nodiscard]] meta::Membership ToProto(const Membership& membership);
// None when a set is not strictly ascending. Does not ask for Validate(): a backup may hold, and thus a leader may
// replicate, a membership that breaks its other rules (export-format.md §11.4).
[[nodiscard]] std::optional<Membership> FromProto(const meta::Membership& membership);

[[nodiscard]] pb::RaftAddress ToProto(const Endpoint& address);
[[nodiscard]] Endpoint FromProto(const pb::RaftAddress& address);

[[nodiscard]] pb::Fork ToProto(const Fork& fork);
[[nodiscard]] Fork FromProto(const pb::Fork& fork);

[[nodiscard]] pb::MembershipIdentity ToProto(const MembershipIdentity& identity);
[[nodiscard]] MembershipIdentity FromProto(const pb::MembershipIdentity& identity);

// A membership and the entry it came from, as the state machine stores them.
[[nodiscard]] pb::StoredMembership ToStored(const SnapshotMeta& meta);
[[nodiscard]] std::optional<SnapshotMeta> FromStored(std::optional<LogId> last, const pb::StoredMembership& stored);

// The sender of everything that this node sends.
struct Sender {
  NodeId id;
  Endpoint endpoint;
  Incarnation incarnation{};
  ClusterId cluster{};
  bool forked = false;
  const io::Clock* clock = nullptr;  // null: messages do not tell the time
  std::uint64_t life = 0;
};

// The small messages that do not belong to Raft.
using Notice = std::variant<pb::SnapshotOffer, pb::SnapshotAck, pb::CheckpointReport, pb::SnapshotRequest,
                            pb::Displaced, pb::HistoryQuery, pb::HistoryAnswer>;

// Turns messages into the bytes of a PeerMessage. Entries that go to several peers are encoded once.
class MessageEncoder {
 public:
  explicit MessageEncoder(Sender sender) : sender_(std::move(sender)) {}

  // What messages say about their sender from now on.
  void SetIdentity(Incarnation directory, ClusterId cluster, bool forked) {
    sender_.incarnation = directory;
    sender_.cluster = cluster;
    sender_.forked = forked;
  }
  void SetLogTime(const LogTimeReport& report) { log_time_ = report; }

  [[nodiscard]] std::string Encode(NodeId to, const Message& message);
  // As Encode, but a large end of the message is returned as `rest`, which all peers share; else that is null.
  struct Parts {
    std::string head;
    std::shared_ptr<const std::string> rest;

    [[nodiscard]] std::size_t size() const { return head.size() + (rest ? rest->size() : 0); }
  };
  [[nodiscard]] Parts EncodeInParts(NodeId to, const Message& message);
  [[nodiscard]] Parts EncodeInParts(NodeId to, pb::SnapshotChunk chunk) const;
  [[nodiscard]] std::string Encode(NodeId to, const Notice& notice) const;

  // Forgets the encoded entries; called when the peers of one step have been served.
  void DropCache() { cached_ = {}; }

 private:
  struct CachedEntries {
    LogId first;
    LogId last;
    std::size_t count = 0;
    Parts parts;
  };
  [[nodiscard]] pb::PeerMessage Header(NodeId to) const;
  [[nodiscard]] Parts EncodeAppend(NodeId to, const AppendRequest& request);
  [[nodiscard]] const Parts& EncodedEntries(const std::vector<Entry>& entries);

  Sender sender_;
  LogTimeReport log_time_;
  CachedEntries cached_;
};

// A PeerMessage, checked.
struct Decoded {
  NodeId from;
  NodeId to;
  Endpoint sender;
  Incarnation incarnation;
  ClusterId cluster;
  std::variant<Message, pb::SnapshotOffer, pb::SnapshotChunk, pb::SnapshotAck, pb::CheckpointReport,
               pb::SnapshotRequest, pb::Displaced, pb::HistoryQuery, pb::HistoryAnswer>
      body;
  bool forked = false;  // `cluster` is a fork
  WallMillis wall{};    // of the sender; 0: not told
  LogTimeReport log_time{};
  std::uint64_t life = 0;                        // of the sender's process
  std::optional<pb::Epochs> candidate_epochs{};  // of a vote request
  // The sender leads, and states no kind of lease. Its reads may rely on a longer lease than this node grants.
  bool is_older_leader = false;
};

// Adds the epochs of the sender's log to an encoded vote request.
void AddCandidateEpochs(pb::Epochs epochs, std::string& message);

// Errors: none when the bytes are not a message that a node of this cluster can have sent.
[[nodiscard]] std::optional<Decoded> Decode(std::string_view bytes);

// Empty unless the entry adds or removes a node.
[[nodiscard]] pb::Command NodeCommandIn(const Entry& entry);

}  // namespace metasrv::node
