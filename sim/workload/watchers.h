#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "common/prng.h"
#include "io/lifetime.h"
#include "io/sim/world.h"
#include "node/watch/watch_queue.h"
#include "sim/checkers/invariants/watch_history.h"
#include "sim/checkers/judges.h"
#include "sim/checkers/verdict.h"
#include "sim/cluster/cluster.h"
#include "sim/world/options.h"
#include "sim/world/probes.h"

namespace metasrv::sim {

// Keys to watch: all, those of a prefix, between two keys, or one alone.
[[nodiscard]] node::KeyRange DrawWatchRange(Prng& prng, std::uint64_t keys);

// The clients that watch: each opens a watch of some keys on some node, takes its messages at its own pace, and opens
// another one when that has ended or was given up. A judge follows every message.
class WatchClients {
 public:
  // Everything borrowed outlives this.
  WatchClients(io::World& world, const RunOptions& options, Cluster& cluster, Judges& judges, Verdict& verdict,
               Probes& probes);
  ~WatchClients();
  WatchClients(const WatchClients&) = delete;
  WatchClients& operator=(const WatchClients&) = delete;

  void Start();
  // No watch is opened or given up from now on.
  void Stop() { stopped_ = true; }
  void OnNodeDown(NodeId node, std::uint32_t incarnation);
  // Nobody writes any more: whoever still watches has been told everything.
  void JudgeAtRest();

 private:
  class Session;
  struct Client {
    std::uint64_t turns = 0;
    std::shared_ptr<Session> session;  // of this turn, once it has begun
  };
  struct Plan;

  void Pause(std::size_t client);
  void Open(std::size_t client);
  // Asks the node for the watch, on its loop.
  void Request(std::size_t client, std::uint64_t turn, const Plan& plan);
  // Gives the watch up if the turn is over.
  void Begin(std::size_t client, std::uint64_t turn, const std::shared_ptr<Session>& session,
             std::expected<node::WatchStart, node::WatchRefusal> started);
  void JudgeLimit(NodeId node, const std::expected<node::WatchStart, node::WatchRefusal>& started);
  void NoteBegin(const Plan& plan);
  void GiveUp(std::size_t client, std::uint64_t turn);
  void EndTurn(std::size_t client);
  void NoteEnd(node::WatchEnd end);

  io::World& world_;
  const RunOptions& options_;
  Cluster& cluster_;
  Judges& judges_;
  Verdict& verdict_;
  Probes& probes_;
  std::vector<Client> clients_;
  bool stopped_ = false;
  io::Lifetime lifetime_;
};

}  // namespace metasrv::sim
