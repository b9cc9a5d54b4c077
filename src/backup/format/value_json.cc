#include "backup/format/value_json.h"

#include <google/protobuf/arena.h>

#include <algorithm>
#include <array>
#include <cstddef>

#include "common/parse.h"

namespace metasrv::backup {
namespace {

using json::As;
using json::Cursor;
using json::Each;
using json::JsonWriter;
using json::Optional;
using json::Required;
using json::U64;
using json::Unit;
using json::With;

// A command whose messages are allocated on the stack as far as they fit. This saves heap allocations, because a backup
// has many short-lived commands.
class StackCommand {
 public:
  StackCommand() : arena_(memory_.data(), memory_.size()) {}

  [[nodiscard]] pb::Command& command() { return *command_; }

 private:
  alignas(std::max_align_t) std::array<char, 2048> memory_;
  google::protobuf::Arena arena_;
  pb::Command* command_ = google::protobuf::Arena::CreateMessage<pb::Command>(&arena_);
};

void WriteMembership(JsonWriter& w, const Membership& membership) {
  w.Raw(R"({"configs":[)");
  for (const NodeSet& config : membership.configs) {
    w.BeginArray();
    for (NodeId id : config) w.U64(id.value());
    w.EndArray();
  }
  w.EndArray();
  w.Raw(R"("nodes":{)");
  for (NodeId id : membership.nodes) {
    w.Key(std::to_string(id.value()));
    w.Raw("{}");
  }
  w.RawEnd("}}");
}

bool ReadNodeSet(Cursor c, NodeSet* out) {
  if (!c.Array(U64([=](auto id) { out->push_back(NodeId(id)); }))) return false;
  std::ranges::sort(*out);
  out->erase(std::unique(out->begin(), out->end()), out->end());
  return true;
}

// Reads `{"<id>":{}..}`. The keys are node ids in decimal, and the values are ignored.
bool ReadNodeKeys(Cursor c, NodeSet* out) {
  auto entry = [&](std::string_view name, Cursor value) {
    const auto id = ParseNumber(name);
    if (!id || (name.size() > 1 && name[0] == '0')) return value.Fail("invalid node id `" + std::string(name) + "`");
    out->push_back(NodeId(*id));
    return value.OpenObject({});
  };
  if (!c.Map(entry)) return false;
  std::ranges::sort(*out);
  out->erase(std::unique(out->begin(), out->end()), out->end());
  return true;
}

bool ReadMembership(Cursor c, Membership* out) {
  return c.Object(
      {Required("configs", Each([=](Cursor config) { return ReadNodeSet(config, &out->configs.emplace_back()); })),
       Required("nodes", As(ReadNodeKeys, &out->nodes))});
}

bool ReadOptional(Cursor c, auto* out, const auto& read) {
  bool null = false;
  if (!c.IsNull(&null)) return false;
  return null || read(c, &out->emplace());
}

}  // namespace

bool ReadLogId(Cursor c, LogId* out) {
  meta::LogId id;
  if (!ReadMessage(c, &id)) return false;
  *out = FromProto(id);
  return true;
}

bool ReadOptionalLogId(Cursor c, std::optional<LogId>* out) { return ReadOptional(c, out, ReadLogId); }

void WriteVote(JsonWriter& w, const Vote& vote) {
  meta::Vote message;
  message.set_term(vote.term.value());
  message.set_node_id(vote.node_id.value());
  message.set_committed(vote.committed);
  WriteMessage(w, message);
}

bool ReadVote(Cursor c, Vote* out) {
  meta::Vote vote;
  if (!ReadMessage(c, &vote)) return false;
  *out = {Term(vote.term()), NodeId(vote.node_id()), vote.committed()};
  return true;
}

bool ReadOptionalVote(Cursor c, std::optional<Vote>* out) { return ReadOptional(c, out, ReadVote); }

void WriteStoredMembership(JsonWriter& w, const pb::StoredMembership& membership) {
  w.BeginObject();
  w.Key("log_id");
  if (membership.has_log_id()) {
    WriteMessage(w, membership.log_id());
  } else {
    w.Null();
  }
  w.Key("membership");
  WriteMembership(w, FromProto(membership.membership()));
  w.EndObject();
}

bool ReadStoredMembership(Cursor c, pb::StoredMembership* out) {
  std::optional<LogId> id;
  Membership membership;
  if (!c.Object(
          {Optional("log_id", As(ReadOptionalLogId, &id)), Required("membership", As(ReadMembership, &membership))})) {
    return false;
  }
  if (id.has_value()) *out->mutable_log_id() = ToProto(*id);
  *out->mutable_membership() = ToProto(membership);
  return true;
}

void WriteEntry(JsonWriter& w, const Entry& entry) {
  w.Raw(R"({"log_id":)");
  WriteLogId(w, entry.id);
  w.Key("payload");
  switch (entry.kind) {
    case EntryKind::kBlank: w.String("Blank"); break;
    case EntryKind::kMembership: WriteVariant(w, "Membership", [&] { WriteMembership(w, *entry.membership); }); break;
    case EntryKind::kNormal: {
      StackCommand storage;
      pb::Command& command = storage.command();
      if (!sm::ParseCommand(*entry.payload, command)) {
        // sm::Machine skips an unparsable command, so it is exported as a blank entry, which every reader skips.
        w.String("Blank");
      } else if (command.has_seq_floor()) {
        // Upstream refuses an unknown command, but ignores an unknown member.
        w.String("Blank");
        w.Key("seq_floor");
        w.U64(command.seq_floor());
      } else {
        WriteVariant(w, "Normal", [&] { WriteMessage(w, command); });
      }
      break;
    }
  }
  w.EndObject();
}

bool ReadEntry(Cursor c, Entry* out) {
  auto blank = [=](Cursor) {
    out->kind = EntryKind::kBlank;
    return true;
  };
  auto normal = [=](Cursor payload) {
    StackCommand storage;
    pb::Command& command = storage.command();
    if (!ReadMessage(payload, &command)) return false;
    out->kind = EntryKind::kNormal;
    out->payload = std::make_shared<const std::string>(sm::Serialize(command));
    return true;
  };
  auto membership = [=](Cursor payload) {
    Membership value;
    if (!ReadMembership(payload, &value)) return false;
    out->kind = EntryKind::kMembership;
    out->membership = std::make_shared<const Membership>(std::move(value));
    return true;
  };
  auto payload = [&](Cursor value) {
    return value.Variant({Unit("Blank", blank), With("Normal", normal), With("Membership", membership)});
  };
  std::optional<std::uint64_t> floor;
  const auto seq_floor = [&floor](Cursor value) { return value.U64(&floor.emplace()); };
  // A member beside the payload is one that a reader may ignore, as upstream ignores `seq_floor`.
  const bool is_read = c.OpenObject(
      {Required("log_id", As(ReadLogId, &out->id)), Required("payload", payload), Optional("seq_floor", seq_floor)});
  if (is_read && floor && out->kind == EntryKind::kBlank) {
    pb::Command raise;
    raise.set_seq_floor(*floor);
    *out = Entry::Normal(out->id, sm::Serialize(raise));
  }
  return is_read;
}

}  // namespace metasrv::backup
