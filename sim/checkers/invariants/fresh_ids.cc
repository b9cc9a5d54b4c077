#include "sim/checkers/invariants/fresh_ids.h"

#include <string>

namespace metasrv::sim {

void FreshIds::OnSend(NodeId machine, std::uint32_t restart_count, const pb::PeerMessage& message) {
  if (!message.has_read_index_request() && !message.has_snapshot_offer()) return;
  const std::uint64_t id =
      message.has_snapshot_offer() ? message.snapshot_offer().transfer() : message.read_index_request().id();
  const std::uint32_t first_user = first_users_.try_emplace({machine, id}, restart_count).first->second;
  if (first_user == restart_count) return;
  verdict_.Broken(kIdsAreFresh, Name(machine) + " uses " + std::to_string(id) + " again");
}

}  // namespace metasrv::sim
