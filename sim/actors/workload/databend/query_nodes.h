#pragma once

#include <cstdint>
#include <memory>
#include <vector>

#include "common/prng.h"
#include "sim/actors/workload/databend/client.h"
#include "sim/actors/workload/workload.h"

namespace metasrv::sim {

// The base class for the parts of Databend that use the meta service. Each has a client of its own.
class QueryNode {
 public:
  QueryNode(const DatabendClient::Context& context, std::uint64_t number) : context_(context), number_(number) {}
  virtual ~QueryNode() = default;

  virtual void Start() = 0;
  void Stop();
  // Called periodically to report ongoing conditions, such as a cache that is not ready, to the checker of ordinary
  // events.
  virtual void Report(OrdinaryCheck& /*check*/) const {}
  // Called at the end of a run, to check what holds under any fault.
  virtual void CheckWrites(Verdict& /*verdict*/) const {}
  [[nodiscard]] virtual bool IsReady() const { return true; }

 protected:
  [[nodiscard]] Prng NextDraws();
  // Runs `task` after `delay`, unless the node has stopped by then.
  void After(Duration delay, std::function<void()> task);
  [[nodiscard]] bool has_stopped() const { return timers_.Watch().expired(); }
  [[nodiscard]] std::string name() const { return "query node " + std::to_string(number_); }

  const DatabendClient::Context context_;
  DatabendClient client_{context_};

 private:
  const std::uint64_t number_;
  std::uint64_t draw_count_ = 0;
  io::Lifetime timers_;
};

// Creates a query node that runs reads and transactions, one at a time. Each try is an operation of `workload`, so the
// oracle checks it.
[[nodiscard]] std::unique_ptr<QueryNode> MakeStatements(const DatabendClient::Context& context, std::uint64_t number,
                                                        Workload& workload);
// Creates a query node that waits for one table lock after the other.
[[nodiscard]] std::unique_ptr<QueryNode> MakeLockWaiter(const DatabendClient::Context& context, std::uint64_t number);
// Creates a query node that keeps a watch with an initial flush open at the leader.
[[nodiscard]] std::unique_ptr<QueryNode> MakeCache(const DatabendClient::Context& context, std::uint64_t number);

// Creates the `databend_clients` query nodes of a run. A disaster run has no oracle, so its query nodes run no
// statements.
[[nodiscard]] std::vector<std::unique_ptr<QueryNode>> MakeQueryNodes(const DatabendClient::Context& context,
                                                                     Workload& workload);

}  // namespace metasrv::sim
