#pragma once

#include <functional>
#include <optional>
#include <string>

#include "log.pb.h"
#include "node/fitness/leadership_transfer.h"
#include "node/fitness/state_holders.h"

namespace metasrv::node {

// Watches the free space of the data directory's disk, tells consensus when it becomes critical, after leadership was
// handed over if possible, and refuses at the door what would make a state grow that hardly fits. Service resumes by
// itself once there is room again.
class Space {
 public:
  // Gets the free bytes of the disk after each look.
  using OnFree = std::function<void(std::uint64_t free_bytes)>;

  Space(Context& context, RaftDriver& driver, LeadershipTransfer& transfer, OnFree on_free);

  // Looks now and from then on regularly.
  void Start();
  void Stop() { timer_.Cancel(); }

  // What consensus may count on in its next step. Looks at once when the log takes no more entries: then there is no
  // time to hand leadership over.
  [[nodiscard]] SpaceLevel Check();

  // Why this leader does not take `command`, with the remedy; nothing when it does.
  [[nodiscard]] std::optional<std::string> WhyRefused(const pb::Command& command) const;
  // What this node does not do for want of room, with the remedy; nothing when there is enough.
  [[nodiscard]] std::optional<std::string> Shortage() const;
  // Whether this node must have room before anything is served through it: it is the only one that could lead, or has
  // still to become a member.
  [[nodiscard]] bool BlocksService() const;
  // On the disk of the data directory; 0: not known.
  [[nodiscard]] std::uint64_t free_bytes() const { return free_; }
  [[nodiscard]] SpaceLevel level() const { return level_; }
  [[nodiscard]] StateHolders& holders() { return holders_; }
  // Whether a state may be received.
  [[nodiscard]] bool critical() const { return level_ == SpaceLevel::kCritical; }

 private:
  void Look();
  void EndStalledHolders();
  void Tell();
  [[nodiscard]] SpaceLevel LevelOf(std::uint64_t free) const;
  void Announce() const;
  [[nodiscard]] std::string Free() const;

  Context& context_;
  RaftDriver& driver_;
  LeadershipTransfer& transfer_;
  OnFree on_free_;
  Timer timer_;
  StateHolders holders_;
  SpaceLevel level_ = SpaceLevel::kEnough;
  SpaceLevel told_ = SpaceLevel::kEnough;  // to consensus, unless the log has no room at all
  std::uint64_t free_ = 0;
};

}  // namespace metasrv::node
