#include "ctl/offline/terminal/backup_texts.h"

#include <absl/strings/str_replace.h>
#include <fmt/format.h>

#include "backup/format/version.h"

namespace metasrv::ctl {

std::string Quoted(std::string_view text) {
  return '"' + absl::StrReplaceAll({text.data(), text.size()}, {{R"(")", R"(\")"}, {R"(\)", R"(\\)"}}) + '"';
}

std::string WithMemberHelp(const std::string& error) {
  return error + "\n  a member is written <id>=<host>:<port>, as in 1=meta-1:28004";
}

std::string StateHashText(std::uint64_t hash) { return fmt::format("{:016x}", hash); }

void SayUpgradeCheck(const Terminal& terminal) {
  terminal.err << "Upgrade ondisk data if out of date: " << backup::kDataVersion << "\n"
               << "    Find and clean previous unfinished upgrading\n"
               << "Upgrade ondisk data finished: " << backup::kDataVersion << std::endl;
}

}  // namespace metasrv::ctl
