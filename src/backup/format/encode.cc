#include "backup/format/encode.h"

#include "backup/format/value_json.h"
#include "common/check.h"

namespace metasrv::backup {
namespace {

using json::JsonText;
using json::JsonWriter;

// Each kind of line begins with a text of its own. They are written out because most of a backup is lines of few kinds.

// `begin` opens the line and an object in it.
void WriteLine(JsonWriter& w, std::string_view begin, const auto& content) {
  w.Raw(begin);
  content();
  w.RawEnd("}]");
}

// `["state_machine/0",{"<variant>":{"key":<key>,"value":<value>}}]`. `begin`: up to the key.
void WriteStateLine(JsonWriter& w, std::string_view begin, const auto& key, const auto& value) {
  w.Raw(begin);
  key();
  w.Raw(R"("value":)");
  value();
  w.RawEnd("}}]");
}

// A line of the whole state; `begin`: up to the value's content.
void WriteStateMeta(JsonWriter& w, std::string_view begin, const auto& content) {
  w.Raw(begin);
  content();
  w.RawEnd("}}}]");
}

void WriteExpireKey(JsonWriter& w, const ExpireLine& line) {
  w.Raw(R"({"time_ms":)");
  w.U64(line.time_ms);
  w.Raw(R"("seq":)");
  w.U64(line.seq);
  w.EndObject();
}

void WriteExpireValue(JsonWriter& w, const pb::ExpireValue& value) {
  w.BeginObject();
  if (value.seq() != 0) w.Member("seq", value.seq());
  w.Member("key", value.key());
  w.EndObject();
}

// As WriteMessage, whose reflection would take a sixth of an export's time.
void WriteRecord(JsonWriter& w, const meta::SeqV& record) {
  w.Raw(R"({"seq":)");
  w.U64(record.seq());
  if (record.has_meta()) {
    w.Raw(R"("meta":{)");
    if (record.meta().has_expire_at()) w.Member("expire_at", record.meta().expire_at());
    if (record.meta().has_proposed_at_ms()) w.Member("proposed_at_ms", record.meta().proposed_at_ms());
    if (record.meta().has_cascade_id()) w.Member("cascade_id", record.meta().cascade_id());
    if (record.meta().has_owner_cascade_id()) w.Member("owner_cascade_id", record.meta().owner_cascade_id());
    w.RawEnd(R"(},"data":)");
  } else {
    w.Raw(R"("meta":null,"data":)");
  }
  w.Bytes(record.data());
  w.EndObject();
}

// One overload per kind of line.
struct LineWriter {
  JsonWriter& w;

  void operator()(const HeaderLine& line) const {
    WriteLine(w, R"(["header",{"DataHeader":)", [&] {
      w.BeginObject();
      w.Member("key", line.key);
      w.Key("value");
      WriteVariant(w, "version", [&] { w.String(line.version); });
      w.EndObject();
    });
  }
  void operator()(const NodeIdLine& line) const {
    WriteLine(w, R"(["raft_log",{"NodeId":)", [&] { line.id.has_value() ? w.U64(line.id->value()) : w.Null(); });
  }
  void operator()(const VoteLine& line) const {
    WriteLine(w, R"(["raft_log",{"Vote":)", [&] { line.vote.has_value() ? WriteVote(w, *line.vote) : w.Null(); });
  }
  void operator()(const CommittedLine& line) const {
    WriteLine(w, R"(["raft_log",{"Committed":)", [&] { WriteOptionalLogId(w, line.id); });
  }
  void operator()(const PurgedLine& line) const {
    WriteLine(w, R"(["raft_log",{"Purged":)", [&] { WriteOptionalLogId(w, line.id); });
  }
  void operator()(const EntryLine& line) const {
    WriteLine(w, R"(["raft_log",{"LogEntry":)", [&] { WriteEntry(w, line.entry); });
  }
  void operator()(const SequencesLine& line) const {
    WriteStateLine(
        w, R"(["state_machine/0",{"Sequences":{"key":)", [&] { w.String("generic-kv"); },
        [&] { w.U64(line.last_seq); });
  }
  void operator()(const LastAppliedLine& line) const {
    WriteStateMeta(w, R"(["state_machine/0",{"StateMachineMeta":{"key":"LastApplied","value":{"LogId":)",
                   [&] { WriteLogId(w, line.id); });
  }
  void operator()(const LastMembershipLine& line) const {
    WriteStateMeta(w, R"(["state_machine/0",{"StateMachineMeta":{"key":"LastMembership","value":{"Membership":)",
                   [&] { WriteStoredMembership(w, line.membership); });
  }
  void operator()(const FeaturesLine& line) const {
    WriteStateMeta(w, R"(["state_machine/0",{"StateMachineMeta":{"key":"Features","value":{"Features":)", [&] {
      w.BeginArray();
      for (const std::string& name : line.names) w.String(name);
      w.EndArray();
    });
  }
  void operator()(const NodeLine& line) const {
    WriteStateLine(
        w, R"(["state_machine/0",{"Nodes":{"key":)", [&] { w.U64(line.id.value()); },
        [&] { WriteMessage(w, line.node); });
  }
  void operator()(const ExpireLine& line) const {
    WriteStateLine(
        w, R"(["state_machine/0",{"Expire":{"key":)", [&] { WriteExpireKey(w, line); },
        [&] { WriteExpireValue(w, line.value); });
  }
  void operator()(const KvLine& line) const {
    WriteStateLine(
        w, R"(["state_machine/0",{"GenericKV":{"key":)", [&] { w.String(line.key); },
        [&] { WriteRecord(w, line.record); });
  }
  void operator()(const IgnoredLine&) const { CHECK(false); }
};

}  // namespace

void AppendLine(const Record& record, std::string* out) {
  JsonWriter w(out);
  std::visit(LineWriter{w}, record);
}

void WriteCommand(JsonWriter& w, const pb::Command& command) { WriteMessage(w, command); }

std::string ToJson(const LogId& id) {
  return JsonText([&](JsonWriter& w) { WriteLogId(w, id); });
}
std::string ToJson(const meta::SeqV& record) {
  return JsonText([&](JsonWriter& w) { WriteMessage(w, record); });
}

}  // namespace metasrv::backup
