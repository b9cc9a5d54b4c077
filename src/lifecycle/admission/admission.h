#pragma once

#include <optional>
#include <utility>
#include <variant>

#include "lifecycle/admission/corrupt.h"
#include "lifecycle/admission/diverged.h"
#include "lifecycle/admission/empty.h"
#include "lifecycle/admission/imported.h"
#include "lifecycle/admission/move/moved.h"
#include "lifecycle/probes/discovery.h"
#include "lifecycle/probes/responder.h"

namespace metasrv::lifecycle {

// The node waits until its ports are open, and then chooses its next state by its directory.
struct Undecided {
  static constexpr StateName kName = StateName::kUndecided;

  ToUndecided how;

  [[nodiscard]] Next Step(const Facts& facts, Effects& effects) const;
};

// Decides whether the directory may take part in Raft. It ends by admitting the directory to Joining or Registering, or
// with a Failure, which may ask the server to replace the directory.
class Admission {
 public:
  using State = std::variant<Undecided, Empty, Bootstrapping, Corrupt, Diverged, Imported, Moved, Forking>;

  explicit Admission(State state) : state_(std::move(state)) {}
  // Returns the admission with which a process begins.
  [[nodiscard]] static Admission AtStart(const Facts& facts);

  [[nodiscard]] Next Step(const Facts& facts, Effects& effects);
  [[nodiscard]] Next OnBootstrapped(const Facts& facts);
  [[nodiscard]] Next OnArchiveRead(const Facts& facts, ArchiveRead read);
  [[nodiscard]] Next OnJoinEnded(const Facts& facts, const JoinEnded& ended) const;

  [[nodiscard]] StateName name() const;
  [[nodiscard]] Search search() const;
  // Returns nullopt if the state has no status of its own, so that the log decides.
  [[nodiscard]] std::optional<OwnStatus> own_status() const;
  [[nodiscard]] bool IgnoresRaftMessages(const Directory& directory) const;
  // Returns whether the node must not campaign, even as the only voter.
  [[nodiscard]] bool Abstains() const { return IsSeekingSurvivor() || name() == StateName::kDiverged; }
  [[nodiscard]] bool IsSeekingSurvivor() const;

 private:
  State state_;
};

}  // namespace metasrv::lifecycle
