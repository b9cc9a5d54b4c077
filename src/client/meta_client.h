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

// Calls that are also started asynchronously, and the type of their replies.
[[nodiscard]] Call TransactionCall(const meta::TxnRequest& request);  // TxnReply
[[nodiscard]] Call ReadCall(const json::ReadRequest& request);        // a StreamItem for each key
[[nodiscard]] Call WatchCall(const meta::WatchRequest& request);      // WatchResponses
[[nodiscard]] Call OwnStatusCall();                                   // ClusterStatus, without findings

// An unconditional write as the tools send it (export-format.md §6.1), and the part of its reply that has the record
// before and after. Errors: the reply has another shape.
[[nodiscard]] meta::TxnRequest UpsertRequest(const std::string& key, const std::string& value);
[[nodiscard]] Result<meta::TxnPutResponse> UpsertReply(const meta::TxnReply& reply);
// None: the key is absent.
[[nodiscard]] std::optional<meta::SeqV> RecordOf(const meta::StreamItem& item);

// The client API of one node (grpc-api.md §3) as blocking calls.
class MetaClient : public Session {
 public:
  using Session::Session;
  // An open client with the login of the process, and the wording of databend-metactl.
  [[nodiscard]] static Result<std::unique_ptr<MetaClient>> Connect(const std::string& address,
                                                                   std::optional<Duration> timeout);

  // With the cluster's findings, for which the node waits for every member.
  [[nodiscard]] Result<meta::ClusterStatus> Status();
  [[nodiscard]] Result<std::vector<std::string>> MemberList();
  [[nodiscard]] Result<std::optional<meta::SeqV>> Get(const std::string& key);
  [[nodiscard]] Result<meta::TxnPutResponse> Upsert(const std::string& key, const std::string& value);
  // Returns the deleted record; none: the key did not exist.
  [[nodiscard]] Result<std::optional<meta::SeqV>> Delete(const std::string& key);
  // `query_id`: for the origin of the log entry.
  [[nodiscard]] Result<meta::TxnReply> Transact(const meta::TxnRequest& request, const std::string& query_id = {});

  [[nodiscard]] Done Read(const json::ReadRequest& request, OnReply<meta::StreamItem> on_item);
  [[nodiscard]] Done List(const std::string& prefix, OnReply<meta::StreamItem> on_item,
                          std::optional<std::uint64_t> limit = std::nullopt);
  [[nodiscard]] Done KeysLayout(const meta::KeysLayoutRequest& request, OnReply<meta::KeysCount> on_item);
  // `on_coverage` comes before the first line, with a value of backup/file/export/coverage.h; empty from a server that
  // sends none. Requires: the client is open.
  [[nodiscard]] Done Export(std::optional<std::uint64_t> chunk_size,
                            const std::function<Done(std::string_view coverage)>& on_coverage,
                            const std::function<Done(const std::string& line)>& on_line);
};

}  // namespace metasrv::client
