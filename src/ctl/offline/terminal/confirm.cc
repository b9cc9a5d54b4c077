#include "ctl/offline/terminal/confirm.h"

#include "common/terminal_text.h"

namespace metasrv::ctl {

CommandResult Confirm(const std::string& plan, bool yes, const Terminal& terminal) {
  PrintMessage(terminal.err, plan);
  if (yes) return {};
  if (!terminal.in_is_terminal) return std::unexpected("nothing was changed: add --yes to carry this plan out");
  terminal.err << "Continue? [y/N] " << std::flush;
  std::string answer;
  std::getline(terminal.in, answer);
  if (answer == "y" || answer == "Y" || answer == "yes") return {};
  return std::unexpected("nothing was changed");
}

}  // namespace metasrv::ctl
