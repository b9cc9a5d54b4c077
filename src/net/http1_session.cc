#include "net/http1_session.h"

#include <http_parser.h>

#include <algorithm>
#include <utility>

#include "net/text.h"

namespace metasrv::net {
namespace {

// A client that says nothing for so long, or not all of a request, has gone.
constexpr Duration kPatience = Duration::Seconds(20);
constexpr std::size_t kUrlMax = std::size_t{16} << 10U;
constexpr std::size_t kBodyMax = std::size_t{1} << 20U;
// The next request waits while so many bytes of answers are unsent.
constexpr std::size_t kUnsentMax = std::size_t{64} << 10U;

// A '+' of a query is a blank.
std::string DecodeForm(std::string_view text) {
  std::string spaced(text);
  std::ranges::replace(spaced, '+', ' ');
  return DecodePercent(spaced);
}

void ParseQuery(std::string_view text, HttpRequest& request) {
  while (!text.empty()) {
    const std::string_view pair = text.substr(0, text.find('&'));
    text.remove_prefix(std::min(pair.size() + 1, text.size()));
    const std::size_t equals = std::min(pair.find('='), pair.size());
    if (pair.empty()) continue;
    const std::string_view value = equals < pair.size() ? pair.substr(equals + 1) : std::string_view();
    request.query.emplace(DecodeForm(pair.substr(0, equals)), DecodeForm(value));
  }
}

const char* NameOf(int status) {
  switch (status) {
#define NAME(number, name, text) \
  case number: return #text;
    HTTP_STATUS_MAP(NAME)
#undef NAME
    default: return "";
  }
}

}  // namespace

struct Http1Session::Impl : std::enable_shared_from_this<Impl> {
  Impl(const HttpHandler& with, Backlog& backlog, SessionOwner& who, Instant begin)
      : handler(with), owner(who), account(backlog, [this] { Abort(); }), now(begin) {
    http_parser_init(&parser, HTTP_REQUEST);
    parser.data = this;
  }

  static Impl& Of(http_parser* parser) { return *static_cast<Impl*>(parser->data); }
  static int OnUrl(http_parser* parser, const char* text, std::size_t size) {
    Of(parser).url.append(text, size);
    return Of(parser).url.size() > kUrlMax ? 1 : 0;
  }
  static int OnBody(http_parser* parser, const char* /*text*/, std::size_t size) {
    Of(parser).body_bytes += size;
    return Of(parser).body_bytes > kBodyMax ? 1 : 0;
  }
  // The next request waits until this one is answered.
  static int OnComplete(http_parser* parser) {
    http_parser_pause(parser, 1);
    Of(parser).is_complete = true;
    return 0;
  }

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

  const HttpHandler& handler;
  SessionOwner& owner;
  Backlog::Account account;
  std::size_t counted = 0;
  std::size_t unsent = 0;  // of the last Produce: the socket may still hold them
  http_parser parser{};
  std::string in;  // that was not parsed
  std::string url;
  std::size_t body_bytes = 0;
  bool is_complete = false;
  bool is_answering = false;  // a request waits for its answer
  bool is_head = false;
  bool closes = false;   // after the answer
  bool is_last = false;  // the client sends nothing after what is there
  bool is_parsing = false;
  bool is_alive = true;  // there is a session
  std::string out;
  Instant now;
  Instant give_up = now + kPatience;
};

void Http1Session::Impl::Parse() {
  if (std::exchange(is_parsing, true)) return;
  static constexpr http_parser_settings kSettings = [] {
    http_parser_settings settings{};
    settings.on_url = OnUrl;
    settings.on_body = OnBody;
    settings.on_message_complete = OnComplete;
    return settings;
  }();
  std::size_t parsed = 0;
  while (parsed < in.size() && !is_answering && !closes && out.size() < kUnsentMax) {
    parsed += http_parser_execute(&parser, &kSettings, in.data() + parsed, in.size() - parsed);
    if (std::exchange(is_complete, false)) {
      http_parser_pause(&parser, 0);
      Begin();
    } else if (HTTP_PARSER_ERRNO(&parser) != HPE_OK || parser.upgrade != 0) {
      Refuse(body_bytes > kBodyMax ? 413 : 400);
    }
  }
  is_parsing = false;
  in.erase(0, closes ? in.size() : parsed);
  closes |= is_last && !is_answering && in.empty();
  Count();
}

void Http1Session::Impl::Count() {
  if (in.empty()) in.shrink_to_fit();
  if (out.empty()) out.shrink_to_fit();
  account.Resize(counted, in.size() + url.size() + out.size() + unsent);
}

void Http1Session::Impl::Begin() {
  http_parser_url parts{};
  http_parser_url_init(&parts);
  const std::string asked = std::exchange(url, {});
  body_bytes = 0;
  closes = http_should_keep_alive(&parser) == 0 || parser.upgrade != 0;
  is_head = parser.method == HTTP_HEAD;
  if (http_parser_parse_url(asked.data(), asked.size(), 0, &parts) != 0) return Refuse(400);
  const auto part = [&](http_parser_url_fields field) {
    return std::string_view(asked).substr(parts.field_data[field].off, parts.field_data[field].len);
  };
  HttpRequest request;
  request.method = http_method_str(static_cast<http_method>(parser.method));
  request.path = DecodePercent(part(UF_PATH));
  ParseQuery(part(UF_QUERY), request);
  is_answering = true;
  handler(std::move(request), [self = weak_from_this()](const HttpReply& reply) {
    if (const auto session = self.lock(); session != nullptr && session->is_alive) session->Answer(reply);
  });
}

void Http1Session::Impl::Answer(const HttpReply& reply) {
  is_answering = false;
  Write(reply);
  give_up = now + kPatience;
  Parse();
}

void Http1Session::Impl::Refuse(int status) {
  closes = true;
  Write({status, NameOf(status)});
}

void Http1Session::Impl::Write(const HttpReply& reply) {
  out += "HTTP/1.1 " + std::to_string(reply.status) + " " + NameOf(reply.status) +
         "\r\nContent-Type: " + reply.content_type + "\r\nContent-Length: " + std::to_string(reply.body.size()) +
         (closes ? "\r\nConnection: close" : "\r\nKeep-Alive: timeout=20") + "\r\n\r\n";
  if (!is_head) out += reply.body;
  owner.WantSend();
}

Http1Session::Http1Session(const HttpHandler& handler, Backlog& backlog, SessionOwner& owner, Instant now)
    : impl_(std::make_shared<Impl>(handler, backlog, owner, now)) {}

Http1Session::~Http1Session() { impl_->is_alive = false; }

void Http1Session::Receive(std::string_view bytes, Instant now) {
  impl_->now = now;
  impl_->give_up = now + kPatience;
  if (impl_->closes || impl_->account.aborted()) return;
  impl_->in.append(bytes);
  impl_->Parse();
  // Too many requests wait behind one that is being answered.
  if (impl_->in.size() > kBodyMax) impl_->closes = true;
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

Instant Http1Session::next_timeout() const { return impl_->is_answering ? Instant::Never() : impl_->give_up; }

void Http1Session::OnTime(Instant now) {
  if (idle() && now >= impl_->give_up) impl_->closes = true;
}

void Http1Session::SayGoodbye(bool /*is_final*/) {
  impl_->closes = true;
  impl_->owner.WantSend();
}

}  // namespace metasrv::net
