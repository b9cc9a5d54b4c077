#pragma once

#include <optional>
#include <string>

#include "ctl/offline/sources/backends.h"
#include "ctl/online/cluster/overview.h"

// The commands `member` and `wait-ready` (metactl.md §4.2). In each Execute function, `node` is the node that
// ChooseNode has selected from `via`.
namespace metasrv::ctl {

struct ListMembersCommand {
  Via via;
  bool json = false;
};
struct RemoveMemberCommand {
  Via via;
  std::string member = {};  // the member's id or host
  bool yes = false;
  bool json = false;
};
struct ForceQuorumCommand {
  Via via;
  std::string member = {};  // the surviving member's id or host
  bool discard_archived = false;
  bool yes = false;
  bool json = false;
};
struct CanStopCommand {
  Via via;
  std::string member = {};  // the member's id or host
  bool json = false;
};
struct WaitReadyCommand {
  Via via;
  std::string timeout = "5m";
  std::optional<std::string> restored = {};  // the --raft-dir-root of an earlier `restore --members`
  bool json = false;
};

[[nodiscard]] CommandResult Execute(const ListMembersCommand& command, const Probe& node, const Terminal& terminal);
[[nodiscard]] CommandResult Execute(const RemoveMemberCommand& command, const Probe& node, const Backends& backends,
                                    const Terminal& terminal);
[[nodiscard]] CommandResult Execute(const ForceQuorumCommand& command, const Probe& node, const Terminal& terminal);
[[nodiscard]] CommandResult Execute(const CanStopCommand& command, const Probe& node, const Terminal& terminal);
[[nodiscard]] CommandResult Execute(const WaitReadyCommand& command, const Backends& backends,
                                    const Terminal& terminal);

}  // namespace metasrv::ctl
