#pragma once

#include <map>

#include "sim/checkers/process/audit_check.h"
#include "sim/checkers/process/process_checkers.h"

namespace metasrv::sim {

// Checks that no log line reveals a secret, and collects the audit trail of each process.
class LogChecker final : public ProcessChecker {
 public:
  using ProcessChecker::ProcessChecker;

  // Returns the audit trail of the machine's latest process.
  [[nodiscard]] AuditCheck& AuditOf(NodeId machine) { return audits_.at(machine); }

  void OnLaunched(NodeId machine, const node::NodeOptions& options) override;
  void OnLogLine(NodeId machine, std::string_view line, bool is_audit) override;
  void OnExportBegan(NodeId machine, std::uint64_t operation, bool is_confirmed) override;

 private:
  std::map<NodeId, AuditCheck> audits_;
};

}  // namespace metasrv::sim
