#pragma once

#include "common/check.h"
#include "common/prng.h"
#include "lifecycle/base/output.h"
#include "lifecycle/step/join_client.h"

namespace metasrv::lifecycle {

// All that a state may change outside itself. A state that sets `out.store` must return at once, because its Facts are
// then outdated; the next step comes when the directory is durable.
struct Effects {
  Output& out;
  Prng& random;
  // A request may outlast the state that has made it. There is at most one of each kind.
  JoinClient& joins;
  Registration& registration;
};

// Binds the directory to the fork at `peer`, under the directory id `id`. Requires: the parent cluster does not record
// `id`.
inline void FollowFork(const Facts& facts, const Endpoint& peer, Incarnation id, Output& out) {
  const ClusterId fork = facts.prober.Find(peer)->last_answer->profile.cluster;
  CHECK(fork != ClusterId());
  out.notes.push_back({Note::Kind::kFollows, peer});
  out.store = {id, {.home = facts.setup.address, .follows = fork}};
}

}  // namespace metasrv::lifecycle
