#pragma once

#include <optional>
#include <string>
#include <vector>

#include "common/ids.h"
#include "common/remedy.h"
#include "io/error.h"
#include "node/lifecycle/exit_reason.h"

namespace metasrv::node {

// Why a node stops or gives up its start: for programs, and for the operator.
struct Exit {
  ExitReason reason{};
  std::string text;                          // the cause
  io::ErrorKind error = io::ErrorKind::kIo;  // of kStartFailed, kLogFailed and kStateFailed
  Remedy remedy{};
  std::optional<Endpoint> join{};             // of kDiscard and kSetAside: a member of the cluster to join
  std::vector<Endpoint> convicting_voters{};  // of kContradicted: those of the other history, if its leader has told

  // The server starts again in the same process.
  [[nodiscard]] bool restarts() const { return LeadsToRestart(reason); }
};

}  // namespace metasrv::node
