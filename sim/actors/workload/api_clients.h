#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "common/prng.h"
#include "io/sim/sim_clock.h"
#include "io/sim/sim_streams.h"
#include "io/sim/world.h"
#include "net/client_session.h"
#include "rpc/client_connection.h"
#include "sim/base/options.h"
#include "sim/cluster/api_port.h"

namespace metasrv::sim {

class ApiClients;
class Cluster;

// One gRPC call of a simulated client.
struct ApiCall {
  std::uint64_t operation = 0;  // the number by which the checkers identify the call
  // A method of meta.MetaService (on the raft port, of meta.RaftService), or a full path.
  std::string method = {};
  std::vector<std::string> messages = {};
  std::vector<std::pair<std::string, std::string>> headers = {};
  Duration pause = {};  // the delay before each message; 0 sends all at once
  std::optional<Duration> cancel_after = {};
  std::optional<std::string> credential = {};  // replaces the valid token or raft secret
  // Called for the response headers, or for a trailers-only error. `hint` is the leader hint, which may be empty.
  std::function<void(std::string_view hint, bool is_trailers_only)> on_headers = {};
};

// The connections and the node that a call goes to.
struct ApiRoute {
  ApiClients& clients;
  NodeId node;
  std::function<void(ApiCall& call)> prepare;  // adds the client's own settings, such as its timeout
};

// With the probability `api_impatient_ppm`, makes the client cancel `call` early or give it a short deadline.
void MaybeCancelEarly(ApiCall& call, const RunOptions& options, Prng& prng);

// Returns the serialized request of a Handshake call.
[[nodiscard]] std::string LoginRequest(const std::string& user, const std::string& password,
                                       std::uint64_t version = 260304000000);

// Returns the value of an `authorization` header for `user`.
[[nodiscard]] std::string BasicLogin(const std::string& user);

// The gRPC connections of simulated clients. Keeps one logged-in connection to each node, and reconnects when it
// breaks.
class ApiClients {
 public:
  // Creates clients of the client ports. Everything borrowed outlives them.
  ApiClients(io::World& world, io::SimStreams& streams, const RunOptions& options, const char* user = kWriter);
  // Creates tools that call the raft ports, with the raft secret and the login.
  ApiClients(io::World& world, const RunOptions& options, Cluster& cluster);
  // No `Answered` or `on_headers` callback runs once destruction has begun.
  ~ApiClients();
  ApiClients(const ApiClients&) = delete;
  ApiClients& operator=(const ApiClients&) = delete;

  // Makes these clients slow readers: their streams have a window of `window_bytes`, and after the login they wait for
  // `pause()` before they send anything, such as a window update. Requires: no call was made yet.
  void Throttle(std::uint64_t window_bytes, std::function<Duration()> pause);

  // `begun` receives the call as soon as it is made. It does not run if the connection or the login fails first.
  using Begun = std::function<void(std::shared_ptr<net::ClientCall> call)>;
  void Open(NodeId node, ApiCall call, std::shared_ptr<net::AnswerHandler> answer, Begun begun = {});

  // Receives the final status and all messages of the response.
  using Answered = std::function<void(const net::CallEnd& end, const std::vector<std::string>& messages)>;
  void Ask(NodeId node, ApiCall call, Answered done);

  [[nodiscard]] std::uint64_t login_count() const { return login_count_; }
  [[nodiscard]] bool calls_raft_ports() const { return raft_ports_of_ != nullptr; }

 private:
  class Login;
  class Answer;
  class TokenInvalidator;
  class HintReader;
  struct Channel {
    std::unique_ptr<rpc::ClientConnection> connection;
    std::unique_ptr<rpc::ClientConnection> ending;  // a closed connection whose calls are still being notified
    std::string token;                              // the header value; empty if not logged in
    bool is_logging_in = false;
    std::vector<std::function<void(bool is_logged_in)>> waiting;  // calls that wait for the login
  };

  using Messages = std::shared_ptr<const std::vector<std::string>>;
  // Sends the messages from index `next` on, each after `pause`, and then ends the request.
  void SendSlowly(std::shared_ptr<net::ClientCall> call, Messages messages, std::size_t next, Duration pause);
  void Begin(NodeId node, const ApiCall& call, std::shared_ptr<net::AnswerHandler> answer, const Begun& begun);
  void Connect(NodeId node);
  void LogIn(NodeId node);
  void OnLoggedIn(NodeId node);

  io::World& world_;
  const io::SimClock clock_;
  io::SimStreams& streams_;
  net::Http2Options http2_;
  std::function<Duration()> pause_;  // empty unless the clients are throttled
  const char* const user_;
  const Cluster* raft_ports_of_ = nullptr;  // null if these clients call the client ports
  std::map<NodeId, Channel> channels_;
  std::uint64_t login_count_ = 0;
  // Callbacks hold weak references to this, to detect that the clients have been destroyed.
  std::shared_ptr<char> alive_ = std::make_shared<char>('\0');
};

}  // namespace metasrv::sim
