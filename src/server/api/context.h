#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <string>

#include "io/aside.h"
#include "io/clock.h"
#include "node/node.h"
#include "server/access/exposure.h"
#include "server/access/gate.h"
#include "server/api/observer.h"
#include "sm/knobs.h"
#include "sm/reply_room.h"

namespace metasrv::server {

// What the calls of every port use. Everything outlives the ports.
struct ApiContext {
  node::Node& node;
  access::Gate& gate;
  CallObserver& observer;
  const io::Clock& clock;
  // These make answers that may have to wait for the disk. Short ones do not queue behind long ones.
  io::Executor& short_reads;
  io::Executor& lists;
  io::Executor& exports;  // paced
  // Encodes large replies. It is the node's apply thread, so that the node cannot make them faster than they are
  // encoded.
  io::Executor& replies;
  std::size_t batch_bytes = std::size_t{64} << 10U;           // of a long answer, made at once
  std::uint64_t reply_bytes_max = sm::knobs.reply_bytes_max;  // as in the node's options
  std::string cluster_name = {};
  std::string admin_address = {};
  std::size_t command_bytes_max = 0;
  bool archives = false;
  std::function<access::Report()> access = [] { return access::Report(); };
  // For the answers of Node::AskMembers.
  std::function<meta::Diagnosis(const std::vector<node::MemberReport>& answers)> diagnose = {};
};

}  // namespace metasrv::server
