#include "client/failover_session.h"

#include <algorithm>

#include "client/meta_client.h"

namespace metasrv::client {

FailoverSession::FailoverSession(const std::string& address, SessionOptions options,
                                 std::optional<Duration> sync_interval)
    : options_(std::move(options)), sync_interval_(sync_interval), address_(address), session_(NewSession(address)) {}

std::shared_ptr<Session> FailoverSession::current() const {
  const io::MutexLock lock(mutex_);
  return session_;
}

std::shared_ptr<Session> FailoverSession::NewSession(const std::string& address) {
  SessionOptions options = options_;
  options.describe = [this](const Failure& failure) {
    OnFailure(failure);
    return options_.describe(failure);
  };
  return std::make_shared<Session>(address, std::move(options));
}

bool FailoverSession::TakeDueSync(Duration now) {
  const io::MutexLock lock(mutex_);
  if (!sync_interval_ || (synced_at_ && now - *synced_at_ < *sync_interval_)) return false;
  synced_at_ = now;
  return true;
}

void FailoverSession::SyncMembers(CallQueue& queue) {
  AskCurrent<meta::MemberListReply>(queue, MemberListCall(), [this](const Result<meta::MemberListReply>& reply) {
    const io::MutexLock lock(mutex_);
    if (!reply) return synced_at_.reset();
    members_.assign(reply->data().begin(), reply->data().end());
    std::erase(members_, "");  // a member need not advertise an address
  });
}

void FailoverSession::OnFailure(const Failure& failure) {
  const net::Code code = failure.status.code;
  if (code != net::Code::kUnavailable && code != net::Code::kDeadlineExceeded) return;
  const io::MutexLock lock(mutex_);
  // Of the calls that fail at one node, only the first one moves the session.
  if (failure.address != address_ || members_.empty()) return;
  auto next = std::ranges::find(members_, address_);
  if (next == members_.end() || ++next == members_.end()) next = members_.begin();
  address_ = *next;
  session_ = NewSession(address_);
}

}  // namespace metasrv::client
