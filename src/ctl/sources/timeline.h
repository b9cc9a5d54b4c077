#pragma once

#include <cstdint>
#include <expected>
#include <functional>
#include <memory>
#include <nlohmann/json_fwd.hpp>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "backup/restore/temp_state.h"
#include "ctl/sources/backends.h"
#include "ctl/sources/point.h"
#include "log.pb.h"

namespace metasrv::ctl {

using TempStateOrError = std::expected<std::unique_ptr<restore::TempState>, std::string>;

// The state at a point.
struct PastState {
  std::unique_ptr<restore::TempState> state;
  WallMillis now;  // a record that expires before this is absent
};

// What a source says about a replay's result, for a restore or an export of it.
struct Provenance {
  pb::ClusterParent parent;
  std::uint64_t seq_used = 0;             // the greatest one of the selected part
  std::optional<std::uint64_t> next_seq;  // archive::SeqAfterRestore
  std::vector<std::string> arguments;     // that select the same part on another machine
};

// The past of a cluster: an archive, or a backup file or a data directory as far as its log reaches. Every command
// reads its source through this class. Errors are texts for the operator.
class Timeline {
 public:
  // Each member may be empty.
  struct Observer {
    restore::ScratchState::OnApplied on_applied = {};
    // An entry that is older than every state of the timeline, so that its effects are unknown.
    std::function<void(const archive::TimedEntry&)> on_unreplayable = {};
  };

  // All of them outlive the timeline.
  struct Context {
    const SourceOptions& source;
    const Backends& backends;
    const Terminal& terminal;
    std::string temp_dir = terminal.temp_dir;  // unless --temp-dir names one; it need not exist before Replay

    [[nodiscard]] std::string TempDir() const { return source.temp_dir.value_or(temp_dir); }
  };

  [[nodiscard]] static std::expected<std::unique_ptr<Timeline>, std::string> Open(const Context& context);
  virtual ~Timeline() = default;

  // Waits a few seconds until the source has the entry `index` of SourceOptions::cluster. False: it lacks it. Before
  // Select.
  [[nodiscard]] virtual std::expected<bool, std::string> Await(LogIndex /*index*/) { return true; }
  // Chooses the contiguous part that holds `point`, and returns the lines that name it. A time after the end means the
  // end, except for --to-time of an archive.
  [[nodiscard]] virtual std::expected<std::string, std::string> Select(const Point& point) = 0;
  // Errors: the selected part has no state at `point`. Requires: Select(point).
  [[nodiscard]] virtual CommandResult CheckHasState(const Point& /*point*/) { return {}; }
  // Replays the selected part up to `until`, from the newest state at or before `base`, or else from the oldest one.
  [[nodiscard]] virtual TempStateOrError Replay(const Point& base, const Point& until, const Observer& observer) = 0;

  // What a replay of the selected part has reached: as data, as lines, and for --output json.
  [[nodiscard]] virtual Provenance ProvenanceOf(const restore::Replayed& replayed) const = 0;
  [[nodiscard]] virtual std::string Text(const restore::Replayed& replayed) const = 0;
  [[nodiscard]] virtual nlohmann::ordered_json Json(const restore::Replayed& replayed) const = 0;

  // Select, with its lines on standard error.
  [[nodiscard]] CommandResult Announce(const Point& point);
  // Requires: Select(point).
  [[nodiscard]] std::expected<PastState, std::string> StateAt(const Point& point);

 protected:
  explicit Timeline(Context context) : context_(std::move(context)) {}
  [[nodiscard]] const Context& context() const { return context_; }

 private:
  const Context context_;
};

// A timeline at the point that --to-time and --to-index name.
struct SelectedPoint {
  [[nodiscard]] static std::expected<SelectedPoint, std::string> Open(const Timeline::Context& context);
  // Errors: also for a source without any applied entry.
  [[nodiscard]] TempStateOrError Replay() const;

  std::unique_ptr<Timeline> timeline;
  Point point;
  std::string preamble;  // the lines that name it
};

// The implementations, for Timeline::Open.
[[nodiscard]] std::expected<std::unique_ptr<Timeline>, std::string> OpenArchiveTimeline(
    const Timeline::Context& context);
[[nodiscard]] std::expected<std::unique_ptr<Timeline>, std::string> OpenSavedTimeline(const Timeline::Context& context,
                                                                                      SourceOptions::Kind kind);

}  // namespace metasrv::ctl
