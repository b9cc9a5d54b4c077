#pragma once

#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "client/session.h"

namespace metasrv::client {

// Makes the asynchronous calls of a Lua client. With a sync interval, it learns the addresses of the members, and moves
// to the next one when its node is unavailable or silent. It does not repeat the call that failed, because that call
// may have taken effect. Thread-safe. Requires: a shared_ptr owns it, so that its calls can keep it alive.
class FailoverSession : public std::enable_shared_from_this<FailoverSession> {
 public:
  FailoverSession(const std::string& address, SessionOptions options, std::optional<Duration> sync_interval);

  // Works like Session::Ask. The call also renews the list of members if that is as old as the sync interval. `now` is
  // the time of any monotonic clock.
  template <class Reply>
  void Ask(CallQueue& queue, Call call, Duration now, Session::Callback<Reply> done) {
    if (TakeDueSync(now)) SyncMembers(queue);
    AskCurrent<Reply>(queue, std::move(call), std::move(done));
  }

 private:
  template <class Reply>
  void AskCurrent(CallQueue& queue, Call call, Session::Callback<Reply> done) {
    const std::shared_ptr<Session> session = current();
    session->Ask<Reply>(queue, std::move(call),
                        [self = shared_from_this(), session, done = std::move(done)](Result<Reply> result) {
                          done(std::move(result));
                        });
  }

  [[nodiscard]] std::shared_ptr<Session> current() const;
  [[nodiscard]] std::shared_ptr<Session> NewSession(const std::string& address);
  [[nodiscard]] bool TakeDueSync(Duration now);
  void SyncMembers(CallQueue& queue);
  void OnFailure(const Failure& failure);

  const SessionOptions options_;
  const std::optional<Duration> sync_interval_;
  mutable io::Mutex mutex_;
  std::string address_ ABSL_GUARDED_BY(mutex_);
  std::shared_ptr<Session> session_ ABSL_GUARDED_BY(mutex_);  // with the node at `address_`
  std::vector<std::string> members_ ABSL_GUARDED_BY(mutex_);
  std::optional<Duration> synced_at_ ABSL_GUARDED_BY(mutex_);
};

}  // namespace metasrv::client
