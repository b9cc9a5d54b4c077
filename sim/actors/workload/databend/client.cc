#include "sim/actors/workload/databend/client.h"

#include <algorithm>
#include <utility>

#include "sim/cluster/cluster.h"

namespace metasrv::sim {
namespace {

constexpr int kDatabendTries = 4;
// The request timeout that Databend's package configures.
constexpr Duration kDatabendTimeout = Duration::Seconds(10);

// Databend's client retries after its own timeout, if no node has accepted the request, and on three status codes from
// a node. It does not retry after a connection reset.
bool IsRetried(const net::CallEnd& end) {
  using enum net::Code;
  const net::Code code = end.status.code;
  if (code == kCancelled || !end.may_have_run) return true;
  return end.is_from_server && (code == kUnavailable || code == kInternal || code == kUnauthenticated);
}

}  // namespace

// Passes the events of one watch to its callbacks, until the watch is closed.
class DatabendClient::WatchCall final : public net::AnswerHandler {
 public:
  WatchCall(WatchEvents events, std::function<void(const net::CallEnd&)> on_failed)
      : events_(std::move(events)), on_failed_(std::move(on_failed)) {}

  void SetCall(const std::shared_ptr<net::ClientCall>& call) {
    call_ = call;
    if (is_closed_) call->Cancel();
  }
  void Close() {
    is_closed_ = true;
    Cancel();
  }
  // The client's timeout applies only until the response headers arrive.
  void OnTimeout() {
    if (!has_begun_) Cancel();
  }

  void OnHead() override {
    has_begun_ = true;
    if (!is_closed_) events_.on_begun();
  }
  // An empty response ends the initial flush (grpc-api.md §7.3).
  void OnMessage(std::string_view message) override {
    if (!is_closed_ && message.empty()) events_.on_flushed();
  }
  void OnEnd(const net::CallEnd& end) override {
    if (is_closed_) return;
    is_closed_ = true;
    if (has_begun_) {
      events_.on_ended();
    } else {
      on_failed_(end);
    }
  }

 private:
  void Cancel() {
    if (const auto call = call_.lock()) call->Cancel();
  }

