#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "client/session.h"
#include "json/request_json.h"
#include "meta.pb.h"

namespace metasrv::client {

// These functions build calls that can also be started asynchronously. Each trailing comment gives the reply type.
[[nodiscard]] Call TransactionCall(const meta::TxnRequest& request);  // TxnReply
[[nodiscard]] Call ReadCall(const json::ReadRequest& request);        // a StreamItem for each key
[[nodiscard]] Call WatchCall(const meta::WatchRequest& request);      // a WatchResponse for each event
[[nodiscard]] Call OwnStatusCall();                                   // ClusterStatus, without the diagnosis
[[nodiscard]] Call MemberListCall();                                  // MemberListReply

// UpsertRequest builds an unconditional write as the tools send it (export-format.md §6.1). UpsertReply extracts the
// part of the reply that has the record before and after the write. Errors: the reply has another shape.
[[nodiscard]] meta::TxnRequest UpsertRequest(const std::string& key, const std::string& value);
[[nodiscard]] Result<meta::TxnPutResponse> UpsertReply(const meta::TxnReply& reply);
// Returns nullopt if the key does not exist.
[[nodiscard]] std::optional<meta::SeqV> RecordOf(const meta::StreamItem& item);

// The client API of one node (grpc-api.md §3) as blocking calls, for the command-line tools.
class MetaClient : public Session {
 public:
  using Session::Session;
  // Connects and logs in with the credentials of the process. Errors are worded as databend-metactl prints them.
  [[nodiscard]] static Result<std::unique_ptr<MetaClient>> Connect(const std::string& address,
                                                                   std::optional<Duration> timeout);

  // Returns the node's status with a diagnosis of the whole cluster, for which the node waits for every member.
  [[nodiscard]] Result<meta::ClusterStatus> Status();
  [[nodiscard]] Result<std::vector<std::string>> MemberList();
  [[nodiscard]] Result<std::optional<meta::SeqV>> Get(const std::string& key);
  [[nodiscard]] Result<meta::TxnPutResponse> Upsert(const std::string& key, const std::string& value);
  // Returns the deleted record, or nullopt if the key did not exist.
  [[nodiscard]] Result<std::optional<meta::SeqV>> Delete(const std::string& key);
  // The node records `query_id` as part of the origin of the log entry.
  [[nodiscard]] Result<meta::TxnReply> Transact(const meta::TxnRequest& request, const std::string& query_id = {});

  [[nodiscard]] Done Read(const json::ReadRequest& request, OnReply<meta::StreamItem> on_item);
  [[nodiscard]] Done List(const std::string& prefix, OnReply<meta::StreamItem> on_item,
                          std::optional<std::uint64_t> limit = std::nullopt);
  [[nodiscard]] Done KeysLayout(const meta::KeysLayoutRequest& request, OnReply<meta::KeysCount> on_item);
  // Streams a backup to `on_chunk`. Before the first chunk, `on_coverage` receives one of the values in
  // backup/export/coverage.h, or an empty string if the server sends none. Requires: the client is open.
  [[nodiscard]] Done Export(const meta::ExportRequest& request,
                            const std::function<Done(std::string_view coverage)>& on_coverage,
                            OnReply<meta::ExportedChunk> on_chunk);
};

}  // namespace metasrv::client
