#include "server/metrics/request_log.h"

#include <iomanip>
#include <sstream>
#include <string>
#include <utility>

namespace metasrv::server {
namespace {

constexpr Duration kSlowCallPause = Duration::Seconds(1);

// What a command is, without the data in it.
std::string Describe(const pb::Command& command) {
  switch (command.cmd_case()) {
    case pb::Command::kUpsertKv: return "UpsertKV key=" + command.upsert_kv().key();
    case pb::Command::kTransaction: {
      const meta::TxnRequest& txn = command.transaction();
      return "Transaction operations=" + std::to_string(txn.operations_size()) +
             " condition=" + std::to_string(txn.condition_size()) + " if_then=" + std::to_string(txn.if_then_size()) +
             " else_then=" + std::to_string(txn.else_then_size());
    }
    case pb::Command::kKvTransaction:
      return "KvTransaction branches=" + std::to_string(command.kv_transaction().branches_size());
    case pb::Command::kAddNode: return "AddNode id=" + std::to_string(command.add_node().node_id());
    case pb::Command::kRemoveNode: return "RemoveNode id=" + std::to_string(command.remove_node().node_id());
    case pb::Command::kSetFeature: return "SetFeature " + command.set_feature().feature();
    case pb::Command::kSeqFloor:
    case pb::Command::CMD_NOT_SET: break;
  }
  return "nothing";
}

std::string Describe(const node::Outcome& result) {
  if (!result.ok()) return "raft.client_write res err: " + result.reply.detail();
  if (result.entry) return "raft.client_write res ok: log_id: " + ToString(*result.entry);
  const std::string leader = result.forwarded_to ? std::to_string(result.forwarded_to->value()) : "?";
  return "raft.client_write res ok: forwarded to node " + leader;
}

// A client's texts are quoted, so that they cannot pass for another field, and so that bug reports omit them.
std::string Describe(const top::SlowCall& call) {
  std::ostringstream out;
  out << "call=" << call.name << " key=" << std::quoted(call.key) << " user=" << std::quoted(call.login)
      << " address=" << call.address << " query_id=" << std::quoted(call.query_id);
  if (!call.cause.empty()) out << " cause=" << call.cause;
  return out.str();
}

const char* NameOf(CallKind kind) {
  return kind == CallKind::kRead ? "read" : kind == CallKind::kWrite ? "write" : "other";
}

}  // namespace

void RequestLog::Write(const pb::Command& command) {
  if (log_.IsEnabled(LogLevel::kDebug)) log_.Debug("write LogEntry: " + Describe(command));
}

void RequestLog::WriteResult(const node::Outcome& result) {
  if (log_.IsEnabled(LogLevel::kDebug)) log_.Debug(Describe(result));
}

void RequestLog::SlowCall(CallKind kind, Instant now, const top::SlowCall& call) {
  if (now < quiet_until_) {
    ++suppressed_;
    return;
  }
  quiet_until_ = now + kSlowCallPause;
  log_.Info("Elapsed: total: " + std::to_string(call.took.millis()) + "ms; " + NameOf(kind) +
            "; others since the last such line: " + std::to_string(std::exchange(suppressed_, 0)) + "; " +
            Describe(call));
}

}  // namespace metasrv::server
