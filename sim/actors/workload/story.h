#pragma once

#include <string>

#include "io/sim/sim_network.h"
#include "log.pb.h"
#include "node/client_api.h"
#include "sim/actors/workload/command_maker.h"
#include "sim/checkers/truth/oracle.h"

namespace metasrv::sim {

// Describes packets and client calls for the detailed trace and the HTML page. The text of a packet or a request begins
// with one word for its kind, so that the page can filter by kind.

[[nodiscard]] std::string DescribePacket(const io::Packet& packet);
[[nodiscard]] std::string DescribeRequest(const pb::Command& command);
[[nodiscard]] std::string DescribeRequest(const ReadPlan& plan);
[[nodiscard]] std::string DescribeResponse(const node::Outcome& result);
[[nodiscard]] std::string DescribeResponse(const ReadSeen& seen);

}  // namespace metasrv::sim
