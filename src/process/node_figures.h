#pragma once

#include "io/posix/turn_times.h"
#include "io/real/rocks/rocks_engine.h"
#include "process/peer_dialers.h"
#include "rpc/peer_transport.h"
#include "server/metrics/metrics.h"

namespace metasrv {

// The counters of the backends as the metrics take them. The two layers do not see each other.
[[nodiscard]] server::PeerFigures ToFigures(const rpc::TransportStats& stats, const PeerDialers& dialers);
[[nodiscard]] server::StateFigures ToFigures(const io::StateFileStats& stats);
[[nodiscard]] server::LoopFigures ToFigures(const io::TurnTimes& turns);

}  // namespace metasrv
