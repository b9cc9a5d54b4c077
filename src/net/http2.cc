#include "net/http2.h"

#include <nghttp2/nghttp2.h>

#include <algorithm>
#include <array>
#include <limits>
#include <utility>
#include <vector>

#include "common/check.h"

namespace metasrv::net {
namespace {

// The frame size that HTTP/2 always allows. A DATA frame gets at least this size if there is enough to send.
constexpr std::size_t kFrameMin = std::size_t{16} << 10U;
// nghttp2 buffers the name and the value of one header, each of up to 64 KiB.
constexpr std::size_t kHeaderBufferBytes = std::size_t{128} << 10U;
// The opaque data of a keepalive ping. Part of the protocol between peers.
constexpr std::array<std::uint8_t, 8> kKeepaliveData = {'m', 'e', 't', 'a', 's', 'r', 'v', '1'};

std::string_view ViewOf(const std::uint8_t* bytes, std::size_t size) {
  return {reinterpret_cast<const char*>(bytes), size};
}

std::uint8_t* BytesOf(std::string_view text) {
  return reinterpret_cast<std::uint8_t*>(const_cast<char*>(text.data()));  // nghttp2 only reads
}

// Header fields in nghttp2's format. A short list needs no heap allocation.
class FieldList {
 public:
  explicit FieldList(std::span<const Field> fields) {
    if (fields.size() > few_.size()) many_.resize(fields.size());
    data_ = many_.empty() ? few_.data() : many_.data();
    for (const Field& field : fields) {
      const int flags = field.is_fixed ? NGHTTP2_NV_FLAG_NO_COPY_NAME | NGHTTP2_NV_FLAG_NO_COPY_VALUE : 0;
      data_[size_++] = {BytesOf(field.name), BytesOf(field.value), field.name.size(), field.value.size(),
                        static_cast<std::uint8_t>(flags)};
    }
  }
  FieldList(const FieldList&) = delete;
  FieldList& operator=(const FieldList&) = delete;

  [[nodiscard]] const nghttp2_nv* data() const { return data_; }
  [[nodiscard]] std::size_t size() const { return size_; }

 private:
  std::array<nghttp2_nv, 8> few_;
  std::vector<nghttp2_nv> many_;
  nghttp2_nv* data_ = nullptr;
  std::size_t size_ = 0;
};

}  // namespace

struct Http2::Impl {
  nghttp2_session* session = nullptr;
  Http2Server* server = nullptr;
  std::string* out = nullptr;  // the output buffer of the running Produce
  std::size_t out_max = 0;
  bool broken = false;
  bool has_received_frame = false;  // a valid frame has arrived
  bool sent_final_goaway = false;
  bool received_goaway = false;
  std::uint64_t received_bytes = 0;
  std::size_t incomplete_bytes = 0;
  // Caches the stream of the last callback, because most callbacks are for the same stream as the one before.
  std::int32_t last_id = 0;
  Http2Stream* last_stream = nullptr;

  [[nodiscard]] Http2Stream* StreamOf(std::int32_t id) {
    if (id != last_id) last_stream = static_cast<Http2Stream*>(nghttp2_session_get_stream_user_data(session, id));
    last_id = id;
    return last_stream;
  }
  [[nodiscard]] bool IsFull() const { return out->size() >= out_max; }

