#include "sim/checkers/process/log_checker.h"

#include <string>

namespace metasrv::sim {
namespace {

constexpr Property kLogKeepsSecrets = {"the log reveals no secret", "No log line has a password or the raft secret.",
                                       "docs/SECURITY.md"};

}  // namespace

void LogChecker::OnLaunched(NodeId machine, const node::NodeOptions& /*options*/) {
  audits_.erase(machine);
  audits_.try_emplace(machine, machine, verdict_);
}

void LogChecker::OnLogLine(NodeId machine, std::string_view line, bool is_audit) {
  if (line.contains(kPassword) || line.contains(kRaftSecret)) verdict_.Broken(kLogKeepsSecrets, std::string(line));
  if (is_audit) AuditOf(machine).OnLine(line);
}

void LogChecker::OnExportBegan(NodeId machine, std::uint64_t /*operation*/, bool /*is_confirmed*/) {
  AuditOf(machine).ExpectAllowed("/meta.MetaService/Export");
}

}  // namespace metasrv::sim
