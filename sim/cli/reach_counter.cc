#include "sim/cli/reach_counter.h"

#include <algorithm>
#include <cstdlib>
#include <span>

#include "common/check.h"

namespace metasrv::sim {

// Clang's profile runtime, which only a build with coverage links.
[[gnu::weak]] std::uint64_t* ProfileCountersBegin() asm("__llvm_profile_begin_counters");
[[gnu::weak]] std::uint64_t* ProfileCountersEnd() asm("__llvm_profile_end_counters");
[[gnu::weak]] int WriteProfile() asm("__llvm_profile_write_file");
[[gnu::weak]] void SetProfileFile(const char* pattern) asm("__llvm_profile_set_filename");

namespace {

const char* ReachFile() { return std::getenv("METASIM_REACH_FILE"); }

std::span<std::uint64_t> ProfileCounters() {
  if (&ProfileCountersBegin == nullptr || ReachFile() == nullptr) return {};
  return {ProfileCountersBegin(), ProfileCountersEnd()};
}

}  // namespace

ReachCounter::ReachCounter() : executions_(ProfileCounters().size()), seeds_(executions_.size()) {}

ReachCounter::~ReachCounter() {
  if (seeds_.empty()) return;
  CHECK_EQ(WriteProfile(), 0);
  SetProfileFile(ReachFile());
  std::ranges::copy(seeds_, ProfileCounters().begin());
}

void ReachCounter::OnSeedEnded() {
  const std::span<const std::uint64_t> counters = ProfileCounters();
  for (std::size_t i = 0; i < counters.size(); ++i) {
    if (counters[i] != executions_[i]) ++seeds_[i];
    executions_[i] = counters[i];
  }
}

}  // namespace metasrv::sim
