#pragma once

#include "consensus/raft.h"
#include "io/directory_record.h"
#include "node/lifecycle/profile.h"

namespace metasrv::lifecycle {

// What a Raft message or an answer says about its sender.
struct Origin {
  NodeId node;
  Incarnation directory;
  ClusterId cluster;
  bool is_forked = false;
  bool follows_or_leads = false;  // a candidate counts too
};

// The answer of another process, classified.
struct Sighting {
  const Endpoint& address;
  const Answer& answer;
  bool claims = false;         // its cluster has this node at this address
  bool is_configured = false;  // `join` names the address
  bool is_ours = false;
  bool is_fork = false;           // it has the log of a fork of this directory's cluster
  bool endangers_import = false;  // its cluster would replace this import, and may not be the import's own

  [[nodiscard]] const Profile& profile() const { return answer.profile; }
};

// Decides which processes belong to the cluster of a directory. It borrows both arguments.
class Kinship {
 public:
  Kinship(const io::DirectoryRecord& record, const Raft& raft) : record_(record), raft_(raft) {}

  // The cluster that the directory is bound to; 0: none yet.
  [[nodiscard]] ClusterId cluster() const { return record_.follows != ClusterId() ? record_.follows : raft_.cluster(); }
  [[nodiscard]] bool is_forked() const { return record_.follows != ClusterId() || raft_.membership().identity.fork; }
  // The directory is bound to no cluster and has never moved, so its own cluster knows it by its own address.
  [[nodiscard]] bool is_unbound_at_home() const { return cluster() == ClusterId() && record_.former == Incarnation(); }

  [[nodiscard]] bool Admits(ClusterId sender, bool sender_is_forked) const;
  [[nodiscard]] bool Admits(const Origin& sender) const;
  [[nodiscard]] bool IsOurs(const Profile& profile) const;
  [[nodiscard]] Sighting Classify(const Endpoint& address, const Answer& answer, bool claims, bool is_configured) const;

 private:
  [[nodiscard]] bool IsOtherImport(const Origin& sender) const;
  [[nodiscard]] bool EndangersImport(const Sighting& sighting) const;

  const io::DirectoryRecord& record_;
  const Raft& raft_;
};

}  // namespace metasrv::lifecycle
