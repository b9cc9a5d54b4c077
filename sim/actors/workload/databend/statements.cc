#include <algorithm>
#include <set>
#include <utility>

#include "sim/actors/workload/databend/query_nodes.h"
#include "sim/checkers/truth/histories.h"

namespace metasrv::sim {
namespace {

// On average, the client restarts at a random endpoint once in this many statements. Otherwise leader hints would soon
// lead every client to the leader.
constexpr std::uint64_t kStatementsPerRestart = 8;

// Databend writes only with `Transaction` and `KvTransaction`, and uses no operation that needs a feature.
RunOptions WithDatabendWrites(RunOptions options) {
  options.weight_put = options.weight_delete = options.weight_cas = options.weight_ttl = 0;
  options.weight_delete_prefix = options.weight_cascade = options.weight_export = options.mass_keys = 0;
  ++options.weight_txn;
  ++options.weight_kv_txn;
  return options;
}

class Statements final : public QueryNode {
 public:
  Statements(const DatabendClient::Context& context, std::uint64_t number, Workload& workload)
      : QueryNode(context, number), workload_(workload), options_(WithDatabendWrites(context.options)) {}

  void Start() override {
    const std::uint64_t think_ms = NextDraws().Between(0, options_.think_max_ms);
    After(Millis(think_ms), [this] { Run(); });
  }

  // The entries of each resent write are counted at every report, because an earlier try may enter the log after the
  // client has finished.
  void Report(OrdinaryCheck& check) const override {
    const Oracle& oracle = workload_.oracle();
    for (const auto& write : resent_) {
      const auto entries = std::ranges::count_if(write->tries, [&](Oracle::Token one) { return oracle.HasEntry(one); });
      check.OnResent("operation " + std::to_string(write->tries.front()), static_cast<std::size_t>(entries));
    }
  }

  void CheckWrites(Verdict& verdict) const override {
    const Oracle& oracle = workload_.oracle();
    for (const auto& write : resent_) {
      const auto counts = [&](Oracle::Token one) { return oracle.HasEntry(one) && !write->timed_out.contains(one); };
      if (std::ranges::count_if(write->tries, counts) <= 1) continue;
      verdict.Broken(kResentOnlyAfterTimeout, "operation " + std::to_string(write->tries.front()) + " counts twice");
    }
  }

 private:
  struct Write {
    Prng prng;
    pb::Command command = {};
    std::vector<Oracle::Token> tries = {};
    std::set<Oracle::Token> timed_out = {};
  };

  void Run() {
    Prng prng = NextDraws();
    if (prng.Below(kStatementsPerRestart) == 0) client_.Restart(prng.Next());
    const auto next = [this](bool /*is_ok*/) { Start(); };
    if (maker_.DrawRequest(prng) == CommandMaker::Request::kWrite) {
      const auto write = std::make_shared<Write>(prng);
      return client_.Call(
          "a write of " + name(), [this, write](const ApiRoute& route, auto done) { Send(route, write, done); }, next);
    }
    const auto read = [this, plan = maker_.MakeRead(prng)](const ApiRoute& route, auto done) {
      workload_.SendRead(route, plan, workload_.Begin(false), [done](const auto& end, bool /*served*/) { done(end); });
    };
    client_.Call("a read of " + name(), read, next);
  }

  // The tries differ only by their tokens, which no node interprets.
  void Send(const ApiRoute& route, const std::shared_ptr<Write>& write, std::function<void(const net::CallEnd&)> done) {
    const Oracle::Token token = workload_.Begin(true);
    if (write->tries.empty()) {
      write->command =
          maker_.MakeWrite(write->prng, token, context_.cluster.machine(route.node).clock().WallNow().value());
    } else {
      CommandMaker::Retoken(write->command, write->tries.back(), token);
    }
    write->tries.push_back(token);
    if (write->tries.size() == 2) resent_.push_back(write);
    workload_.SendWrite(route, write->command, token,
                        [write, token, done = std::move(done)](const net::CallEnd& end, bool /*served*/) {
                          if (end.status.code == net::Code::kCancelled) write->timed_out.insert(token);
                          done(end);
                        });
  }

  Workload& workload_;
  const RunOptions options_;
  const CommandMaker maker_{options_};
  std::vector<std::shared_ptr<const Write>> resent_;
};

}  // namespace

std::unique_ptr<QueryNode> MakeStatements(const DatabendClient::Context& context, std::uint64_t number,
                                          Workload& workload) {
  return std::make_unique<Statements>(context, number, workload);
}

}  // namespace metasrv::sim
