#include <utility>

#include "auth.pb.h"
#include "client.h"
#include "client/access.h"
#include "common/version.h"
#include "loadgen/databend/meta_kv_client.h"
#include "meta.pb.h"

namespace metasrv::loadgen {
namespace {

constexpr const char* kWatch = "/meta.MetaService/Watch";

std::string WatchRequest(const std::string& prefix, bool initial_flush) {
  meta::WatchRequest request;
  request.set_key(prefix);
  request.set_key_end(EndOfPrefix(prefix));
  request.set_initial_flush(initial_flush);
  return request.SerializeAsString();
}

std::string HandshakeRequest() {
  const auto access = client::Access::OfProcess();
  pb::BasicAuth auth;
  auth.set_username(access.user);
  auth.set_password(access.password);
  meta::HandshakeRequest request;
  request.set_protocol_version(kProtocolVersionDigits);
  request.set_payload(auth.SerializeAsString());
  return request.SerializeAsString();
}

class MetaClient final : public Client {
 public:
  MetaClient(Network& network, std::string address, ReadApi reads)
      : Client(network, std::move(address)), kv_(connection(), reads) {}

  Task<> LogIn() override {
    meta::HandshakeResponse response;
    const ReplyReader read = [&](std::string_view message) { return ParseInto(response, message); };
    co_await connection().Ask("/meta.MetaService/Handshake", HandshakeRequest(), read);
    connection().AddHeader("auth-token-bin", response.payload());
  }

  [[nodiscard]] KvClient& kv() override { return kv_; }

  Task<> Watch(std::string prefix, std::uint64_t& events) override {
    return connection().Ask(kWatch, WatchRequest(prefix, false), [&events](std::string_view) {
      ++events;
      return ReplyVerdict::kMore;
    });
  }

  // The server marks the end of the initial flush with an empty message.
  Task<std::uint64_t> Flush(std::string prefix) override {
    std::uint64_t records = 0;
    const ReplyReader read = [&](std::string_view message) {
      if (message.empty()) return ReplyVerdict::kEnough;
      ++records;
      return ReplyVerdict::kMore;
    };
    co_await connection().Ask(kWatch, WatchRequest(prefix, true), read);
    co_return records;
  }

  Task<> Backup() override {
    return connection().Ask("/meta.MetaService/ExportV1", "", [](std::string_view) { return ReplyVerdict::kMore; });
  }

 private:
  MetaKvClient kv_;
};

}  // namespace

ClientFactory MetaClients(Network& network, const std::string& address, ReadApi reads) {
  return [&network, address, reads] { return std::make_shared<MetaClient>(network, address, reads); };
}

}  // namespace metasrv::loadgen
