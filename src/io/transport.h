#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <utility>

#include "common/ids.h"
#include "common/time.h"

namespace metasrv::io {

// How a call ended.
enum class CallEnd : std::uint8_t {
  kAnswered,
  kNotReached,  // the request was not handed to anybody, and will not be
  kNobody,      // ... because nothing listens there, or there is no such address
  kUnanswered,  // it may or may not have been handled
};

// Carries opaque bytes between nodes. May lose, delay, repeat and reorder messages; never corrupts them. All callbacks
// run on the node's event loop; all calls must come from it.
class Transport {
 public:
  // A one-way message from a peer. The transport does not know who sent it: the bytes say so.
  using MessageHandler = std::function<void(std::string_view bytes)>;
  // Answers one Call with `reply`; must be used exactly once.
  using Responder = std::move_only_function<void(std::string reply)>;
  using CallHandler = std::function<void(std::string request, Responder respond)>;
  // `text` is the reply, or why the peer was not reached.
  using CallDone = std::move_only_function<void(CallEnd end, std::string text)>;

  virtual ~Transport() = default;

  // Starts delivering; called once, before anything is sent.
  virtual void Start(MessageHandler on_message, CallHandler on_call) = 0;

  // Sends one message to the node whose raft port is `to`; never blocks, may drop (a full queue drops the new message).
  virtual void Send(const Endpoint& to, std::string bytes) = 0;
  // As above, `head` and `rest` as one message. `rest` may go to others, too, and need not be copied.
  virtual void SendShared(const Endpoint& to, std::string head, std::shared_ptr<const std::string> rest) {
    Send(to, std::move(head += *rest));
  }

  // Returns whether a message to `to` would wait behind much data.
  [[nodiscard]] virtual bool IsBacklogged(const Endpoint& /*to*/) const { return false; }
  // Sends a small message past that data, or drops it. Requires: IsBacklogged(to).
  virtual void SendAhead(const Endpoint& to, std::string bytes) { Send(to, std::move(bytes)); }

  // Sends a request and reports exactly once: the reply, or that there is none after `timeout` at the latest.
  virtual void Call(const Endpoint& to, std::string request, Duration timeout, CallDone done) = 0;
  // As Call, for a request or a reply that may be large. No Call waits behind it.
  virtual void CallInBulk(const Endpoint& to, std::string request, Duration timeout, CallDone done) {
    Call(to, std::move(request), timeout, std::move(done));
  }

  // `on_disconnect` runs when the other side closes or resets an established connection to `peer`, as the kernel does
  // for a process that has exited. A hint: the peer may be alive, and a dead host gives none. Set before Start.
  using DisconnectHandler = std::function<void(const Endpoint& peer)>;
  virtual void SetDisconnectHandler(DisconnectHandler /*on_disconnect*/) {}

  // Called from the MessageHandler: this message was meant for another node. The sender closes the connection and
  // resolves the name again.
  virtual void RejectSender() {}

  // The connection to `to` has reached the wrong process. Closes it; the next one resolves the name again and prefers
  // another of its addresses.
  virtual void Reconnect(const Endpoint& /*to*/) {}

  // Who answers at `to` has not heard of this program's messages: a databend-meta that was not replaced yet.
  [[nodiscard]] virtual bool IsUpstream(const Endpoint& /*to*/) const { return false; }
};

}  // namespace metasrv::io
