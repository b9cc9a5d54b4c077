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
#include "server/top_service/stats.h"

namespace metasrv::server::top {

// The calls for one call name, client, key or prefix.
struct Row {
  std::uint64_t count = 0;
  Stats stats;
  std::map<std::string, std::uint64_t> clients;  // the busiest clients, with lower bounds of their call counts
};
using Table = std::map<std::string, Row, std::less<>>;

struct SlowCall {
  std::string name = {};
  std::string key = {};  // the first key of the call
  std::string login = {};
  std::string address = {};
  std::string query_id = {};
  bool ok = false;
  Duration took = {};
  WallMillis ended = {};
  std::string cause = {};  // why a write was slow: one of kCommitDelayNames
};

// The call statistics of one node for the last minute.
struct Summary {
  // The most rows in each table. A node reports more rows than the cluster's view shows, because that view adds up the
  // rows of all nodes before it ranks them.
  static constexpr std::size_t kRowsMax = 40;

  Duration span;  // the period that the summary covers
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
  std::expected<Summary, std::string> summary;  // the error says why the member sent no summary
};
using SummariesDone = std::function<void(std::vector<MemberSummary>)>;

}  // namespace metasrv::server::top
