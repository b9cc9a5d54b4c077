// `backup now` asks the leader for a full backup, and polls any node until that backup is restorable.
#include <nlohmann/json.hpp>
#include <optional>
#include <utility>

#include "client/admin_client.h"
#include "common/result.h"
#include "common/terminal_text.h"
#include "common/units.h"
#include "ctl/cli/commands.h"

namespace metasrv::ctl {
namespace {

using Json = nlohmann::ordered_json;

constexpr Duration kPollInterval = Duration::Millis(200);

Json FieldOf(const Json& object, const char* name) { return object.contains(name) ? object[name] : Json(); }

struct Leader {
  Json term;
  Json archive;  // the `archive` object of the leader's /v1/cluster/status
};

// Returns the leader with the highest term in the overview of the node at `address`, or nullopt if no leader answers.
std::expected<std::optional<Leader>, std::string> AskLeader(const std::string& address) {
  ASSIGN_OR_RETURN(const std::string body, client::AdminClient().Get(address, "/v1/cluster/overview"));
  std::optional<Leader> leader;
  for (const Json& member : FieldOf(Json::parse(body, nullptr, /*allow_exceptions=*/false), "members")) {
    const Json report = FieldOf(member, "report");
    const bool leads = report.is_object() && FieldOf(report, "leader") == FieldOf(member, "id");
    if (leads && (!leader || leader->term < FieldOf(report, "term")))
      leader = {FieldOf(report, "term"), FieldOf(report, "archive")};
  }
  return leader;
}

// Requests one full backup and follows its progress. A new leader does not know of the request, so the request is
// repeated in each new term.
class BackupWatch {
 public:
  BackupWatch(const std::string& address, const Terminal& terminal) : address_(address), err_(terminal.err) {}

  // Returns the leader's archive status once the backup is restorable, and nullopt until then.
  std::expected<std::optional<Json>, std::string> Poll() {
    ASSIGN_OR_RETURN(const auto leader, AskLeader(address_));
    if (!leader) return Wait("the cluster has no leader");
    if (!leader->archive.is_object()) return std::unexpected("the leader has no archive: set `backup.url`");
    const Json is_requested = FieldOf(leader->archive, "is_full_backup_ordered");
    if (leader->term != requested_in_term_) {
      RETURN_IF_ERROR(client::AdminClient().Get(address_, "/v1/ctrl/trigger_backup"));
      requested_in_term_ = leader->term;
      return std::nullopt;
    }
    if (is_requested == false && FieldOf(leader->archive, "is_writer") == true)
      return std::optional<Json>(leader->archive);
    const Json error = FieldOf(leader->archive, "error");
    return Wait(error.is_string() ? error.get<std::string>() : "the leader is writing and reading back the backup");
  }

  [[nodiscard]] const std::string& state() const { return state_; }

 private:
  std::optional<Json> Wait(const std::string& state) {
    const bool has_changed = state_ != state;
    state_ = state;
    if (has_changed) PrintOneLine(err_, "waiting: " + state);
    return std::nullopt;
  }

  const std::string& address_;
  std::ostream& err_;
  Json requested_in_term_;  // the term in which the backup was last requested
  std::string state_ = "the leader has accepted the request";
};

}  // namespace

CommandResult Execute(const BackupNowCommand& command, const std::string& admin_address, const Backends& backends,
                      const Terminal& terminal) {
  const auto timeout = ParseDuration(command.timeout);
  if (!timeout) return std::unexpected("--timeout: " + timeout.error());
  BackupWatch watch(admin_address, terminal);
  for (const Instant end = terminal.clock.Now() + *timeout; terminal.clock.Now() < end; backends.sleep(kPollInterval)) {
    ASSIGN_OR_RETURN(const auto archive, watch.Poll());
    if (!archive) continue;
    const Json result = {{"history", FieldOf(*archive, "history")}, {"index", FieldOf(*archive, "restorable_index")}};
    if (command.json) terminal.out << result.dump() << '\n';
    if (!command.json) {
      terminal.out << "Restorable: history " << archive->value("history", "") << ", up to entry " << result["index"]
                   << '\n';
    }
    return {};
  }
  return std::unexpected("the backup is not restorable after " + command.timeout + ": " + watch.state());
}

}  // namespace metasrv::ctl
