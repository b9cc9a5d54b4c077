#pragma once

#include <optional>
#include <vector>

#include "lifecycle/base/directory.h"
#include "lifecycle/base/input.h"
#include "lifecycle/probes/peer_classifier.h"
#include "lifecycle/probes/peer_prober.h"

namespace metasrv::lifecycle {

// What a process knows during one step: its configuration, its directory, its log, and its peers' probe responses.
// States decide by these facts and by their own fields, and change none of the facts.
struct Facts {
  Instant now;
  const Setup& setup;
  const Directory& directory;
  const View& view;
  const Raft& raft;
  const PeerProber& prober;
  bool has_begun = false;         // the ports are open
  bool is_grace_expired = false;  // the node has had no leader for the whole grace period

  [[nodiscard]] PeerClassifier classifier() const { return {directory.record, raft}; }
  [[nodiscard]] std::optional<ClusterId> cluster() const { return classifier().cluster(); }
  // Returns whether the directory has chosen a fork whose first entry its log lacks.
  [[nodiscard]] bool AwaitsFork() const {
    return directory.record.follows != ClusterId() && directory.record.follows != raft.cluster();
  }
  // Returns whether the log lists this node, and counts this directory for it.
  [[nodiscard]] bool IsMember() const;
  // Returns whether the directory has moved, and its cluster has not accepted the move yet.
  [[nodiscard]] bool HasMoved() const;
  // Returns whether the directory is an import whose id no membership has recorded.
  [[nodiscard]] bool IsUnrecordedImport() const;
  // Returns whether the directory is empty, and the start mode lets it bootstrap a cluster.
  [[nodiscard]] bool IsBootstrapCandidate() const;
  [[nodiscard]] Endpoint RecordedAddress() const;

  // Returns the classified responses of the peers. `with_recent` also includes the previous response of a peer whose
  // latest probe has just failed.
  [[nodiscard]] std::vector<ProbeResult> Peers(bool with_recent = false) const;
  // Returns whether a process has treated this node as a member, and its probe is still outstanding.
  [[nodiscard]] bool AwaitsClaim() const;
  // Returns whether every address of `join` has been probed.
  [[nodiscard]] bool HasTriedJoin() const;
};

// Returns whether the node leads, or has received a message from its leader within an election timeout.
[[nodiscard]] inline bool HasLeader(const Raft& raft) { return raft.leader() && raft.LeaderIsFresh(); }

// Returns the addresses that the members had before the cluster forked. The list is empty if it is no fork.
[[nodiscard]] const std::vector<FormerAddress>& FormerAddresses(const Raft& raft);

}  // namespace metasrv::lifecycle
