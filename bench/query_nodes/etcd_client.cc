// Implements the benchmark's calls for etcd, each in the form that is cheapest for etcd (bench/README.md).
#include <map>
#include <utility>

#include "client.h"
#include "etcd.pb.h"

namespace metasrv::loadgen {
namespace {

constexpr const char* kRange = "/etcdserverpb.KV/Range";
constexpr const char* kTxn = "/etcdserverpb.KV/Txn";
constexpr std::int64_t kRecordsPerPage = 10'000;
// As in Kubernetes, keys with the same TTL share a lease for a twentieth of that TTL.
constexpr std::int64_t kLeaseReuseDivisor = 20;

struct Lease {
  std::int64_t id = 0;
  Instant reuse_until;
};
using Leases = std::map<Duration, Lease>;  // the current lease for each TTL

Record RecordOf(etcdserverpb::KeyValue& found) {
  return {std::move(*found.mutable_key()), std::move(*found.mutable_value()),
          static_cast<std::uint64_t>(found.mod_revision())};
}

Record OnlyRecordOf(etcdserverpb::RangeResponse& response) {
  return response.kvs().empty() ? Record() : RecordOf(*response.mutable_kvs(0));
}

etcdserverpb::RangeRequest RangeOf(const std::string& prefix) {
  etcdserverpb::RangeRequest request;
  request.set_key(prefix);
  request.set_range_end(EndOfPrefix(prefix));
  return request;
}

std::string Serialize(Txn txn, const Leases& leases) {
  etcdserverpb::TxnRequest request;
  for (Txn::SeqEquals& expected : txn.conditions) {
    etcdserverpb::Compare& compare = *request.add_compare();
    compare.set_key(std::move(expected.key));
    compare.set_target(etcdserverpb::Compare::MOD);
    compare.set_mod_revision(static_cast<std::int64_t>(expected.seq));
  }
  for (Txn::Put& put : txn.puts) {
    etcdserverpb::PutRequest& operation = *request.add_success()->mutable_request_put();
    operation.set_key(std::move(put.key));
    operation.set_value(std::move(put.value));
    if (put.ttl > Duration()) operation.set_lease(leases.at(put.ttl).id);
  }
  for (std::string& key : txn.deletes) request.add_success()->mutable_request_delete_range()->set_key(std::move(key));
  for (std::string& key : txn.else_gets) request.add_failure()->mutable_request_range()->set_key(std::move(key));
  return request.SerializeAsString();
}

class EtcdClient final : public Client, private KvClient {
 public:
  EtcdClient(Network& network, std::string address, std::shared_ptr<Leases> leases)
      : Client(network, std::move(address)), leases_(std::move(leases)) {}

  // etcd runs without authentication, so this only opens the connection, with a call that etcd answers from memory.
  Task<> LogIn() override { return connection().Ask("/etcdserverpb.Cluster/MemberList", "", Discard); }

  [[nodiscard]] KvClient& kv() override { return *this; }

  Task<> Watch(std::string prefix, std::uint64_t& events) override {
    etcdserverpb::WatchRequest request;
    request.mutable_create_request()->set_key(prefix);
    request.mutable_create_request()->set_range_end(EndOfPrefix(prefix));
    etcdserverpb::WatchResponse response;
    const ReplyReader read = [&](std::string_view message) {
      const ReplyVerdict verdict = ParseInto(response, message);
      events += static_cast<std::uint64_t>(response.events_size());
      return verdict;
    };
    co_await connection().Ask("/etcdserverpb.Watch/Watch", request.SerializeAsString(), read);
  }

  // An etcd watch has no initial flush, so clients list the records of one revision in pages instead.
  Task<std::uint64_t> Flush(std::string prefix) override {
    etcdserverpb::RangeRequest request = RangeOf(prefix);
    request.set_limit(kRecordsPerPage);
    etcdserverpb::RangeResponse page;
    for (std::uint64_t records = 0;;) {
      co_await Ask(kRange, request.SerializeAsString(), page);
      records += static_cast<std::uint64_t>(page.kvs_size());
      if (!page.more()) co_return records;
      if (request.revision() == 0) request.set_revision(page.header().revision());
      request.set_key(page.kvs().rbegin()->key() + '\0');
    }
  }

  Task<> Backup() override { return connection().Ask("/etcdserverpb.Maintenance/Snapshot", "", Discard); }

 private:
  static ReplyVerdict Discard(std::string_view /*message*/) { return ReplyVerdict::kMore; }

  Task<> Ask(const char* method, std::string request, google::protobuf::MessageLite& reply) {
    return connection().Ask(method, std::move(request),
                            [&reply](std::string_view message) { return ParseInto(reply, message); });
  }

  Task<std::vector<Record>> Get(std::vector<std::string> keys) override {
    std::vector<Record> records;
    if (keys.size() == 1) {
      etcdserverpb::RangeRequest request;
      request.set_key(keys.front());
      etcdserverpb::RangeResponse response;
      co_await Ask(kRange, request.SerializeAsString(), response);
      records.push_back(OnlyRecordOf(response));
      co_return std::move(records);
    }
    etcdserverpb::TxnRequest request;
    for (std::string& key : keys) request.add_success()->mutable_request_range()->set_key(std::move(key));
    etcdserverpb::TxnResponse response;
    co_await Ask(kTxn, request.SerializeAsString(), response);
    for (auto& one : *response.mutable_responses()) records.push_back(OnlyRecordOf(*one.mutable_response_range()));
    if (records.size() != keys.size()) co_await Abort("Txn did not return one response for each key");
    co_return std::move(records);
  }

  Task<std::vector<Record>> List(std::string prefix) override {
    std::string request = RangeOf(prefix).SerializeAsString();
    etcdserverpb::RangeResponse response;
    co_await Ask(kRange, std::move(request), response);
    std::vector<Record> records;
    for (etcdserverpb::KeyValue& found : *response.mutable_kvs()) records.push_back(RecordOf(found));
    co_return std::move(records);
  }

  Task<std::optional<std::uint64_t>> Commit(Txn txn) override {
    Duration checked;
    for (const Txn::Put& put : txn.puts) {
      if (put.ttl == Duration() || put.ttl == checked) continue;
      checked = put.ttl;
      co_await EnsureLease(checked);
    }
    std::string request = Serialize(std::move(txn), *leases_);
    etcdserverpb::TxnResponse response;
    co_await Ask(kTxn, std::move(request), response);
    if (!response.succeeded()) co_return std::nullopt;
    co_return static_cast<std::uint64_t>(response.header().revision());
  }

  // Obtains a new lease for `ttl` if the current one is too old to share. While one transaction waits for the new
  // lease, the others keep using the previous one.
  Task<> EnsureLease(Duration ttl) {
    Lease& lease = (*leases_)[ttl];
    const Instant now = connection().network().clock.Now();
    if (lease.id != 0 && now < lease.reuse_until) co_return;
    lease.reuse_until = now + ttl / kLeaseReuseDivisor;
    etcdserverpb::LeaseGrantRequest request;
    request.set_ttl(ttl.millis() / 1000);
    etcdserverpb::LeaseGrantResponse response;
    co_await Ask("/etcdserverpb.Lease/LeaseGrant", request.SerializeAsString(), response);
    lease.id = response.id();
  }

  const std::shared_ptr<Leases> leases_;
};

}  // namespace

ClientFactory EtcdClients(Network& network, const std::string& address) {
  return [&network, address, leases = std::make_shared<Leases>()] {
    return std::make_shared<EtcdClient>(network, address, leases);
  };
}

}  // namespace metasrv::loadgen
