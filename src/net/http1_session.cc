#include "net/http1_session.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "net/http1_reader.h"
#include "net/knobs.h"

namespace metasrv::net {
namespace {

// A client that says nothing for so long, or not all of a request, has gone.
constexpr Duration kPatience = Duration::Seconds(20);
constexpr std::string_view kAnswerStart = "HTTP/1.1 ";

}  // namespace

struct Http1Session::Impl : std::enable_shared_from_this<Impl> {
  Impl(const HttpHandler& with, Backlog& backlog, SessionOwner& who, Instant now, std::string address)
      : handler(with),
        owner(who),
        peer(std::move(address)),
        account(backlog, [this] { Abort(); }),
        give_up(now + kPatience) {}

  void Parse();
  void Count();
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
  std::size_t counted = 0;
  std::size_t request_bytes = 0;      // of the one that is being answered
  std::size_t unsent = 0;             // of the last Produce: the socket may still hold them
  std::optional<Http1Reader> reader;  // of the request that has begun
  std::string in;                     // that was not parsed
  bool is_answering = false;          // a request waits for its answer
  bool has_started_answer = false;
  bool is_head = false;
  bool closes = false;   // after the answer
  bool is_last = false;  // the client sends nothing after what is there
  bool is_parsing = false;
  bool is_alive = true;  // there is a session
  std::string out;
  std::optional<Instant> give_up;  // none: an answer was made since the session was last told the time
};

void Http1Session::Impl::Parse() {
  if (std::exchange(is_parsing, true)) return;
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
  closes |= is_last && !is_answering && (in.empty() || needs_more);
  // A client that has closed its socket looks like one that has only finished sending, until data makes it reset the
  // connection. Every answer begins with the same bytes, so these can be sent ahead.
  if (is_last && is_answering && !has_started_answer) StartAnswer();
  Count();
}

void Http1Session::Impl::Count() {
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
  give_up.reset();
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
  if (!std::exchange(has_started_answer, true)) out += kAnswerStart;
  owner.WantSend();
}

Http1Session::Http1Session(const HttpHandler& handler, Backlog& backlog, SessionOwner& owner, Instant now,
                           std::string peer)
    : impl_(std::make_shared<Impl>(handler, backlog, owner, now, std::move(peer))) {}

Http1Session::~Http1Session() { impl_->is_alive = false; }

void Http1Session::Receive(std::string_view bytes, Instant now) {
  if (impl_->closes || impl_->account.aborted()) return;
  impl_->in.append(bytes);
  impl_->Parse();
  impl_->give_up = now + kPatience;
  // Too many requests wait behind one that is being answered.
  if (impl_->in.size() > Http1Reader::kBodyBytesMax) impl_->closes = true;
}

bool Http1Session::ReceiveEnd() {
  impl_->is_last = true;
  impl_->Parse();
  return impl_->is_answering || !impl_->out.empty();
}

void Http1Session::Produce(std::size_t bytes_max, std::string& out) {
  const std::size_t count = std::min(bytes_max, impl_->out.size());
  out.append(impl_->out, 0, count);
  impl_->out.erase(0, count);
  if (count > 0) impl_->account.NoteProgress();
  impl_->unsent = count;
  if (count > 0) impl_->owner.WantSend();  // the next call shows that the socket has sent them
  impl_->Parse();
}

bool Http1Session::wants_to_send() const { return !impl_->out.empty() && !impl_->account.aborted(); }

bool Http1Session::over() const {
  return impl_->account.aborted() || (impl_->closes && !impl_->is_answering && impl_->out.empty());
}

bool Http1Session::idle() const { return !impl_->is_answering && impl_->out.empty(); }

Instant Http1Session::next_timeout() const {
  return impl_->is_answering ? Instant::Never() : impl_->give_up.value_or(Instant());
}

void Http1Session::OnTime(Instant now) {
  if (!impl_->give_up) impl_->give_up = now + kPatience;
  if (idle() && now >= *impl_->give_up) impl_->closes = true;
}

void Http1Session::SayGoodbye(bool /*is_final*/) {
  impl_->closes = true;
  impl_->owner.WantSend();
}

}  // namespace metasrv::net
