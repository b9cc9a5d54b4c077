#pragma once

#include <optional>
#include <string>
#include <vector>

#include "node/exit.h"
#include "node/lifecycle/input.h"
#include "node/lifecycle/output.h"
#include "node/options.h"

// What the operator reads about a start (config-and-cli.md §5.3, §6.2).
namespace metasrv::node {

// What the texts refer to.
struct Situation {
  const NodeOptions& options;
  const lifecycle::View& view;
  std::optional<LogId> last_applied;
  std::string rival;  // the leader of another cluster that has this node as a member
  NodeSet answering;  // members that have sent a message within the last seconds
};

struct Lines {
  std::vector<std::string> terminal{};
  std::vector<std::string> info{};  // for the log
  std::vector<std::string> warnings{};
};

[[nodiscard]] Lines Describe(const lifecycle::Note& note, const Situation& situation);
// The cause and its advice. Empty when the node waits for nothing.
[[nodiscard]] std::string Describe(const lifecycle::Wait& wait, const NodeOptions& options);
[[nodiscard]] Exit ExitOf(const lifecycle::Failure& failure, const Situation& situation);

// The audit line of the operator's confirmation. Requires: wait.is_confirmable().
[[nodiscard]] std::string DescribeConfirmation(const lifecycle::Wait& wait, const NodeOptions& options);

}  // namespace metasrv::node