  static Impl& Of(void* user) { return *static_cast<Impl*>(user); }
  static int OnBeginFrame(nghttp2_session* session, const nghttp2_frame_hd* head, void* user);
  static int OnBeginHeaders(nghttp2_session* session, const nghttp2_frame* frame, void* user);
  static int OnHeader(nghttp2_session* session, const nghttp2_frame* frame, const std::uint8_t* name,
                      std::size_t name_size, const std::uint8_t* value, std::size_t value_size, std::uint8_t flags,
                      void* user);
  static int OnData(nghttp2_session* session, std::uint8_t flags, std::int32_t id, const std::uint8_t* bytes,
                    std::size_t size, void* user);
  static int OnFrame(nghttp2_session* session, const nghttp2_frame* frame, void* user);
  static int OnStreamClose(nghttp2_session* session, std::int32_t id, std::uint32_t error, void* user);
  static int OnFrameSent(nghttp2_session* session, const nghttp2_frame* frame, void* user);
  static ssize_t Send(nghttp2_session* session, const std::uint8_t* bytes, std::size_t size, int flags, void* user);
  static int SendData(nghttp2_session* session, nghttp2_frame* frame, const std::uint8_t* head, std::size_t size,
                      nghttp2_data_source* source, void* user);
  static ssize_t ReadBody(nghttp2_session* session, std::int32_t id, std::uint8_t* buffer, std::size_t size,
                          std::uint32_t* flags, nghttp2_data_source* source, void* user);
  static ssize_t FrameLength(nghttp2_session* session, std::uint8_t type, std::int32_t id, std::int32_t session_window,
                             std::int32_t stream_window, std::uint32_t frame_max, void* user);

