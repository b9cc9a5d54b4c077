#pragma once

#include "lifecycle/probes/facts.h"

// What a process tells its peers, in its probes and in its responses to theirs.
namespace metasrv::lifecycle {

// The part of a Profile that only the current state knows.
struct OwnStatus {
  MemberStatus status = MemberStatus::kOutside;
  bool collects_pledges = false;
};

[[nodiscard]] Profile ProfileOf(const Facts& facts, const OwnStatus& own);
[[nodiscard]] ProbeResponse AnswerProbe(const Profile& asker, const Facts& facts, const OwnStatus& own);

}  // namespace metasrv::lifecycle
