#pragma once

#include <grpcpp/support/channel_arguments.h>

#include <cstddef>
#include <cstdint>
#include <string>

#include "common/time.h"

namespace metasrv::client {

// In what outgoing connections differ.
struct ChannelOptions {
  std::string server_name = {};                   // in the server's certificate, when it is not that of the address
  std::size_t message_bytes_max = SIZE_MAX;       // of what is sent; the server has a limit of its own
  Duration ping_every = Duration::Seconds(20);    // while a call runs
  Duration ping_timeout = Duration::Seconds(20);  // without an answer the connection is given up
  bool is_shared = true;                          // with other channels to the same address
};

// How long connecting to one address may take; gRPC has it built in.
inline constexpr Duration kConnectTimeout = Duration::Seconds(20);

// Makes gRPC resolve names with getaddrinfo, as a node does, unless GRPC_DNS_RESOLVER is set. gRPC's own resolver waits
// for a DNS server even if /etc/hosts has the name. Requires: called before there are other threads.
void PreferSystemResolver();

// The arguments of every gRPC connection that a program of ours opens. It goes straight to its address, whatever proxy
// the environment names; it takes answers of any size, since what was written must be readable; and it notices a dead
// link although nothing is sent.
[[nodiscard]] grpc::ChannelArguments MakeChannelArguments(const ChannelOptions& options);

// For connections that are not gRPC's: has the system notice a dead link of `socket` as soon as `options` say. Does
// nothing about a server that takes its time.
void NoticeDeadLink(int socket, const ChannelOptions& options);

}  // namespace metasrv::client
