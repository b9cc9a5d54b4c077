#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "common/time.h"
#include "net/http2.h"
#include "net/intake.h"
#include "net/keepalive.h"
#include "net/methods.h"
#include "net/server_call.h"
#include "net/session.h"

namespace metasrv::net {

// The limits on one client connection of a gRPC port.
struct ServerOptions {
  std::size_t message_bytes_max = std::size_t{32} << 20U;  // the largest request message
  std::uint32_t streams_max = 0;                           // concurrent calls; 0 for no limit
  // The limit on responses that the client has not read. Above it, the client's next requests wait. It exceeds the size
  // of the largest message.
  std::size_t answers_bytes_max = std::size_t{64} << 20U;
  // A streaming response continues while less than this much of it is queued.
  std::size_t high_water_bytes = std::size_t{64} << 10U;
  // The connection is closed if more than this many calls that the client has cancelled are still being processed.
  std::size_t abandoned_max = 8192;
  // The connection is closed if the client cancels more than this many calls within a second without completing one.
  std::size_t resets_max = 10'000;
  // The connection is closed if more than this many unread short responses, such as rejections, are queued besides
  // those of open calls.
  std::size_t frames_max = 10'000;
  std::uint32_t stream_window = Http2Options().stream_window;
  std::uint32_t connection_window = Http2Options().connection_window;
};

// The server side of one gRPC connection. It dispatches calls to `Methods`, and enforces the limits on the client.
class ServerSession final : public Session, private Http2Server, private RequestHolder {
 public:
  // All references must outlive the session. `peer` is the client's address.
  ServerSession(const ServerOptions& options, const Methods& methods, Intake& intake, SessionOwner& owner,
                std::string peer);
  ~ServerSession() override;
  ServerSession(const ServerSession&) = delete;
  ServerSession& operator=(const ServerSession&) = delete;

  void Receive(std::string_view bytes, Instant now) override;
  void Produce(std::size_t bytes_max, std::string& out) override;
  [[nodiscard]] bool wants_to_send() const override;
  [[nodiscard]] bool over() const override;
  [[nodiscard]] bool idle() const override { return calls_.empty(); }
  [[nodiscard]] Instant next_timeout() const override { return std::min(next_deadline_, next_ping_); }
  void OnTime(Instant now) override;
  void AnnounceClose(bool is_final) override;

  // The two amounts that count against `answers_bytes_max`: queued responses, and the estimate for those being built.
  [[nodiscard]] std::size_t unread_bytes() const { return answers_bytes_; }
  [[nodiscard]] std::size_t expected_bytes() const { return expected_bytes_; }

 private:
  friend class ServerCall;

  void Abort();
  [[nodiscard]] bool IsFlooding() const;
  void EndOverdueCalls(Instant now);
  void TickKeepalive(Instant now);

  // Http2Server
  Http2Stream* OnOpened(std::int32_t stream) override;
  // RequestHolder
  [[nodiscard]] std::size_t held_bytes() const override { return held_bytes_; }
  void RejectLargestRequest() override;

  // --- For ServerCall
  // Returns whether the connection is served, which its first call decides. Beyond the port's limit, only the
  // operator's tool is.
  [[nodiscard]] bool Admit(const RequestHead& head);
  void Forget(ServerCall& call, bool was_reset);
  [[nodiscard]] std::optional<Status> TooManyCalls() const;
  void NoteDeadline(Instant deadline);
  void StartKeepalive();
  // Hold and Release record that the connection's requests buffer `bytes` more, or less.
  void Hold(std::size_t bytes);
  void Release(std::size_t bytes);
  // Dispatches a complete unary request: at once, or when the client has read enough of its earlier responses.
  void Begin(ServerCall& call);
  // Counts a response that is about to be built, and returns its estimated size.
  [[nodiscard]] std::size_t ExpectAnswer(const Method* method);
  // Removes the estimate from ExpectAnswer, and records the real size `bytes` for later estimates.
  void OnAnswered(const Method* method, std::size_t expected_bytes, std::size_t bytes);
  [[nodiscard]] bool MayBegin() const;
  [[nodiscard]] bool MayAnswer() const { return answers_bytes_ < options_.answers_bytes_max && !backlog_.aborted(); }
  // Runs the postponed and waiting calls, as far as the limit on unread responses allows.
  void BeginWaiting();

  const ServerOptions& options_;
  const Methods& methods_;
  Intake& intake_;
  SessionOwner& owner_;
  const std::shared_ptr<const std::string> peer_;
  Backlog::Account backlog_;
  std::size_t unsent_bytes_ = 0;      // bytes from the last Produce, which the socket may still hold
  std::size_t incomplete_bytes_ = 0;  // the size of the arriving frame, times kOverheadWeight
  std::optional<Http2> http2_;        // created at the first received byte, because many clients never send one
  std::optional<bool> is_admitted_;
  bool has_announced_close_ = false;
  bool is_cut_off_ = false;              // the client has violated the protocol or flooded the connection
  bool received_after_cut_off_ = false;  // the client has kept sending after it was cut off
  Instant now_;
  Keepalive keepalive_;
  Instant next_ping_ = Instant::Never();  // Never if keepalive is off
  bool is_silent_ = false;                // keepalive has timed out

  std::vector<std::shared_ptr<ServerCall>> calls_;     // all open calls
  std::deque<std::shared_ptr<ServerCall>> waiting_;    // complete requests that are not dispatched yet
  std::deque<std::shared_ptr<ServerCall>> postponed_;  // calls that have called ServerCall::Postpone
  std::size_t held_bytes_ = 0;
  std::size_t answers_bytes_ = 0;   // queued response bytes
  std::size_t expected_bytes_ = 0;  // the estimated size of the responses being built
  // For each method, a slowly decaying maximum of its recent response sizes.
  std::map<const Method*, std::size_t> recent_answer_bytes_;
  std::size_t resets_ = 0;  // calls that were reset since resets_since_
  Instant resets_since_;    // when the count restarted: after a completed call, or after a second
  // The number of cancelled calls that are still being processed. Those calls share the counter.
  std::shared_ptr<std::size_t> abandoned_ = std::make_shared<std::size_t>(0);
  Instant next_deadline_ = Instant::Never();  // not later than the deadline of any call
};

}  // namespace metasrv::net
