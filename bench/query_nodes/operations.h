#pragma once

#include <array>
#include <cstdint>

#include "state.h"

namespace metasrv::loadgen {

// The inputs of one operation. The referenced objects must outlive the operation's task.
struct OperationContext {
  KvClient& kv;
  const State& state;
  std::uint64_t node;  // the number of the query node that runs the operation
  std::uint64_t seed;  // seeds the operation's random choices
};

// One kind of operation in the workload mix.
struct Operation {
  const char* name;
  std::uint64_t weight;  // the relative frequency in the mix
  std::uint64_t calls;   // the number of gRPC calls that one operation makes
  Task<> (*run)(OperationContext context);
};

// The workload mix. Of all calls, 70 % are single reads, 12 % lists, 3 % multi-gets, 10 % commits, 3 % renewals, 1.5 %
// COPY, and 0.5 % the writes of create and drop. The single reads include the read before each commit and COPY.
inline constexpr std::size_t kOperationCount = 7;
extern const std::array<Operation, kOperationCount> kOperations;

// The size of a large COPY.
inline constexpr std::uint64_t kFilesPerCopy = 15'000;

// Commits a change of a table together with `files` records of copied files. Returns false if another commit to the
// table came first.
Task<bool> CommitTable(OperationContext context, std::uint64_t files, Duration file_ttl);
// Lists the tables of the largest database, with one list call followed by multi-gets.
Task<> ListTables(OperationContext context);

}  // namespace metasrv::loadgen
