#pragma once

#include <cstddef>
#include <cstdint>
#include <expected>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "backup/archive/bucket.h"
#include "common/commit_delay.h"
#include "common/tally.h"
#include "common/trace.h"
#include "io/aside.h"
#include "io/clock.h"
#include "io/event_loop.h"
#include "io/stream.h"
#include "io/transport.h"
#include "net/intake.h"
#include "net/methods.h"
#include "net/server_session.h"
#include "rpc/peer_transport.h"
#include "server/access/certificate.h"
#include "server/api/observer.h"
#include "server/health/phase.h"
#include "server/logging/logger.h"
#include "server/metrics/process_usage.h"
#include "stores/node_stores.h"

namespace metasrv::server {

// The kinds of background work. Each has its own queue, so that none waits for another.
enum class Lane : std::uint8_t {
  kStartup,
  kApply,
  kBackground,  // state transfers, the scrubber, the feeds of watches
  kLists,       // long answers, and the decoding of large requests
  kExports,
  kAdmin,
  kArchiveLog,
  kArchiveFull,
  kArchiveCheck,
  kShortReads,  // gets, and the beginning of each list
};

enum class PortName : std::uint8_t { kRaft, kRaftTls, kAdmin, kMetrics, kClient };

struct BoundPort {
  std::unique_ptr<io::Listener> listener = nullptr;  // null: the port is not configured
  std::size_t connections_max = SIZE_MAX;            // as in rpc::PortOptions
};

// How a node reaches its peers. The dialers resolve the names.
struct Dialers {
  std::vector<io::Dialer*> raft_port = {};  // tried in turn: with TLS, in plain text
  io::Dialer* tls_port = nullptr;           // for the TLS addresses that peers publish; null: there is no CA for them
};

struct StoreEvents {
  std::function<void(Phase phase)> on_phase;  // on the thread that opens the stores
  std::function<void()> on_durable;           // as in io::StateOptions
};

struct Stores {
  stores::NodeStores& directory;
  // The stores of `directory`, which the simulator wraps.
  io::LogStore& log;
  sm::Store& state;
  // The stores run no task on the loop before this call, because the recovery reads them on another thread.
  std::function<void()> attach;
  // For other stores in the same file system, which a blocking job fills.
  stores::Backend offline;
  // This start has converted upstream's files.
  bool is_converted = false;
};

// Why a step of the start has failed.
struct StartError {
  // NOLINTNEXTLINE(google-explicit-constructor): most errors of a platform are only texts
  StartError(std::string cause, Remedy advice = {}, io::ErrorKind of_kind = io::ErrorKind::kIo)
      : text(std::move(cause)), remedy(std::move(advice)), kind(of_kind) {}

  std::string text;
  Remedy remedy;
  io::ErrorKind kind;
};

// Samples the stacks of the process until Finish or its destruction.
class CpuProfile {
 public:
  virtual ~CpuProfile() = default;
  // The profile in pprof's format. Blocks.
  [[nodiscard]] virtual std::string Finish() = 0;
};

// Lets the simulator check one gRPC port. It is destroyed after the node, and before the port's intake.
class PortObserver {
 public:
  virtual ~PortObserver() = default;
  [[nodiscard]] virtual std::unique_ptr<net::Session> Wrap(std::unique_ptr<net::ServerSession> session) = 0;
};

// All that differs between a Server in production, in the simulator and in a test. It serves one Server, and owns what
// it returns by reference or plain pointer. Errors are texts for the operator.
class Platform {
 public:
  template <class Value>
  using Result = std::expected<Value, std::string>;

  virtual ~Platform() = default;

  // --- Thread-safe
  [[nodiscard]] virtual io::Clock& clock() = 0;
  [[nodiscard]] virtual io::EventLoop& loop() = 0;
  [[nodiscard]] virtual io::Executor& lane(Lane lane) = 0;
  [[nodiscard]] virtual Logger& log() = 0;
  [[nodiscard]] virtual TraceSink& trace() = 0;
  [[nodiscard]] virtual std::uint64_t RandomSeed() = 0;

  // --- Blocking: called in Lane::kStartup
  // `join`: as in stores::NodeStoresOptions.
  [[nodiscard]] virtual std::expected<Stores, StartError> OpenStores(std::vector<Endpoint> join,
                                                                     StoreEvents events) = 0;
  [[nodiscard]] virtual Result<Dialers> MakeDialers() = 0;
  // Requires: the archive is on. Makes no request, so that an unavailable bucket never stops a start.
  [[nodiscard]] virtual Result<archive::Bucket> OpenBucket() = 0;
  [[nodiscard]] virtual Result<BoundPort> Bind(PortName port) = 0;

  // --- For operators
  // Why certificate files that have changed are not in use.
  [[nodiscard]] virtual std::vector<std::string> CertificateProblems() { return {}; }
  // The files in use, each once.
  [[nodiscard]] virtual std::vector<access::CertificateEnd> Certificates() { return {}; }
  // How long the turns of the loop took.
  [[nodiscard]] virtual DurationTotals MeasureLoop() { return {}; }
  // As node::Environment::file_work.
  [[nodiscard]] virtual std::optional<CommitDelay> RecentFileWork(Duration /*span*/) { return std::nullopt; }
  // Blocking: called in Lane::kAdmin.
  [[nodiscard]] virtual ProcessUsage MeasureProcess() { return {}; }
  // Blocking: called in Lane::kAdmin.
  [[nodiscard]] virtual Result<std::unique_ptr<CpuProfile>> BeginProfile(Duration /*duration*/, int /*frequency*/) {
    return std::unexpected("this platform has no profiler");
  }
  // The number of members that the operator has declared. Blocking: called in Lane::kAdmin.
  [[nodiscard]] virtual Result<std::uint64_t> ReadClusterSize() { return std::unexpected("no size is declared"); }

  // --- For the simulator's checkers. Production keeps the defaults.
  [[nodiscard]] virtual io::Transport& Observe(rpc::PeerTransport& transport) { return transport; }
  [[nodiscard]] virtual CallObserver& Observe(CallObserver& recorder) { return recorder; }
  [[nodiscard]] virtual std::unique_ptr<PortObserver> Observe(PortName /*port*/, net::Methods& /*methods*/,
                                                              const net::Intake& /*intake*/) {
    return nullptr;
  }
};

}  // namespace metasrv::server
