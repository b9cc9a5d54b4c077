#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>

#include "io/clock.h"
#include "server/access/gate.h"
#include "server/logger.h"
#include "server/metrics/metrics.h"

namespace metasrv::server {

// Rate-limits the log lines that unauthenticated callers can cause: in 10 s, one line for each host and 100 lines in
// total.
class LineLimiter {
 public:
  // Returns nullopt if the line must be suppressed, and otherwise the number of lines that were suppressed since the
  // last one.
  [[nodiscard]] std::optional<std::uint64_t> Admit(std::string_view address, Instant now);

 private:
  std::map<std::string, Instant, std::less<>> quiet_until_;  // for each host, when its next line may be logged
  std::uint64_t suppressed_ = 0;
};

// Writes the gate's decisions to the log and counts them (docs/SECURITY.md, "Audit trail"). Lives on the node's loop.
class AuditTrail final : public access::GateObserver {
 public:
  // All arguments outlive this object.
  AuditTrail(Metrics& metrics, Logger& log, const io::Clock& clock) : metrics_(metrics), log_(log), clock_(clock) {}

  void LoggedIn(const access::Caller& caller) override;
  void PasswordWaived(const access::Caller& caller, const char* reason) override;
  void SecretWaived(const access::Caller& caller, const char* reason) override;
  void SecretRefused(const char* reason) override;
  void AdminTokenAccepted(const std::string& name) override;
  void AdminTokenLacking(const access::Caller& caller, std::string_view path, const char* reason,
                         access::TokenOutcome outcome) override;
  void Refused(const access::Caller& caller, std::string_view what, std::string_view why) override;
  void CallRefused(std::size_t request_bytes) override;
  void Audit(const access::Caller& caller, std::string_view what) override;
  void PlainTextRequest(access::Port port) override { metrics_.CountPlainText(port); }

 private:
  void WarnRateLimited(LineLimiter& limiter, const access::Caller& caller, const std::string& line);

  Metrics& metrics_;
  Logger& log_;
  const io::Clock& clock_;
  LineLimiter refused_logins_;
  LineLimiter refused_calls_;
  LineLimiter waived_passwords_;
  LineLimiter waived_secrets_;
  LineLimiter lacking_tokens_;
};

}  // namespace metasrv::server
