#include "sim/cluster/admin_client.h"

#include <charconv>
#include <string_view>
#include <utility>

#include "net/text.h"
#include "sim/cluster/api_port.h"

namespace metasrv::sim {
namespace {

// Admin requests take only microseconds, so that the operator acts on a state that is still current.
constexpr io::StreamFaults kAdminNetwork{.delay_min = Duration::Micros(1), .delay_max = Duration::Micros(10)};

// Returns the number that follows `marker` in `text`, or 0 if there is none.
std::size_t NumberAfter(std::string_view text, std::string_view marker) {
  std::size_t number = 0;
  const std::size_t at = text.find(marker);
  if (at != std::string_view::npos)
    std::from_chars(text.data() + at + marker.size(), text.data() + text.size(), number);
  return number;
}

AdminReply ParseReply(std::string_view bytes) {
  constexpr std::string_view kHeadEnd = "\r\n\r\n";
  const std::size_t head_end = bytes.find(kHeadEnd);
  if (head_end == std::string_view::npos) return {};
  const std::string_view head = bytes.substr(0, head_end);
  const std::string_view body = bytes.substr(head_end + kHeadEnd.size());
  if (body.size() != NumberAfter(head, "\r\nContent-Length: ")) return {};
  return {static_cast<int>(NumberAfter(head, "HTTP/1.1 ")), std::string(body)};
}

}  // namespace

Endpoint AdminEndpointOf(NodeId id) { return {"n" + std::to_string(id.value()), 28002}; }

std::string LoginHeader(const std::string& user, const std::string& password) {
  return "Authorization: Basic " + net::EncodeBase64(user + ":" + password) + "\r\n";
}

class AdminClient::Request final : private io::StreamHandler {
 public:
  Request(std::unique_ptr<io::Stream> stream, std::string bytes, std::function<void(const std::string&)> end)
      : stream_(std::move(stream)), unsent_(std::move(bytes)), on_closed_(std::move(end)) {
    stream_->Start(*this);
    stream_->WantSend();
  }

 private:
  void OnReceived(std::string_view bytes) override { received_ += bytes; }
  void OnWritable(std::string& out) override { out += std::exchange(unsent_, {}); }
  void OnClosed(io::StreamEnd /*end*/, const std::string& /*reason*/) override {
    std::exchange(on_closed_, nullptr)(std::exchange(received_, {}));
  }

  const std::unique_ptr<io::Stream> stream_;
  std::string unsent_;
  std::string received_;
  std::function<void(const std::string&)> on_closed_;  // Calling it destroys this request.
};

AdminClient::AdminClient(io::World& world, OnControl on_control)
    : world_(world), on_control_(std::move(on_control)), streams_(world, kAdminNetwork) {}
AdminClient::~AdminClient() = default;

void AdminClient::Get(NodeId machine, const std::string& target, Done done, Duration timeout) {
  if (const auto request = ControlRequestOf(target)) {
    done = [on_answer = on_control_(machine, *request), done = std::move(done)](const AdminReply& reply) {
      on_answer(ControlAnswerOf(reply.status, reply.body));
      done(reply);
    };
  }
  Send(
      machine,
      "GET " + target + " HTTP/1.1\r\nHost: meta\r\n" + LoginHeader(kWriter, kPassword) + "Connection: close\r\n\r\n",
      [done = std::move(done)](const std::string& received) { done(ParseReply(received)); }, timeout);
}

void AdminClient::Send(NodeId machine, std::string bytes, std::function<void(const std::string&)> done,
                       Duration timeout) {
  const std::uint64_t id = ++last_request_;
  const auto end = [this, id, done = std::move(done)](const std::string& received) {
    if (requests_.erase(id) > 0) done(received);
  };
  world_.After(timeout, [end] { end({}); });
  requests_[id] =
      std::make_unique<Request>(streams_.Dial(AdminEndpointOf(machine), io::Actor::Harness()), std::move(bytes), end);
}

}  // namespace metasrv::sim
