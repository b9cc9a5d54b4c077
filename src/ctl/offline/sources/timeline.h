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

#include "ctl/offline/sources/backends.h"
#include "ctl/offline/sources/point.h"
#include "log.pb.h"
#include "restore/temp_state.h"

namespace metasrv::ctl {

using TempStateOrError = std::expected<std::unique_ptr<restore::TempState>, std::string>;

// The state of the key-value store at a point in the past.
struct PastState {
  std::unique_ptr<restore::TempState> state;
  WallMillis now;  // a record that expires before this time counts as absent
};

// Where the result of a replay comes from. A restore or an export of that result needs this information.
struct Provenance {
  pb::ClusterParent parent;
  std::uint64_t seq_used = 0;          // the highest seq that the selected part has used
  std::uint64_t source_seq_max = 0;    // the highest seq that any part of the source has used
  std::vector<std::string> arguments;  // the options that select the same part on another machine
  std::string defect = {};             // why the source must not be restored; empty if it may
};

// The past of a cluster, as far as an archive or the log of a backup file or a data directory records it. Every command
// reads its source through this class. Errors are texts for the operator.
class Timeline {
 public:
  // The callbacks of a replay. Each may be empty.
  struct Observer {
    // Called with the state from which the replay begins, before any entry. It is called again if that state
    // turns out to be corrupt, and where the replay passes a restore.
    std::function<void(const sm::Reader& state)> on_base = {};
    restore::ScratchState::OnApplied on_applied = {};
    // Called for an entry that is older than every state of the timeline, so that its effects are unknown.
    std::function<void(const archive::TimedEntry&)> on_unreplayable = {};
    std::function<void()> on_progress = {};  // called for each line or block of the base, and for each entry
  };

  // The referenced objects must outlive the timeline.
  struct Context {
    const SourceOptions& source;
    const Backends& backends;
    const Terminal& terminal;
    std::string temp_dir = terminal.temp_dir;  // the default of --temp-dir; need not exist before Replay()
    bool is_quiet = false;                     // The source and the replay are described only if they take long.

    [[nodiscard]] std::string TempDir() const { return source.temp_dir.value_or(temp_dir); }
  };

  [[nodiscard]] static std::expected<std::unique_ptr<Timeline>, std::string> Open(const Context& context);
  // Opens the timeline for a command that asks about the past. It describes its work only if that takes long.
  [[nodiscard]] static std::expected<std::unique_ptr<Timeline>, std::string> OpenQuietly(const SourceOptions& source,
                                                                                         const Backends& backends,
                                                                                         const Terminal& terminal);
  virtual ~Timeline() = default;

  // Waits a few seconds for the source to receive SourceOptions::last_entry, and warns if it has not. A command that
  // reads up to the present calls this before Select(), because the newest writes may not be uploaded yet.
  [[nodiscard]] virtual CommandResult CatchUp() { return {}; }
  // Selects the contiguous part of the timeline that holds `point`, and returns lines that describe that part. A time
  // after the end means the end, except for --to-time on an archive.
  [[nodiscard]] virtual std::expected<std::string, std::string> Select(const Point& point) = 0;
  // Like Select(), but if the running cluster descends from `point` through restores, the part goes on to its present.
  [[nodiscard]] virtual std::expected<std::string, std::string> SelectUpToPresent(const Point& point) {
    return Select(point);
  }
  // Returns lines about the writes from `since` on that precede the selected part, or that it lacks at a restore.
  [[nodiscard]] virtual std::string GapsSince(const Point& /*since*/) const { return ""; }
  // Fails if the selected part has no state at `point`. Requires: Select(point) has been called.
  [[nodiscard]] virtual CommandResult CheckHasState(const Point& /*point*/) { return {}; }
  // Lets Replay() build its state in `target` instead of a temporary directory (restore::TempState::CreateIn).
  virtual void OfferTarget(stores::NewContent& /*target*/) {}
  // Replays the selected part up to `until`. It starts from the newest stored state at or before `base`, or from the
  // oldest state if there is none that early.
  [[nodiscard]] virtual TempStateOrError Replay(const Point& base, const Point& until, const Observer& observer) = 0;

  // Replays `state` further, up to `until`. Returns false, without a change, if `until` is before the state, or if a
  // replay of its own would begin elsewhere. Requires: the last Replay() has returned `state`.
  [[nodiscard]] virtual std::expected<bool, std::string> Continue(restore::TempState& state, const Point& until) = 0;
  // Returns a base for Replay() that is not before `base`, and before the first later entry that `is_wanted`. It reads
  // entries without applying them, and only where that can save a part of the replay.
  [[nodiscard]] virtual std::expected<Point, std::string> SkipUntil(
      const Point& base, const std::function<bool(const archive::TimedEntry&)>& /*is_wanted*/) {
    return base;
  }

  // These describe the point that a replay has reached: as data, as lines of text, and for --output json.
  [[nodiscard]] virtual Provenance ProvenanceOf(const restore::Replayed& replayed) const = 0;
  [[nodiscard]] virtual std::string Text(const restore::Replayed& replayed) const = 0;
  [[nodiscard]] virtual nlohmann::ordered_json Json(const restore::Replayed& replayed) const = 0;

  // Calls Select(), and prints its lines on standard error.
  [[nodiscard]] CommandResult Announce(const Point& point);
  // Replays up to `point`. Requires: Select(point) has been called.
  [[nodiscard]] std::expected<PastState, std::string> StateAt(const Point& point);

 protected:
  explicit Timeline(Context context) : context_(std::move(context)) {}
  [[nodiscard]] const Context& context() const { return context_; }
  // Prints lines about the source or the replay. A quiet timeline holds them back until it has worked for a while.
  void Describe(const std::string& lines);
  // Returns `observer`, extended so that a long replay prints the lines that were held back.
  [[nodiscard]] Observer DescribingIfSlow(Observer observer);

 private:
  const Context context_;
  const Instant opened_at_ = context_.terminal.clock.Now();
  std::string held_back_;
};

// An open timeline, together with the point that --to-time or --to-index selects.
struct SelectedPoint {
  [[nodiscard]] static std::expected<SelectedPoint, std::string> Open(const Timeline::Context& context);
  // Returns the state at `point`. Errors: also if the source has no entry up to that point.
  [[nodiscard]] TempStateOrError Replay() const;

  std::unique_ptr<Timeline> timeline;
  Point point;
  std::string preamble;  // the lines that describe the source and the point
};

// Timeline::Open calls one of these two, depending on the kind of source.
[[nodiscard]] std::expected<std::unique_ptr<Timeline>, std::string> OpenArchiveTimeline(
    const Timeline::Context& context);
[[nodiscard]] std::expected<std::unique_ptr<Timeline>, std::string> OpenSavedTimeline(const Timeline::Context& context,
                                                                                      SourceOptions::Kind kind);

}  // namespace metasrv::ctl
