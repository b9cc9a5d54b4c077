#pragma once

#include <rapidcheck.h>

#include <functional>
#include <map>
#include <nlohmann/json.hpp>
#include <sstream>
#include <string>
#include <vector>

#include "backup/export/exporter.h"
#include "common/result.h"
#include "ctl/cli/run.h"
#include "ctl/offline/history/undo_plan.h"
#include "io/files.h"
#include "io/real/host/memory_limit.h"
#include "sim/model/model.h"
#include "sm/row_codec.h"
#include "tests/archive/recording.h"
#include "tests/ctl/tool_backends.h"
#include "tests/sm/random_commands.h"
#include "tests/sm/scanner.h"

namespace metasrv::ctl::history_testing {

using Arguments = std::vector<std::string>;
using Lines = std::vector<nlohmann::json>;
using Records = std::map<std::string, meta::SeqV>;

inline std::size_t Between(std::size_t low, std::size_t high) {
  return *rc::gen::resize(100, rc::gen::inRange(low, high + 1));
}

// The running cluster of an undo: a reference model, whose clock stands still.
class ModelCluster final : public LiveCluster, public io::Clock {
 public:
  ModelCluster(sim::Model state, std::uint64_t time_ms) : model(std::move(state)), now_ms(time_ms) {}

  std::expected<meta::ClusterStatus, std::string> Status() override { return {}; }

  CommandResult Read(std::vector<std::string> keys, const OnItem& on_item) override {
    for (const std::string& key : keys) {
      meta::StreamItem item;
      item.set_key(key);
      if (const auto record = model.Get(key, now_ms)) *item.mutable_value() = *record;
      RETURN_IF_ERROR(on_item(item));
    }
    return {};
  }

  CommandResult List(const std::string& prefix, const OnItem& on_item) override {
    for (const meta::StreamItem& item : model.List(prefix, now_ms)) RETURN_IF_ERROR(on_item(item));
    return {};
  }

  std::expected<meta::TxnReply, std::string> Transact(const meta::TxnRequest& request, const std::string&) override {
    RETURN_IF_ERROR(before_transaction(request));
    return Apply(request);
  }

  meta::TxnReply Apply(const meta::TxnRequest& request) {
    pb::Command command;
    command.set_time_ms(now_ms);
    *command.mutable_transaction() = request;
    return sm::ParseRow<meta::TxnReply>(model.Apply(command).reply.transaction().SerializeAsString());
  }

  [[nodiscard]] Instant Now() const override { return {}; }
  [[nodiscard]] Instant AwakeNow() const override { return {}; }
  [[nodiscard]] WallMillis WallNow() const override { return WallMillis(now_ms); }
  [[nodiscard]] Duration ThreadCpuTime() const override { return {}; }

  sim::Model model;
  std::uint64_t now_ms;
  // A test uses this to refuse a transaction, or to let another client write first.
  std::function<CommandResult(const meta::TxnRequest&)> before_transaction = [](auto&) { return CommandResult(); };
};

// A cluster's history, applied to both the state machine and the reference model. It also runs databend-metactl on a
// backup or archive of that history.
class RecordedHistory {
 public:
  struct Step {
    sim::Model model;
    std::vector<sim::ModelChange> changes = {};
    std::uint64_t time_ms = 0;
    pb::Command command = {};
  };

  RecordedHistory() {
    tool_.backends.open_store = [this](const std::string&, io::ObjectAccess) { return archive_.objects.Connect(); };
  }

  void Add(const pb::Command& command) {
    recording_.Add(command);
    Step step{steps_.back().model, {}, command.time_ms(), command};
    step.changes = step.model.Apply(command).changes;
    steps_.push_back(std::move(step));
  }

  void AddAnyCommands() {
    std::uint64_t time_ms = testing::kT0 - 50;
    for (std::size_t count = Between(1, 25); count > 0; --count) {
      pb::Command command = *testing::AnyCommand();
      command.set_time_ms(time_ms += Between(0, 2) * 8);
      Add(command);
    }
  }

  void WriteAnySource() {
    if (Between(0, 2) == 0) {
      WriteBackup(0, Between(1, last()));
    } else {
      WriteAnyArchive();
    }
  }

  void WriteAnyArchive() {
    recording_.WriteFull(archive_, 1);
    for (std::size_t count = Between(0, 2); count > 0; --count) recording_.WriteFull(archive_, Between(1, last()));
    for (std::size_t end = 1; end < last();) {
      const std::size_t first = std::exchange(end, Between(end + 1, last())) + 1;
      recording_.WriteLog(archive_, first, end);
    }
    source_.url = "memory://";
  }

  void WriteWholeArchive(std::initializer_list<std::size_t> later_fulls = {}) {
    recording_.WriteFull(archive_, 1);
    for (const std::size_t index : later_fulls) recording_.WriteFull(archive_, index);
    recording_.WriteLog(archive_, 2, last());
    source_.url = "memory://";
  }