  const WatchEvents events_;
  const std::function<void(const net::CallEnd&)> on_failed_;
  std::weak_ptr<net::ClientCall> call_;
  bool has_begun_ = false;
  bool is_closed_ = false;
};

DatabendClient::DatabendClient(const Context& context)
    : context_(context),
      current_(context.cluster.nodes().front()),
      api_(context.world, context.cluster.streams(), context.options) {}

DatabendClient::~DatabendClient() { Stop(); }

void DatabendClient::Restart(std::uint64_t draw) {
  const NodeSet& endpoints = context_.cluster.nodes();
  current_ = endpoints[draw % endpoints.size()];
  established_.clear();
}

void DatabendClient::Stop() {
  lifetime_.End();
  CloseWatch();
}

void DatabendClient::Call(const std::string& name, Try make_try, std::function<void(bool)> done) {
  MakeTry(std::make_shared<Pending>(name, std::move(make_try), std::move(done), context_.world.now()));
}

void DatabendClient::Ask(const ApiCall& call,
                         std::function<void(const std::optional<std::vector<std::string>>&)> done) {
  const auto answer = std::make_shared<std::vector<std::string>>();
  const auto make_try = [this, call, answer](const ApiRoute& route, auto on_end) {
    ApiCall next = call;
    next.operation = context_.cluster.NewOperation();
    route.prepare(next);
    route.clients.Ask(route.node, std::move(next), [answer, on_end](const auto& end, const auto& messages) {
      *answer = messages;
      on_end(end);
    });
  };
  Call(call.method, make_try,
       [answer, done = std::move(done)](bool is_ok) { done(is_ok ? std::optional(*answer) : std::nullopt); });
}

void DatabendClient::MakeTry(const std::shared_ptr<Pending>& call) {
  ++call->tries;
  if (call->tries > 1) context_.probes.Hit(Probe::k_databend_retried);
  const NodeId node = current_;
  const auto prepare = [this, call, node](ApiCall& made) {
    made.cancel_after = kDatabendTimeout;
    made.on_headers = [this, call, node](std::string_view hint, bool is_trailers_only) {
      call->has_headers = !is_trailers_only;
      OnHeaders(node, hint);
    };
  };
  call->make_try({api_, node, prepare},
                 lifetime_.Guard([this, call, node](const net::CallEnd& end) { OnTryEnded(call, node, end); }));
}

// An error after the response headers is not retried, because Databend passes it to the reader of the stream.
void DatabendClient::OnTryEnded(const std::shared_ptr<Pending>& call, NodeId node, const net::CallEnd& end) {
  const bool is_retried = !end.status.ok() && !call->has_headers && IsRetried(end);
  if (is_retried) FailOverFrom(node);
  if (is_retried && call->tries < kDatabendTries) return MakeTry(call);
  context_.probes.Hit(end.status.ok() ? Probe::k_databend_served : Probe::k_databend_failed);
  if (context_.check != nullptr) {
    context_.check->OnWaited(call->name, call->since, context_.world.now());
    if (!end.status.ok()) context_.check->OnCallFailed(call->name + " at " + Name(node), end.status);
  }
  call->done(end.status.ok());
}

void DatabendClient::Watch(const meta::WatchRequest& request, WatchEvents events) {
  CloseWatch();
  events.on_begun = [this, since = context_.world.now(), on_begun = std::move(events.on_begun)] {
    if (context_.check != nullptr) context_.check->OnWaited("Watch", since, context_.world.now());
    on_begun();
  };
  OpenWatch(request, std::move(events), context_.cluster.nodes().size());
}

// The client tries all endpoints in turn to establish a connection. But if an endpoint is already established, a
// refused dial fails the call.
void DatabendClient::OpenWatch(const meta::WatchRequest& request, WatchEvents events, std::size_t dials_left) {
  const NodeId node = current_;
  const bool may_move_on = !established_.contains(node) && dials_left > 1;
  watch_ = std::make_shared<WatchCall>(events, [=, this](const net::CallEnd& end) {
    if (!end.is_from_server) FailOverFrom(node);
    if (may_move_on && !end.may_have_run) return OpenWatch(request, events, dials_left - 1);
    events.on_refused({end.status.code, Name(node) + ": " + end.status.text});
  });
  context_.world.After(kDatabendTimeout, [open = std::weak_ptr(watch_)] {
    if (const auto watch = open.lock()) watch->OnTimeout();
  });
  api_.Open(node,
            {.operation = context_.cluster.NewOperation(),
             .method = "Watch",
             .messages = {request.SerializeAsString()},
             .on_headers = [this, node](std::string_view hint, bool /*is_trailers_only*/) { OnHeaders(node, hint); }},
            watch_, [watch = watch_](const std::shared_ptr<net::ClientCall>& call) { watch->SetCall(call); });
}

void DatabendClient::CloseWatch() {
  if (const auto watch = std::exchange(watch_, nullptr)) watch->Close();
}

void DatabendClient::OnHeaders(NodeId node, std::string_view hint) {
  established_.insert(node);
  const NodeSet& endpoints = context_.cluster.nodes();
  const auto named = std::ranges::find_if(endpoints, [hint](NodeId id) { return ToString(ApiEndpointOf(id)) == hint; });
  if (named == endpoints.end() || *named == current_) return;
  context_.probes.Hit(Probe::k_databend_followed_hint);
  current_ = *named;
}

void DatabendClient::FailOverFrom(NodeId node) {
  established_.erase(node);
  if (current_ != node) return;
  const NodeSet& endpoints = context_.cluster.nodes();
  const auto next = std::ranges::upper_bound(endpoints, node);
  current_ = next == endpoints.end() ? endpoints.front() : *next;
}

}  // namespace metasrv::sim
