#include "sim/actors/workload/api_clients.h"

#include "auth.pb.h"
#include "io/lifetime.h"
#include "meta.pb.h"
#include "net/text.h"
#include "server/api/reply.h"
#include "sim/cluster/cluster.h"

namespace metasrv::sim {
namespace {

constexpr const char* kService = "/meta.MetaService/";
constexpr const char* kRaftService = "/meta.RaftService/";

const net::CallEnd kNotLoggedIn{{net::Code::kUnavailable, "no connection, or no login"}, false};

// A stream that waits for `pause()` before each send.
class ThrottledStream final : public io::Stream {
 public:
  ThrottledStream(io::World& world, std::unique_ptr<io::Stream> stream, std::function<Duration()> pause)
      : world_(world), stream_(std::move(stream)), pause_(std::move(pause)) {}

  void Start(io::StreamHandler& handler) override { stream_->Start(handler); }
  void WantSend() override {
    if (is_waiting_) return;
    is_waiting_ = true;
    world_.After(pause_(), lifetime_.Guard([this] {
      is_waiting_ = false;
      stream_->WantSend();
    }));
  }
  void Finish() override { stream_->Finish(); }
  [[nodiscard]] const std::string& peer() const override { return stream_->peer(); }

 private:
  io::World& world_;
  const std::unique_ptr<io::Stream> stream_;
  const std::function<Duration()> pause_;
  bool is_waiting_ = false;
  io::Lifetime lifetime_;
};

}  // namespace

std::string LoginRequest(const std::string& user, const std::string& password, std::uint64_t version) {
  pb::BasicAuth auth;
  auth.set_username(user);
  auth.set_password(password);
  meta::HandshakeRequest request;
  request.set_protocol_version(version);
  request.set_payload(auth.SerializeAsString());
  return request.SerializeAsString();
}

std::string BasicLogin(const std::string& user) { return "Basic " + net::EncodeBase64(user + ":" + kPassword); }

void MaybeCancelEarly(ApiCall& call, const RunOptions& options, Prng& prng) {
  if (!prng.Chance(static_cast<std::uint32_t>(options.api_impatient_ppm))) return;
  const std::uint64_t micros_max = std::uint64_t{1} << prng.Between(6, 17);
  const Duration limit = Duration::Micros(static_cast<std::int64_t>(prng.Below(micros_max)));
  if (prng.Below(3) == 0) {
    call.headers.emplace_back("grpc-timeout", net::TimeoutText(limit));
  } else {
    call.cancel_after = limit;
  }
}

class ApiClients::Login final : public net::AnswerHandler {
 public:
  Login(ApiClients& clients, NodeId node) : clients_(clients), alive_(clients.alive_), node_(node) {}
  void OnMessage(std::string_view message) override {
    meta::HandshakeResponse response;
    if (response.ParseFromArray(message.data(), static_cast<int>(message.size()))) {
      clients_.channels_[node_].token = net::EncodeBase64(response.payload());
    }
  }
  void OnEnd(const net::CallEnd& /*end*/) override {
    if (!alive_.expired()) clients_.OnLoggedIn(node_);
  }

 private:
  ApiClients& clients_;
  const std::weak_ptr<char> alive_;
  const NodeId node_;
};

class ApiClients::Answer final : public net::AnswerHandler {
 public:
  Answer(ApiClients& clients, Answered done) : alive_(clients.alive_), done_(std::move(done)) {}
  void OnMessage(std::string_view message) override { messages_.emplace_back(message); }
  void OnEnd(const net::CallEnd& end) override {
    if (!alive_.expired()) done_(end, messages_);
  }

 private:
  const std::weak_ptr<char> alive_;
  const Answered done_;
  std::vector<std::string> messages_;
};

// Drops a token that has expired or belongs to another cluster, so that the next call logs in again.
class ApiClients::TokenInvalidator final : public net::AnswerHandler {
 public:
  TokenInvalidator(ApiClients& clients, NodeId node, std::shared_ptr<net::AnswerHandler> answer)
      : clients_(clients), alive_(clients.alive_), node_(node), answer_(std::move(answer)) {}
  void OnHead() override { answer_->OnHead(); }
  void OnMessage(std::string_view message) override { answer_->OnMessage(message); }
  void OnEnd(const net::CallEnd& end) override {
    if (!alive_.expired() && end.status.text.starts_with("token verify failed"))
      clients_.channels_[node_].token.clear();
    answer_->OnEnd(end);
  }

 private:
  ApiClients& clients_;
  const std::weak_ptr<char> alive_;
  const NodeId node_;
  const std::shared_ptr<net::AnswerHandler> answer_;
};

// Reads the leader hint where Databend's client looks for it (grpc-api.md §1.3).
class ApiClients::HintReader final : public net::AnswerHandler {
 public:
  HintReader(ApiClients& clients, const ApiCall& call, std::shared_ptr<net::AnswerHandler> answer)
      : alive_(clients.alive_), on_headers_(call.on_headers), answer_(std::move(answer)) {}
  void SetCall(const std::shared_ptr<net::ClientCall>& call) { call_ = call; }
  void OnHead() override {
    Report(false);
    answer_->OnHead();
  }
  void OnMessage(std::string_view message) override { answer_->OnMessage(message); }
  void OnEnd(const net::CallEnd& end) override {
    if (end.is_from_server) Report(true);
    answer_->OnEnd(end);
  }

 private:
  void Report(bool is_trailers_only) {
    const auto on_headers = std::exchange(on_headers_, nullptr);
    if (on_headers && !alive_.expired())
      on_headers(call_.lock()->header(server::kLeaderHintHeader).value_or(""), is_trailers_only);
  }

