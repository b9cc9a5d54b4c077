#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <set>
#include <string>

#include "ctl/offline/history/changes.h"
#include "sm/store.h"

namespace metasrv::ctl {

// The owner that had a cascade id. A restored owner gets a new id, so `undo` knows an owner by its key.
struct PastOwner {
  std::string key;
  // The selected entries have deleted the owner, and --prefix leaves it to another undo.
  bool is_restored_separately = false;
};
using PastOwners = std::map<std::uint64_t, PastOwner>;

// Finds the keys of owners by their ids during a replay. An owner is either removed by a replayed entry, or still
// there at the end, so no index of all owners is needed.
class OwnerFinder {
 public:
  // Asks for the owner of `record`, which may be null.
  void Want(const meta::SeqV* record);
  // Must be called for each removal of an owner that is wanted, or may be wanted later.
  void AddEnded(std::uint64_t id, PastOwner owner);
  [[nodiscard]] bool IsWanted(std::uint64_t id) const { return wanted_.contains(id); }
  // Returns an estimate of the memory in use.
  [[nodiscard]] std::size_t bytes() const { return bytes_; }

  // Returns the wanted owners. One is missing only if imported data has a target without an owner.
  [[nodiscard]] PastOwners Finish(const sm::Reader& last_state) &&;

 private:
  std::set<std::uint64_t> wanted_;
  PastOwners found_;
  std::size_t bytes_ = 0;
};

}  // namespace metasrv::ctl
