#include "tests/server/test_server.h"
#include "sm/layout.h"

#include <grpcpp/grpcpp.h>
#include <httplib.h>

#include <future>
#include <map>
#include <utility>

#include "io/directory_store.h"
#include "io/real/posix/os_clock.h"
#include "io/real/posix/posix_file_system.h"
#include "io/real/posix/socket_dialer.h"
#include "io/real/posix/thread_executor.h"
#include "io/real/rocks/real_backend.h"
#include "tests/server/recording_log.h"
#include "tests/support/loopback_port.h"
#include "tests/support/temp_dir.h"

namespace metasrv::server {

class TestServer::TestPlatform final : public Platform {
 public:
  TestPlatform() {
    for (const Lane lane : {Lane::kStartup, Lane::kApply, Lane::kBackground, Lane::kLists, Lane::kShortReads,
                            Lane::kExports, Lane::kAdmin, Lane::kArchiveLog, Lane::kArchiveFull, Lane::kArchiveCheck}) {
      lanes_.try_emplace(lane, loop_, io::ThreadOptions());
    }
    thread_.Add([this] { loop_.Run(); });
  }

  void Stop() {
    loop_.Stop();
    thread_.WaitForJobs(0);
    lanes_.clear();
  }

  io::Clock& clock() override { return clock_; }
  io::EventLoop& loop() override { return loop_; }
  io::Executor& lane(Lane lane) override { return lanes_.at(lane); }
  Logger& log() override { return log_; }
  TraceSink& trace() override { return trace_; }
  std::uint64_t RandomSeed() override { return 1; }
  Result<Dialers> MakeDialers() override { return Dialers{{&dialer_}}; }
  Result<archive::Bucket> OpenBucket() override { return archive::Bucket{*bucket_, std::nullopt}; }

  std::expected<Stores, StartError> OpenStores(std::vector<Endpoint> /*join*/, StoreEvents events) override {
    const auto ignore = [](const std::string&) {};
    stores_ = stores::NodeStores::Open(
                  io::RealBackend(),
                  {.raft_dir = directory_.path(), .messages = {ignore, ignore}, .on_durable = events.on_durable}, loop_)
                  .value();
    return Stores{*stores_, stores_->log(), stores_->state(), [] {}, io::RealBackend()};
  }

  Result<BoundPort> Bind(PortName port) override {
    return BoundPort{test::ListenOnLoopback(sockets_, endpoints[port])};
  }

  using Platform::Observe;
  std::unique_ptr<PortObserver> Observe(PortName port, net::Methods& methods, const net::Intake& /*intake*/) override {
    for (const auto& [path, method] : methods.all()) calls[port].insert(path);
    return nullptr;
  }

  sm::Store& state() { return stores_->state(); }

  std::map<PortName, Endpoint> endpoints;
  std::map<PortName, std::set<std::string>> calls;
  std::promise<void> started;
  std::promise<void> ended;

 private:
  const test::TempDir directory_;
  const test::TempDir bucket_directory_;
  const std::unique_ptr<io::ObjectStore> bucket_ =
      io::OpenDirectoryStore(io::PosixFileSystem(), bucket_directory_.path(), io::ObjectAccess::kWrite, 1);
  io::OsClock clock_;
  io::EpollLoop loop_{clock_};
  io::Sockets sockets_{loop_, clock_};
  io::SocketDialer dialer_{sockets_, {}, {.look_up = [](const std::string& host, std::uint16_t /*port*/) {
                             return std::unexpected(io::LookupError{true, host + " is unknown"});
                           }}};
  RecordingLog log_;
  NullTrace trace_;
  std::unique_ptr<stores::NodeStores> stores_;
  std::map<Lane, io::ThreadExecutor> lanes_;
  io::ThreadWorker thread_{{.name = "meta-loop"}};
};

TestServer::TestServer(Kind kind, const std::function<void(ServerOptions&)>& adjust)
    : platform_(std::make_unique<TestPlatform>()) {
  ServerOptions options;
  options.node.raft.id = NodeId(1);
  options.node.raft_advertise = {"raft-host", 28004};
  options.node.grpc_advertise = "grpc-host:9191";
  options.node.single = kind == Kind::kSingle;
  // A bootstrap waits for the first election, which needs an fsync.
  options.node.leader_wait = kind == Kind::kSingle ? Duration::Seconds(60) : Duration::Millis(10);
  options.gate.setup.is_admin_port_private = true;
  if (adjust) adjust(options);
  const auto on_step = [this, last = kind == Kind::kSingle ? Step::kServe : Step::kRegister](Step step) {
    if (step == last) platform_->started.set_value();
    if (step == Step::kEnd) platform_->ended.set_value();
  };
  const auto on_failure = [](const node::Exit& exit) { CheckFailed(__FILE__, __LINE__, "the server runs", exit.text); };
  server_ =
      std::make_unique<Server>(options, *platform_, Server::Events{on_step, [](const std::string&) {}, on_failure});
  platform_->started.get_future().wait();
}

TestServer::~TestServer() {
  platform_->loop().Post([this] { server_->Stop(); });
  platform_->ended.get_future().wait();
  platform_->Stop();
}

void TestServer::WithNode(const std::function<void(node::Node&)>& task) {
  std::promise<void> ran;
  platform_->loop().Post([&] {
    task(*server_->node());
    ran.set_value();
  });
  ran.get_future().wait();
}

pb::ForwardError TestServer::Write(const pb::Command& command) {
  std::promise<pb::ForwardError> answered;
  WithNode([&](node::Node& node) {
    node.Write(command, [&](const node::Outcome& result) { answered.set_value(result.reply.error()); });
  });
  return answered.get_future().get();
}

node::NodeStatus TestServer::Status() {
  node::NodeStatus status;
  WithNode([&](node::Node& node) { status = node.status(); });
  return status;
}

void TestServer::CorruptState() {
  WithNode([this](node::Node& /*node*/) {
    meta::SeqV record;
    record.set_seq(1);
    sm::WriteBatch batch;
    batch.Put(sm::RecordRow("never written"), record.SerializeAsString());
    CHECK(platform_->state().Write(std::move(batch)));
  });
  while (!Status().quarantined) continue;
}

TestReply TestServer::Get(const std::string& target) {
  const Endpoint& admin = platform_->endpoints.at(PortName::kAdmin);
  const httplib::Result reply = httplib::Client(admin.host, admin.port).Get(target);
  return reply ? TestReply{reply->status, reply->body, reply->get_header_value("Content-Type")} : TestReply();
}

// Uses a fixed receive window. By default gRPC widens the window according to the measured round-trip time, so the
// machine's speed would decide how much data a client accepts without reading.
std::shared_ptr<grpc::Channel> TestServer::Connect(PortName port) {
  grpc::ChannelArguments arguments;
  arguments.SetInt(GRPC_ARG_HTTP2_BDP_PROBE, 0);
  return grpc::CreateCustomChannel(ToString(platform_->endpoints.at(port)), grpc::InsecureChannelCredentials(),
                                   arguments);
}

std::set<std::string> TestServer::Calls(PortName port) { return platform_->calls.at(port); }

}  // namespace metasrv::server
