#pragma once

#include <variant>

#include "common/prng.h"
#include "lifecycle/admission/admission.h"
#include "lifecycle/membership/joiner.h"

namespace metasrv::lifecycle {

// Decides how a process becomes and stays a member (docs/internals/consensus.md, "Lifecycle"). Like Raft it is a pure,
// copyable state machine; node::Startup drives it. It passes each event to its current part, Admission or Joiner, and
// probes the peers for both.
//
// Each step records its event, and then compares what the node wants with what its log and its peers report. So a lost
// reply, a replaced entry and a restart need no special cases.
class Lifecycle {
 public:
  // `raft` is the freshly recovered instance, and has the id of `directory`. The first event must be DirectoryStored.
  Lifecycle(Setup setup, Directory directory, const Raft& raft, Instant now, Prng random);

  // Requires: `now` does not go backwards, and a Tick follows within kProbeInterval.
  [[nodiscard]] Output Step(Instant now, Input input);

  // Returns this node's response to a peer's probe.
  [[nodiscard]] ProbeResponse AnswerTo(const ProbeRequest& question, const View& view) const;

  [[nodiscard]] StateName state() const;
  [[nodiscard]] const Wait& wait() const { return wait_; }
  [[nodiscard]] PeerClassifier classifier(const Raft& raft) const { return {directory_.record, raft}; }
  // Returns 0 while the directory is bound to no cluster.
  [[nodiscard]] ClusterId cluster(const Raft& raft) const { return classifier(raft).cluster().value_or(ClusterId()); }

  // Returns whether the node only probes: it is bound to no cluster, or is an import that still asks its voters.
  [[nodiscard]] bool SeeksCluster(const Raft& raft) const;
  // Returns whether the node must neither receive nor send Raft messages for now.
  [[nodiscard]] bool IgnoresRaftMessages(const Raft& raft) const;
  // A diverged node ignores vote requests. It accepts a leader's messages, so that the leader compares the histories
  // again.
  [[nodiscard]] bool AcceptsMessage(const Message& message) const {
    return !std::holds_alternative<VoteRequest>(message) || state() != StateName::kDiverged;
  }
  // Returns whether the node must not campaign, even as the only voter.
  [[nodiscard]] bool Abstains() const;
  // Returns whether the directory began empty, while its log still records a lost directory as this voter. Such a
  // directory may lack any part of the data.
  [[nodiscard]] bool ReplacesLostDirectory(const Raft& raft) const;

 private:
  struct Failed {};

  [[nodiscard]] static Next Handle(const Tick&, const Facts&, Effects&) { return Wait(); }
  [[nodiscard]] Next Handle(const Begin&, const Facts& facts, Effects& effects);
  [[nodiscard]] Next Handle(const DirectoryStored&, const Facts& facts, Effects& effects);
  [[nodiscard]] Next Handle(const Bootstrapped&, const Facts& facts, Effects& effects);
  [[nodiscard]] Next Handle(const StateInstalled&, const Facts& facts, Effects& effects) const;
  [[nodiscard]] Next Handle(ProbeEnded ended, const Facts& facts, Effects& effects);
  [[nodiscard]] Next Handle(const ProbeReceived& received, const Facts& facts, Effects& effects);
  [[nodiscard]] Next Handle(const Contacted& contacted, const Facts& facts, Effects& effects);
  [[nodiscard]] Next Handle(const Displaced& displaced, const Facts& facts, Effects& effects) const;
  [[nodiscard]] Next Handle(const JoinEnded& ended, const Facts& facts, Effects& effects);
  [[nodiscard]] Next Handle(const RegistrationEnded& ended, const Facts& facts, Effects& effects);
  [[nodiscard]] Next Handle(ArchiveRead read, const Facts& facts, Effects& effects);
  [[nodiscard]] Next Handle(const Confirmed&, const Facts& facts, Effects& effects) const;

  void Advance(const View& view, Effects& effects);
  // Enters the state that `next` names, and adopts the directory of `out.store`.
  void Follow(Next next, const Facts& facts, Output& out);
  void ProbePeers(const Facts& facts, Output& out);

  [[nodiscard]] Facts FactsOf(const View& view) const;
  [[nodiscard]] Search SearchOf(const Facts& facts) const;
  [[nodiscard]] OwnStatus OwnStatusOf(const Facts& facts) const;
  [[nodiscard]] const Admission* admission() const { return std::get_if<Admission>(&part_); }
  [[nodiscard]] bool has_failed() const { return std::holds_alternative<Failed>(part_); }

  Setup setup_;
  Prng random_;
  Directory directory_;
  // `directory_` is not durable yet, so the node neither acts on it nor reports it to peers.
  bool is_storing_ = true;
  bool has_begun_ = false;  // the Begin event has arrived
  Instant now_;
  Instant leader_seen_at_;  // the beginning of the grace period
  PeerProber prober_;
  JoinClient joins_;
  Registration registration_ = Registration::kNone;  // the outstanding request
  std::variant<Failed, Admission, Joiner> part_;
  Wait wait_;  // the result of the current state's latest step
};

}  // namespace metasrv::lifecycle
