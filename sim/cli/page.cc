#include "sim/cli/page.h"

#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <cstdlib>
#include <nlohmann/json.hpp>

#include "common/check.h"
#include "common/result.h"
#include "sim/cli/report.h"
#include "sim/cli/sentences.h"

namespace metasrv::sim {
namespace {

using Json = nlohmann::ordered_json;

// JavaScript represents integers exactly only below this value, so larger ones are sent as strings.
constexpr std::uint64_t kExactInJavaScript = std::uint64_t{1} << 53U;

const char* NameOf(io::MarkKind kind) {
  switch (kind) {
    case io::MarkKind::kTrace: return "trace";
    case io::MarkKind::kSent: return "sent";
    case io::MarkKind::kLost: return "lost";
    case io::MarkKind::kArrived: return "arrived";
    case io::MarkKind::kDurable: return "durable";
    case io::MarkKind::kFlushed: return "flushed";
    case io::MarkKind::kStarted: return "started";
    case io::MarkKind::kCrashed: return "crashed";
    case io::MarkKind::kPaused: return "paused";
    case io::MarkKind::kResumed: return "resumed";
    case io::MarkKind::kNote: return "note";
    case io::MarkKind::kCut: return "cut";
    case io::MarkKind::kOpened: return "opened";
    case io::MarkKind::kClogged: return "clogged";
    case io::MarkKind::kFlowing: return "flowing";
    case io::MarkKind::kDisk: return "disk";
    case io::MarkKind::kAsked: return "asked";
    case io::MarkKind::kAnswered: return "answered";
  }
  return "?";
}

Json NumberJson(std::uint64_t number) {
  return number < kExactInJavaScript ? Json(number) : Json(std::to_string(number));
}

Json MarkJson(const io::Mark& mark) {
  return Json::array({mark.when.micros(), mark.event, NameOf(mark.kind), mark.node.value(), mark.other.value(),
                      NumberJson(mark.a), mark.since_cause, SentenceOf(mark)});
}

Json NodeJson(const std::optional<NodeId>& node) { return node ? Json(node->value()) : Json("–"); }

// Encodes time, event and node. Unless the node is down, an array with the page's COLUMNS follows.
Json StateJson(const StateChange& change) {
  Json json = Json::array({change.when.micros(), change.event, change.node.value()});
  if (!change.state) return json;
  const NodeState& state = *change.state;
  json.push_back(
      Json::array({ToString(state.role), state.term.value(), NodeJson(state.voted_for), NodeJson(state.leader),
                   state.purged_end.value(), state.log_end.value(), state.synced_end.value(), state.commit_end.value(),
                   state.applied_end.value(), state.flushed_end.value(), state.members}));
  return json;
}

struct Page {
  const SavedRun& saved_run;
  const RunOptions& options;
  std::string mutant;
  bool is_live;
};

std::string RunJson(const Page& page, const Picture& picture, const Json& failure) {
  const auto& [marks, states] = picture;
  const auto& [seed, overrides, schedule] = page.saved_run;
  Json json = {{"seed", std::to_string(seed)}, {"clients", page.options.clients}, {"sets", overrides}};
  json["line"] = RegressionLine(seed, overrides);
  json["command"] = ReplayCommand(page.options, page.mutant);
  json["live"] = page.is_live;
  json["failure"] = failure;
  json["end"] = marks.empty() ? 0 : marks.back().when.micros();
  json["marks"] = Json::array();
  for (const io::Mark& mark : marks) json["marks"].push_back(MarkJson(mark));
  json["states"] = Json::array();
  for (const StateChange& change : states) json["states"].push_back(StateJson(change));
  return json.dump(-1, ' ', false, Json::error_handler_t::replace);
}

// Returns when a stalled node last applied an entry, in microseconds, or null if no node is stalled. A node that
// applied an entry within the last second is ignored, because it only waits for a write in flight.
Json StallJson(const RunResult& result) {
  std::optional<Instant> stall;
  for (const Wait& wait : result.waits) {
    Instant progress;
    LogIndex applied_end;
    for (const StateChange& change : result.picture.states) {
      if (change.node != wait.machine || !change.state || change.state->applied_end <= applied_end) continue;
      applied_end = change.state->applied_end;
      progress = change.when;
    }
    const bool is_long_ago = progress + Duration::Seconds(1) < result.picture.marks.back().when;
    if (wait.is_stalled && is_long_ago) stall = std::max(stall.value_or(progress), progress);
  }
  return stall ? Json(stall->micros()) : Json();
}

void WriteAll(int file, const std::string& text) {
  for (std::size_t done = 0; done < text.size();) {
    const ssize_t count = write(file, text.data() + done, text.size() - done);
    if (count <= 0) std::_Exit(1);
    done += static_cast<std::size_t>(count);
  }
}

// The child process keeps its page and its pipe here, so that OnCheckFailedInPage can report a crash.
const Page* current_page = nullptr;
int output_fd = -1;

void OnCheckFailedInPage(std::string_view message) {
  const Json failure = {{"property", kNoCrash.name}, {"sentence", kNoCrash.sentence}, {"detail", message}};
  WriteAll(output_fd, RunJson(*current_page, PictureOfRunUnderWay(), failure));
  std::_Exit(0);
}

[[noreturn]] void RunAndWrite(const Page& page, int file) {
  current_page = &page;
  output_fd = file;
  SetCheckFailureHook(OnCheckFailedInPage);
  RunExtras extras;
  extras.schedule = page.saved_run.schedule;
  extras.picture = true;
  const RunResult result = Run(page.options, extras);
  Json failure;
  if (result.failure) {
    failure = {{"property", result.failure->property.name},
               {"sentence", result.failure->property.sentence},
               {"detail", result.failure->detail},
               {"stall", StallJson(result)}};
    for (const Wait& wait : result.waits) failure["waits"].push_back(wait.text);
  }
  WriteAll(file, RunJson(page, result.picture, failure));
  std::_Exit(0);
}

}  // namespace

std::expected<std::string, std::string> RunForPage(const SavedRun& saved_run, const std::string& mutant, bool is_live) {
  ASSIGN_OR_RETURN(const RunOptions options, OptionsOf(saved_run));
  const Page page{saved_run, options, mutant.empty() ? "" : " --mutant " + mutant, is_live};
  int ends[2];
  if (pipe(ends) != 0) return std::unexpected("no pipe can be had");
  const pid_t child = fork();
  if (child == 0) RunAndWrite(page, ends[1]);
  close(ends[1]);
  std::string json;
  char bytes[65536];
  for (ssize_t count = 0; (count = read(ends[0], bytes, sizeof bytes)) > 0;) {
    json.append(bytes, static_cast<std::size_t>(count));
  }
  close(ends[0]);
  waitpid(child, nullptr, 0);
  if (json.empty()) return std::unexpected("the run died and left nothing");
  return json;
}

std::string PageWith(const std::string& run) {
  std::string safe;  // With '<' escaped, no text of the run can close the <script> element.
  safe.reserve(run.size());
  for (const char c : run) {
    if (c == '<') {
      safe += "\\u003c";
    } else {
      safe += c;
    }
  }
  std::string page(kPage);
  constexpr std::string_view kPlaceholder = "@RUN@";
  return page.replace(page.find(kPlaceholder), kPlaceholder.size(), safe);
}

}  // namespace metasrv::sim
