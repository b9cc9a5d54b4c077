#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <span>
#include <string>
#include <string_view>

namespace metasrv::net {

// One header field. `is_fixed` says that name and value live as long as the connection, and need not be copied.
struct Field {
  std::string_view name;
  std::string_view value;
  bool is_fixed = false;
};

// The HTTP/2 error codes with which a stream or a connection ends (RFC 9113 §7).
enum class Http2Error : std::uint32_t {
  kNone = 0,
  kProtocol = 1,
  kInternal = 2,
  kRefusedStream = 7,  // the server has not processed the request
  kCancel = 8,
  kEnhanceYourCalm = 11,
};

// One HTTP/2 stream: a request and its response. Http2 calls these methods from inside Receive and Produce. They may
// call the other members of Http2.
class Http2Stream {
 public:
  virtual void OnField(std::string_view name, std::string_view value) = 0;
  // A header block is complete: the headers, or the trailers after a body.
  virtual void OnFieldsEnd() = 0;
  virtual void OnBody(std::string_view bytes) = 0;
  // The peer has set END_STREAM, and sends nothing more on this stream.
  virtual void OnEndStream() = 0;
  // The stream is closed. No other callback follows.
  virtual void OnClosed(Http2Error error) = 0;

  // The connection can send `bytes` of the outgoing body at once, so this is the moment to produce them.
  virtual void FillBody(std::size_t /*bytes*/) {}
  // How many bytes of the outgoing body wait to be sent, and whether the body ends after them.
  [[nodiscard]] virtual std::size_t body_waiting() const = 0;
  [[nodiscard]] virtual bool body_ends() const = 0;
  // Moves the next `count` bytes of the outgoing body to the end of `out`. Requires: count <= body_waiting().
  virtual void TakeBody(std::size_t count, std::string& out) = 0;
  // Returns the trailers, which may be empty. Called once, at the end of the outgoing body.
  virtual std::span<const Field> Trailers() = 0;

 protected:
  virtual ~Http2Stream() = default;

 private:
  friend class Http2;
  bool is_deferred_ = false;  // nghttp2 found no body to send, and waits for Http2::Resume
};

// Accepts incoming streams. OnOpened returns the object that handles a new stream, or null to refuse the stream.
class Http2Server {
 public:
  virtual Http2Stream* OnOpened(std::int32_t stream) = 0;

 protected:
  ~Http2Server() = default;
};

struct Http2Options {
  std::uint32_t streams_max = 0;  // the most streams that the peer may have open at a time; 0 for no limit
  std::uint32_t stream_window = 4U << 20U;
  std::uint32_t connection_window = 64U << 20U;
  std::uint32_t frame_max = 1U << 20U;
};

// The protocol state of one side of an HTTP/2 connection, without any I/O: bytes in, bytes out. A thin layer over
// nghttp2, used by ServerSession and ClientSession.
class Http2 {
 public:
  // `server` must outlive this. It is null on the client side.
  Http2(const Http2Options& options, Http2Server* server);
  // Drops the open streams without calling OnClosed. Requires: not called from inside a callback.
  ~Http2();
  Http2(const Http2&) = delete;
  Http2& operator=(const Http2&) = delete;

  // Processes bytes from the peer. Returns false if the peer has violated the protocol; the caller should then send
  // what Produce still returns, and close the connection.
  bool Receive(std::string_view bytes);
  // Appends about `bytes_max` bytes at most of pending output to `out`. The rest waits for the next call.
  void Produce(std::size_t bytes_max, std::string& out);
  [[nodiscard]] bool wants_to_send() const;
  // Returns the number of queued frames, not counting DATA frames.
  [[nodiscard]] std::size_t frames_waiting() const;
  // Returns the most bytes that nghttp2 buffers for the frame that is arriving. It does not buffer DATA frames.
  [[nodiscard]] std::size_t incomplete_bytes() const;
  // Whether the connection can be closed, because nothing is left to send or to receive.
  [[nodiscard]] bool over() const;
  // Whether the peer has violated the protocol, or does not speak HTTP/2 at all.
  [[nodiscard]] bool is_broken() const;
  [[nodiscard]] bool has_received_frame() const;

  // Sends the response headers `fields`, followed by the body of `body` unless that is null.
  void SubmitResponse(std::int32_t stream, std::span<const Field> fields, Http2Stream* body);
  // Sends a request with the body of `stream`. Returns the stream id, or 0 if the connection accepts no more requests.
  std::int32_t SubmitRequest(std::span<const Field> fields, Http2Stream& stream);
  // Reports that `stream` has more of its body to send, or that the body has ended.
  void Resume(std::int32_t id, Http2Stream& stream);
  void Reset(std::int32_t stream, Http2Error error);
  // Reports that `bytes` of the received body were processed, which lets the peer send as many again (flow control).
  void Consume(std::int32_t stream, std::size_t bytes);

  void SendKeepalivePing();
  [[nodiscard]] std::uint64_t received_bytes() const;

  // Sends GOAWAY, which asks the peer to open no more streams. Streams that are already in flight are still served,
  // until a call with `is_final`.
  void AnnounceClose(bool is_final);
  // Sends a GOAWAY with `reason`, which tells the client that none of its streams was processed. Requires: that is
  // true.
  void TurnAway(std::string_view reason);
  // Ends the connection and all its streams, with a final GOAWAY that carries `error`.
  void Terminate(Http2Error error);
  // Whether the peer has sent GOAWAY, and so opens or accepts no more streams.
  [[nodiscard]] bool received_goaway() const;

 private:
  struct Impl;
  std::unique_ptr<Impl> impl_;
};

}  // namespace metasrv::net
