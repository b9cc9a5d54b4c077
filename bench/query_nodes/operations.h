#pragma once

#include <array>
#include <cstdint>

#include "state.h"

namespace metasrv::bench {

// What one operation works with. The references outlive its task.
struct Actor {
  KvClient& kv;
  const State& state;
  std::uint64_t node;  // the number of the query node
  std::uint64_t seed;  // of the operation's random choices
};

struct Operation {
  const char* name;
  std::uint64_t weight;
  std::uint64_t calls;  // that it makes
  Task<> (*run)(Actor actor);
};

// The mix. Of the calls, 70 % are single reads, 12 % lists, 3 % multi-gets, 10 % commits, 3 % renewals, 1.5 % COPY, and
// 0.5 % the writes of create and drop. Single reads include the one before each commit and COPY.
inline constexpr std::size_t kOperationCount = 7;
extern const std::array<Operation, kOperationCount> kOperations;

// Commits a table with `files` copied files. False: another commit to the table came first.
Task<bool> CommitTable(Actor actor, std::uint64_t files, Duration file_ttl);
// Lists the tables of the largest database: a list, then multi-gets.
Task<> ListTables(Actor actor);

}  // namespace metasrv::bench
