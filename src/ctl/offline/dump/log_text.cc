#include "ctl/offline/dump/log_text.h"

#include <optional>
#include <string_view>

#include "common/join.h"
#include "common/terminal_text.h"
#include "ctl/offline/dump/command_text.h"
#include "ctl/offline/values/value_text.h"
#include "sm/operation_traits.h"
#include "sm/row_codec.h"

namespace metasrv::ctl {
namespace {

std::string VoterText(const NodeSet& ids, std::string_view open, std::string_view close) {
  const auto node_text = [](NodeId id) { return std::to_string(id.value()) + ":EmptyNode"; };
  return std::string(open) + JoinTexts(ids, ",", node_text) + std::string(close);
}

std::string MembershipText(const Membership& membership) {
  const auto config_text = [](const NodeSet& config) { return VoterText(config, "{", "}"); };
  const std::string voters = JoinTexts(membership.configs, ",", config_text);
  return "membership:{voters:[" + voters + "], learners:" + VoterText(membership.Learners(), "[", "]") + "}";
}

std::optional<pb::Command> CommandOf(const Entry& entry) {
  pb::Command command;
  if (entry.kind != EntryKind::kNormal || !sm::ParseCommand(*entry.payload, command)) return std::nullopt;
  return command;
}

// Prints the values that an entry writes, decoded or raw.
struct ValuePrinter {
  void PrintEntry(const Entry& entry) const {
    const auto command = CommandOf(entry);
    if (!command) {
      if (is_raw && entry.kind == EntryKind::kNormal) PrintData(out, "    raw: " + ByteListText(*entry.payload));
      return;
    }
    const meta::TxnRequest& txn = command->transaction();
    PrintBranches("txn.operations", txn.operations());
    PrintWrites("txn.if_then", txn.if_then());
    PrintWrites("txn.else_then", txn.else_then());
    PrintBranches("txn.branches", command->kv_transaction().branches());
    if (const pb::UpsertKv& upsert = command->upsert_kv(); upsert.value().has_update()) {
      PrintData(out, (is_raw ? "    raw(" : "    value(") + upsert.key() +
                         "): " + Shown(upsert.key(), upsert.value().update()));
    }
  }

  void PrintBranches(const std::string& path, const auto& branches) const {
    for (int i = 0; i < branches.size(); ++i) {
      PrintWrites(path + "[" + std::to_string(i) + "].ops", branches[i].operations());
    }
  }

  void PrintWrites(const std::string& path, const auto& operations) const {
    for (int i = 0; i < operations.size(); ++i) PrintWrite(path + "[" + std::to_string(i) + "]", operations[i]);
  }

  // Nothing for an operation that writes no value. Upstream's tool does not show that of a PutCascadeKey either.
  void PrintWrite(const std::string& path, const meta::TxnOp& op) const {
    const auto record = sm::WrittenBy(op);
    if (!record || record->value == nullptr || op.has_put_cascade_key()) return;
    std::string expiry;
    const auto add = [&expiry](const char* name, const std::optional<std::uint64_t>& value) {
      if (value) expiry += (expiry.empty() ? "" : ", ") + std::string(name) + "=" + std::to_string(*value);
    };
    add("expire_at", record->expire_at);
    add("ttl_ms", record->ttl_ms);
    std::string what =
        "." + meta::TxnOp::descriptor()->FindFieldByNumber(op.request_case())->name() + " " + *record->key;
    if (!is_raw && !expiry.empty()) what += " (" + expiry + ")";
    PrintData(out, "    " + path + what + (is_raw ? " raw:" : ":"));
    PrintData(out, "      " + Shown(*record->key, *record->value));
  }

  [[nodiscard]] std::string Shown(std::string_view key, std::string_view value) const {
    return is_raw ? ByteListText(value) : StoredValueText(key, value);
  }

  std::ostream& out;
  bool is_raw;
};

}  // namespace

std::string PayloadText(const Entry& entry) {
  if (entry.kind == EntryKind::kBlank) return "blank";
  if (entry.kind == EntryKind::kMembership) return MembershipText(*entry.membership);
  const auto command = CommandOf(entry);
  if (!command) return "Error: not a command";
  return "normal:" + CommandText(*command);
}

std::string VoteText(const backup::Vote& vote) {
  return "<T" + std::to_string(vote.term.value()) + "-N" + std::to_string(vote.node_id.value()) +
         (vote.committed ? ":Q>" : ":->");
}

void PrintDecodedValues(const Entry& entry, std::ostream& out) {
  ValuePrinter{out, /*is_raw=*/false}.PrintEntry(entry);
}
void PrintRawValues(const Entry& entry, std::ostream& out) { ValuePrinter{out, /*is_raw=*/true}.PrintEntry(entry); }

}  // namespace metasrv::ctl
