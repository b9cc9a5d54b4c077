#pragma once

#include <optional>
#include <vector>

#include "lifecycle/step/deadline.h"
#include "lifecycle/step/effects.h"
#include "lifecycle/step/next.h"

namespace metasrv::lifecycle {

// The directory is empty, and the node has `single` or `bootstrap_if_empty`. It is either the first node of a new
// cluster or a member that has lost its volume, and must find out which before it bootstraps.
// It waits with kSilentPeer, kArchive and kFormerVoter.
class Empty {
 public:
  static constexpr StateName kName = StateName::kEmpty;

  // The node bootstraps at `until` at the earliest, so that an existing cluster has the time to claim it.
  Empty(const Facts& facts, Instant until) : until_(until), deadline_(facts) {}

  [[nodiscard]] Next Step(const Facts& facts, Effects& effects);
  [[nodiscard]] Next OnArchiveRead(const Facts& facts, ArchiveRead read);

  // Returns the voters of the archived cluster, once they are known.
  [[nodiscard]] std::vector<Endpoint> archived_voters() const {
    return archive_ ? archive_->voters : std::vector<Endpoint>();
  }

 private:
  // Both functions return nullopt if they leave the node free to bootstrap.
  [[nodiscard]] std::optional<Next> AwaitPeers(const Facts& facts, const JoinClient& joins) const;
  [[nodiscard]] std::optional<Wait> AwaitArchive(const Facts& facts, Output& out);

  Instant until_;
  Deadline deadline_;
  std::optional<ArchiveRead> archive_;  // the latest report about the backup archive; nullopt until one is requested
  bool voters_were_empty_ = false;      // at that report, all voters of the archived cluster were empty
};

// The first entries of the new cluster are being written.
struct Bootstrapping {
  static constexpr StateName kName = StateName::kBootstrapping;

  [[nodiscard]] static Next Step(const Facts&, Effects&) { return Wait(); }
};

}  // namespace metasrv::lifecycle
