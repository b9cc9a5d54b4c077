#include <memory>
#include <optional>
#include <utility>

#include "client/meta_client.h"
#include "common/escape.h"
#include "common/parse.h"
#include "common/result.h"
#include "common/undo_protocol.h"
#include "ctl/online/cluster/probe.h"
#include "ctl/online/commands.h"

namespace metasrv::ctl {
namespace {

constexpr Duration kUndoCallTimeout = Duration::Seconds(30);

// The archive gets the blank entry of a new leader only with the next command, so the tool waits for no later entry.
std::optional<LogIndex> AskForLastCommand(client::MetaClient& node) {
  std::optional<std::uint64_t> index;
  client::Call call = client::OwnStatusCall();
  call.headers[kLastCommandHeader] = "1";
  call.on_headers = [&index](const client::Headers& headers) {
    if (const auto header = headers.find(kLastCommandHeader); header != headers.end())
      index = ParseNumber(header->second);
  };
  return node.Ask<meta::ClusterStatus>(std::move(call)) && index ? std::optional(LogIndex(*index)) : std::nullopt;
}

class ConnectedCluster final : public LiveCluster {
 public:
  explicit ConnectedCluster(std::unique_ptr<client::MetaClient> client) : client_(std::move(client)) {}

  std::expected<meta::ClusterStatus, std::string> Status() override { return client_->Status(); }
  std::optional<LogIndex> FindLastCommand() override { return AskForLastCommand(*client_); }
  CommandResult Read(std::vector<std::string> keys, const OnItem& on_item) override {
    return client_->Read(json::MGetKv{std::move(keys)}, on_item);
  }
  CommandResult List(const std::string& prefix, const OnItem& on_item) override {
    return client_->List(prefix, on_item);
  }
  std::expected<meta::TxnReply, std::string> Transact(const meta::TxnRequest& request,
                                                      const std::string& query_id) override {
    return client_->Transact(request, query_id);
  }

 private:
  const std::unique_ptr<client::MetaClient> client_;
};

}  // namespace

void AskForCluster(TimelineSource& source, const Terminal& terminal) {
  if (source.cluster_address.empty()) return;
  const auto node = ChooseNode({GrpcAddresses(source.cluster_address)}, {}, terminal);
  if (!node) {
    terminal.err << "WARN: the cluster cannot say which history is its own: " << Printable(node.error()) << std::endl;
  } else if (const auto id = ParseNumber(node->cluster_id)) {
    source.from.cluster = ClusterId(*id);
    client::MetaClient client(node->address.grpc, {.timeout = kUndoCallTimeout});
    source.from.last_entry = AskForLastCommand(client).value_or(LogIndex(node->last_log_index));
  }
}

CommandResult Execute(const UndoCommand& command, const Backends& backends, const Terminal& terminal) {
  ASSIGN_OR_RETURN(auto client, client::MetaClient::Connect(command.grpc_address, kUndoCallTimeout));
  ConnectedCluster cluster(std::move(client));
  return Undo(command, cluster, backends, terminal);
}

}  // namespace metasrv::ctl
