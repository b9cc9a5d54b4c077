#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "io/lifetime.h"
#include "meta.pb.h"
#include "sim/checkers/ordinary_check.h"
#include "sim/workload/api_clients.h"
#include "sim/world/probes.h"

namespace metasrv::sim {

// The client library of one query node (grpc-api.md §1.4, §1.5). It has the first machines of all nodes as its
// endpoints, and calls the current one. A leader hint changes the current endpoint, and a failure moves on to the next.
class DatabendClient {
 public:
  // All of it outlives the client.
  struct Context {
    io::World& world;
    const RunOptions& options;
    Cluster& cluster;
    Probes& probes;
    OrdinaryCheck* check;  // null unless the run has only ordinary events
  };

  explicit DatabendClient(const Context& context);
  ~DatabendClient();
  DatabendClient(const DatabendClient&) = delete;
  DatabendClient& operator=(const DatabendClient&) = delete;

  // Begins at the endpoint that `draw` picks, as another query node would.
  void Restart(std::uint64_t draw);
  // Ends the watch. The client makes no further try, and reports no further result.
  void Stop();

  // Makes one try of a call, and reports its end.
  using Try = std::function<void(const ApiRoute& route, std::function<void(const net::CallEnd& end)> done)>;
  // Makes up to four tries. `name` is for people.
  void Call(const std::string& name, Try make_try, std::function<void(bool is_ok)> done);
  // The same for a call that the oracle does not follow. `done` gets the messages of the answer, or nothing.
  void Ask(const ApiCall& call, std::function<void(const std::optional<std::vector<std::string>>& messages)> done);

  struct WatchEvents {
    std::function<void(const net::Status& status)> on_refused;  // instead of all others
    std::function<void()> on_begun;
    std::function<void()> on_flushed;
    std::function<void()> on_ended;
  };
  // Replaces the client's watch. The call is never repeated once the client has reached an endpoint.
  void Watch(const meta::WatchRequest& request, WatchEvents events);
  // The watch reports nothing more.
  void CloseWatch();

 private:
  class WatchCall;
  struct Pending {
    std::string name;
    Try make_try;
    std::function<void(bool is_ok)> done;
    Instant since;
    int tries = 0;
    bool has_headers = false;
  };

  void MakeTry(const std::shared_ptr<Pending>& call);
  void OnTryEnded(const std::shared_ptr<Pending>& call, NodeId node, const net::CallEnd& end);
  void OpenWatch(const meta::WatchRequest& request, WatchEvents events, std::size_t dials_left);
  void OnHeaders(NodeId node, std::string_view hint);
  // Moves to the next endpoint, unless a hint has moved the client already.
  void Leave(NodeId node);

  const Context context_;
  NodeId current_;
  std::set<NodeId> established_;  // the endpoints that have answered, and have not failed since
  std::shared_ptr<WatchCall> watch_;
  io::Lifetime lifetime_;
  ApiClients api_;
};

}  // namespace metasrv::sim
