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
#include "sim/cluster/api_port.h"
#include "sim/world/options.h"

namespace metasrv::sim {

class ApiClients;
class Cluster;

// One call as a program makes it.
struct ApiCall {
  std::uint64_t operation = 0;  // names it to the judges
  std::string method = {};      // of meta.MetaService, or on the raft port of meta.RaftService; or a whole path
  std::vector<std::string> messages = {};
  std::vector<std::pair<std::string, std::string>> headers = {};
  Duration pause = {};  // before each message; 0: all at once
  std::optional<Duration> cancel_after = {};
  std::optional<std::string> credential = {};  // instead of the right token or raft secret
  // Gets the leader hint, or an empty one, of the response headers or of an error that comes without them.
  std::function<void(std::string_view hint, bool is_trailers_only)> on_headers = {};
};

// The connections and the node that a call goes to.
struct ApiRoute {
  ApiClients& clients;
  NodeId node;
  std::function<void(ApiCall& call)> prepare;  // adds what is particular to the client, such as its timeout
};

// With the run's probability the client cancels `call` soon, or gives it a short deadline.
void MakeImpatient(ApiCall& call, const RunOptions& options, Prng& prng);

// The message of a Handshake call.
[[nodiscard]] std::string LoginRequest(const std::string& user, const std::string& password,
                                       std::uint64_t version = 260304000000);

// The value of an `authorization` header.
[[nodiscard]] std::string BasicLogin(const std::string& user);

// Programs that speak gRPC with the nodes: one connection to each, with a login, made again when it breaks.
class ApiClients {
 public:
  // Clients of the client ports. Everything borrowed outlives this.
  ApiClients(io::World& world, io::SimStreams& streams, const RunOptions& options, const char* user = kWriter);
  // Tools that call the raft ports with the raft secret and the login.
  ApiClients(io::World& world, const RunOptions& options, Cluster& cluster);
  // Nobody is told anything any more.
  ~ApiClients();
  ApiClients(const ApiClients&) = delete;
  ApiClients& operator=(const ApiClients&) = delete;

  // Makes these clients slow readers: their streams have a window of `window_bytes`, and after the login they wait for
  // `pause()` before they send anything, such as a window update. Requires: no call was made yet.
  void Throttle(std::uint64_t window_bytes, std::function<Duration()> pause);

  // `begun` gets the call as soon as it is made; not when the connection or the login fails before.
  using Begun = std::function<void(std::shared_ptr<net::ClientCall> call)>;
  void Open(NodeId node, ApiCall call, std::shared_ptr<net::AnswerHandler> answer, Begun begun = {});

  // All messages of the answer, and how it ended.
  using Answered = std::function<void(const net::CallEnd& end, const std::vector<std::string>& messages)>;
  void Ask(NodeId node, ApiCall call, Answered done);

  [[nodiscard]] std::uint64_t login_count() const { return login_count_; }
  [[nodiscard]] bool calls_raft_ports() const { return raft_ports_of_ != nullptr; }

 private:
  class Login;
  class Answer;
  class TokenWatch;
  class HintReader;
  struct Channel {
    std::unique_ptr<rpc::ClientConnection> connection;
    std::unique_ptr<rpc::ClientConnection> ending;  // whose calls are being told
    std::string token;                              // as a header; empty: not logged in
    bool logs_in = false;
    std::vector<std::function<void(bool is_in)>> waiting;
  };

  using Messages = std::shared_ptr<const std::vector<std::string>>;
  // Sends what begins at `next`, and then ends the request.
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
  const Cluster* raft_ports_of_ = nullptr;  // null: it calls client ports
  std::map<NodeId, Channel> channels_;
  std::uint64_t login_count_ = 0;
  std::shared_ptr<char> life_ = std::make_shared<char>('\0');  // for those who may be called later
};

}  // namespace metasrv::sim
