#pragma once

#include <optional>
#include <vector>

#include "lifecycle/base/wait.h"
#include "lifecycle/probes/facts.h"

// What the probe responses prove. Both admission and membership ask these questions.
namespace metasrv::lifecycle {

// Returns an address among `voters` and `join` that may have data. A peer that does not answer counts, because it may
// be partitioned away and still write to the archive.
[[nodiscard]] std::optional<Endpoint> FindPeerWithData(const Facts& facts, const std::vector<Endpoint>& voters = {});

// Returns whether the peer's cluster claims this node, and is no copy of the cluster that this directory has
// bootstrapped. This directory then stands in the place of a lost one.
[[nodiscard]] bool IsOlderCluster(const Facts& facts, const ProbeResult& peer);

// Returns a *survivor* for an imported directory: a member of the exported cluster that still has its original data,
// and with it everything that the import has.
[[nodiscard]] std::optional<ProbeResult> FindSurvivor(const Facts& facts);

// Looks for a fork that expects this node. The result is kLeftBehind if the directory can join the fork, and
// kDivergedFromFork if it cannot.
[[nodiscard]] std::optional<Wait> FindFork(const Facts& facts);

// Returns whether the fork's leader can repair this log like any follower's.
[[nodiscard]] bool CanRepair(const ProbeResponse& fork, const Raft& raft);

// Returns a reason why this leaderless node may have to wait for the operator, if the probes show one.
[[nodiscard]] std::optional<Wait> FindObstacle(const Facts& facts);

// Returns the address of another process that runs as this node and takes precedence, so that this one is a copy.
// `is_moving` is set while the directory's move is not accepted.
[[nodiscard]] std::optional<Endpoint> FindOriginal(const Facts& facts, bool is_serving, bool is_moving);

}  // namespace metasrv::lifecycle