  const std::weak_ptr<char> alive_;
  decltype(ApiCall::on_headers) on_headers_;
  const std::shared_ptr<net::AnswerHandler> answer_;
  std::weak_ptr<net::ClientCall> call_;
};

ApiClients::ApiClients(io::World& world, io::SimStreams& streams, const RunOptions& options, const char* user)
    : world_(world),
      clock_(world),
      streams_(streams),
      http2_(WithWindow(net::Http2Options(), options.api_window_bytes)),
      user_(user) {}

ApiClients::ApiClients(io::World& world, const RunOptions& options, Cluster& cluster)
    : ApiClients(world, cluster.peers().streams(), options) {
  raft_ports_of_ = &cluster;
}

ApiClients::~ApiClients() {
  alive_.reset();
  channels_.clear();
}

void ApiClients::Throttle(std::uint64_t window_bytes, std::function<Duration()> pause) {
  http2_ = WithWindow(net::Http2Options(), window_bytes);
  pause_ = std::move(pause);
}

void ApiClients::Connect(NodeId node) {
  Channel& channel = channels_[node];
  const rpc::ClientConnection::Events events{[] {},
                                             [this, node](io::StreamEnd, const std::string&) {
                                               if (alive_ == nullptr) return;
                                               Channel& lost = channels_[node];
                                               lost.ending = std::move(lost.connection);
                                               lost.token.clear();
                                             },
                                             [this, node] {
                                               if (alive_ != nullptr) channels_[node].ending.reset();
                                             }};
  const Endpoint to = raft_ports_of_ != nullptr ? raft_ports_of_->EndpointOf(node) : ApiEndpointOf(node);
  if (raft_ports_of_ != nullptr) channel.token = kRaftSecret;
  std::unique_ptr<io::Stream> stream = streams_.Dial(to, io::Actor::Harness());
  if (pause_) {
    const auto pause = [this, node] {
      return alive_ == nullptr || channels_[node].token.empty() ? Duration() : pause_();
    };
    stream = std::make_unique<ThrottledStream>(world_, std::move(stream), pause);
  }
  channel.connection = std::make_unique<rpc::ClientConnection>(ToString(to), std::move(stream), clock_, events, http2_);
}

void ApiClients::LogIn(NodeId node) {
  channels_[node].is_logging_in = true;
  ++login_count_;
  const auto call = channels_[node].connection->session().Open(std::string(kService) + "Handshake", {},
                                                               std::make_shared<Login>(*this, node));
  call->Send(LoginRequest(user_, kPassword));
  call->EndRequest();
}

void ApiClients::OnLoggedIn(NodeId node) {
  Channel& channel = channels_[node];
  channel.is_logging_in = false;
  for (const auto& begin : std::exchange(channel.waiting, {})) begin(!channel.token.empty());
}

void ApiClients::Begin(NodeId node, const ApiCall& call, std::shared_ptr<net::AnswerHandler> answer,
                       const Begun& begun) {
  const Channel& channel = channels_[node];
  const bool is_tool = raft_ports_of_ != nullptr;
  const std::string operation = std::to_string(call.operation);
  const std::string credential = call.credential.value_or(channel.token);
  const std::string login = BasicLogin(user_);
  std::vector<net::Field> headers = {
      {is_tool ? server::access::kSecretHeader : server::access::kTokenHeader, credential},
      {kOperationHeader, operation}};
  for (const auto& [name, value] : call.headers) headers.push_back({name, value});
  if (is_tool && !call.credential) headers.push_back({server::access::kAuthorizationHeader, login});
  const std::string path =
      call.method.starts_with('/') ? call.method : (is_tool ? kRaftService : kService) + call.method;
  const auto hints = std::make_shared<HintReader>(*this, call, std::move(answer));
  const auto made =
      channel.connection->session().Open(path, headers, std::make_shared<TokenInvalidator>(*this, node, hints));
  hints->SetCall(made);
  if (begun) begun(made);
  if (call.cancel_after)
    world_.After(*call.cancel_after, [open = std::weak_ptr(made)] {
      if (const auto running = open.lock()) running->Cancel();
    });
  if (call.pause > Duration{}) {
    return SendSlowly(made, std::make_shared<const std::vector<std::string>>(call.messages), 0, call.pause);
  }
  for (const std::string& message : call.messages) made->Send(message);
  made->EndRequest();
}

void ApiClients::Open(NodeId node, ApiCall call, std::shared_ptr<net::AnswerHandler> answer, Begun begun) {
  auto begin = [this, node, call = std::move(call), answer = std::move(answer),
                begun = std::move(begun)](bool is_logged_in) {
    if (is_logged_in) {
      Begin(node, call, answer, begun);
    } else {
      answer->OnEnd(kNotLoggedIn);
    }
  };
  if (channels_[node].connection == nullptr) Connect(node);
  Channel& channel = channels_[node];
  if (!channel.token.empty()) return begin(true);
  channel.waiting.push_back(std::move(begin));
  if (!channel.is_logging_in) LogIn(node);  // This also retries a failed login on an open connection.
}

void ApiClients::SendSlowly(std::shared_ptr<net::ClientCall> call, Messages messages, std::size_t next,
                            Duration pause) {
  if (next == messages->size()) return call->EndRequest();
  world_.After(pause, [this, alive = std::weak_ptr(alive_), call = std::move(call), messages = std::move(messages),
                       next, pause]() mutable {
    if (alive.expired()) return;
    call->Send((*messages)[next]);
    SendSlowly(std::move(call), std::move(messages), next + 1, pause);
  });
}

void ApiClients::Ask(NodeId node, ApiCall call, Answered done) {
  Open(node, std::move(call), std::make_shared<Answer>(*this, std::move(done)));
}

}  // namespace metasrv::sim
