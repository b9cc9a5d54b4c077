// `backup now` asks the leader for a full backup, and polls any node until that backup is restorable.
#include <nlohmann/json.hpp>
#include <optional>
#include <utility>

#include "client/admin_client.h"
#include "common/result.h"
#include "common/terminal_text.h"
#include "common/units.h"
#include "ctl/offline/terminal/archive_texts.h"
#include "ctl/offline/terminal/progress.h"
#include "ctl/online/cluster/overview.h"
#include "ctl/online/commands.h"

namespace metasrv::ctl {
namespace {

constexpr Duration kPollInterval = Duration::Millis(50);

// Requests one full backup and follows its progress. A new leader does not know of the request, so the request is
// repeated in each new term.
class BackupWatch {
 public:
  BackupWatch(const std::string& address, const Terminal& terminal)
      : address_(address), terminal_(terminal), progress_(terminal, "Uploaded: ", "KiB") {}

  // Returns the leader's archive status once the backup is restorable, and nullopt until then.
  std::expected<std::optional<pb::ArchiveReport>, std::string> Poll() {
    ASSIGN_OR_RETURN(const Overview overview, ReadOverview(address_));
    if (!overview.leader) return Wait("the cluster has no leader");
    const pb::MemberReport& leader = overview.Find(*overview.leader)->report();
    if (!leader.has_archive()) return std::unexpected("the leader has no archive: set `backup.url`");
    if (leader.term() != requested_in_term_) {
      RETURN_IF_ERROR(client::AdminClient().Get(address_, "/v1/ctrl/trigger_backup"));
      requested_in_term_ = leader.term();
      uploaded_before_ = leader.archive().uploaded_bytes();
      return std::nullopt;
    }
    const pb::ArchiveReport& archive = leader.archive();
    if (!archive.is_full_backup_requested() && archive.is_writer()) return archive;
    progress_.Report((archive.uploaded_bytes() - uploaded_before_) / 1024);
    return Wait(archive.has_error() ? archive.error() : "the leader is writing and reading back the backup");
  }

  [[nodiscard]] const std::string& state() const { return state_; }

 private:
  std::nullopt_t Wait(const std::string& state) {
    const bool has_changed = state_ != state;
    state_ = state;
    if (!has_changed) return std::nullopt;
    WipeProgress(terminal_.progress_stream());
    PrintOneLine(terminal_.err, "waiting: " + state);
    return std::nullopt;
  }

  const std::string& address_;
  const Terminal& terminal_;
  Progress progress_;
  std::uint64_t uploaded_before_ = 0;               // by the leader, when the backup was requested
  std::optional<std::uint64_t> requested_in_term_;  // the term in which the backup was last requested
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
    WipeProgress(terminal.progress_stream());
    if (command.json) {
      terminal.out << JsonLine({{"history", archive->history()}, {"index", archive->restorable_index()}});
    } else {
      terminal.out << "Restorable: history " << archive->history() << ", up to entry " << archive->restorable_index()
                   << '\n';
    }
    return {};
  }
  return std::unexpected("the backup is not restorable after " + command.timeout + ": " + watch.state());
}

}  // namespace metasrv::ctl
