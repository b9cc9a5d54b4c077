#include "server/metrics/audit.h"

#include <iomanip>
#include <sstream>
#include <utility>
#include "server/knobs.h"

namespace metasrv::server {
namespace {

constexpr Duration kLineInterval = Duration::Seconds(10);

// Truncates and quotes text from a caller, so that it cannot pose as another field of the log line.
std::string Quoted(std::string_view text) {
  constexpr std::size_t kBytesMax = 200;
  std::ostringstream out;
  out << std::quoted(text.substr(0, kBytesMax));
  return out.str();
}

std::string Fields(const access::Caller& caller) {
  return "user=" + (caller.user.empty() ? "-" : Quoted(caller.user)) + " address=" + std::string(caller.address);
}

// Cuts a path after 128 characters. The limit of bytes holds for a path that is no UTF-8.
std::string_view Shortened(std::string_view path) {
  constexpr std::size_t kCharactersMax = 128;
  path = path.substr(0, 4 * kCharactersMax);
  std::size_t characters = 0;
  for (std::size_t at = 0; at < path.size(); ++at) {
    const bool is_continuation = (static_cast<unsigned char>(path[at]) & 0xc0U) == 0x80U;
    if (!is_continuation && ++characters > kCharactersMax) return path.substr(0, at);
  }
  return path;
}

}  // namespace

std::optional<std::uint64_t> LineLimiter::Admit(std::string_view address, Instant now) {
  const std::string_view host = address.substr(0, address.rfind(':'));
  std::erase_if(quiet_until_, [now](const auto& entry) { return entry.second <= now; });
  if (quiet_until_.size() < knobs.audited_hosts_max && quiet_until_.emplace(host, now + kLineInterval).second) {
    return std::exchange(suppressed_, 0);
  }
  ++suppressed_;
  return std::nullopt;
}

void AuditTrail::WarnRateLimited(LineLimiter& limiter, const access::Caller& caller, const std::string& line) {
  const auto suppressed = limiter.Admit(caller.address, clock_.Now());
  if (!suppressed) return;
  const std::string text = *suppressed == 0 ? line : line + " suppressed=" + std::to_string(*suppressed);
  // The lines about raft secrets and admin tokens name no user, so they do not belong in the audit file.
  if (&limiter == &waived_secrets_ || &limiter == &lacking_tokens_) {
    log_.Warn(text);
  } else {
    log_.Audit(LogLevel::kWarn, text);
  }
}

void AuditTrail::LoggedIn(const access::Caller& caller) {
  metrics_.Count(AccessCounter::kAuthenticated, std::string(caller.user));
}

void AuditTrail::PasswordWaived(const access::Caller& caller, const char* reason) {
  metrics_.Count(AccessCounter::kPasswordWaived, reason);
  WarnRateLimited(
      waived_passwords_, caller,
      "AUDIT: admitted " + Fields(caller) + ": the password is " + reason + ", but `grpc_auth.strict` is off");
}

void AuditTrail::SecretWaived(const access::Caller& caller, const char* reason) {
  metrics_.Count(AccessCounter::kSecretWaived, reason);
  WarnRateLimited(waived_secrets_, caller,
                  std::string("raft secret is ") + reason + ": from:" + std::string(caller.address) +
                      ": accepted because `raft_secret_strict` is off; set `raft_secret` on that node");
}

void AuditTrail::SecretRefused(const char* reason) { metrics_.Count(AccessCounter::kSecretRefused, reason); }

void AuditTrail::AdminTokenAccepted(const std::string& name) { metrics_.Count(AccessCounter::kTokenAccepted, name); }

void AuditTrail::AdminTokenLacking(const access::Caller& caller, std::string_view path, const char* reason,
                                   access::TokenOutcome outcome) {
  using access::TokenOutcome;
  const bool is_refused = outcome == TokenOutcome::kRefused || outcome == TokenOutcome::kLoginDemanded;
  metrics_.Count(is_refused ? AccessCounter::kTokenRefused : AccessCounter::kTokenWaived, reason);
  const auto warn = [&](const char* consequence) {
    WarnRateLimited(lacking_tokens_, caller,
                    std::string("admin token is ") + reason + ": from:" + std::string(caller.address) +
                        " path:" + std::string(Shortened(path)) + ": " + consequence);
  };
  switch (outcome) {
    case TokenOutcome::kWaived: return warn("accepted because `admin_auth.strict` is off");
    case TokenOutcome::kRefused: return warn("refused because `admin_auth.strict` is on");
    case TokenOutcome::kLoginDemanded: return warn("refused because it has no login either");
    case TokenOutcome::kLoginAccepted: return;
  }
}

void AuditTrail::Refused(const access::Caller& caller, std::string_view what, std::string_view why) {
  const bool is_login = what == "login";
  metrics_.Count(AccessCounter::kRefused, is_login ? "login" : "call");
  WarnRateLimited(is_login ? refused_logins_ : refused_calls_, caller,
                  "AUDIT: refused " + Fields(caller) + " action=" + Quoted(what) + " reason=" + Quoted(why));
}

void AuditTrail::CallRefused(std::size_t request_bytes) {
  metrics_.calls().CallStarted(request_bytes);
  metrics_.calls().CallEnded({.kind = CallKind::kOther});
}

void AuditTrail::Audit(const access::Caller& caller, std::string_view what) {
  log_.Audit(LogLevel::kInfo, "AUDIT: allowed " + Fields(caller) + " action=" + Quoted(what));
}

}  // namespace metasrv::server
