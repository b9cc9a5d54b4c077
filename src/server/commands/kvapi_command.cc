#include <grpcpp/grpcpp.h>

#include <chrono>
#include <nlohmann/json.hpp>
#include <variant>

#include "backup/encode.h"
#include "backup/request_json.h"
#include "client/session.h"
#include "server/commands/commands.h"
#include "server/tls_files.h"
#include "sm/layout.h"

namespace metasrv::server {
namespace {

using Json = nlohmann::ordered_json;
using Output = std::expected<std::string, std::string>;
using Items = std::expected<std::vector<meta::StreamItem>, std::string>;

constexpr Duration kTimeout = Duration::Seconds(30);

std::string Text(const grpc::Status& status) { return "status: " + status.error_message(); }

// A record as these commands have always printed it: it expires at a second, also when its time to live was given.
Json Printed(Json record) {
  const Json::json_pointer expire_at("/meta/expire_at");
  if (record.contains(expire_at)) record[expire_at] = sm::ExpireMillis(record[expire_at].get<std::uint64_t>()) / 1000;
  return record;
}

Json RecordOrNull(const meta::StreamItem& item) {
  return item.has_value() ? Printed(Json::parse(backup::ToJson(item.value()))) : Json(nullptr);
}

// What the environment says of TLS counts (client::Access), else the port's own files.
client::Access AccessOf(const Config& config) {
  client::Access access = LoginOfCommand(config);
  const TlsFiles files{config.grpc_tls_server_cert, config.grpc_tls_server_key, config.grpc_tls_client_ca};
  if (!access.tls_ca.empty() || !files.enabled()) return access;
  access.tls_ca = files.cert;
  if (access.tls_domain.empty()) access.tls_domain = config.grpc_api_advertise_host.value_or("");
  if (files.ca.empty()) return access;
  access.tls_cert = files.cert;
  access.tls_key = files.key;
  return access;
}

// A session with the server that the configuration names.
class Client {
 public:
  static std::expected<Client, std::string> Connect(const Config& config) {
    const client::Access access = AccessOf(config);
    const auto channel = client::OpenChannel(config.grpc_api_address, access);
    if (!channel) return std::unexpected(channel.error());
    Client client;
    client.stub_ = meta::MetaService::NewStub(*channel);
    auto session = client::Handshake(*client.stub_, access, kTimeout);
    if (!session) return std::unexpected(Text(session.error()));
    client.session_ = std::move(*session);
    return client;
  }

  // The reply's JSON, indented.
  Output Upsert(const pb::UpsertKv& upsert) const {
    grpc::ClientContext context;
    session_.Authorize(context);
    client::SetDeadline(context, kTimeout);
    meta::RaftRequest request;
    request.set_data(backup::KvApiRequestJson(upsert));
    meta::RaftReply reply;
    if (const grpc::Status status = stub_->KvApi(&context, request, &reply); !status.ok()) {
      return std::unexpected(Text(status));
    }
    Json change = Json::parse(reply.data());
    for (Json& record : change) record = Printed(std::move(record));
    return change.dump(2);
  }

  // A list may be long and takes the time that it needs.
  Items Read(const backup::ReadRequest& read) const {
    grpc::ClientContext context;
    session_.Authorize(context);
    if (!std::holds_alternative<backup::ListKv>(read)) client::SetDeadline(context, kTimeout);
    meta::RaftRequest request;
    request.set_data(backup::ReadRequestJson(read));
    const auto stream = stub_->KvReadV1(&context, request);
    std::vector<meta::StreamItem> items;
    for (meta::StreamItem item; stream->Read(&item);) items.push_back(item);
    if (const grpc::Status status = stream->Finish(); !status.ok()) return std::unexpected(Text(status));
    return items;
  }

 private:
  std::unique_ptr<meta::MetaService::Stub> stub_;
  client::Session session_;
};

pb::UpsertKv UpsertOf(const KvApiArguments& arguments) {
  pb::UpsertKv upsert;
  upsert.set_key(arguments.key.front());
  upsert.mutable_seq()->mutable_any();
  upsert.mutable_value()->set_update(arguments.value);
  if (arguments.expire_after) {
    // The server counts the time to live by its own clock. Only one that knows none yet heeds the moment.
    const auto now = std::chrono::system_clock::now().time_since_epoch();
    const auto seconds = std::chrono::duration_cast<std::chrono::seconds>(now).count();
    upsert.mutable_value_meta()->set_expire_at(static_cast<std::uint64_t>(seconds) + *arguments.expire_after);
    upsert.mutable_value_meta()->set_ttl_ms(*arguments.expire_after * 1000);
  }
  return upsert;
}

pb::UpsertKv DeletionOf(const KvApiArguments& arguments) {
  pb::UpsertKv upsert;
  upsert.set_key(arguments.key.front());
  upsert.mutable_seq()->mutable_any();
  upsert.mutable_value()->mutable_delete_();
  return upsert;
}

Output Get(const Client& client, const std::string& key) {
  const auto items = client.Read(backup::GetKv{key});
  if (!items) return std::unexpected(items.error());
  return (items->empty() ? Json(nullptr) : RecordOrNull(items->front())).dump(2);
}

Output MGet(const Client& client, const std::vector<std::string>& keys) {
  const auto items = client.Read(backup::MGetKv{keys});
  if (!items) return std::unexpected(items.error());
  Json list = Json::array();
  for (const auto& item : *items) list.push_back(RecordOrNull(item));
  return list.dump(2);
}

Output List(const Client& client, const std::string& prefix) {
  const auto items = client.Read(backup::ListKv{prefix});
  if (!items) return std::unexpected(items.error());
  Json list = Json::array();
  for (const auto& item : *items) list.push_back(Json::array({item.key(), RecordOrNull(item)}));
  return list.dump(2, ' ', false, Json::error_handler_t::replace);
}

}  // namespace

std::expected<std::string, std::string> RunKvApi(const Config& config, const std::string& operation) {
  const KvApiArguments& arguments = config.kvapi;
  const bool is_multi = operation == "mget" || operation == "list";
  if (!is_multi && operation != "upsert" && operation != "delete" && operation != "get") {
    return std::unexpected("Unknown kv api command: " + config.cmd);
  }
  if (!is_multi && arguments.key.size() != 1) return std::unexpected("The number of keys must be 1");
  auto client = Client::Connect(config);
  if (!client) return std::unexpected(client.error());
  if (operation == "upsert") return client->Upsert(UpsertOf(arguments));
  if (operation == "delete") return client->Upsert(DeletionOf(arguments));
  if (operation == "get") return Get(*client, arguments.key.front());
  if (operation == "mget") return MGet(*client, arguments.key);
  return List(*client, arguments.prefix);
}

}  // namespace metasrv::server
