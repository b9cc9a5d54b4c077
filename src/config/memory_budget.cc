#include "config/memory_budget.h"

#include <algorithm>
#include <utility>

#include "net/server_session.h"

namespace metasrv::config {
namespace {

constexpr std::uint64_t kKiB = 1024;
constexpr std::uint64_t kMiB = 1024 * kKiB;
// Memory that is not divided: the program with its stacks and fixed tables (96 MiB), applying a large entry (64 MiB),
// and a snapshot transfer (32 MiB).
constexpr std::uint64_t kReserved = 192 * kMiB;
// The default budget is at least this much, RAM permitting, even if that is more than a quarter of the RAM.
constexpr std::uint64_t kSmallestDefault = 512 * kMiB;
// The block cache holds indexes, filters and hot rows, and leaves the other rows to the page cache. Filling a larger
// one after each start and compaction would cost more than its hits save.
constexpr std::uint64_t kBlockCacheMax = 192 * kMiB;
// The memory of one open call, including nghttp2's state and a handler.
constexpr std::uint64_t kCallBytes = 2 * kKiB;
constexpr std::uint64_t kConnectionBytes = 32 * kKiB;

io::MemoryLimit BudgetOf(const Config& config, const io::SystemMemory& system) {
  if (config.memory_budget) return {*config.memory_budget, NameOf(config, "memory_budget")};
  const std::uint64_t share = std::max(system.ram_bytes / 4, std::min(system.ram_bytes, kSmallestDefault));
  if (system.limit && system.limit->bytes <= share) return *system.limit;
  return {share, "the default share of " + std::to_string(system.ram_bytes / kMiB) + " MiB of RAM"};
}

// Takes the archiver's share from the block cache. A log object is in memory four times: as entries, encoded,
// compressed and encrypted. A merged object also takes four copies, and an object that is read back takes one. A full
// backup holds one part of a multipart upload (8 MiB) and two copies of the data of one step, which is no larger than a
// log object; reading it back takes a third copy. The rest is for the compressors.
void PlanArchive(MemoryPlan& plan) {
  plan.archive_object = std::clamp((plan.budget - std::min(plan.budget, 96 * kMiB)) / 512, 64 * kKiB, 8 * kMiB);
  plan.archive = 9 * plan.archive_object + 3 * std::min(plan.archive_object, kMiB) + 10 * kMiB;
  plan.block_cache -= std::min(plan.archive, plan.block_cache / 8 * 7);
}

std::uint64_t Unreserved(std::uint64_t budget) { return budget - std::min(kReserved, budget / 8 * 3); }

// Returns the size of the largest request that can be served within `address_space`. On the leader, a forwarded put
// that replaces a value takes up to 18 times its size, in addition to the caches. The JSON parser takes less.
std::uint64_t RequestBytesIn(std::uint64_t address_space) {
  const std::uint64_t rest = Unreserved(address_space);
  return (rest - std::min(rest / 3, 100 * kMiB)) / 18;
}

// Returns the size of the largest single request. A request up to the message limit may exceed the budget, but must not
// exceed the system's memory limit, because a client that retries it would crash one leader after another. A request
// takes up to 14 times its size in resident memory, in addition to the program.
std::uint64_t LargestRequest(const Config& config, const std::optional<io::MemoryLimit>& limit) {
  const std::uint64_t usual = net::ServerOptions().message_bytes_max;
  const std::uint64_t message = std::max(config.grpc_api_max_message_size.value_or(usual),
                                         config.raft.raft_grpc_max_message_size.value_or(usual));
  if (!limit) return message;
  const std::uint64_t resident = (limit->bytes - std::min(limit->bytes, 64 * kMiB)) / 14;
  return std::min(message, limit->limits_address_space ? RequestBytesIn(limit->bytes) : resident);
}

}  // namespace

MemoryPlan DivideMemory(std::uint64_t budget) {
  const std::uint64_t rest = Unreserved(budget);
  const std::uint64_t port = std::min({rest / 8, 24 * kMiB + rest / 20, 512 * kMiB});
  MemoryPlan plan{.budget = budget};
  plan.row_table = std::min(rest / 32, 32 * kMiB);
  plan.log_cache = std::min(rest / 20, 64 * kMiB);
  plan.watches = std::min(rest / 16, 256 * kMiB);
  plan.pending_writes = std::min(rest / 32, 128 * kMiB);
  plan.peer_queue = std::min(rest / 32, 64 * kMiB);
  plan.top = std::min((rest - std::min(rest, 72 * kMiB)) / 32, 19 * kMiB);  // the smallest budgets have little to spare
  plan.intake = port;
  plan.decoded = 2 * plan.pending_writes;
  plan.answers = port;
  plan.calls = port / kCallBytes;
  plan.connections = rest / 8 / kConnectionBytes;
  plan.large_request = RequestBytesIn(budget);
  // Both gRPC ports may fill their `intake`, but only the client port can reach the limits on responses and calls.
  const std::uint64_t ports = 2 * plan.intake + plan.decoded + plan.answers + plan.calls * kCallBytes;
  const std::uint64_t node = 2 * plan.row_table + plan.log_cache + plan.watches + plan.pending_writes;
  plan.block_cache = rest - ports - node - 2 * plan.peer_queue - plan.top;
  return plan;
}

MemoryPlan PlanMemory(const Config& config, const io::SystemMemory& system) {
  io::MemoryLimit budget = BudgetOf(config, system);
  MemoryPlan plan = DivideMemory(budget.bytes);
  plan.source = std::move(budget.source);
  if (!config.memory_budget && !system.error.empty()) {
    plan.source += " (" + system.error + "; set `memory_budget` if a cgroup limits this process)";
  }
  plan.large_request = std::max(plan.large_request, LargestRequest(config, system.limit));
  if (config.backup.is_on()) PlanArchive(plan);
  plan.block_cache = std::min(plan.block_cache, kBlockCacheMax);
  const auto is_set = [&config](const char* key) { return config.sources.contains(key); };
  if (is_set("raft_config.snapshot_db_block_cache_size")) plan.block_cache = config.raft.snapshot_db_block_cache_size;
  if (is_set("raft_config.log_cache_capacity")) plan.log_cache = config.raft.log_cache_capacity;
  if (is_set("watch.memory_bytes")) plan.watches = config.watch.memory_bytes;
  return plan;
}

std::string ToString(const MemoryPlan& plan) {
  const auto mib = [](std::uint64_t bytes) { return std::to_string(bytes / kMiB) + " MiB"; };
  return "Memory budget: " + mib(plan.budget) + ", from " + plan.source + "; block cache " + mib(plan.block_cache) +
         ", log cache " + mib(plan.log_cache) + ", watches " + mib(plan.watches) + ", pending writes " +
         mib(plan.pending_writes) + ", unread answers " + mib(plan.answers) + ", " + std::to_string(plan.calls) +
         " calls, " + std::to_string(plan.connections) + " connections" +
         (plan.archive > 0 ? ", archive " + mib(plan.archive) : "");
}

server::RequestLimits RequestLimitsOf(const Config& config, const MemoryPlan& plan) {
  server::RequestLimits limits = config.limits;
  limits.request_bytes_max = plan.large_request;
  const std::uint64_t operations = limits.txn_operations_max;
  if (operations != 0 && operations <= server::RequestLimits().txn_operations_max) return limits;
  if (!config.sources.contains("grpc_limits.txn_conditions_max")) limits.txn_conditions_max = operations;
  if (!config.sources.contains("grpc_limits.txn_expressions_max")) limits.txn_expressions_max = operations;
  if (!config.sources.contains("grpc_limits.txn_branches_max")) limits.txn_branches_max = operations;
  return limits;
}

}  // namespace metasrv::config
