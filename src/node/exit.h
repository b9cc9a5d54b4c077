#pragma once

#include <optional>
#include <string>
#include <vector>

#include "common/ids.h"
#include "common/remedy.h"
#include "io/error.h"
#include "lifecycle/base/exit_reason.h"

namespace metasrv::node {

// Why a node stops or aborts its start, both as a code for programs and as text for the operator.
struct Exit {
  ExitReason reason{};
  std::string text;  // the cause, for the operator
  // The kind of I/O error, with kStartFailed, kLogFailed and kStateFailed.
  io::ErrorKind error = io::ErrorKind::kIo;
  Remedy remedy{};
  std::optional<Endpoint> join{};  // with kDiscard and kSetAside: a member of the cluster to join
  // With kContradicted: the known voters of the cluster whose history differs from this node's.
  std::vector<Endpoint> other_history_voters{};

  // Returns whether the server starts again in the same process.
  [[nodiscard]] bool restarts() const { return LeadsToRestart(reason); }
};

}  // namespace metasrv::node
