#include "sim/workload/api_clients.h"

#include "auth.pb.h"
#include "meta.pb.h"
#include "net/text.h"
#include "sim/cluster/api_port.h"

namespace metasrv::sim {
namespace {

constexpr const char* kService = "/meta.MetaService/";
constexpr std::uint64_t kProtocolVersion = 260304000000;

std::string LoginRequest() {
  pb::BasicAuth auth;
  auth.set_username("root");
  meta::HandshakeRequest request;
  request.set_protocol_version(kProtocolVersion);
  request.set_payload(auth.SerializeAsString());
  return request.SerializeAsString();
}

const net::CallEnd kNotLoggedIn{{net::Code::kUnavailable, "no connection, or no login"}, false};

}  // namespace

class ApiClients::Login final : public net::AnswerHandler {
 public:
  Login(ApiClients& clients, NodeId node) : clients_(clients), life_(clients.life_), node_(node) {}
  void OnMessage(std::string_view message) override {
    meta::HandshakeResponse response;
    if (response.ParseFromArray(message.data(), static_cast<int>(message.size()))) {
      clients_.channels_[node_].token = net::EncodeBase64(response.payload());
    }
  }
  void OnEnd(const net::CallEnd& /*end*/) override {
    if (!life_.expired()) clients_.OnLoggedIn(node_);
  }

 private:
  ApiClients& clients_;
  const std::weak_ptr<char> life_;
  const NodeId node_;
};

class ApiClients::Answer final : public net::AnswerHandler {
 public:
  Answer(ApiClients& clients, Answered done) : life_(clients.life_), done_(std::move(done)) {}
  void OnMessage(std::string_view message) override { messages_.emplace_back(message); }
  void OnEnd(const net::CallEnd& end) override {
    if (!life_.expired()) done_(end, messages_);
  }

 private:
  const std::weak_ptr<char> life_;
  const Answered done_;
  std::vector<std::string> messages_;
};

ApiClients::~ApiClients() {
  life_.reset();
  channels_.clear();
}

void ApiClients::Connect(NodeId node) {
  Channel& channel = channels_[node];
  const rpc::ClientConnection::Events events{[] {},
                                             [this, node](io::StreamEnd, const std::string&) {
                                               if (life_ == nullptr) return;
                                               Channel& lost = channels_[node];
                                               lost.ending = std::move(lost.connection);
                                               lost.token.clear();
                                             },
                                             [this, node] {
                                               if (life_ != nullptr) channels_[node].ending.reset();
                                             }};
  const Endpoint to = ApiEndpointOf(node);
  channel.connection =
      std::make_unique<rpc::ClientConnection>(ToString(to), streams_.Dial(to, io::Actor::Harness()), clock_, events);
}

void ApiClients::LogIn(NodeId node) {
  channels_[node].logs_in = true;
  const auto call = channels_[node].connection->session().Open(std::string(kService) + "Handshake", {},
                                                               std::make_shared<Login>(*this, node));
  call->Send(LoginRequest());
  call->EndRequest();
}

void ApiClients::OnLoggedIn(NodeId node) {
  Channel& channel = channels_[node];
  channel.logs_in = false;
  for (const auto& begin : std::exchange(channel.waiting, {})) begin(!channel.token.empty());
}

void ApiClients::Open(NodeId node, ApiCall call, std::shared_ptr<net::AnswerHandler> answer, Begun begun) {
  auto begin = [this, node, call = std::move(call), answer = std::move(answer), begun = std::move(begun)](bool is_in) {
    if (!is_in) return answer->OnEnd(kNotLoggedIn);
    Channel& channel = channels_[node];
    const std::string operation = std::to_string(call.operation);
    std::vector<net::Field> headers = {{"auth-token-bin", channel.token}, {kOperationHeader, operation}};
    for (const auto& [name, value] : call.headers) headers.push_back({name, value});
    const auto made = channel.connection->session().Open(kService + call.method, headers, answer);
    if (begun) begun(made);
    if (call.pause > Duration{}) {
      return SendSlowly(made, std::make_shared<const std::vector<std::string>>(call.messages), 0, call.pause);
    }
    for (const std::string& message : call.messages) made->Send(message);
    made->EndRequest();
  };
  if (channels_[node].connection == nullptr) Connect(node);
  Channel& channel = channels_[node];
  if (!channel.token.empty()) return begin(true);
  channel.waiting.push_back(std::move(begin));
  if (!channel.logs_in) LogIn(node);  // also when the last one failed and the connection stands
}

void ApiClients::SendSlowly(std::shared_ptr<net::ClientCall> call, Messages messages, std::size_t next,
                            Duration pause) {
  if (next == messages->size()) return call->EndRequest();
  world_.After(pause, [this, life = std::weak_ptr(life_), call = std::move(call), messages = std::move(messages), next,
                       pause]() mutable {
    if (life.expired()) return;
    call->Send((*messages)[next]);
    SendSlowly(std::move(call), std::move(messages), next + 1, pause);
  });
}

void ApiClients::Ask(NodeId node, ApiCall call, Answered done) {
  Open(node, std::move(call), std::make_shared<Answer>(*this, std::move(done)));
}

}  // namespace metasrv::sim