  void WriteBackup(std::size_t first_entry, std::size_t state) {
    std::vector<Entry> entries;
    for (std::size_t index = first_entry; index <= last(); ++index)
      entries.push_back(recording_.entries()[index].entry);
    const auto purged = first_entry == 0 ? std::nullopt : std::optional(recording_.entries()[first_entry - 1].entry.id);
    auto lines =
        backup::ExportLines({NodeId(1), std::nullopt, entries.back().id, purged,
                             std::make_unique<io::VectorCursor>(entries), recording_.StateAt(state).NewSnapshot()});
    std::string text;
    for (const std::string& line : lines) text += line + "\n";
    source_.url = "/backup";
    CHECK(io::ReplaceFile(tool_.files, source_.url, text).has_value());
  }

  // Runs the tool and returns its standard output. Returns nullopt if it fails; errors() then has the message.
  std::optional<std::string> RunForText(Arguments arguments) {
    arguments.insert(arguments.end(),
                     {source_.url == "/backup" ? "--db" : "--archive", source_.url, "--temp-dir", "/"});
    std::ostringstream out;
    if (ctl::Run(std::move(arguments), {}, tool_.backends, TerminalTo(out)) != 0) return std::nullopt;
    return out.str();
  }

  // Like RunForText, but returns the JSON lines.
  std::optional<Lines> Run(Arguments arguments) {
    arguments.insert(arguments.end(), {"--output", "json", "--show-secrets"});
    const auto text = RunForText(std::move(arguments));
    if (!text) return std::nullopt;
    std::istringstream out(*text);
    Lines lines;
    for (std::string line; std::getline(out, line);) lines.push_back(nlohmann::json::parse(line));
    return lines;
  }

  // Lets the tool's next commands seem slow.
  void SlowDown() { clock_.step = Duration::Seconds(10); }

  std::expected<UndoPlan, std::string> PlanUndo(const std::string& entries, const UndoFilter& filter = {},
                                                const UndoPlan::Limits& limits = {}) {
    const Terminal terminal = TerminalTo(err_);
    const auto timeline = Timeline::Open({source_, tool_.backends, terminal, "/"}).value();
    const UndoSelection selection = UndoSelection::Of({.entries = entries, .filter = filter}, terminal).value();
    RETURN_IF_ERROR(timeline->Select(selection.last));
    auto replayed = ctl::PlanUndo(*timeline, selection, limits);
    if (!replayed) return std::unexpected(replayed.error().text);
    return std::move(replayed->plan);
  }

  // Runs `undo` on `cluster`, and returns its standard output.
  std::expected<std::string, std::string> Undo(UndoCommand command, ModelCluster& cluster) {
    command.source.from = source_;
    command.source.from.temp_dir = "/";
    command.any_cluster = true;
    out_.str("");
    RETURN_IF_ERROR(ctl::Undo(command, cluster, tool_.backends,
                              {tool_.files, tool_.workers, cluster, io::ReadSystemMemory(), in_, out_, err_}));
    return output();
  }

  // Returns a random point in command-line syntax (a log index or a time), and the model's records at that point.
  [[nodiscard]] std::pair<std::string, Records> AnyPoint() const {
    std::size_t index = Between(2, last());
    if (Between(0, 1) == 0) return {std::to_string(index), RecordsAt(index, steps_[index].time_ms)};
    const std::uint64_t time_ms = steps_[index].time_ms + Between(0, 20);
    while (index < last() && steps_[index + 1].time_ms <= time_ms) ++index;
    const std::string fraction = std::to_string(1000 + time_ms % 1000).substr(1);
    return {"@" + std::to_string(time_ms / 1000) + "." + fraction, RecordsAt(index, time_ms)};
  }

  [[nodiscard]] Records RecordsAt(std::size_t index, std::uint64_t now_ms) const {
    Records records;
    for (const meta::StreamItem& item : steps_[index].model.List("", now_ms)) records[item.key()] = item.value();
    return records;
  }

  [[nodiscard]] std::size_t last() const { return steps_.size() - 1; }
  [[nodiscard]] const Step& step(std::size_t index) const { return steps_[index]; }
  // Returns the standard output of the last Undo(), also if that has failed.
  [[nodiscard]] std::string output() const { return out_.str(); }
  [[nodiscard]] std::string errors() const { return err_.str(); }

 private:
  // The time passes by `step` with each look at it.
  struct SteppingClock final : io::Clock {
    [[nodiscard]] Instant Now() const override { return now = now + step; }
    [[nodiscard]] Instant AwakeNow() const override { return now; }
    [[nodiscard]] WallMillis WallNow() const override { return io::OsClock().WallNow(); }
    [[nodiscard]] Duration ThreadCpuTime() const override { return {}; }

    Duration step;
    mutable Instant now;
  };

  Terminal TerminalTo(std::ostream& out) {
    return {tool_.files, tool_.workers, clock_, io::ReadSystemMemory(), in_, out, err_};
  }

  ToolBackends tool_;
  SteppingClock clock_;
  archive::Recording recording_;
  archive::TestArchive archive_;
  std::vector<Step> steps_{2};  // by log index
  SourceOptions source_;
  std::istringstream in_;
  std::ostringstream out_;
  std::ostringstream err_;
};

}  // namespace metasrv::ctl::history_testing
