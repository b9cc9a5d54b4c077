#include "client.h"

#include <grpcpp/create_channel.h>
#include <grpcpp/security/credentials.h>

namespace conformance {
namespace {

std::shared_ptr<grpc::ChannelCredentials> MakeCredentials(const Connect& connect) {
  if (!connect.has_tls()) return grpc::InsecureChannelCredentials();
  return grpc::SslCredentials({connect.tls().authority(), connect.tls().key(), connect.tls().certificate()});
}

std::shared_ptr<grpc::Channel> MakeChannel(const Connect& connect) {
  grpc::ChannelArguments arguments;
  for (const auto& [name, value] : connect.options()) arguments.SetInt(name, value);
  return grpc::CreateCustomChannel(connect.address(), MakeCredentials(connect), arguments);
}

}  // namespace

void Client::Execute(const Order& order) {
  const std::uint32_t id = order.id();
  switch (order.what_case()) {
    case Order::kConnect: channels_[id] = MakeChannel(order.connect()); break;
    case Order::kBegin:
      calls_[id] = Call::Make(id, order.begin(), channels_.at(order.begin().channel()), listener_);
      break;
    case Order::kWrite: calls_.at(id)->Write(order.write()); break;
    case Order::kEnd: calls_.at(id)->End(); break;
    case Order::kCancel: calls_.at(id)->Cancel(); break;
    case Order::kClose:
      channels_.erase(id);
      calls_.erase(id);
      break;
    case Order::WHAT_NOT_SET: break;
  }
}

}  // namespace conformance
