// An operator's request to change the cluster, and its answer, in one form for the admin port and the raft port.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string>

#include "common/ids.h"
#include "peer.pb.h"

namespace metasrv::sim {

struct ControlRequest {
  enum class Action : std::uint8_t {
    kBeginSnapshot,
    kCompleteSnapshot,
    kFullBackup,
    kTransfer,
    kJoin,
    kRemove,
    kForceSingleVoter,
    kConfirmMove,
    kEnableFeature,
    kDisableFeature,
  };

  Action action{};
  std::optional<NodeId> node = {};  // the node that the request names
  std::string feature = {};
  std::string text = {};  // the request as it was sent, for a report
};

struct ControlAnswer {
  enum class Outcome : std::uint8_t { kDone, kRefused, kUnknown };

  Outcome outcome{};
  std::optional<NodeId> successor = {};  // of a leadership transfer
};

// Reports the answer to one request.
using OnControlAnswer = std::function<void(const ControlAnswer& answer)>;

// These return nullopt for a request that changes nothing. `target` is the path and the query of an HTTP request.
[[nodiscard]] std::optional<ControlRequest> ControlRequestOf(const std::string& target);
[[nodiscard]] std::optional<ControlRequest> ControlRequestOf(const pb::ForwardRequest& request);

// An HTTP status of the class 4xx is a refusal.
[[nodiscard]] ControlAnswer ControlAnswerOf(int status, const std::string& body);
[[nodiscard]] ControlAnswer ControlAnswerOf(const pb::ForwardReply& reply);

}  // namespace metasrv::sim
