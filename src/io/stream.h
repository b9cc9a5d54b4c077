#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <string_view>

#include "common/ids.h"
#include "io/connection_fault.h"

namespace metasrv::io {

// How a connection ended, as far as this side knows.
enum class StreamEnd : std::uint8_t {
  kClosed,      // it stood
  kNotReached,  // it never stood
  kNobody,      // ... because nothing listens there, or there is no such address
  kSilent,      // it stood, and this side gave it up because the other side stopped responding
};

// Who uses a connection. Called on the node's event loop, never from inside a call to the stream. Any call may destroy
// the stream.
class StreamHandler {
 public:
  // The stream stands, and did not when it was started.
  virtual void OnConnected() {}
  // Bytes arrived, in their order; valid during the call.
  virtual void OnReceived(std::string_view bytes) = 0;
  // The other side sends no more. True: it may still want what is sent, so that the stream goes on until Finish.
  [[nodiscard]] virtual bool OnReceivedEnd() { return false; }
  // There is room, and WantSend was called: appends what is to be sent to `out`. Large amounts come in parts, with
  // another WantSend for the next one.
  virtual void OnRoom(std::string& out) = 0;
  // The last call: the connection is gone. `reason` is for people.
  virtual void OnClosed(StreamEnd end, const std::string& reason) = 0;

 protected:
  ~StreamHandler() = default;
};

// One connection: bytes both ways, in order, each once, until it ends at any byte. All calls come from the event loop.
class Stream {
 public:
  // Closes at once and without a call: what has not left may be lost.
  virtual ~Stream() = default;
  // Begins to call `handler`, which outlives the stream. Called once.
  virtual void Start(StreamHandler& handler) = 0;
  // OnRoom is called soon: when what was sent before has left.
  virtual void WantSend() = 0;
  // Closes in good order: sends what OnRoom has given, and receives nothing more. OnClosed follows.
  virtual void Finish() = 0;
  // "10.0.0.1:5" or "[::1]:5"; what was dialled, for one that does not stand yet.
  [[nodiscard]] virtual const std::string& peer() const = 0;
  // Known once the first bytes have arrived.
  [[nodiscard]] virtual bool has_tls() const { return false; }
  // The other side has shown a trusted certificate that is valid for server use, as that of every node is.
  [[nodiscard]] virtual bool has_node_certificate() const { return false; }
  // Returns why the stream has closed. It is valid from the call of OnClosed on.
  [[nodiscard]] virtual ConnectionFault fault() const { return ConnectionFault::kOther; }
};

// Takes connections that come in.
class Listener {
 public:
  using Take = std::function<void(std::unique_ptr<Stream> stream)>;
  // Closes a connection that nobody would miss; false when there is none.
  using MakeRoom = std::function<bool()>;

  // Takes no more connections; those that were taken go on.
  virtual ~Listener() = default;
  // Every connection goes to `take`. When the system gives no further one, `make_room` is asked, and otherwise
  // accepting pauses for a moment. Called once, on the event loop.
  virtual void Start(Take take, MakeRoom make_room) = 0;
};

// Makes connections to others.
class Dialer {
 public:
  virtual ~Dialer() = default;
  // Never fails at once: what came of it is told to the stream's handler.
  [[nodiscard]] virtual std::unique_ptr<Stream> Dial(const Endpoint& to) = 0;
  // A connection to `to` reached `address` (Stream::peer) and was useless. Later dials try the other addresses of the
  // name first.
  virtual void Demote(const Endpoint& /*to*/, const std::string& /*address*/) {}
  // Such a connection has worked. Later dials try `address` too, whatever DNS answers, until another one has worked.
  virtual void Confirm(const Endpoint& /*to*/, const std::string& /*address*/) {}
};

}  // namespace metasrv::io
