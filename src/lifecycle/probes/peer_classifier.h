#pragma once

#include <optional>

#include "consensus/raft.h"
#include "lifecycle/base/directory.h"
#include "lifecycle/base/profile.h"

namespace metasrv::lifecycle {

// The identity of the sender of a Raft message or of a probe response.
struct Origin {
  NodeId node;
  Incarnation directory;
  ClusterId cluster;
  bool follows_or_leads = false;  // the sender leads, has a leader, or is a candidate
};

// A peer's probe response, together with that peer's relation to this node.
struct ProbeResult {
  const Endpoint& address;
  const ProbeResponse& answer;
  bool is_configured = false;   // `join` names the peer's address
  bool is_own_cluster = false;  // the peer belongs to this node's cluster
  bool is_fork = false;         // the peer has the log of a fork of this node's cluster
  // The peer is a member of the cluster that this directory has left to follow a fork, or of another fork of it.
  bool is_former_cluster = false;

  [[nodiscard]] const Profile& profile() const { return answer.profile; }
  [[nodiscard]] bool claims() const { return answer.claims; }
  // Returns whether the probed name differs from the address that the peer advertises.
  [[nodiscard]] bool is_by_alias() const { return address != answer.profile.address; }
  // Returns whether the peer's cluster can send its data to an emptied directory of this node.
  [[nodiscard]] bool offers_refill() const { return answer.profile.has_leader || answer.can_refill; }
};

// Decides which processes belong to the same cluster as this node's directory. The Lifecycle uses it to classify probe
// responses, and IdentityGuard to admit Raft messages. Both arguments of the constructor must outlive the object.
class PeerClassifier {
 public:
  PeerClassifier(const io::DirectoryRecord& record, const Raft& raft) : record_(record), raft_(raft) {}

  [[nodiscard]] std::optional<ClusterId> cluster() const { return ClusterOf(record_, raft_.cluster()); }
  [[nodiscard]] bool is_forked() const { return record_.follows != ClusterId() || raft_.membership().identity.fork; }
  // Returns whether this directory has bootstrapped the cluster that it is bound to.
  [[nodiscard]] bool began_empty() const { return cluster() == record_.bootstrapped; }

  // Returns whether this node may accept messages from the sender.
  [[nodiscard]] bool Admits(const Origin& sender) const;
  [[nodiscard]] bool IsOwnCluster(const Profile& profile) const;
  [[nodiscard]] ProbeResult Classify(const Endpoint& address, const ProbeResponse& answer, bool is_configured) const;

 private:
  [[nodiscard]] bool IsOtherImport(const Origin& sender) const;
  [[nodiscard]] bool IsFormerCluster(const ProbeResult& probe) const;

  const io::DirectoryRecord& record_;
  const Raft& raft_;
};

}  // namespace metasrv::lifecycle
