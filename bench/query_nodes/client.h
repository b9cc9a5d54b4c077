#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <string>

#include "loadgen/connection.h"
#include "loadgen/databend/meta_kv_client.h"

namespace metasrv::loadgen {

// One connection of a simulated Databend query node, either to a meta server or to etcd. Every task aborts
// if its call fails.
class Client {
 public:
  Client(Network& network, std::string address) : connection_(network, std::move(address)) {}
  virtual ~Client() = default;

  // Requires: awaited before any other call.
  virtual Task<> LogIn() = 0;
  [[nodiscard]] virtual KvClient& kv() = 0;
  // Counts the changes under `prefix` in `events` until the connection is closed.
  virtual Task<> Watch(std::string prefix, std::uint64_t& events) = 0;
  // Loads the records under `prefix` as a query node does at its start, and returns their number.
  virtual Task<std::uint64_t> Flush(std::string prefix) = 0;
  // Downloads a backup of the whole state and discards it.
  virtual Task<> Backup() = 0;

  // Closes the connection, which fails the calls in flight.
  void Close() { connection_.Close(); }

 protected:
  [[nodiscard]] Connection& connection() { return connection_; }

 private:
  Connection connection_;
};

// Creates clients that share one Network. The Network must outlive them.
using ClientFactory = std::function<std::shared_ptr<Client>()>;

[[nodiscard]] ClientFactory MetaClients(Network& network, const std::string& address, ReadApi reads);
[[nodiscard]] ClientFactory EtcdClients(Network& network, const std::string& address);

// Returns the first key after all keys that begin with `prefix`. Requires: `prefix` ends with a slash.
[[nodiscard]] inline std::string EndOfPrefix(std::string prefix) {
  ++prefix.back();
  return prefix;
}

}  // namespace metasrv::loadgen
