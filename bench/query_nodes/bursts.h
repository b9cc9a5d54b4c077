#pragma once

#include <atomic>
#include <cstdint>
#include <memory>
#include <string>
#include <thread>
#include <vector>

#include "options.h"

namespace metasrv::loadgen {

struct BurstResults {
  std::vector<Duration> durations;  // the duration of each burst that finished within the phase
  std::string error;                // the first error of a burst; empty if none has failed
};

// Runs the burst of a phase, which is a heavy job beside the steady operation mix: a large COPY, a listing of tables,
// the initial flush of all watches, or a backup. From the end of the warm-up on, the burst repeats on its own thread
// with a pause of one second.
class Bursts {
 public:
  // `options` must outlive this object. Throws std::invalid_argument if the phase is not the name of a burst.
  explicit Bursts(const PhaseOptions& options);

  // Returns whether the first burst has finished or failed. Thread-safe.
  [[nodiscard]] bool has_ended_once() const { return has_ended_once_; }
  // Abandons the burst in progress and returns the results. Requires: called once before destruction.
  BurstResults Stop();

 private:
  using Burst = Task<> (Bursts::*)();
  [[nodiscard]] static Burst BurstNamed(const std::string& phase);

  // These are the four kinds of burst.
  Task<> Copy();
  Task<> List();
  Task<> Flush();
  Task<> Backup();
  Task<Client*> Connect();

  void Begin();
  void OnTaskEnded(const TaskOutcome& outcome);

  const PhaseOptions& options_;
  const Burst burst_;
  Network network_{io::SocketSecurity()};
  const ClientFactory make_client_;
  std::vector<std::shared_ptr<Client>> clients_;  // the connections of the burst in progress
  Prng random_;
  Instant began_;                 // when the burst in progress began
  std::uint64_t tasks_left_ = 0;  // the tasks of the burst in progress that have not ended yet
  bool is_stopping_ = false;
  BurstResults results_;
  std::atomic<bool> has_ended_once_ = false;
  std::thread thread_;
};

}  // namespace metasrv::loadgen
