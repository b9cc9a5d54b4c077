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

// What one client may take of this port.
struct ServerOptions {
  std::size_t message_bytes_max = std::size_t{32} << 20U;  // of a request
  std::uint32_t streams_max = 0;                           // calls at a time; 0: no limit
  // Answers that it does not read. With more than that, its next requests wait; one of the largest messages is less.
  std::size_t answers_bytes_max = std::size_t{64} << 20U;
  // An answer of many messages goes on when less than that of it waits.
  std::size_t room_bytes = std::size_t{64} << 10U;
  // Calls that it has cancelled and that are still being worked for. With more than that, the connection ends.
  std::size_t abandoned_max = 8192;
  // Calls that it has cancelled within a second, without letting one end. With more than that, likewise.
  std::size_t resets_max = 10'000;
  // Short answers that it does not read, such as refusals, besides those of open calls. With more than that, likewise.
  std::size_t frames_max = 10'000;
  std::uint32_t stream_window = Http2Options().stream_window;
  std::uint32_t connection_window = Http2Options().connection_window;
  // The port's methods use ServerCall::StartKeepalive, so a client need not wait for a first ping to rely on them.
  bool announces_keepalive = false;
};

// The answering side of one gRPC connection.
class ServerSession final : public Session, private Http2Server, private RequestHolder {
 public:
  // Everything borrowed outlives the session. `peer`: the client's address.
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
  void SayGoodbye(bool is_final) override;

  // What counts against `answers_bytes_max`: answers that wait to be sent, and those that are being made.
  [[nodiscard]] std::size_t unread_bytes() const { return answers_bytes_; }
  [[nodiscard]] std::size_t expected_bytes() const { return expected_bytes_; }

 private:
  friend class ServerCall;

  void Abort();
  [[nodiscard]] bool Floods() const;
  void EndOverdueCalls(Instant now);
  void TickKeepalive(Instant now);

  // Http2Server
  Http2Stream* OnOpened(std::int32_t stream) override;
  // RequestHolder
  [[nodiscard]] std::size_t held_bytes() const override { return held_bytes_; }
  void GiveUpLargest() override;

  // --- For its calls
  void Forget(ServerCall& call, bool was_reset);
  [[nodiscard]] std::optional<Status> TooManyCalls() const;
  void NoteDeadline(Instant deadline);
  void StartKeepalive();
  void Hold(std::size_t bytes);
  void Release(std::size_t bytes);
  // The request is complete: it is answered at once, or when the client has read enough.
  void Begin(ServerCall& call);
  // The call is worked for, and its whole answer will come at once. Returns how large it may be.
  [[nodiscard]] std::size_t ExpectAnswer(const Method* method);
  // It has come.
  void OnAnswered(const Method* method, std::size_t expected_bytes, std::size_t bytes);
  [[nodiscard]] bool MayBegin() const;
  [[nodiscard]] bool MayAnswer() const { return answers_bytes_ < options_.answers_bytes_max && !backlog_.aborted(); }
  void BeginWaiting();

  const ServerOptions& options_;
  const Methods& methods_;
  Intake& intake_;
  SessionOwner& owner_;
  const std::shared_ptr<const std::string> peer_;
  Backlog::Account backlog_;
  std::size_t unsent_bytes_ = 0;      // of the last Produce: the socket may still hold them
  std::size_t incomplete_bytes_ = 0;  // of the frame that is arriving, weighted
  std::optional<Http2> http2_;        // once the client has spoken: many never do
  bool said_goodbye_ = false;
  bool is_cut_off_ = false;
  bool goes_on_ = false;  // after that
  Instant now_;
  Keepalive keepalive_;
  Instant next_ping_ = Instant::Never();  // Never: keepalive is off
  bool is_silent_ = false;                // keepalive has given the client up

  std::vector<std::shared_ptr<ServerCall>> calls_;     // that are open
  std::deque<std::shared_ptr<ServerCall>> waiting_;    // complete requests that have not begun
  std::deque<std::shared_ptr<ServerCall>> postponed_;  // whose answers are made when others were read
  std::size_t held_bytes_ = 0;
  std::size_t answers_bytes_ = 0;                         // that wait to be sent
  std::size_t expected_bytes_ = 0;                        // of answers that are still to come, each at once
  std::map<const Method*, std::size_t> answer_bytes_of_;  // of an answer lately, rather too many than too few
  std::size_t resets_ = 0;  // calls that were cancelled since one was let end, and since ...
  Instant resets_since_;
  std::shared_ptr<std::size_t> abandoned_ = std::make_shared<std::size_t>(0);
  Instant next_deadline_ = Instant::Never();  // not later than that of any call
};

}  // namespace metasrv::net