  static nghttp2_session_callbacks* Callbacks();
  static nghttp2_option* Options(bool is_server);
};

// --- Receiving

int Http2::Impl::OnBeginFrame(nghttp2_session* /*session*/, const nghttp2_frame_hd* head, void* user) {
  const bool is_continued = head->type == NGHTTP2_HEADERS && (head->flags & NGHTTP2_FLAG_END_HEADERS) == 0;
  Of(user).incomplete_bytes = head->type == NGHTTP2_DATA ? 0 : head->length;
  if (is_continued || head->type == NGHTTP2_CONTINUATION) Of(user).incomplete_bytes = kHeaderBufferBytes;
  return 0;
}

int Http2::Impl::OnBeginHeaders(nghttp2_session* session, const nghttp2_frame* frame, void* user) {
  if (frame->hd.type != NGHTTP2_HEADERS || frame->headers.cat != NGHTTP2_HCAT_REQUEST) return 0;
  // nghttp2 accepts streams until the final GOAWAY has been sent. They are refused here, because that GOAWAY tells the
  // client that they were not processed.
  Http2Stream* const stream = Of(user).sent_final_goaway ? nullptr : Of(user).server->OnOpened(frame->hd.stream_id);
  if (stream == nullptr) {
    return nghttp2_submit_rst_stream(session, NGHTTP2_FLAG_NONE, frame->hd.stream_id, NGHTTP2_REFUSED_STREAM);
  }
  Of(user).last_id = frame->hd.stream_id;
  Of(user).last_stream = stream;
  return nghttp2_session_set_stream_user_data(session, frame->hd.stream_id, stream);
}

int Http2::Impl::OnHeader(nghttp2_session* /*session*/, const nghttp2_frame* frame, const std::uint8_t* name,
                          std::size_t name_size, const std::uint8_t* value, std::size_t value_size,
                          std::uint8_t /*flags*/, void* user) {
  Http2Stream* const stream = Of(user).StreamOf(frame->hd.stream_id);
  if (stream != nullptr) stream->OnField(ViewOf(name, name_size), ViewOf(value, value_size));
  return 0;
}

int Http2::Impl::OnData(nghttp2_session* session, std::uint8_t /*flags*/, std::int32_t id, const std::uint8_t* bytes,
                        std::size_t size, void* user) {
  Http2Stream* const stream = Of(user).StreamOf(id);
  if (stream == nullptr) return nghttp2_session_consume(session, id, size);
  stream->OnBody(ViewOf(bytes, size));
  return 0;
}

int Http2::Impl::OnFrame(nghttp2_session* /*session*/, const nghttp2_frame* frame, void* user) {
  Of(user).has_received_frame = true;
  Of(user).incomplete_bytes = 0;
  if (frame->hd.type == NGHTTP2_GOAWAY) Of(user).received_goaway = true;
  if (frame->hd.type != NGHTTP2_HEADERS && frame->hd.type != NGHTTP2_DATA) return 0;
  Http2Stream* const stream = Of(user).StreamOf(frame->hd.stream_id);
  if (stream == nullptr) return 0;
  if (frame->hd.type == NGHTTP2_HEADERS) stream->OnFieldsEnd();
  if ((frame->hd.flags & NGHTTP2_FLAG_END_STREAM) != 0) stream->OnEndStream();
  return 0;
}

int Http2::Impl::OnStreamClose(nghttp2_session* /*session*/, std::int32_t id, std::uint32_t error, void* user) {
  Http2Stream* const stream = Of(user).StreamOf(id);
  Of(user).last_id = 0;
  Of(user).last_stream = nullptr;
  if (stream != nullptr) stream->OnClosed(static_cast<Http2Error>(error));
  return 0;
}

// --- Sending

// Resets a stream whose response is complete before its request is. Otherwise the stream would stay open until the
// client has sent the rest.
int Http2::Impl::OnFrameSent(nghttp2_session* session, const nghttp2_frame* frame, void* user) {
  const bool may_end = frame->hd.type == NGHTTP2_HEADERS || frame->hd.type == NGHTTP2_DATA;
  if (Of(user).server == nullptr || !may_end || (frame->hd.flags & NGHTTP2_FLAG_END_STREAM) == 0) return 0;
  const std::int32_t id = frame->hd.stream_id;
  if (nghttp2_session_get_stream_remote_close(session, id) != 0) return 0;
  return nghttp2_submit_rst_stream(session, NGHTTP2_FLAG_NONE, id, NGHTTP2_NO_ERROR);
}

ssize_t Http2::Impl::Send(nghttp2_session* /*session*/, const std::uint8_t* bytes, std::size_t size, int /*flags*/,
                          void* user) {
  if (Of(user).IsFull()) return NGHTTP2_ERR_WOULDBLOCK;
  Of(user).out->append(ViewOf(bytes, size));
  return static_cast<ssize_t>(size);
}

int Http2::Impl::SendData(nghttp2_session* /*session*/, nghttp2_frame* /*frame*/, const std::uint8_t* head,
                          std::size_t size, nghttp2_data_source* source, void* user) {
  constexpr std::size_t kHeadBytes = 9;
  if (Of(user).IsFull()) return NGHTTP2_ERR_WOULDBLOCK;
  std::string& out = *Of(user).out;
  out.append(ViewOf(head, kHeadBytes));
  static_cast<Http2Stream*>(source->ptr)->TakeBody(size, out);
  return 0;
}

// Tells nghttp2 how many body bytes to send. SendData then copies them.
ssize_t Http2::Impl::ReadBody(nghttp2_session* session, std::int32_t id, std::uint8_t* /*buffer*/, std::size_t size,
                              std::uint32_t* flags, nghttp2_data_source* source, void* /*user*/) {
  auto& stream = *static_cast<Http2Stream*>(source->ptr);
  stream.FillBody(size);
  const std::size_t waiting = stream.body_waiting();
  if (waiting == 0 && !stream.body_ends()) {
    stream.is_deferred_ = true;
    return NGHTTP2_ERR_DEFERRED;
  }
  const std::size_t count = std::min(size, waiting);
  *flags |= NGHTTP2_DATA_FLAG_NO_COPY;
  if (count < waiting || !stream.body_ends()) return static_cast<ssize_t>(count);
  *flags |= NGHTTP2_DATA_FLAG_EOF;
  const std::span<const Field> trailers = stream.Trailers();
  if (trailers.empty()) return static_cast<ssize_t>(count);
  *flags |= NGHTTP2_DATA_FLAG_NO_END_STREAM;
  const FieldList list(trailers);
  if (nghttp2_submit_trailer(session, id, list.data(), list.size()) != 0) return NGHTTP2_ERR_CALLBACK_FAILURE;
  return static_cast<ssize_t>(count);
}

ssize_t Http2::Impl::FrameLength(nghttp2_session* /*session*/, std::uint8_t /*type*/, std::int32_t /*id*/,
                                 std::int32_t /*session_window*/, std::int32_t /*stream_window*/,
                                 std::uint32_t frame_max, void* user) {
  const Impl& self = Of(user);
  const std::size_t free_bytes = self.IsFull() ? 0 : self.out_max - self.out->size();
  return static_cast<ssize_t>(std::min<std::size_t>(frame_max, std::max(free_bytes, kFrameMin)));
}

// --- Setup and connection state

nghttp2_session_callbacks* Http2::Impl::Callbacks() {
  static nghttp2_session_callbacks* const callbacks = [] {
    nghttp2_session_callbacks* made = nullptr;
    CHECK_EQ(nghttp2_session_callbacks_new(&made), 0);
    nghttp2_session_callbacks_set_on_begin_frame_callback(made, OnBeginFrame);
    nghttp2_session_callbacks_set_on_begin_headers_callback(made, OnBeginHeaders);
    nghttp2_session_callbacks_set_on_header_callback(made, OnHeader);
    nghttp2_session_callbacks_set_on_data_chunk_recv_callback(made, OnData);
    nghttp2_session_callbacks_set_on_frame_recv_callback(made, OnFrame);
    nghttp2_session_callbacks_set_on_stream_close_callback(made, OnStreamClose);
    nghttp2_session_callbacks_set_on_frame_send_callback(made, OnFrameSent);
    nghttp2_session_callbacks_set_send_callback(made, Send);
    nghttp2_session_callbacks_set_send_data_callback(made, SendData);
    nghttp2_session_callbacks_set_data_source_read_length_callback(made, FrameLength);
    return made;
  }();
  return callbacks;
}

nghttp2_option* Http2::Impl::Options(bool is_server) {
  const auto make = [](bool for_server) {
    nghttp2_option* made = nullptr;
    CHECK_EQ(nghttp2_option_new(&made), 0);
    nghttp2_option_set_no_auto_window_update(made, 1);
    nghttp2_option_set_no_closed_streams(made, 1);
    // Disable nghttp2's limit on resets, which uses the machine's clock. ServerSession applies its own limits.
    constexpr std::uint64_t kAny = std::numeric_limits<std::uint32_t>::max();
    nghttp2_option_set_stream_reset_rate_limit(made, kAny, kAny);
    // Hold requests back until the server's SETTINGS arrive. If the server never responds, they were not sent and are
    // safe to retry.
    if (!for_server) nghttp2_option_set_peer_max_concurrent_streams(made, 0);
    // nghttp2's checks of header fields protect proxies, and no request is proxied here. Each stream validates the
    // fields that it uses.
    nghttp2_option_set_no_http_messaging(made, 1);
    return made;
  };
  static nghttp2_option* const of_server = make(true);
  static nghttp2_option* const of_client = make(false);
  return is_server ? of_server : of_client;
}

Http2::Http2(const Http2Options& options, Http2Server* server) : impl_(std::make_unique<Impl>()) {
  impl_->server = server;
  nghttp2_session*& session = impl_->session;
  const int made = server != nullptr
                       ? nghttp2_session_server_new2(&session, Impl::Callbacks(), impl_.get(), Impl::Options(true))
                       : nghttp2_session_client_new2(&session, Impl::Callbacks(), impl_.get(), Impl::Options(false));
  CHECK_EQ(made, 0);
  std::vector<nghttp2_settings_entry> settings = {{NGHTTP2_SETTINGS_INITIAL_WINDOW_SIZE, options.stream_window},
                                                  {NGHTTP2_SETTINGS_MAX_FRAME_SIZE, options.frame_max}};
  if (server == nullptr) settings.push_back({NGHTTP2_SETTINGS_ENABLE_PUSH, 0});
  if (options.streams_max > 0) settings.push_back({NGHTTP2_SETTINGS_MAX_CONCURRENT_STREAMS, options.streams_max});
  CHECK_EQ(nghttp2_submit_settings(session, NGHTTP2_FLAG_NONE, settings.data(), settings.size()), 0);
  const auto window = static_cast<std::int32_t>(options.connection_window);
  CHECK_EQ(nghttp2_session_set_local_window_size(session, NGHTTP2_FLAG_NONE, 0, window), 0);
}

Http2::~Http2() { nghttp2_session_del(impl_->session); }

bool Http2::Receive(std::string_view bytes) {
  if (impl_->broken) return false;
  impl_->received_bytes += bytes.size();
  impl_->broken = nghttp2_session_mem_recv(impl_->session, BytesOf(bytes), bytes.size()) < 0;
  return !impl_->broken;
}

void Http2::Produce(std::size_t bytes_max, std::string& out) {
  impl_->out = &out;
  impl_->out_max = out.size() + bytes_max;
  if (nghttp2_session_send(impl_->session) != 0) impl_->broken = true;
  impl_->out = nullptr;
}

bool Http2::wants_to_send() const { return nghttp2_session_want_write(impl_->session) != 0; }

std::size_t Http2::frames_waiting() const { return nghttp2_session_get_outbound_queue_size(impl_->session); }

std::size_t Http2::incomplete_bytes() const { return impl_->incomplete_bytes; }

bool Http2::over() const {
  return (impl_->broken || nghttp2_session_want_read(impl_->session) == 0) && !wants_to_send();
}

bool Http2::is_broken() const {
  return impl_->broken || (!impl_->has_received_frame && nghttp2_session_want_read(impl_->session) == 0);
}

bool Http2::has_received_frame() const { return impl_->has_received_frame; }

void Http2::SendKeepalivePing() { nghttp2_submit_ping(impl_->session, NGHTTP2_FLAG_NONE, kKeepaliveData.data()); }

std::uint64_t Http2::received_bytes() const { return impl_->received_bytes; }

// --- Streams

// The nghttp2 calls below fail only if the stream or the connection is closing. Their errors are ignored, because the
// owner learns of that in other ways.

void Http2::SubmitResponse(std::int32_t stream, std::span<const Field> fields, Http2Stream* body) {
  const FieldList list(fields);
  nghttp2_data_provider provider{};
  provider.source.ptr = body;
  provider.read_callback = Impl::ReadBody;
  nghttp2_submit_response(impl_->session, stream, list.data(), list.size(), body == nullptr ? nullptr : &provider);
}

std::int32_t Http2::SubmitRequest(std::span<const Field> fields, Http2Stream& stream) {
  const FieldList list(fields);
  nghttp2_data_provider provider{};
  provider.source.ptr = &stream;
  provider.read_callback = Impl::ReadBody;
  const std::int32_t id = nghttp2_submit_request(impl_->session, nullptr, list.data(), list.size(), &provider, &stream);
  return std::max(id, 0);
}

void Http2::Resume(std::int32_t id, Http2Stream& stream) {
  if (!stream.is_deferred_) return;
  stream.is_deferred_ = false;
  nghttp2_session_resume_data(impl_->session, id);
}

void Http2::Reset(std::int32_t stream, Http2Error error) {
  nghttp2_submit_rst_stream(impl_->session, NGHTTP2_FLAG_NONE, stream, static_cast<std::uint32_t>(error));
}

void Http2::Consume(std::int32_t stream, std::size_t bytes) {
  if (bytes > 0) nghttp2_session_consume(impl_->session, stream, bytes);
}

void Http2::AnnounceClose(bool is_final) {
  if (!is_final) {
    nghttp2_submit_shutdown_notice(impl_->session);
    return;
  }
  impl_->sent_final_goaway = true;
  const std::int32_t last = nghttp2_session_get_last_proc_stream_id(impl_->session);
  nghttp2_submit_goaway(impl_->session, NGHTTP2_FLAG_NONE, last, NGHTTP2_NO_ERROR, nullptr, 0);
}

void Http2::TurnAway(std::string_view reason) {
  impl_->sent_final_goaway = true;
  nghttp2_submit_goaway(impl_->session, NGHTTP2_FLAG_NONE, 0, NGHTTP2_NO_ERROR, BytesOf(reason), reason.size());
}

void Http2::Terminate(Http2Error error) {
  nghttp2_session_terminate_session(impl_->session, static_cast<std::uint32_t>(error));
}

bool Http2::received_goaway() const { return impl_->received_goaway; }

}  // namespace metasrv::net
