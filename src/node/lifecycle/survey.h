#pragma once

#include <cstddef>
#include <expected>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "common/time.h"
#include "node/lifecycle/profile.h"

namespace metasrv::lifecycle {

inline constexpr Duration kSurveyInterval = Duration::Millis(200);
inline constexpr Duration kSurveyTimeout = Duration::Seconds(2);

// An address to survey.
struct Target {
  std::optional<NodeId> expected{};
  Duration interval = kSurveyInterval;
};
using Targets = std::map<Endpoint, Target>;

// The latest answer from each address of interest. At most one question is outstanding per address.
class Survey {
 public:
  struct Peer {
    std::optional<Answer> answer;       // none: the last question failed, or the first one is outstanding
    std::optional<Answer> last_answer;  // also after a failure
    Instant answered_at;
    std::string error;       // of that failure
    bool timed_out = false;  // as above
    bool was_tried = false;
    bool is_hint = false;
    bool has_claimed = false;  // the process there has treated this node as a member of its cluster
    bool is_asking = false;
    std::optional<NodeId> expected;
    std::optional<Instant> asked_at;
  };

  // Adds an address that is not a target. It is forgotten when it does not answer.
  void Hint(const Endpoint& address, bool has_claimed = false);

  // The addresses to ask now. Forgets all that are not targets; without `keeps_hints`, also hints that have answered.
  [[nodiscard]] std::vector<Endpoint> Due(Instant now, const Targets& targets, bool keeps_hints);

  // Requires: Due has returned `address`, and this is the first result since.
  const Peer& OnResult(Instant now, const Endpoint& address, std::expected<Answer, std::string> result);

  [[nodiscard]] const std::map<Endpoint, Peer>& peers() const { return peers_; }
  // Null when the address is not surveyed.
  [[nodiscard]] const Peer* Find(const Endpoint& address) const;
  [[nodiscard]] bool WasTried(const Endpoint& address) const;

 private:
  static constexpr std::size_t kPeersMax = 64;  // beyond which hints are ignored

  std::map<Endpoint, Peer> peers_;
};

}  // namespace metasrv::lifecycle
