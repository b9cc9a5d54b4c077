// conformance-client lets the tests drive gRPC's C++ library. orders.proto defines the protocol.

#include <bit>
#include <cstdint>
#include <cstdlib>
#include <iostream>
#include <mutex>
#include <string>

#include "client.h"
#include "orders.pb.h"

namespace conformance {
namespace {

static_assert(std::endian::native == std::endian::little, "lengths are copied as they are");

bool ReadOrder(std::istream& in, Order& order) {
  std::uint32_t length = 0;
  if (!in.read(reinterpret_cast<char*>(&length), sizeof length)) return false;
  std::string bytes(length, '\0');
  return in.read(bytes.data(), length) && order.ParseFromString(bytes);
}

void WriteEvent(std::ostream& out, const Event& event) {
  static std::mutex mutex;
  const std::string bytes = event.SerializeAsString();
  const auto length = static_cast<std::uint32_t>(bytes.size());
  const std::lock_guard lock(mutex);
  out.write(reinterpret_cast<const char*>(&length), sizeof length).write(bytes.data(), length).flush();
}

}  // namespace
}  // namespace conformance

int main() {
  std::ios::sync_with_stdio(false);
  std::cin.tie(nullptr);  // otherwise a read would flush std::cout while other threads write to it
  conformance::Listener listener = [](const conformance::Event& event) { conformance::WriteEvent(std::cout, event); };
  conformance::Client client(listener);
  conformance::Order order;
  while (conformance::ReadOrder(std::cin, order)) client.Execute(order);
  std::_Exit(0);  // the tests have ended, so open calls need no orderly shutdown
}
