#include "net/http1_session.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "net/http1_reader.h"
#include "net/knobs.h"

namespace metasrv::net {
namespace {

// A client has this long to begin a request, and then as long again to complete it.
constexpr Duration kIdleTimeout = Duration::Seconds(20);
constexpr std::string_view kAnswerStart = "HTTP/1.1 ";

}  // namespace

struct Http1Session::Impl : std::enable_shared_from_this<Impl> {
  Impl(const HttpHandler& with, Backlog& backlog, SessionOwner& who, Instant now, std::string address)
      : handler(with),
        owner(who),
        peer(std::move(address)),
        account(backlog, [this] { Abort(); }),
        idle_deadline(now + kIdleTimeout) {}

  void Parse();
  void UpdateBacklog();
  void Abort() {
    std::string().swap(in);
    std::string().swap(out);
    owner.Abort();
  }
  void Begin();
  void Answer(const HttpReply& reply);
  void Refuse(int status);
  void Write(const HttpReply& reply);
  void StartAnswer();

  const HttpHandler& handler;
  SessionOwner& owner;
  const std::string peer;
  Backlog::Account account;
  std::size_t counted = 0;            // the bytes that `account` has recorded for this session
  std::size_t request_bytes = 0;      // the size of the request that is being answered
  std::size_t unsent = 0;             // bytes from the last Produce, which the socket may still hold
  std::optional<Http1Reader> reader;  // parses the request that is arriving, if any
  std::string in;                     // received bytes that are not parsed yet
  bool is_answering = false;          // a request waits for its response
  bool has_started_answer = false;    // kAnswerStart has already been written for the next response
  bool is_head = false;               // the request's method is HEAD
  bool closes = false;                // the connection closes after the current response
  bool received_eof = false;          // the client has half-closed the connection
  bool is_parsing = false;
  bool is_alive = true;  // false once the Http1Session is destroyed
  std::string out;
  std::optional<Instant> idle_deadline;  // nullopt after a response, until the session next learns the time
};

void Http1Session::Impl::Parse() {
  if (is_parsing) return;
  is_parsing = true;
  std::size_t parsed = 0;
  bool needs_more = false;
  while (parsed < in.size() && !needs_more && !is_answering && !closes && out.size() < knobs.http_unsent_bytes_max) {
    if (!reader) reader.emplace();
    const std::size_t taken = reader->Read(std::string_view(in).substr(parsed));
    parsed += taken;
    needs_more = taken == 0;
    if (const auto status = reader->refusal()) {
      Refuse(*status);
    } else if (reader->is_done()) {
      Begin();
    }
  }
  is_parsing = false;
  in.erase(0, closes ? in.size() : parsed);
  closes |= received_eof && !is_answering && (in.empty() || needs_more);
  // A client that has closed its socket looks like one that has only half-closed it, until data makes it reset the
  // connection. Every response begins with the same bytes, so those are sent early to find out.
  if (received_eof && is_answering && !has_started_answer) StartAnswer();
  UpdateBacklog();
}

void Http1Session::Impl::UpdateBacklog() {
  if (in.size() < in.capacity() / 2) in.shrink_to_fit();
  if (out.size() < out.capacity() / 2) out.shrink_to_fit();
  if (!is_answering) request_bytes = 0;
  account.Resize(counted, in.size() + (reader ? reader->bytes() : request_bytes) + out.size() + unsent);
}

void Http1Session::Impl::Begin() {
  closes = !reader->keeps_alive();
  HttpRequest request = reader->TakeRequest();
  request_bytes = reader->bytes();
  reader.reset();
  request.peer = peer;
  request.has_tls = owner.has_tls();
  request.local_address = owner.LocalAddress();
  request.connection = weak_from_this();
  is_head = request.method == "HEAD";
  is_answering = true;
  handler(std::move(request), [self = weak_from_this()](const HttpReply& reply) {
    if (const auto session = self.lock(); session != nullptr && session->is_alive) session->Answer(reply);
  });
}

void Http1Session::Impl::Answer(const HttpReply& reply) {
  is_answering = false;
  Write(reply);
  idle_deadline.reset();
  Parse();
}

void Http1Session::Impl::Refuse(int status) {
  closes = true;
  Write({status, ReasonOf(status)});
}

void Http1Session::Impl::Write(const HttpReply& reply) {
  StartAnswer();
  has_started_answer = false;
  out += std::to_string(reply.status) + " " + ReasonOf(reply.status) + "\r\nContent-Type: " + reply.content_type +
         "\r\nContent-Length: " + std::to_string(reply.body.size()) +
         (closes ? "\r\nConnection: close" : "\r\nKeep-Alive: timeout=20") + "\r\n";
  if (reply.header != nullptr) out.append(reply.header).append("\r\n");
  out += "\r\n";
  if (!is_head) out += reply.body;
}

void Http1Session::Impl::StartAnswer() {
  if (!has_started_answer) {
    has_started_answer = true;
    out += kAnswerStart;
  }
  owner.WantSend();
}

Http1Session::Http1Session(const HttpHandler& handler, Backlog& backlog, SessionOwner& owner, Instant now,
                           std::string peer)
    : impl_(std::make_shared<Impl>(handler, backlog, owner, now, std::move(peer))) {}

Http1Session::~Http1Session() { impl_->is_alive = false; }

void Http1Session::Receive(std::string_view bytes, Instant now) {
  if (impl_->closes || impl_->account.aborted()) return;
  const bool begins_request = !impl_->reader && impl_->in.empty();
  if (begins_request) impl_->idle_deadline = now + kIdleTimeout;
  impl_->in.append(bytes);
  impl_->Parse();
  if (!impl_->idle_deadline) impl_->idle_deadline = now + kIdleTimeout;
  // Close the connection if too many pipelined requests wait behind the one that is being answered.
  if (impl_->in.size() > Http1Reader::kBodyBytesMax) impl_->closes = true;
}

bool Http1Session::ReceiveEnd() {
  impl_->received_eof = true;
  impl_->Parse();
  return impl_->is_answering || !impl_->out.empty();
}

void Http1Session::Produce(std::size_t bytes_max, std::string& out) {
  const std::size_t count = std::min(bytes_max, impl_->out.size());
  out.append(impl_->out, 0, count);
  impl_->out.erase(0, count);
  if (count > 0) impl_->account.NoteProgress();
  impl_->unsent = count;
  if (count > 0) impl_->owner.WantSend();  // the next Produce shows that the socket has sent these bytes
  impl_->Parse();
}

bool Http1Session::wants_to_send() const { return !impl_->out.empty() && !impl_->account.aborted(); }

bool Http1Session::over() const {
  return impl_->account.aborted() || (impl_->closes && !impl_->is_answering && impl_->out.empty());
}

bool Http1Session::idle() const { return !impl_->is_answering && impl_->out.empty(); }

Instant Http1Session::next_timeout() const {
  return impl_->is_answering ? Instant::Never() : impl_->idle_deadline.value_or(Instant());
}

void Http1Session::OnTime(Instant now) {
  if (!impl_->idle_deadline) impl_->idle_deadline = now + kIdleTimeout;
  if (idle() && now >= *impl_->idle_deadline) impl_->closes = true;
}

void Http1Session::AnnounceClose(bool /*is_final*/) {
  impl_->closes = true;
  impl_->owner.WantSend();
}

}  // namespace metasrv::net
