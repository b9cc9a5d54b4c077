#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>

namespace metasrv::node {

class StateHolder;

// The calls that may keep a snapshot of the state alive for their clients. Such a snapshot keeps deleted records on the
// disk, so a client that has stopped reading loses it when the disk is short of space.
class StateHolders {
 public:
  // Runs after each look at a disk that is short of space. Returns the number of calls that it has ended.
  [[nodiscard]] std::size_t EndStalled();

 private:
  friend class StateHolder;
  using Holders = std::map<std::uint64_t, StateHolder*>;

  const std::shared_ptr<Holders> holders_ = std::make_shared<Holders>();  // a call may outlive the node
  std::uint64_t last_id_ = 0;
};

// One call among the StateHolders, for as long as it exists. Lives on the loop.
class StateHolder {
 public:
  explicit StateHolder(StateHolders& all) : holders_(all.holders_), id_(++all.last_id_) { (*holders_)[id_] = this; }
  virtual ~StateHolder() { holders_->erase(id_); }
  StateHolder(const StateHolder&) = delete;
  StateHolder& operator=(const StateHolder&) = delete;

 protected:
  // The call has advanced, so its wait for the client begins anew.
  void OnAdvanced() { stalled_checks_ = 0; }

 private:
  friend class StateHolders;

  // Returns whether the call has a snapshot, and can go on only when its client does.
  [[nodiscard]] virtual bool HoldsStateForClient() const = 0;
  // Ends the call, and releases the snapshot without waiting for the client.
  virtual void EndForSpace() = 0;

  const std::shared_ptr<StateHolders::Holders> holders_;
  const std::uint64_t id_;
  std::size_t stalled_checks_ = 0;
};

}  // namespace metasrv::node
