// The route that takes a CPU profile.
#include <algorithm>
#include <memory>
#include <utility>

#include "server/admin/routes.h"

namespace metasrv::server {
namespace {

// How often a running profile checks whether its client has disconnected, which ends the profile.
constexpr Duration kClientCheckInterval = Duration::Millis(100);

// Returns the query parameter if it is between 1 and `max`, and `otherwise` in any other case.
std::int64_t NumberOr(const AdminCall& call, const char* parameter, std::uint64_t otherwise, std::uint64_t max) {
  const std::uint64_t value = call.Number(parameter).value_or(0);
  return static_cast<std::int64_t>(value >= 1 && value <= max ? value : otherwise);
}

void SampleUntil(const AdminCall& call, Instant end, std::unique_ptr<io::CpuProfile> profile) {
  if (call.request.connection.expired()) return;
  Platform& platform = call.server.platform;
  const Instant now = platform.clock().Now();
  if (now >= end) {
    return call.AnswerInBackground([profile = std::move(profile)] {
      return net::HttpReply{200, profile->Finish(), "application/octet-stream"};
    });
  }
  platform.loop().RunAt(std::min(end, now + kClientCheckInterval), [call, end, profile = std::move(profile)]() mutable {
    SampleUntil(call, end, std::move(profile));
  });
}

}  // namespace

void Profile(const AdminCall& call) {
  constexpr std::uint64_t kSecondsMax = 3600;
  constexpr std::uint64_t kFrequencyMax = 1000;
  const Duration duration = Duration::Seconds(NumberOr(call, "seconds", 5, kSecondsMax));
  const auto frequency = static_cast<int>(NumberOr(call, "frequency", 99, kFrequencyMax));
  Platform& platform = call.server.platform;
  io::Offload(
      platform.lane(Lane::kAdmin),
      [&platform, duration, frequency] { return platform.BeginProfile(duration, frequency); },
      [&platform, duration, call](Platform::Result<std::unique_ptr<io::CpuProfile>> begun) {
        if (!begun) return call.answer({500, begun.error()});
        SampleUntil(call, platform.clock().Now() + duration, std::move(*begun));
      });
}

}  // namespace metasrv::server
