#include "repeat.h"

#include <algorithm>
#include <memory>
#include <stdexcept>
#include <vector>

#include "operations.h"

namespace metasrv::loadgen {
namespace {

Task<std::uint64_t> RunOnce(OperationContext context, std::string kind) {
  if (kind == "copy") {
    co_await CommitTable(context, kFilesPerCopy, kCopiedFileTtl);
    co_return kFilesPerCopy;
  }
  if (kind == "list") {
    const std::string prefix = kOwnersPrefix;
    const std::vector<Record> owners = co_await context.kv.List(prefix);
    co_return owners.size();
  }
  const auto* operation = std::ranges::find(kOperations, kind, &Operation::name);
  if (operation == kOperations.end()) co_await Abort("unknown kind of work \"" + kind + "\"");
  co_await operation->run(context);
  co_return 1;
}

Task<> RunAll(Client& client, const State& state, std::string kind, std::uint64_t count, std::uint64_t& units) {
  co_await client.LogIn();
  Prng seeds = Prng(count).Fork(kind);
  for (std::uint64_t i = 0; i < count; ++i) {
    const OperationContext context{client.kv(), state, 0, seeds.Next()};
    units += co_await RunOnce(context, kind);
  }
}

}  // namespace

std::uint64_t Repeat(const std::string& address, ReadApi reads, const State& state, const std::string& kind,
                     std::uint64_t count) {
  Network network{io::SocketSecurity()};
  const std::shared_ptr<Client> client = MetaClients(network, address, reads)();
  std::uint64_t units = 0;
  TaskOutcome result;
  Spawn(RunAll(*client, state, kind, count, units), [&](const TaskOutcome& outcome) {
    result = outcome;
    network.loop.Stop();
  });
  network.loop.Run();
  if (!result) throw std::runtime_error(result.error());
  return units;
}

}  // namespace metasrv::loadgen
