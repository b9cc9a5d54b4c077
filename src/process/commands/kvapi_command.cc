#include <absl/strings/str_replace.h>

#include <chrono>
#include <nlohmann/json.hpp>

#include "backup/format/encode.h"
#include "client/meta_client.h"
#include "common/result.h"
#include "config/tls_files.h"
#include "json/request_json.h"
#include "process/commands/commands.h"
#include "sm/layout.h"

namespace metasrv {
namespace {

using Json = nlohmann::ordered_json;

constexpr Duration kTimeout = Duration::Seconds(30);

std::string StatusLine(const client::Failure& failure) { return "status: " + failure.status.text; }

// A record as these commands have always printed it: it expires at a second, also when its time to live was given.
Json Printed(Json record) {
  const Json::json_pointer expire_at("/meta/expire_at");
  if (record.contains(expire_at)) record[expire_at] = sm::ExpireMillis(record[expire_at].get<std::uint64_t>()) / 1000;
  return record;
}

Json RecordOrNull(const std::optional<meta::SeqV>& record) {
  return record ? Printed(Json::parse(backup::ToJson(*record))) : Json(nullptr);
}

// What the environment says of TLS counts (client::Access), else the port's own files.
client::Access AccessOf(const config::Config& config) {
  client::Access access = LoginOfCommand(config);
  const config::TlsFiles files{config.grpc_tls_server_cert, config.grpc_tls_server_key, config.grpc_tls_client_ca};
  if (!access.tls_ca.empty() || !files.enabled()) return access;
  access.tls_ca = files.cert;
  if (access.tls_domain.empty()) access.tls_domain = config.grpc_api_advertise_host.value_or("");
  if (files.ca.empty()) return access;
  access.tls_cert = files.cert;
  access.tls_key = files.key;
  return access;
}

pb::UpsertKv UpsertOf(const config::KvApiArguments& arguments) {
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

pb::UpsertKv DeletionOf(const config::KvApiArguments& arguments) {
  pb::UpsertKv upsert;
  upsert.set_key(arguments.key.front());
  upsert.mutable_seq()->mutable_any();
  upsert.mutable_value()->mutable_delete_();
  return upsert;
}

client::Done PrintChange(client::MetaClient& client, const pb::UpsertKv& upsert, std::ostream& out) {
  meta::RaftRequest request;
  request.set_data(json::KvApiRequestJson(upsert));
  ASSIGN_OR_RETURN(const auto reply,
                   client.Ask<meta::RaftReply>({"/meta.MetaService/KvApi", request.SerializeAsString()}));
  Json change = Json::parse(reply.data(), nullptr, /*allow_exceptions=*/false);
  if (!change.is_object()) return std::unexpected("unexpected answer to a write: " + reply.ShortDebugString());
  for (Json& record : change) record = Printed(std::move(record));
  out << change.dump(2) << '\n';
  return {};
}

client::Done PrintRecord(client::MetaClient& client, const std::string& key, std::ostream& out) {
  ASSIGN_OR_RETURN(const auto record, client.Get(key));
  out << RecordOrNull(record).dump(2) << '\n';
  return {};
}

// One JSON array, element by element: a list may be larger than the memory. After an error the array is not closed.
client::Done PrintRecords(client::MetaClient& client, const json::ReadRequest& read, std::ostream& out) {
  bool is_empty = true;
  auto done = client.Read(read, [&](const meta::StreamItem& item) -> client::Done {
    Json element = RecordOrNull(client::RecordOf(item));
    if (std::holds_alternative<json::ListKv>(read)) element = Json::array({item.key(), std::move(element)});
    out << (std::exchange(is_empty, false) ? "[\n  " : ",\n  ")
        << absl::StrReplaceAll(element.dump(2, ' ', false, Json::error_handler_t::replace), {{"\n", "\n  "}});
    if (!out) return std::unexpected("can not write to standard output");
    return {};
  });
  if (done) out << (is_empty ? "[]\n" : "\n]\n");
  return done;
}

}  // namespace

std::expected<void, std::string> RunKvApi(const config::Config& config, const std::string& operation,
                                          std::ostream& out) {
  const config::KvApiArguments& arguments = config.kvapi;
  const bool is_multi = operation == "mget" || operation == "list";
  if (!is_multi && operation != "upsert" && operation != "delete" && operation != "get") {
    return std::unexpected("Unknown kv api command: " + config.cmd);
  }
  if (!is_multi && arguments.key.size() != 1) return std::unexpected("The number of keys must be 1");
  client::MetaClient client(config.grpc_api_address,
                            {.access = AccessOf(config), .timeout = kTimeout, .describe = &StatusLine});
  if (operation == "upsert") return PrintChange(client, UpsertOf(arguments), out);
  if (operation == "delete") return PrintChange(client, DeletionOf(arguments), out);
  if (operation == "get") return PrintRecord(client, arguments.key.front(), out);
  if (operation == "mget") return PrintRecords(client, json::MGetKv{arguments.key}, out);
  return PrintRecords(client, json::ListKv{arguments.prefix}, out);
}

}  // namespace metasrv
