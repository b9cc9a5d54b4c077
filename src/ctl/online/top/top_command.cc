
#include <chrono>
#include <nlohmann/json.hpp>

#include "client/access.h"
#include "client/admin_client.h"
#include "common/escape.h"
#include "ctl/online/commands.h"
#include "ctl/online/top/key_names.h"
#include "ctl/online/top/report.h"
#include "io/real/host/keyboard.h"
#include "io/real/host/this_process.h"

namespace metasrv::ctl {
namespace {

using Json = nlohmann::ordered_json;

constexpr std::chrono::seconds kRefreshPause{1};

// Fetches the report of `top`, with key names if the node allows that. It first checks `key_access` in the plain
// report, because a refused request for the keys would be written to the audit log.
class TopSource {
 public:
  TopSource(const TopCommand& command, const std::string& address, const io::Clock& clock)
      : address_(address), names_(command.client_port, address, clock) {}

  std::expected<Json, std::string> Fetch() {
    if (!wants_keys_) {
      ASSIGN_OR_RETURN(auto top, Get("/v1/cluster/top"));
      const Json access = top.value("key_access", Json());
      const bool has_login = !client::Access::OfAdminPort().password.empty() && !is_login_refused_;
      wants_keys_ = access == "allowed" || (access == "login" && has_login);
      if (!wants_keys_) return top;
    }
    const auto answer = client::AdminClient().Fetch(address_, "/v1/cluster/top/keys");
    wants_keys_ = answer && answer->status == 200;
    // If the port serves the status without a login, this request is the first to reveal that the login is
    // `status_only`.
    is_login_refused_ = answer && answer->status == 403;
    if (is_login_refused_) return Get("/v1/cluster/top");
    ASSIGN_OR_RETURN(Json top, Parse(answer));
    names_.AddTo(top);
    return top;
  }

 private:
  [[nodiscard]] std::expected<Json, std::string> Get(const std::string& path) const {
    return Parse(client::AdminClient().Fetch(address_, path));
  }

  static std::expected<Json, std::string> Parse(const std::expected<io::HttpResponse, std::string>& answer) {
    if (!answer) return std::unexpected(answer.error());
    if (answer->status != 200) {
      const char* const hint = answer->status == 404 ? " (does this node run a version without `top`?)" : "";
      return std::unexpected(client::StatusText(*answer) + hint);
    }
    Json json = Json::parse(answer->body, nullptr, /*allow_exceptions=*/false);
    if (!json.is_object()) return std::unexpected("answer is not a JSON object: " + answer->body);
    return json;
  }

  const std::string address_;
  top::KeyNames names_;
  bool wants_keys_ = false;
  bool is_login_refused_ = false;
};

// Returns nullopt if standard output is not a terminal.
std::optional<top::ScreenSize> OutputScreen() {
  return io::SizeOfOutputTerminal().transform([](io::TerminalSize size) {
    return top::ScreenSize{size.columns, size.lines};
  });
}

// Every frame leaves the terminal in its normal modes, with the cursor below the frame, so that a signal may end the
// program at any time. Line wrap is off while drawing, because some characters are two columns wide.
void DrawFrame(const top::Report& report, top::ScreenSize size, std::ostream& screen) {
  --size.lines;
  std::string frame = "\x1b[H\x1b[?7l";
  bool is_title = false;
  for (const std::string& line : top::LayOut(report, size)) {
    frame.append("\x1b[2K").append(is_title ? "\x1b[1m" + line + "\x1b[m" : line).append("\n");
    is_title = line.empty();
  }
  screen << frame + "\x1b[?7h\x1b[JCtrl-C quits, and so does q " << std::flush;
}

// Redraws the report until the user quits. A failed fetch is shown and retried, so the display survives a node restart.
CommandResult ShowLive(TopSource& source, top::Report report, std::ostream& screen) {
  screen << "\x1b[2J";
  for (auto size = OutputScreen(); size && screen; size = OutputScreen()) {
    DrawFrame(report, *size, screen);
    if (io::AwaitQuitKey(kRefreshPause)) {
      screen << std::endl;
      return {};
    }
    const auto json = source.Fetch();
    auto next = json ? top::ReportOf(*json) : std::unexpected(json.error());
    report = next ? *std::move(next) : top::Report{{"Error: " + EscapeControls(next.error(), LineFeeds::kEscaped)}, {}};
  }
  return std::unexpected("can not write to the terminal");
}

}  // namespace

CommandResult Execute(const TopCommand& command, const std::string& admin_address, const Terminal& terminal) {
  TopSource source(command, admin_address, terminal.clock);
  ASSIGN_OR_RETURN(const auto json, source.Fetch());
  if (command.json) {
    terminal.out << json.dump() << '\n';
    return {};
  }
  ASSIGN_OR_RETURN(const auto report, top::ReportOf(json));
  // Standard output escapes control sequences, so the frames reach the terminal through standard error.
  if (!command.once && terminal.progress_stream() != nullptr && OutputScreen()) {
    return ShowLive(source, report, *terminal.progress_stream());
  }
  for (const std::string& line : top::LayOut(report, std::nullopt)) terminal.out << line << '\n';
  return {};
}

}  // namespace metasrv::ctl
