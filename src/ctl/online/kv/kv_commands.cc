#include <absl/strings/str_replace.h>

#include <algorithm>
#include <array>
#include <utility>

#include "client/meta_client.h"
#include "common/escape.h"
#include "common/result.h"
#include "common/terminal_text.h"
#include "common/units.h"
#include "common/utf8.h"
#include "ctl/offline/terminal/confirm.h"
#include "ctl/offline/values/value_text.h"
#include "ctl/offline/values/value_types.h"
#include "ctl/online/cluster/print.h"
#include "ctl/online/cluster/probe.h"
#include "ctl/online/cluster/result_json.h"
#include "ctl/online/kv/commands.h"
#include "sm/cascade_keys.h"

namespace metasrv::ctl {
namespace {

// The size limit of a value if the node does not report its own limit.
constexpr std::size_t kValueBytesMax = std::size_t{256} << 20U;
// Appended to a prefix to form the end of a watched range, because `key_end` must be UTF-8. The range misses only the
// keys in which this noncharacter follows the prefix.
constexpr const char* kLastCharacter = "\U0010FFFF";

bool IsText(const std::string& key, const std::string& value) {
  const auto is_visible = [](char c) {
    return static_cast<unsigned char>(c) >= 0x20 || c == '\n' || c == '\r' || c == '\t';
  };
  return FindStoredType(key) == nullptr && IsUtf8(value) && std::ranges::all_of(value, is_visible);
}

// Returns plain text unchanged, even with several lines, and decodes Databend's records. Returns nullopt for other
// bytes.
std::optional<std::string> TextOf(const std::string& key, const std::string& value) {
  return IsText(key, value) ? value : DecodedValueText(key, value);
}

// Like TextOf, but describes any other value by its size, or by why it cannot be decoded.
std::string TextForTerminal(const std::string& key, const std::string& value) {
  return IsText(key, value) ? value : StoredValueText(key, value);
}

// Escapes control characters, so that each record takes one line, even in a pipe. Backslashes are escaped too, so that
// the result is unambiguous.
std::string EscapeLine(const std::string& text) {
  return EscapeControls(absl::StrReplaceAll(text, {{"\\", "\\\\"}}), LineFeeds::kEscaped);
}

// A binary value is described on a terminal, and written as escaped bytes to a file or a pipe.
std::string ValueOnOneLine(const std::string& key, const std::string& value, const Terminal& terminal) {
  if (const auto decoded = DecodedValueText(key, value)) return EscapeControls(*decoded, LineFeeds::kEscaped);
  return EscapeLine(terminal.out_is_terminal ? TextForTerminal(key, value) : value);
}

// Returns the columns that follow a key. The cascade ids get a column only on a terminal, because scripts take the rest
// of a line for the value.
std::string RecordColumns(const std::string& key, const meta::SeqV& record, const Terminal& terminal) {
  const std::string ids = terminal.out_is_terminal ? CascadeIdsText(record.meta()) : "";
  return ValueOnOneLine(key, record.data(), terminal) + (ids.empty() ? "" : "\t[" + ids + "]");
}

// Tells people on standard error how a record takes part in cascades.
void DescribeCascades(const meta::KVMeta& meta, const Terminal& terminal) {
  if (meta.has_cascade_id())
    terminal.err << "cascade_id=" << meta.cascade_id() << ": this key is an owner, and takes its targets with it\n";
  if (meta.has_owner_cascade_id())
    terminal.err << "owner_cascade_id=" << meta.owner_cascade_id() << ": this key is deleted with its owner\n";
}

CommandResult Print(const std::string& text, const Terminal& terminal) {
  if (terminal.out << text) return {};
  return std::unexpected("can not write to standard output");
}

std::expected<std::string, std::string> ReadValue(std::size_t bytes_max, const Terminal& terminal) {
  if (terminal.in_is_terminal) terminal.err << "Reading the value from the terminal; end it with Ctrl-D" << std::endl;
  std::string value;
  std::array<char, 65536> block{};
  while (terminal.in.read(block.data(), block.size()).gcount() > 0) {
    value.append(block.data(), static_cast<std::size_t>(terminal.in.gcount()));
    if (value.size() > bytes_max) {
      return std::unexpected("standard input has more than " + std::to_string(bytes_max) +
                             " bytes, the limit of a write on this node; nothing was written");
    }
  }
  if (terminal.in.bad()) return std::unexpected("cannot read the value from standard input");
  return value;
}

// Runs `operation` and returns its response. With --if-seq, fails unless the command's key has that seq.
std::expected<meta::TxnOpResponse, std::string> RunIf(client::MetaClient& client, const meta::TxnOp& operation,
                                                      const auto& command, const Terminal& terminal,
                                                      const std::string& query_id = {}) {
  const std::string& key = command.key;
  const std::optional<std::uint64_t>& if_seq = command.if_seq;
  meta::TxnRequest request;
  *request.add_if_then() = operation;
  if (if_seq) {
    meta::TxnCondition& condition = *request.add_condition();
    condition.set_key(key);
    condition.set_expected(meta::TxnCondition::EQ);
    condition.set_seq(*if_seq);
    request.add_else_then()->mutable_get()->set_key(key);
  }
  ASSIGN_OR_RETURN(const meta::TxnReply reply, client.Transact(request, query_id));
  if (reply.responses_size() != 1) return std::unexpected("unexpected answer: " + reply.ShortDebugString());
  if (!reply.responses(0).has_get()) return reply.responses(0);
  const meta::TxnGetResponse& found = reply.responses(0).get();
  if (command.json) terminal.out << R"({"error":"condition_failed","seq":)" << found.value().seq() << "}\n";
  return std::unexpected("nothing was changed: --if-seq does not hold, because " + QuotedText(key) +
                         (found.has_value() ? " has seq " + std::to_string(found.value().seq()) : " does not exist"));
}

std::string CountOfKeys(std::uint64_t count) { return std::to_string(count) + (count == 1 ? " key" : " keys"); }

CommandResult DeletePrefix(const KvDeleteCommand& command, const Probe& node, client::MetaClient& client,
                           const Terminal& terminal) {
  // The server refuses these prefixes, so the operator must not be asked to confirm a plan for them.
  if (sm::IsReservedKey(command.key) || sm::kLinkPrefix.starts_with(command.key)) {
    return std::unexpected("nothing was deleted: the prefix " + QuotedText(command.key) + " covers keys under " +
                           std::string(sm::kLinkPrefix) +
                           ", which are reserved for cascade links; name a prefix that does not");
  }
  constexpr std::uint64_t kKeysShown = 5;
  std::uint64_t count = 0;
  std::uint64_t owners = 0;
  std::string shown;
  RETURN_IF_ERROR(client.List(command.key, [&](const meta::StreamItem& item) -> CommandResult {
    if (++count <= kKeysShown) shown += "\n  " + EscapeLine(item.key());
    if (item.value().meta().has_cascade_id()) ++owners;
    return {};
  }));
  if (count > 0) {
    const std::string plan = "Plan: delete " + CountOfKeys(count) + " with the prefix " + QuotedText(command.key) + ":";
    if (count > kKeysShown) shown += "\n  ...";
    if (owners > 0)
      shown += "\nOwners among them: " + std::to_string(owners) +
               ". Their targets are deleted too, also outside the prefix.";
    RETURN_IF_ERROR(Confirm(plan + shown, command.yes, terminal));
    meta::TxnOp operation;
    operation.mutable_delete_by_prefix()->set_prefix(command.key);
    const std::string query_id = "kv-delete-" + std::to_string(terminal.clock.WallNow().value());
    ASSIGN_OR_RETURN(const auto response, RunIf(client, operation, command, terminal, query_id));
    count = response.delete_by_prefix().count();
    if (node.has_archive) {
      terminal.err << "To undo this, run `databend-metactl undo --query " << query_id
                   << "` with the same context and endpoints.\n";
    }
  }
  return Print(command.json ? R"({"deleted":)" + std::to_string(count) + "}\n" : "deleted " + CountOfKeys(count) + "\n",
               terminal);
}

std::string EventLine(const meta::Event& event, const Terminal& terminal) {
  if (!event.has_current()) return "DELETE\t" + EscapeLine(event.key()) + "\n";
  return "PUT\t" + EscapeLine(event.key()) + "\t" + RecordColumns(event.key(), event.current(), terminal) + "\n";
}

CommandResult PrintRecord(const KvGetCommand& command, const std::optional<meta::SeqV>& record,
                          const Terminal& terminal) {
  if (!record && command.json) terminal.out << R"({"error":"not_found"})" << '\n';
  if (!record)
    return std::unexpected("the key " + QuotedText(command.key) +
                           (command.at ? " did not exist then" : " does not exist"));
  const std::string& value = record->data();
  if (command.json) return Print(RecordJson(record, TextOf(command.key, value)), terminal);
  DescribeCascades(record->meta(), terminal);
  if (command.raw || !terminal.out_is_terminal) return Print(value, terminal);
  const std::string text = TextForTerminal(command.key, value);
  return Print(text + (text.ends_with('\n') ? "" : "\n"), terminal);
}

}  // namespace

CommandResult Execute(const KvGetCommand& command, const Probe& node, const Terminal& terminal) {
  ASSIGN_OR_RETURN(const auto client, Connect(node));
  ASSIGN_OR_RETURN(const auto record, client->Get(command.key));
  return PrintRecord(command, record, terminal);
}

CommandResult GetFromPast(const KvGetCommand& command, const Backends& backends, const Terminal& terminal) {
  ASSIGN_OR_RETURN(const auto record, ReadPastRecord({command.source, command.key, *command.at}, backends, terminal));
  return PrintRecord(command, record, terminal);
}

CommandResult Execute(const KvPutCommand& command, const Probe& node, const Terminal& terminal) {
  meta::TxnOp operation;
  meta::TxnPutRequest& put = *operation.mutable_put();
  put.set_key(command.key);
  if (command.ttl) {
    const auto ttl = ParseDuration(*command.ttl);
    if (!ttl) return std::unexpected("--ttl: " + ttl.error());
    put.set_ttl_ms(static_cast<std::uint64_t>(ttl->millis()));
  }
  ASSIGN_OR_RETURN(*put.mutable_value(), command.value
                                             ? *command.value
                                             : ReadValue(node.command_bytes_max.value_or(kValueBytesMax), terminal));
  ASSIGN_OR_RETURN(const auto client, Connect(node));
  PrintTargetCluster(node, node.address.grpc, terminal);
  ASSIGN_OR_RETURN(const auto response, RunIf(*client, operation, command, terminal));
  if (command.json) return Print(UpsertJson(response.put()), terminal);
  return Print("wrote " + QuotedText(command.key) + " (seq " + std::to_string(response.put().current().seq()) + ")\n",
               terminal);
}

CommandResult Execute(const KvListCommand& command, const Probe& node, const Terminal& terminal) {
  const auto print = [&](const meta::StreamItem& item) {
    const std::string& key = item.key();
    if (command.keys_only) return Print(command.json ? KeyJson(key) : EscapeLine(key) + "\n", terminal);
    if (command.json) return Print(ListItemJson(item, TextOf(key, item.value().data())), terminal);
    return Print(EscapeLine(key) + "\t" + RecordColumns(key, item.value(), terminal) + "\n", terminal);
  };
  ASSIGN_OR_RETURN(const auto client, Connect(node));
  return client->List(command.prefix, print, command.limit);
}

CommandResult Execute(const KvDeleteCommand& command, const Probe& node, const Terminal& terminal) {
  ASSIGN_OR_RETURN(const auto client, Connect(node));
  PrintTargetCluster(node, node.address.grpc, terminal);
  if (command.is_prefix) return DeletePrefix(command, node, *client, terminal);
  meta::TxnOp operation;
  operation.mutable_delete_()->set_key(command.key);
  ASSIGN_OR_RETURN(const auto response, RunIf(*client, operation, command, terminal));
  const meta::TxnDeleteResponse& deleted = response.delete_();
  const auto previous = deleted.has_prev_value() ? std::optional(deleted.prev_value()) : std::nullopt;
  if (previous && previous->meta().has_cascade_id())
    terminal.err << "The key was an owner, so its targets were deleted too.\n";
  return Print(command.json ? DeleteJson(previous) : "deleted " + CountOfKeys(previous ? 1 : 0) + "\n", terminal);
}

CommandResult Execute(const KvWatchCommand& command, const Probe& node, const Terminal& terminal) {
  meta::WatchRequest request;
  request.set_key(command.prefix);
  request.set_key_end(command.prefix + kLastCharacter);
  request.set_initial_flush(command.initial);
  client::Call call = client::WatchCall(request);
  call.on_headers = [&](const client::Headers&) {
    terminal.err << "Watching the keys that begin with " << QuotedText(command.prefix) << std::endl;
  };
  ASSIGN_OR_RETURN(const auto client, Connect(node));
  return client->Stream<meta::WatchResponse>(std::move(call), [&](const meta::WatchResponse& response) {
    const meta::Event& event = response.event();
    std::optional<std::string> text;
    if (command.json && event.has_current()) text = TextOf(event.key(), event.current().data());
    terminal.out << (command.json           ? WatchJson(response, text)
                     : response.has_event() ? EventLine(event, terminal)
                                            : "")
                 << std::flush;
    return Print("", terminal);
  });
}

}  // namespace metasrv::ctl
