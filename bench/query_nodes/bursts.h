#pragma once

#include <atomic>
#include <cstdint>
#include <memory>
#include <string>
#include <thread>
#include <vector>

#include "options.h"

namespace metasrv::bench {

struct BurstFigures {
  std::vector<Duration> durations;  // of the bursts that ended within the phase
  std::string error;
};

// Repeats the burst of a phase on a thread of its own, with a pause of a second, from the end of the warm-up on.
class Bursts {
 public:
  // `options` outlives this. Throws std::invalid_argument if the phase is not the name of a burst.
  explicit Bursts(const PhaseOptions& options);

  // The first burst has ended or failed. Thread-safe.
  [[nodiscard]] bool has_ended_once() const { return has_ended_once_; }
  // Abandons the burst in progress. Requires: called once before destruction.
  BurstFigures Stop();

 private:
  using Burst = Task<> (Bursts::*)();
  [[nodiscard]] static Burst Named(const std::string& phase);

  Task<> Copy();
  Task<> List();
  Task<> Flush();
  Task<> Backup();
  Task<Client*> Connect();

  void Begin();
  void OnPartEnded(const TaskOutcome& outcome);

  const PhaseOptions& options_;
  const Burst burst_;
  Network network_{io::SocketSecurity()};
  const ClientFactory make_client_;
  std::vector<std::shared_ptr<Client>> clients_;  // of the burst in progress
  Prng random_;
  Instant began_;
  std::uint64_t parts_left_ = 0;
  bool is_stopping_ = false;
  BurstFigures figures_;
  std::atomic<bool> has_ended_once_ = false;
  std::thread thread_;
};

}  // namespace metasrv::bench
