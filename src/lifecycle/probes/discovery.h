#pragma once

#include <vector>

#include "lifecycle/base/output.h"
#include "lifecycle/probes/facts.h"

// Which addresses a process probes, and which further ones it learns from probes.
namespace metasrv::lifecycle {

// What the current state looks for.
struct Search {
  bool is_steady = false;             // the node has nothing to find out: it serves under a leader, or it was removed
  bool seeks_refill = false;          // the node needs a peer that can replace its data, rather than one with a leader
  std::vector<Endpoint> addresses{};  // addresses to probe that neither `join` nor the node table names
};

[[nodiscard]] ProbeTargets ProbeTargetsOf(const Facts& facts, const Search& search);

// Both functions add hints to `prober`, which is the one of `facts`, and addresses to `out`.
void OnProbeEnded(ProbeEnded ended, const Facts& facts, const Search& search, PeerProber& prober, Output& out);
void OnProbeReceived(const ProbeRequest& question, const Facts& facts, const Search& search, PeerProber& prober,
                     Output& out);

}  // namespace metasrv::lifecycle
