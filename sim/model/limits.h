// The situations that a cluster need not survive. This is their only list: the fault model, the faults and the checkers
// name its rows, a sweep counts them, and the manual's table is printed from it.
#pragma once

#include <cstdint>
#include <span>
#include <string>
#include <string_view>

#include "sim/checkers/verdict.h"

namespace metasrv::sim {

enum class Limit : std::uint8_t {
  kNoMajority,
  kChangeAfterLoss,
  kCorruptPair,
  kMovedQuorum,
  kRevivedPair,
  kRollback,
  kForgottenEpochs,
  kWriteOnlyInLog,
  kStaleJoinAddress,
  kUnsyncedCopy,
  kCopiedImport,
  kUnmarkedKey,
  kCorruptArchive,
  kUnclaimedBootstrap,
  kUnrecordedImport,
  kUnarchivedPeers,
  kRestartWhileLagging,
};

struct LimitRow {
  Limit limit;
  std::string_view name;
  std::string_view situation;
  std::string_view cause;
  std::string_view outcome;  // whether the nodes still give no wrong answer
  // Tells whether a run that has met the situation may fail in this way. Null: it excuses no failure, because the
  // simulator withholds the fault, or checks only what still holds.
  bool (*excuses)(const Failure& failure) = nullptr;
};

// The rows have the order of the enum.
[[nodiscard]] std::span<const LimitRow> Limits();

// The table of docs/internals/simulation.md.
[[nodiscard]] std::string LimitsTable();

}  // namespace metasrv::sim
