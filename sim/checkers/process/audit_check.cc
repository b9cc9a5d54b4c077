#include "sim/checkers/process/audit_check.h"

namespace metasrv::sim {

void AuditCheck::OnLine(std::string_view line) {
  constexpr std::string_view kAction = " action=\"";
  const std::size_t action = line.find(kAction);
  if (action == std::string_view::npos || !line.contains(" user=") || !line.contains(" address=")) return;
  if (line.starts_with("AUDIT: allowed ")) allowed_.emplace(line.substr(action + kAction.size()));
  has_refused_ |= line.starts_with("AUDIT: refused ");
}

void AuditCheck::ExpectAllowed(std::string_view action) {
  const auto found = allowed_.lower_bound(action);
  if (found == allowed_.end() || !found->starts_with(action))
    return verdict_.Broken(kAuditIsComplete, Name(node_) + " has not logged " + std::string(action));
  allowed_.erase(found);
}

void AuditCheck::ExpectRefused() const {
  if (!has_refused_) verdict_.Broken(kAuditIsComplete, Name(node_) + " has logged no refusal");
}

}  // namespace metasrv::sim
