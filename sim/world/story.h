#pragma once

#include <string>

#include "io/sim/sim_network.h"
#include "log.pb.h"
#include "node/client_api.h"
#include "sim/checkers/oracle.h"
#include "sim/workload/command_maker.h"

namespace metasrv::sim {

// What people read about one run when they look at every event. A text begins with what kind of thing it is, in one
// word, so that a page can show some kinds only.

[[nodiscard]] std::string PacketStory(const io::Packet& packet);
[[nodiscard]] std::string QuestionStory(const pb::Command& command);
[[nodiscard]] std::string QuestionStory(const ReadPlan& plan);
[[nodiscard]] std::string AnswerStory(const node::Outcome& result);
[[nodiscard]] std::string AnswerStory(const ReadSeen& seen);

}  // namespace metasrv::sim
