#include <memory>
#include <utility>
#include <vector>

#include "client/address.h"
#include "client/meta_client.h"
#include "common/escape.h"
#include "common/result.h"
#include "common/terminal_text.h"
#include "ctl/offline/values/value_text.h"
#include "ctl/online/cluster/print.h"
#include "ctl/online/cluster/probe_status.h"
#include "ctl/online/cluster/result_json.h"
#include "ctl/online/commands.h"

namespace metasrv::ctl {
namespace {

constexpr Duration kTimeout = Duration::Seconds(2);

// The commands that name their server on standard error and do not wait longer than two seconds (metactl.md §1.3).
client::Result<std::unique_ptr<client::MetaClient>> Announce(const std::string& address, const Terminal& terminal) {
  terminal.err << "Using gRPC API address: [\"" << address << "\"]" << std::endl;
  return client::MetaClient::Connect(address, kTimeout);
}

// A sentence as a part of a line.
std::string Clause(std::string sentence) {
  if (sentence.ends_with('.')) sentence.pop_back();
  if (!sentence.empty() && sentence[0] >= 'A' && sentence[0] <= 'Z') sentence[0] += 'a' - 'A';
  return sentence;
}

// What the node says of itself, in every release; then the findings that do not repeat it.
std::vector<std::string> FindingLines(const meta::ClusterStatus& status) {
  // A converted node knows no leader while upstream's majority serves.
  const bool is_half_migrated = std::ranges::any_of(
      status.diagnosis().findings(), [](const auto& finding) { return finding.code() == "half_migrated"; });
  std::vector<std::string> own;
  if (status.has_waiting()) {
    own.push_back(status.waiting());
  } else if (status.voters().empty()) {
    own.emplace_back("this node belongs to no cluster yet: let it found one with `single`, or name a member in `join`");
  } else if (!status.has_leader() && !is_half_migrated) {
    own.emplace_back("this node knows no leader, so that nothing can be written");
  }
  own.insert(own.end(), status.access_warnings().begin(), status.access_warnings().end());
  std::vector<std::string> lines = own;
  for (const auto& finding : status.diagnosis().findings()) {
    const auto repeats = [&](const std::string& line) { return line.ends_with(finding.remedy()); };
    if (std::ranges::none_of(own, repeats)) lines.push_back(Clause(finding.text()) + ": " + Clause(finding.remedy()));
  }
  return lines;
}

std::expected<int, std::string> ExitStatusOf(const meta::ClusterStatus& status) {
  constexpr int kWarning = 3;
  constexpr int kUrgent = 4;
  if (!status.has_diagnosis())
    return std::unexpected("--check needs a later release of the server: upgrade it, or ask another node");
  if (HasUrgentVerdict(status)) return kUrgent;
  const auto& findings = status.diagnosis().findings();
  if (findings.empty() || findings[0].severity() == "notice") return 0;
  return findings[0].severity() == "warning" ? kWarning : kUrgent;
}

}  // namespace

std::expected<int, std::string> ShowStatus(const StatusCommand& command, const Terminal& terminal) {
  ASSIGN_OR_RETURN(auto client, client::MetaClient::Connect(command.grpc_address, std::nullopt));
  ASSIGN_OR_RETURN(const auto status, client->Status());
  const std::vector<std::string> findings = FindingLines(status);
  if (command.json) {
    terminal.out << StatusJson(status, findings);
  } else if (!command.check) {
    PrintStatus(status, terminal.out);
    terminal.out.flush();
    if (status.has_build()) PrintOneLine(terminal.err, "Build: " + status.build());
    for (const std::string& port : status.access()) PrintOneLine(terminal.err, "Access: " + port);
  } else if (status.has_diagnosis()) {
    PrintOneLine(terminal.out, status.diagnosis().summary());
  }
  terminal.out.flush();
  for (const std::string& finding : findings) PrintOneLine(terminal.err, "WARN: " + finding);
  return command.check ? ExitStatusOf(status) : 0;
}

CommandResult Execute(const GetCommand& command, const Terminal& terminal) {
  ASSIGN_OR_RETURN(auto client, Announce(command.grpc_address, terminal));
  ASSIGN_OR_RETURN(const auto record, client->Get(command.key));
  std::optional<std::string> text;
  if (command.decode && record) text = ReadableValueText(command.key, record->data());
  terminal.out << (command.json ? RecordJson(record, text)
                   : text       ? DataFor(terminal.out, *text) + "\n"
                                : GetText(record));
  return {};
}

CommandResult Execute(const UpsertCommand& command, const Terminal& terminal) {
  ASSIGN_OR_RETURN(auto client, Announce(command.grpc_address, terminal));
  ASSIGN_OR_RETURN(const auto reply, client->Upsert(command.key, command.value));
  terminal.out << (command.json ? UpsertJson(reply) : UpsertText(reply));
  return {};
}

CommandResult Execute(const ListCommand& command, const Terminal& terminal) {
  ASSIGN_OR_RETURN(auto client, Announce(command.grpc_address, terminal));
  return client->List(command.prefix, [&](const meta::StreamItem& item) -> CommandResult {
    std::optional<std::string> text;
    if (command.decode) text = ReadableValueText(item.key(), item.value().data());
    terminal.out << (command.json ? ListItemJson(item, text) : DataFor(terminal.out, item.key()) + "\n");
    if (text && !command.json) PrintData(terminal.out, "    value: " + *text);
    if (!terminal.out) return std::unexpected("can not write to standard output");
    return {};
  });
}

CommandResult Execute(const DeleteCommand& command, const Terminal& terminal) {
  ASSIGN_OR_RETURN(auto client, Announce(command.grpc_address, terminal));
  ASSIGN_OR_RETURN(const auto previous, client->Delete(command.key));
  if (command.json) {
    terminal.out << DeleteJson(previous);
  } else if (previous) {
    terminal.out << "deleted " << QuotedText(command.key) << " (seq " << previous->seq() << ")\n";
  } else {
    terminal.out << "nothing deleted: " << QuotedText(command.key) << " does not exist\n";
  }
  return {};
}

CommandResult Execute(const WatchCommand& command, const Terminal& terminal) {
  ASSIGN_OR_RETURN(auto client, Announce(command.grpc_address, terminal));
  std::string prefix = command.prefix;
  while (prefix.ends_with('/')) prefix.pop_back();
  meta::WatchRequest request;
  request.set_key(prefix + "/");
  request.set_key_end(prefix + "0");  // the character after '/'
  request.set_initial_flush(true);
  return client->Stream<meta::WatchResponse>(
      client::WatchCall(request), [&](const meta::WatchResponse& event) -> CommandResult {
        std::optional<std::string> text;
        if (command.decode && event.event().has_current()) {
          text = ReadableValueText(event.event().key(), event.event().current().data());
        }
        command.json ? void(terminal.out << WatchJson(event, text)) : PrintWatchEvent(event, terminal.out);
        if (text && !command.json) PrintData(terminal.out, "    value: " + *text);
        terminal.out << std::flush;
        if (!terminal.out) return std::unexpected("can not write to standard output");
        return {};
      });
}

CommandResult Execute(const MemberListCommand& command, const Terminal& terminal) {
  ASSIGN_OR_RETURN(auto client, Announce(command.grpc_address, terminal));
  ASSIGN_OR_RETURN(const auto members, client->MemberList());
  if (command.json) {
    terminal.out << ListJson(members);
    return {};
  }
  for (const auto& member : members) PrintOneLine(terminal.out, member);
  return {};
}

CommandResult Execute(const KeysLayoutCommand& command, const Terminal& terminal) {
  const std::string depth = command.depth ? "Some(" + std::to_string(*command.depth) + ")" : "None";
  terminal.err << "\nKeys Layout:\n    From: online meta-service: " << command.grpc_address << "\n    Depth: " << depth
               << std::endl;
  if (auto alive = client::ProbeServer(command.grpc_address, terminal.err); !alive) return alive;
  ASSIGN_OR_RETURN(auto client, client::MetaClient::Connect(command.grpc_address, std::nullopt));
  meta::KeysLayoutRequest request;
  if (command.depth) request.set_depth(*command.depth);
  request.set_live(command.live);
  request.set_bytes(command.bytes);
  bool has_counts = false;
  RETURN_IF_ERROR(client->KeysLayout(request, [&](const meta::KeysCount& item) -> CommandResult {
    const bool is_first = !std::exchange(has_counts, true);
    if (is_first && command.bytes && !command.json && terminal.out_is_terminal) terminal.out << "PREFIX KEYS BYTES\n";
    if (command.bytes && !item.has_bytes()) return std::unexpected("--bytes needs a later release of the server");
    const std::string figures =
        " " + std::to_string(item.count()) + (command.bytes ? " " + std::to_string(item.bytes()) : "");
    terminal.out << (command.json ? KeysCountJson(item) : DataFor(terminal.out, item.prefix()) + figures + "\n");
    return {};
  }));
  if (has_counts) return {};
  if (command.live) return std::unexpected("--live needs a later release of the server; run `trigger-snapshot` first");
  terminal.err << "WARN: the node has no snapshot yet, so it has counted nothing: add --live" << std::endl;
  return {};
}

CommandResult Execute(const BenchConnectionsCommand& command, const Terminal& terminal) {
  terminal.out << "loop: connect to metasrv " << command.grpc_address
               << ", get_kv('foo'), do not drop the connection, num=" << command.count << std::endl;
  std::vector<std::unique_ptr<client::MetaClient>> open;
  std::uint64_t failed = 0;
  std::string first_error;
  for (std::uint64_t i = 1; i <= command.count; ++i) {
    auto client = client::MetaClient::Connect(command.grpc_address, std::nullopt);
    const auto record = client ? (*client)->Get("foo") : std::unexpected(client.error());
    terminal.out << i << "-th: get_kv(foo): "
                 << (record ? "Ok(" + RecordText(*record) + ")" : "Err(" + Printable(record.error()) + ")")
                 << std::endl;
    if (!record && failed++ == 0) first_error = record.error();
    if (client) open.push_back(std::move(*client));
  }
  terminal.out << "bench completed: " << open.size() << " connections created" << std::endl;
  if (failed == 0) return {};
  return std::unexpected(std::to_string(failed) + " of " + std::to_string(command.count) +
                         " reads failed, the first with: " + first_error);
}

}  // namespace metasrv::ctl
