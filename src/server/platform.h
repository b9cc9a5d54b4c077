#pragma once

#include <cstddef>
#include <cstdint>
#include <expected>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "archive/bucket.h"
#include "common/commit_delay.h"
#include "common/tally.h"
#include "common/trace.h"
#include "io/clock.h"
#include "io/cpu_profile.h"
#include "io/event_loop.h"
#include "io/executor.h"
#include "io/process_usage.h"
#include "io/stream.h"
#include "io/transport.h"
#include "net/intake.h"
#include "net/methods.h"
#include "net/server_session.h"
#include "rpc/peer_transport.h"
#include "rpc/port.h"
#include "server/access/certificate.h"
#include "server/api/observer.h"
#include "server/health/phase.h"
#include "server/logger.h"
#include "stores/open/node_stores.h"

namespace metasrv::server {

// The kinds of background work. Each lane has its own executor, so that one kind of work never waits for another.
enum class Lane : std::uint8_t {
  kStartup,
  kApply,
  kBackground,  // snapshot transfers, the scrubber and watch feeds
  kLists,       // long responses, and the decoding of large requests
  kExports,
  kAdmin,
  kArchiveLog,
  kArchiveFull,
  kArchiveCheck,
  kShortReads,  // gets, and the first batch of each list
};

enum class PortName : std::uint8_t { kRaft, kRaftTls, kAdmin, kMetrics, kClient };

struct BoundPort {
  std::unique_ptr<io::Listener> listener = nullptr;  // null: the port is not configured
  rpc::PortOptions limits = {};
};

// The dialers with which a node connects to its peers. They also resolve host names.
struct Dialers {
  std::vector<io::Dialer*> raft_port = {};  // dialers for the raft port, tried in order: TLS, then plaintext
  // The dialer for the TLS addresses that peers publish. Null if no CA is configured to verify them.
  io::Dialer* tls_port = nullptr;
};

// Callbacks through which the stores report to the server.
struct StoreEvents {
  std::function<void(Phase phase)> on_phase;  // reports progress; called on the thread that opens the stores
  std::function<void()> on_durable;           // called on the loop when more of the state has become durable
};

// The open data directory of a node, as Platform::OpenStores returns it.
struct Stores {
  stores::NodeStores& directory;
  // The log store and the state store of `directory`. The simulator returns wrappers around them.
  io::LogStore& log;
  sm::Store& state;
  // Attaches the stores to the event loop. They run no task on the loop before this call, because recovery reads them
  // on another thread.
  std::function<void()> attach;
  // Opens further stores in the same file system, for a blocking job such as a restore to fill.
  stores::Backend offline;
  // Whether this start has converted upstream's data files.
  bool is_converted = false;
};

// Why a step of the start has failed.
struct StartError {
  // NOLINTNEXTLINE(google-explicit-constructor): most errors of a platform are plain strings
  StartError(std::string cause, Remedy advice = {}, io::ErrorKind of_kind = io::ErrorKind::kIo)
      : text(std::move(cause)), remedy(std::move(advice)), kind(of_kind) {}

  std::string text;
  Remedy remedy;
  io::ErrorKind kind;
};

// Lets the simulator check the sessions of one gRPC port. It is destroyed after the node, and before the port's
// net::Intake.
class PortObserver {
 public:
  virtual ~PortObserver() = default;
  [[nodiscard]] virtual std::unique_ptr<net::Session> Wrap(std::unique_ptr<net::ServerSession> session) = 0;
};

// Everything that differs between a Server in production, in the simulator and in a test: time, threads, storage and
// network. A Platform serves one Server, and owns what it returns by reference or raw pointer. Errors are messages for
// the operator.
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
  // Opens the data directory. `join` has the peers from which a corrupt directory is refilled if it does not name its
  // voters.
  [[nodiscard]] virtual std::expected<Stores, StartError> OpenStores(std::vector<Endpoint> join,
                                                                     StoreEvents events) = 0;
  [[nodiscard]] virtual Result<Dialers> MakeDialers() = 0;
  // Sends no request, so that an unavailable bucket never prevents a start. Requires: the archive is on.
  [[nodiscard]] virtual Result<archive::Bucket> OpenBucket() = 0;
  [[nodiscard]] virtual Result<BoundPort> Bind(PortName port) = 0;

  // --- For operators
  // Returns an error message for each changed certificate or credential that could not be put into use.
  [[nodiscard]] virtual std::vector<std::string> ReloadProblems() { return {}; }
  // Returns the last lines of the log, without the texts of clients.
  [[nodiscard]] virtual std::vector<std::string> RecentLog() { return {}; }
  // Returns the expiry of each certificate file in use, without duplicates.
  [[nodiscard]] virtual std::vector<access::CertificateExpiry> Certificates() { return {}; }
  // Returns a histogram of the durations of the event loop's iterations.
  [[nodiscard]] virtual DurationTotals MeasureLoop() { return {}; }
  // Returns the kind of background file work that ran within the last `span`, if any. It may explain a slow commit.
  [[nodiscard]] virtual std::optional<CommitDelay> RecentFileWork(Duration /*span*/) { return std::nullopt; }
  // Returns the CPU, memory and file usage of the process. Blocks, so it is called in Lane::kAdmin.
  [[nodiscard]] virtual io::ProcessUsage MeasureProcess() { return {}; }
  // Starts a CPU profile. Blocks, so it is called in Lane::kAdmin.
  [[nodiscard]] virtual Result<std::unique_ptr<io::CpuProfile>> BeginProfile(Duration /*duration*/, int /*frequency*/) {
    return std::unexpected("this platform has no profiler");
  }
  // Returns the number of members that the operator has declared. Blocks, so it is called in Lane::kAdmin.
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
