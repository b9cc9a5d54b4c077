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
  kClosed,      // it was established, and has been closed or reset
  kNotReached,  // it was never established
  kNobody,      // it was never established, because nothing listens there or the address does not exist
  kSilent,      // it was established, and this side closed it because the peer stopped responding
};

// Receives the events of one Stream. Its methods are called on the node's event loop, never from inside a call to the
// stream. Any of them may destroy the stream.
class StreamHandler {
 public:
  // The connection is now established. Not called if it already was when the stream started.
  virtual void OnConnected() {}
  // Delivers the next received bytes, which are valid only during the call.
  virtual void OnReceived(std::string_view bytes) = 0;
  // The peer has half-closed the connection. Return true to keep sending until Finish, because the peer may still read.
  [[nodiscard]] virtual bool OnReceivedEnd() { return false; }
  // Called after WantSend, when the stream can take more bytes. The handler appends them to `out`. It sends a large
  // amount in chunks, and calls WantSend again for each further chunk.
  virtual void OnWritable(std::string& out) = 0;
  // The connection is closed, and no other call follows. `reason` is human-readable.
  virtual void OnClosed(StreamEnd end, const std::string& reason) = 0;

 protected:
  ~StreamHandler() = default;
};

// One connection, real or simulated. It carries bytes in both directions, in order and exactly once, and may break at
// any byte. All calls must come from the event loop.
class Stream {
 public:
  // Closes the connection at once, without calling the handler. Unsent bytes may be lost.
  virtual ~Stream() = default;
  // Starts delivering events to `handler`, which must outlive the stream. Called once.
  virtual void Start(StreamHandler& handler) = 0;
  // Requests a call of OnWritable, which comes as soon as the earlier bytes have been sent.
  virtual void WantSend() = 0;
  // Closes gracefully: sends the bytes from earlier OnWritable calls, and receives nothing more. OnClosed follows.
  virtual void Finish() = 0;
  // Returns the peer's address, such as "10.0.0.1:5" or "[::1]:5". Before the connection is established, returns the
  // dialled name.
  [[nodiscard]] virtual const std::string& peer() const = 0;
  // Returns the IP address at which the peer has reached this machine, such as "10.0.0.1" or "::1". Empty if unknown.
  [[nodiscard]] virtual std::string LocalAddress() const { return {}; }
  // Whether the connection uses TLS. This is known once the first bytes have arrived.
  [[nodiscard]] virtual bool has_tls() const { return false; }
  // Whether the peer has presented a trusted certificate that is valid for server use, as every node's certificate is.
  [[nodiscard]] virtual bool has_node_certificate() const { return false; }
  // Returns why the stream has closed. The result is valid from the call of OnClosed on.
  [[nodiscard]] virtual ConnectionFault fault() const { return ConnectionFault::kOther; }
};

// Accepts incoming connections.
class Listener {
 public:
  // Takes ownership of an accepted connection.
  using Take = std::function<void(std::unique_ptr<Stream> stream)>;
  // Closes one idle connection to free a file descriptor. Returns false if no connection is idle.
  using EvictIdle = std::function<bool()>;

  // Stops accepting. Connections that were accepted stay open.
  virtual ~Listener() = default;
  // Passes every accepted connection to `take`. When the OS refuses another connection, the listener calls
  // `evict_idle`, and pauses briefly if that fails. Called once, on the event loop.
  virtual void Start(Take take, EvictIdle evict_idle) = 0;
};

// Opens outgoing connections.
class Dialer {
 public:
  virtual ~Dialer() = default;
  // Never fails synchronously: the stream's handler receives the outcome.
  [[nodiscard]] virtual std::unique_ptr<Stream> Dial(const Endpoint& to) = 0;
  // Reports that a connection to `to` reached `address` (Stream::peer) and did not work. Later dials try the name's
  // other addresses first.
  virtual void Demote(const Endpoint& /*to*/, const std::string& /*address*/) {}
  // Reports that a connection to `to` at `address` has worked. Later dials try `address` too, whatever DNS returns,
  // until another address has worked.
  virtual void Confirm(const Endpoint& /*to*/, const std::string& /*address*/) {}
};

}  // namespace metasrv::io
