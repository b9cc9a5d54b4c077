#pragma once

#include <cstdint>
#include <memory>
#include <vector>

#include "io/sim/world.h"
#include "sim/actors/workload/api_clients.h"
#include "sim/base/options.h"
#include "sim/base/probes.h"
#include "sim/base/verdict.h"
#include "sim/checkers/checkers.h"
#include "sim/checkers/ordinary_check.h"
#include "sim/cluster/cluster.h"

namespace metasrv::sim {

// The simulated clients that open watches. Their events pass through production's streams, limits and back-pressure,
// and every message is checked against the history.
class ApiWatchers {
 public:
  // Everything borrowed outlives this. `ordinary` is null unless the run has only ordinary events.
  ApiWatchers(io::World& world, const RunOptions& options, Cluster& cluster, Checkers& checkers, Verdict& verdict,
              Probes& probes, OrdinaryCheck* ordinary);
  ~ApiWatchers();
  ApiWatchers(const ApiWatchers&) = delete;
  ApiWatchers& operator=(const ApiWatchers&) = delete;

  void Start();
  // Every second client cancels its watch and opens a new one at once. The others keep the watches that have survived
  // the faults.
  void ReopenHalf();
  // From now on, no watch is opened or cancelled.
  void Stop() { stopped_ = true; }
  // Describes an open watch that lacks a change that its node has applied. Returns an empty string if there is none.
  [[nodiscard]] std::string FindLaggingWatch();
  // Checks that no node keeps a watch that its client has abandoned.
  void CheckNoneAbandoned();

 private:
  class Watch;
  struct Client {
    std::uint64_t turns = 0;  // how many times the client has tried to open a watch
    std::shared_ptr<Watch> watch;
  };

  void ScheduleOpen(std::size_t client);
  void Open(std::size_t client);
  void CancelWatch(std::size_t client, std::uint64_t turn);
  [[nodiscard]] Duration DrawSlowPause();

  io::World& world_;
  const RunOptions& options_;
  Cluster& cluster_;
  Checkers& checkers_;
  Replicas& replicas_ = checkers_.histories().main().replicas;
  Verdict& verdict_;
  Probes& probes_;
  OrdinaryCheck* const ordinary_;
  std::vector<Client> clients_;
  // Counts the watches that were abandoned during the login. They still begin, and are never cancelled.
  std::uint64_t orphan_count_ = 0;
  bool stopped_ = false;
  // These are declared last and so destroyed first, after which no callback can reach the other members.
  ApiClients api_;
  ApiClients slow_api_;
};

}  // namespace metasrv::sim
