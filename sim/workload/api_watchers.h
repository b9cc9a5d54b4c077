#pragma once

#include <cstdint>
#include <memory>
#include <vector>

#include "io/sim/world.h"
#include "sim/checkers/judges.h"
#include "sim/checkers/ordinary_check.h"
#include "sim/checkers/verdict.h"
#include "sim/cluster/cluster.h"
#include "sim/workload/api_clients.h"
#include "sim/world/options.h"
#include "sim/world/probes.h"

namespace metasrv::sim {

// The clients that watch over connections: what arrives went through production's streams, limits and back-pressure. A
// judge follows every message.
class ApiWatchers {
 public:
  // Everything borrowed outlives this. `ordinary` is null unless the run has only ordinary events.
  ApiWatchers(io::World& world, const RunOptions& options, Cluster& cluster, Judges& checkers, Verdict& verdict,
              Probes& probes, OrdinaryCheck* ordinary);
  ~ApiWatchers();
  ApiWatchers(const ApiWatchers&) = delete;
  ApiWatchers& operator=(const ApiWatchers&) = delete;

  void Start();
  // Every second client gives its watch up and asks for another one at once. The others keep what has lived through the
  // faults.
  void OpenAnew();
  // No watch is opened or given up from now on.
  void Stop() { stopped_ = true; }
  // Slow clients are still reading what has accumulated for them.
  [[nodiscard]] bool IsCatchingUp() const;
  // Nobody writes any more.
  void BeginRest();
  // Nothing is on its way of what was there when the rest began: whoever still watches has been told all of that.
  void JudgeAtRest();

 private:
  class Watch;
  struct Client {
    std::uint64_t turns = 0;
    std::shared_ptr<Watch> watch;
  };

  void Pause(std::size_t client);
  void Open(std::size_t client);
  void GiveUp(std::size_t client, std::uint64_t turn);
  [[nodiscard]] Duration DrawSlowPause();

  io::World& world_;
  const RunOptions& options_;
  Cluster& cluster_;
  Judges& judges_;
  Verdict& verdict_;
  Probes& probes_;
  OrdinaryCheck* const ordinary_;
  std::vector<Client> clients_;
  std::uint64_t forgotten_ = 0;  // watches that were given up during the login: they begin, and are never cancelled
  bool stopped_ = false;
  Instant slow_until_;  // when the slow clients send their last window update
  // The clients come last, because no callback runs once they are gone.
  ApiClients api_;
  ApiClients slow_api_;
};

}  // namespace metasrv::sim
