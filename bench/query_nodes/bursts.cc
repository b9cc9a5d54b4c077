#include "bursts.h"

#include <stdexcept>
#include <utility>

#include "operations.h"

namespace metasrv::loadgen {
namespace {

constexpr Duration kPause = Duration::Seconds(1);
// This is the shortest lease that etcd grants with its default timeouts.
constexpr Duration kFileTtl = Duration::Seconds(2);

}  // namespace

Bursts::Bursts(const PhaseOptions& options)
    : options_(options),
      burst_(BurstNamed(options.phase)),
      make_client_(options.clients(network_, options.address)),
      random_(Prng(0).Fork("bursts")) {
  network_.loop.RunAt(network_.clock.Now() + options.warm_up, [this] { Begin(); });
  thread_ = std::thread([this] { network_.loop.Run(); });
}

Bursts::Burst Bursts::BurstNamed(const std::string& phase) {
  if (phase == "copy") return &Bursts::Copy;
  if (phase == "list") return &Bursts::List;
  if (phase == "flush") return &Bursts::Flush;
  if (phase == "backup") return &Bursts::Backup;
  throw std::invalid_argument("unknown phase \"" + phase + "\"; the phases are fill, quiet, copy, list, flush, backup");
}

BurstResults Bursts::Stop() {
  network_.loop.Post([this] {
    is_stopping_ = true;
    for (const auto& client : clients_) client->Close();
    network_.loop.Stop();
  });
  thread_.join();
  return results_;
}

// A flush burst has one task for each query node, because all of them flush at once. Other bursts have a single task.
void Bursts::Begin() {
  clients_.clear();
  began_ = network_.clock.Now();
  const std::uint64_t tasks = burst_ == &Bursts::Flush ? options_.nodes : 1;
  tasks_left_ = tasks;
  for (std::uint64_t i = 0; i < tasks; ++i) {
    Spawn((this->*burst_)(), [this](const TaskOutcome& outcome) { OnTaskEnded(outcome); });
  }
}

void Bursts::OnTaskEnded(const TaskOutcome& outcome) {
  if (is_stopping_) return;
  if (!outcome && results_.error.empty()) results_.error = outcome.error();
  if (--tasks_left_ > 0) return;
  has_ended_once_ = true;
  if (!results_.error.empty()) return;
  const Instant now = network_.clock.Now();
  results_.durations.push_back(now - began_);
  network_.loop.RunAt(now + kPause, [this] { Begin(); });
}

Task<Client*> Bursts::Connect() {
  Client* const client = clients_.emplace_back(make_client_()).get();
  co_await client->LogIn();
  co_return client;
}

Task<> Bursts::Copy() {
  Client* const client = co_await Connect();
  for (bool is_committed = false; !is_committed;) {
    const OperationContext context{client->kv(), options_.state, 0, random_.Next()};
    is_committed = co_await CommitTable(context, kFilesPerCopy, kFileTtl);
  }
}

Task<> Bursts::List() {
  Client* const client = co_await Connect();
  const OperationContext context{client->kv(), options_.state, 0, 0};
  co_await ListTables(context);
}

Task<> Bursts::Flush() {
  Client* const client = co_await Connect();
  const std::string prefix = kOwnersPrefix;
  const std::uint64_t owners = co_await client->Flush(prefix);
  if (owners < options_.state.tables()) co_await Abort("a flush had only " + std::to_string(owners) + " owners");
}

Task<> Bursts::Backup() {
  Client* const client = co_await Connect();
  co_await client->Backup();
}

}  // namespace metasrv::loadgen
