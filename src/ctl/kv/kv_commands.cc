#include <algorithm>
#include <array>
#include <utility>

#include "client/meta_client.h"
#include "common/escape.h"
#include "common/result.h"
#include "common/terminal_text.h"
#include "common/units.h"
#include "common/utf8.h"
#include "ctl/cluster/overview.h"
#include "ctl/cluster/result_json.h"
#include "ctl/kv/commands.h"
#include "ctl/terminal/confirm.h"
#include "ctl/values/value_text.h"
#include "ctl/values/value_types.h"

namespace metasrv::ctl {
namespace {

constexpr std::size_t kValueBytesMax = std::size_t{256} << 20U;
// Above every key with that prefix, but for those that continue with this noncharacter. The field takes only UTF-8.
constexpr const char* kLastCharacter = "\U0010FFFF";

// Text stays text, also with several lines. Databend's records are decoded, and other bytes only counted.
std::string ValueForPeople(const std::string& key, const std::string& value) {
  const auto is_visible = [](char c) {
    return static_cast<unsigned char>(c) >= 0x20 || c == '\n' || c == '\r' || c == '\t';
  };
  const bool is_text = FindStoredType(key) == nullptr && IsUtf8(value) && std::ranges::all_of(value, is_visible);
  return is_text ? value : StoredValueText(key, value);
}

// One line for each record, also in a pipe.
std::string OneLine(std::string_view text) { return EscapeControls(text, LineFeeds::kEscaped); }

CommandResult Print(const std::string& text, const Terminal& terminal) {
  if (terminal.out << text) return {};
  return std::unexpected("can not write to standard output");
}

std::expected<std::string, std::string> ReadValue(const Terminal& terminal) {
  if (terminal.in_is_terminal) terminal.err << "Reading the value from the terminal; end it with Ctrl-D" << std::endl;
  std::string value;
  std::array<char, 65536> block{};
  while (terminal.in.read(block.data(), block.size()).gcount() > 0) {
    value.append(block.data(), static_cast<std::size_t>(terminal.in.gcount()));
    if (value.size() > kValueBytesMax)
      return std::unexpected("standard input has more than 256 MiB, the limit of a value");
  }
  if (terminal.in.bad()) return std::unexpected("cannot read the value from standard input");
  return value;
}

// The response to `operation`, which runs only if `key` has the sequence number `if_seq`.
std::expected<meta::TxnOpResponse, std::string> RunIf(client::MetaClient& client, const meta::TxnOp& operation,
                                                      const std::string& key, std::optional<std::uint64_t> if_seq) {
  meta::TxnRequest request;
  *request.add_if_then() = operation;
  if (if_seq) {
    meta::TxnCondition& condition = *request.add_condition();
    condition.set_key(key);
    condition.set_expected(meta::TxnCondition::EQ);
    condition.set_seq(*if_seq);
    request.add_else_then()->mutable_get()->set_key(key);
  }
  ASSIGN_OR_RETURN(const meta::TxnReply reply, client.Transact(request));
  if (reply.responses_size() != 1) return std::unexpected("unexpected answer: " + reply.ShortDebugString());
  if (!reply.responses(0).has_get()) return reply.responses(0);
  const meta::TxnGetResponse& found = reply.responses(0).get();
  return std::unexpected("nothing was changed: --if-seq does not hold, because " + QuotedText(key) +
                         (found.has_value() ? " has seq " + std::to_string(found.value().seq()) : " does not exist"));
}

std::string CountOfKeys(std::uint64_t count) { return std::to_string(count) + (count == 1 ? " key" : " keys"); }

CommandResult DeletePrefix(const KvDeleteCommand& command, client::MetaClient& client, const Terminal& terminal) {
  constexpr std::uint64_t kKeysShown = 5;
  std::uint64_t count = 0;
  std::string shown;
  RETURN_IF_ERROR(client.List(command.key, [&](const meta::StreamItem& item) -> CommandResult {
    if (++count <= kKeysShown) shown += "\n  " + OneLine(item.key());
    return {};
  }));
  if (count > 0) {
    const std::string plan = "Plan: delete " + CountOfKeys(count) + " with the prefix " + QuotedText(command.key) + ":";
    RETURN_IF_ERROR(Confirm(plan + shown + (count > kKeysShown ? "\n  ..." : ""), command.yes, terminal));
    meta::TxnOp operation;
    operation.mutable_delete_by_prefix()->set_prefix(command.key);
    ASSIGN_OR_RETURN(const auto response, RunIf(client, operation, command.key, std::nullopt));
    count = response.delete_by_prefix().count();
  }
  return Print(command.json ? R"({"deleted":)" + std::to_string(count) + "}\n" : "deleted " + CountOfKeys(count) + "\n",
               terminal);
}

std::string EventLine(const meta::Event& event) {
  if (!event.has_current()) return "DELETE\t" + OneLine(event.key()) + "\n";
  return "PUT\t" + OneLine(event.key()) + "\t" + OneLine(ValueForPeople(event.key(), event.current().data())) + "\n";
}

}  // namespace

CommandResult Execute(const KvGetCommand& command, const Terminal& terminal) {
  ASSIGN_OR_RETURN(const Connected node, Connect(command.grpc_address));
  ASSIGN_OR_RETURN(const auto record, node.client->Get(command.key));
  if (!record) return std::unexpected("the key " + QuotedText(command.key) + " does not exist");
  if (command.raw) return Print(record->data(), terminal);
  const std::string text = ValueForPeople(command.key, record->data());
  return Print(command.json ? RecordJson(record, text) : text + (text.ends_with('\n') ? "" : "\n"), terminal);
}

CommandResult Execute(const KvPutCommand& command, const Terminal& terminal) {
  meta::TxnOp operation;
  meta::TxnPutRequest& put = *operation.mutable_put();
  put.set_key(command.key);
  if (command.ttl) {
    const auto ttl = ParseDuration(*command.ttl);
    if (!ttl) return std::unexpected("--ttl: " + ttl.error());
    put.set_ttl_ms(static_cast<std::uint64_t>(ttl->millis()));
  }
  ASSIGN_OR_RETURN(*put.mutable_value(), command.value ? *command.value : ReadValue(terminal));
  ASSIGN_OR_RETURN(const Connected node, Connect(command.grpc_address));
  RETURN_IF_ERROR(NameCluster(node, terminal));
  ASSIGN_OR_RETURN(const auto response, RunIf(*node.client, operation, command.key, command.if_seq));
  if (command.json) return Print(UpsertJson(response.put()), terminal);
  return Print("wrote " + QuotedText(command.key) + " (seq " + std::to_string(response.put().current().seq()) + ")\n",
               terminal);
}

CommandResult Execute(const KvListCommand& command, const Terminal& terminal) {
  const auto print = [&](const meta::StreamItem& item) {
    if (command.keys_only) return Print(OneLine(item.key()) + "\n", terminal);
    const std::string text = ValueForPeople(item.key(), item.value().data());
    return Print(command.json ? ListItemJson(item, text) : OneLine(item.key()) + "\t" + OneLine(text) + "\n", terminal);
  };
  ASSIGN_OR_RETURN(const Connected node, Connect(command.grpc_address));
  return node.client->List(command.prefix, print, command.limit);
}

CommandResult Execute(const KvDeleteCommand& command, const Terminal& terminal) {
  ASSIGN_OR_RETURN(const Connected node, Connect(command.grpc_address));
  RETURN_IF_ERROR(NameCluster(node, terminal));
  if (command.is_prefix) return DeletePrefix(command, *node.client, terminal);
  meta::TxnOp operation;
  operation.mutable_delete_()->set_key(command.key);
  ASSIGN_OR_RETURN(const auto response, RunIf(*node.client, operation, command.key, command.if_seq));
  const meta::TxnDeleteResponse& deleted = response.delete_();
  const auto previous = deleted.has_prev_value() ? std::optional(deleted.prev_value()) : std::nullopt;
  return Print(command.json ? DeleteJson(previous) : "deleted " + CountOfKeys(previous ? 1 : 0) + "\n", terminal);
}

CommandResult Execute(const KvWatchCommand& command, const Terminal& terminal) {
  meta::WatchRequest request;
  request.set_key(command.prefix);
  request.set_key_end(command.prefix + kLastCharacter);
  request.set_initial_flush(command.initial);
  client::Call call = client::WatchCall(request);
  call.on_headers = [&](const client::Headers&) {
    terminal.err << "Watching the keys that begin with " << QuotedText(command.prefix) << std::endl;
  };
  ASSIGN_OR_RETURN(const Connected node, Connect(command.grpc_address));
  return node.client->Stream<meta::WatchResponse>(std::move(call), [&](const meta::WatchResponse& response) {
    const meta::Event& event = response.event();
    std::optional<std::string> text;
    if (command.json && event.has_current()) text = ValueForPeople(event.key(), event.current().data());
    terminal.out << (command.json           ? WatchJson(response, text)
                     : response.has_event() ? EventLine(event)
                                            : "")
                 << std::flush;
    return Print("", terminal);
  });
}

}  // namespace metasrv::ctl
