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
  std::string foreign_leader;  // the leader of another cluster that has this node as a member
  NodeSet answering;           // members that have sent a message within the last seconds
  bool began_empty = false;    // the process has started with an empty log
};

struct Lines {
  std::vector<std::string> terminal{};
  std::vector<std::string> info{};  // for the log
  std::vector<std::string> warnings{};
};

struct Explanation {
  std::string cause;
  Remedy remedy{};

  [[nodiscard]] std::string Text(const NodeOptions& options) const { return WithAdvice(cause, remedy, options.site); }
};

[[nodiscard]] Lines Describe(const lifecycle::Note& note, const Situation& situation);
// Empty when the node waits for nothing.
[[nodiscard]] Explanation Explain(const lifecycle::Wait& wait, const NodeOptions& options);
[[nodiscard]] Exit ExitOf(const lifecycle::Failure& failure, const Situation& situation);

// The audit line of the operator's confirmation. Requires: wait.is_confirmable().
[[nodiscard]] std::string DescribeConfirmation(const lifecycle::Wait& wait, const NodeOptions& options);

}  // namespace metasrv::node
