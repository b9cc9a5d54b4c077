#pragma once

#include "common/ids.h"

namespace metasrv::sim {

// Decides the conditions in advice, which no node can: which cluster is the real one, and what may be given up.
class Triage {
 public:
  virtual ~Triage() = default;

  // Returns whether the machine runs with the current id of the cluster that the clients use.
  [[nodiscard]] virtual bool IsInProduction(NodeId machine) const = 0;
  // Returns whether the machine is known to belong to an unrelated cluster, or to a clone.
  [[nodiscard]] virtual bool IsForeign(NodeId machine) const = 0;
  // Returns whether the machine has the one of two histories that the operator gives up.
  [[nodiscard]] virtual bool IsDispensable(NodeId machine) const = 0;
  // Returns whether a cluster can refill the machine, whose node advises to empty its directory.
  [[nodiscard]] virtual bool CanRefill(NodeId machine) const = 0;
  // Returns whether a majority of the directories is lost for good.
  [[nodiscard]] virtual bool IsQuorumLost() const = 0;

  // The operator saves the data of `machine`, because advice says that the cluster may lack some of it.
  virtual void OnSaved(NodeId /*machine*/) {}
  // The operator is about to empty the directory on advice.
  virtual void OnEmptying(NodeId machine) = 0;
  // The operator is about to replace the cluster by a restore.
  virtual void OnRestoring() {}
};

}  // namespace metasrv::sim
