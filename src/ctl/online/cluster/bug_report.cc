// `bug-report` has one node collect the members' diagnostics, and writes them to a file.
#include <absl/strings/str_replace.h>

#include <nlohmann/json.hpp>

#include "client/admin_client.h"
#include "common/result.h"
#include "common/terminal_text.h"
#include "common/version.h"
#include "ctl/offline/terminal/archive_texts.h"
#include "ctl/online/commands.h"
#include "io/files.h"
#include "io/optional_steps.h"
#include "report/json.h"

namespace metasrv::ctl {
namespace {

using Json = nlohmann::ordered_json;

std::expected<pb::Overview, std::string> Collect(const std::string& admin_address) {
  ASSIGN_OR_RETURN(const auto answer, client::AdminClient().Fetch(admin_address, "/v1/cluster/bug_report"));
  if (answer.status == 404)
    return std::unexpected("the node at " + admin_address + " is too old for a bug report: ask an upgraded one");
  pb::Overview overview;
  if (answer.status != 200 || !report::ParseJson(answer.body, overview))
    return std::unexpected(client::StatusText(answer));
  return overview;
}

io::Result<void> WriteNewFile(io::FileSystem& files, const std::string& path, const std::string& text) {
  ASSIGN_OR_RETURN(const auto file,
                   files.Open(path, {.write = true, .create = true, .exclusive = true, .permissions = 0600}));
  RETURN_IF_ERROR(io::WriteAll(*file, 0, text));
  return io::UnlessMissing(io::OptionalStep::kSyncFile, file->Sync());
}

}  // namespace

CommandResult Execute(const BugReportCommand& command, const std::string& admin_address, const Terminal& terminal) {
  ASSIGN_OR_RETURN(const pb::Overview overview, Collect(admin_address));
  const std::string time = TimeText(terminal.clock.WallNow());
  const std::string path =
      command.file.value_or("databend-meta-report-" + absl::StrReplaceAll(time, {{":", ""}}) + ".json");
  const Json document = {{"time", time}, {"tool", BuildName()}, {"cluster", Json::parse(report::ToJson(overview))}};
  if (const auto written = WriteNewFile(terminal.files, path, document.dump(1) + "\n"); !written)
    return std::unexpected(written.error().detail);
  Json missing = Json::array();
  for (const pb::Member& member : overview.members()) {
    if (member.report().has_diagnostics()) continue;
    missing.push_back(member.id());
    PrintOneLine(terminal.err, "WARN: the report lacks the details of node " + std::to_string(member.id()) + ": " +
                                   (member.has_report() ? "its release is too old" : member.silence()));
  }
  if (command.json) {
    terminal.out << JsonLine({{"file", path}, {"missing", missing}});
  } else {
    PrintOneLine(terminal.out,
                 "Wrote " + path + ". It has host names, user names and paths, but no secret, key or value.");
  }
  return {};
}

}  // namespace metasrv::ctl
