#pragma once

#include <cstdint>
#include <map>
#include <utility>

#include "peer.pb.h"
#include "sim/checkers/invariants/node_view.h"
#include "sim/checkers/verdict.h"

namespace metasrv::sim {

inline constexpr Property kIdsAreFresh = {
    "a restarted node uses new ids",
    "No read request or snapshot transfer has the id of one from an earlier process, whose answer may still arrive.",
    "src/proto/peer.proto"};

class FreshIds {
 public:
  explicit FreshIds(Verdict& verdict) : verdict_(verdict) {}

  // `life` counts the processes of `machine`.
  void OnSend(NodeId machine, std::uint32_t life, const pb::PeerMessage& message);

 private:
  Verdict& verdict_;
  std::map<std::pair<NodeId, std::uint64_t>, std::uint32_t> lives_;  // by machine and id
};

}  // namespace metasrv::sim
