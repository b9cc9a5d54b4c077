#include "sim/actors/workload/databend/query_nodes.h"

#include <utility>

namespace metasrv::sim {
namespace {

constexpr io::DrawKind kQueryNode("databend.query_node");

}  // namespace

void QueryNode::Stop() {
  timers_.End();
  client_.Stop();
}

Prng QueryNode::NextDraws() { return Prng(context_.world.draws().RawAt(kQueryNode, number_, draw_count_++)); }

void QueryNode::After(Duration delay, std::function<void()> task) {
  context_.world.After(delay, timers_.Guard(std::move(task)));
}

std::vector<std::unique_ptr<QueryNode>> MakeQueryNodes(const DatabendClient::Context& context, Workload& workload) {
  std::vector<std::unique_ptr<QueryNode>> nodes;
  for (std::uint64_t number = 0; number < context.options.databend_clients; ++number) {
    if (number % 3 == 0 && context.options.disaster == 0) nodes.push_back(MakeStatements(context, number, workload));
    if (number % 3 == 1) nodes.push_back(MakeLockWaiter(context, number));
    if (number % 3 == 2) nodes.push_back(MakeCache(context, number));
  }
  return nodes;
}

}  // namespace metasrv::sim
