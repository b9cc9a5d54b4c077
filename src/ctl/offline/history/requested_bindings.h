#pragma once

#include <functional>
#include <map>
#include <set>
#include <string>
#include <utility>

#include "ctl/offline/history/changes.h"
#include "log.pb.h"

namespace metasrv::ctl {

// The bindings that entries have requested whose outcomes are unknown. `history` uses them to show what a requested
// deletion may have taken along. A binding is never forgotten, because the request that ends it may have failed.
class RequestedBindings {
 public:
  using Visitor = std::function<void(const KeyFilter& target, const EndedOwner& owner)>;

  void Add(const pb::Command& command);
  // Visits the targets of the `deleted` keys, at any depth. The targets of a sequential put are a prefix.
  void VisitTargets(const KeyFilter& deleted, const Visitor& visit) const;

 private:
  std::map<std::string, std::set<std::pair<std::string, bool>>> targets_;  // the members of a KeyFilter, by owner
};

}  // namespace metasrv::ctl
