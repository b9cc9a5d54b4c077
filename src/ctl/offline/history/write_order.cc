#include "ctl/offline/history/write_order.h"

#include <ranges>

namespace metasrv::ctl {
namespace {

using EdgeEnd = std::size_t WriteOrder::Edge::*;

// Kahn's algorithm: repeatedly takes a write to which no edge leads from a write that is not taken yet.
std::vector<std::size_t> TakeSources(std::span<const WriteOrder::Edge> edges, EdgeEnd from, EdgeEnd to,
                                     std::vector<bool>& is_taken) {
  std::vector<std::size_t> incoming(is_taken.size());
  std::vector<std::vector<std::size_t>> outgoing(is_taken.size());
  for (const WriteOrder::Edge& edge : edges) {
    if (is_taken[edge.*from] || is_taken[edge.*to]) continue;
    ++incoming[edge.*to];
    outgoing[edge.*from].push_back(edge.*to);
  }
  std::vector<std::size_t> taken;
  for (std::size_t write = 0; write < is_taken.size(); ++write) {
    if (!is_taken[write] && incoming[write] == 0) taken.push_back(write);
  }
  for (std::size_t next = 0; next < taken.size(); ++next) {
    is_taken[taken[next]] = true;
    for (const std::size_t write : outgoing[taken[next]]) {
      if (--incoming[write] == 0) taken.push_back(write);
    }
  }
  return taken;
}

}  // namespace

WriteOrder WriteOrder::Of(std::size_t count, std::span<const Edge> edges) {
  std::vector<bool> is_taken(count);
  WriteOrder order{TakeSources(edges, &Edge::earlier, &Edge::later, is_taken)};
  order.cycles_begin = order.cycles_end = order.writes.size();
  if (order.writes.size() == count) return order;
  const std::vector<std::size_t> last = TakeSources(edges, &Edge::later, &Edge::earlier, is_taken);
  for (std::size_t write = 0; write < count; ++write) {
    if (!is_taken[write]) order.writes.push_back(write);
  }
  order.cycles_end = order.writes.size();
  order.writes.append_range(std::views::reverse(last));
  return order;
}

}  // namespace metasrv::ctl
