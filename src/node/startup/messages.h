#pragma once

#include <optional>
#include <string>
#include <vector>

#include "lifecycle/base/input.h"
#include "lifecycle/base/output.h"
#include "node/exit.h"
#include "node/options.h"

// The texts that explain a start to the operator (config-and-cli.md §5.3, §6.2).
namespace metasrv::node {

// The facts about the node that the texts mention.
struct Situation {
  const NodeOptions& options;
  const lifecycle::View& view;
  std::optional<LogId> last_applied;
  std::string foreign_leader;  // describes the leader of another cluster that lists this node as a member
  NodeSet answering;           // the members that have sent a message within the last few seconds
  bool began_empty = false;    // the process started with an empty log
};

// Lines of output, by destination.
struct Lines {
  std::vector<std::string> terminal{};
  std::vector<std::string> info{};  // for the log file
  std::vector<std::string> warnings{};
};

struct Explanation {
  std::string cause;
  Remedy remedy{};

  [[nodiscard]] std::string Text(const NodeOptions& options) const { return WithAdvice(cause, remedy, options.site); }
};

[[nodiscard]] Lines Describe(const lifecycle::Note& note, const Situation& situation);
// The explanation is empty if the node is not waiting.
[[nodiscard]] Explanation Explain(const lifecycle::Wait& wait, const NodeOptions& options);
[[nodiscard]] Exit ExitOf(const lifecycle::Failure& failure, const Situation& situation);

// Returns the audit log line for the operator's `confirm-move`. Requires: wait.is_confirmable().
[[nodiscard]] std::string DescribeConfirmation(const lifecycle::Wait& wait, const NodeOptions& options);

}  // namespace metasrv::node
