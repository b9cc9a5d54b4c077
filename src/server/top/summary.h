#pragma once

#include <cstddef>
#include <cstdint>
#include <expected>
#include <functional>
#include <map>
#include <string>
#include <vector>

#include "common/ids.h"
#include "common/time.h"
#include "server/top/stats.h"

namespace metasrv::server::top {

struct Row {
  std::uint64_t count = 0;
  Stats stats;
  std::map<std::string, std::uint64_t> clients;  // the heaviest ones; each made at least this many of the calls
};
using Table = std::map<std::string, Row, std::less<>>;

struct SlowCall {
  std::string name = {};
  std::string key = {};  // the call's first
  std::string login = {};
  std::string address = {};
  std::string query_id = {};
  bool ok = false;
  Duration took = {};
  WallMillis ended = {};
  std::string cause = {};  // of a slow write, as in kCommitDelayNames
};

// The last minute of one node.
struct Summary {
  // Rows of a table. A node reports more rows than the cluster's view shows, which adds up those of all nodes.
  static constexpr std::size_t kRowsMax = 40;

  Duration span;  // the time that it covers
  bool is_sampled = false;
  Table calls;
  Table clients;
  Table prefixes;
  Table keys;
  Table failed_conditions;
  std::vector<SlowCall> slowest;  // the slowest first
};

struct MemberSummary {
  NodeId id;
  std::expected<Summary, std::string> summary;  // errors: why the member gave none
};
using SummariesDone = std::function<void(std::vector<MemberSummary>)>;

}  // namespace metasrv::server::top
