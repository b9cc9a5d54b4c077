#pragma once

#include <cstdint>
#include <map>
#include <utility>

#include "peer.pb.h"
#include "sim/base/verdict.h"

namespace metasrv::sim {

inline constexpr Property kIdsAreFresh = {
    "a restarted node uses new ids",
    "No read request or snapshot transfer has the id of one from an earlier process, whose answer may still arrive.",
    "src/proto/peer.proto"};

// Checks that a restarted node does not reuse the id of a read request or a snapshot transfer, because a response to
// the earlier process may still arrive.
class FreshIds {
 public:
  explicit FreshIds(Verdict& verdict) : verdict_(verdict) {}

  // `restart_count` identifies the process on `machine` that sends `message`.
  void OnSend(NodeId machine, std::uint32_t restart_count, const pb::PeerMessage& message);

 private:
  Verdict& verdict_;
  // For each machine and id, the restart count of the process that first used the id.
  std::map<std::pair<NodeId, std::uint64_t>, std::uint32_t> first_users_;
};

}  // namespace metasrv::sim
