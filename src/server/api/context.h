#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <string>

#include "io/clock.h"
#include "io/executor.h"
#include "node/node.h"
#include "server/access/exposure.h"
#include "server/access/gate.h"
#include "server/api/observer.h"
#include "sm/knobs.h"
#include "sm/reply_budget.h"

namespace metasrv::server {

// The dependencies and settings that the gRPC handlers of all ports share. All referenced objects outlive the ports.
struct ApiContext {
  node::Node& node;
  access::Gate& gate;
  CallObserver& observer;
  const io::Clock& clock;
  // These three executors build responses that may wait for the disk. They are separate, so that short reads do not
  // queue behind long ones.
  io::Executor& short_reads;
  io::Executor& lists;
  io::Executor& exports;  // throttled by Node::Pace
  // Encodes large replies. This is the node's apply thread, so that the node cannot produce replies faster than they
  // are encoded.
  io::Executor& replies;
  std::size_t batch_bytes = std::size_t{64} << 10U;           // size of one batch of a streamed response
  std::uint64_t reply_bytes_max = sm::knobs.reply_bytes_max;  // copied from node::NodeOptions
  Duration leader_retry = {};                                 // see node/leader_retry.h
  std::string cluster_name = {};
  std::string admin_address = {};
  std::size_t command_bytes_max = 0;
  bool archives = false;            // whether continuous backup is on
  bool is_admin_port_open = false;  // anybody on the network may send it control requests
  std::function<access::Report()> access = [] { return access::Report(); };
  // Derives the cluster's health findings from the answers to Node::AskMembers.
  std::function<meta::Diagnosis(const std::vector<node::MemberAnswer>& answers)> diagnose = {};
};

}  // namespace metasrv::server
