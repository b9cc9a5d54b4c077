#include "sim/checkers/reports/report_reading.h"

#include <algorithm>
#include <cstdint>
#include <sstream>

namespace metasrv::sim {
namespace {

using Json = nlohmann::json;

class MetricsReader {
 public:
  // Adds one line of the metrics page. Returns false if the line is malformed or out of order.
  bool Add(const std::string& line) {
    if (line.starts_with("# HELP ")) {
      std::istringstream(line.substr(7)) >> described_;
      return line.ends_with('.');
    }
    if (line.starts_with("# TYPE ")) {
      std::istringstream(line.substr(7)) >> family_ >> type_;
      return family_ == described_ && samples.emplace("# " + family_, type_).second;
    }
    const std::string series = line.substr(0, line.rfind(' '));
    const Json value = Json::parse(line.substr(series.size()), nullptr, false);
    if (!series.starts_with(family_) || !value.is_number() || value < 0 || samples.contains(series)) return false;
    samples[series] = value;
    const std::string suffix = series.substr(family_.size(), series.find('{') - family_.size());
    return type_ == "histogram" ? AddToHistogram(suffix, series, value)
                                : suffix == (type_ == "counter" ? "_total" : "");
  }

  Json samples = Json::object();

 private:
  // A histogram must list its sum and its count first, and then cumulative buckets up to +Inf.
  bool AddToHistogram(const std::string& suffix, const std::string& series, double value) {
    if (suffix == "_sum") return std::exchange(is_complete_, false);
    if (suffix == "_count") {
      count_ = value;
      below_ = 0;
      is_complete_ = value == 0;
    }
    if (suffix != "_bucket") return suffix == "_count";
    is_complete_ = series.contains("le=\"+Inf\"");
    const bool is_cumulative = below_ <= value;
    below_ = value;
    return is_cumulative && (!is_complete_ || value == count_);
  }

  std::string described_;  // The metric family of the last HELP line.
  std::string family_;     // The metric family of the last TYPE line.
  std::string type_;
  double count_ = 0;
  double below_ = 0;         // The value of the previous bucket.
  bool is_complete_ = true;  // The last histogram is empty or has reached its +Inf bucket.
};

}  // namespace

Json ReadMetrics(const std::string& text) {
  MetricsReader reader;
  std::istringstream lines(text);
  std::string line;
  while (std::getline(lines, line) && line != "# EOF" && reader.Add(line)) {
  }
  if (line != "# EOF") reader.samples["malformed"] = line;
  if (!text.contains("metasrv_server_access_refused_total")) return reader.samples;
  // These metrics include calls that access control has refused, which the simulator does not see.
  for (const std::string name : {"req_failed_total", "rpc_delay_ms_count", "recv_bytes_total"}) {
    reader.samples["unpredictable"]["/metasrv_meta_network_" + name] = true;
  }
  return reader.samples;
}

Json ReadStatus(const std::string& text) {
  Json status = Json::parse(text);
  const Json& log = status.at("raft_log");
  std::uint64_t closed = 0;
  for (const Json& bytes : log.at("wal_closed_chunk_sizes")) closed += bytes.get<std::uint64_t>();
  status["log_adds_up"] = log.at("wal_closed_chunk_total_size") == closed &&
                          log.at("wal_closed_chunk_count") == log.at("wal_closed_chunk_sizes").size() &&
                          log.at("wal_total_size") == closed + log.at("wal_open_chunk_size").get<std::uint64_t>();
  if (status.at("snapshot_last_log_id") == status.at("last_applied")) return status;
  status["unpredictable"] = {{"/snapshot_key_count", true}, {"/snapshot_key_space_stat", true}};
  return status;
}

Json ReadTop(const std::string& text) {
  Json top = Json::parse(text);
  for (const std::string table : {"calls", "clients"}) {
    std::uint64_t count = 0;
    std::uint64_t errors = 0;
    std::uint64_t previous = UINT64_MAX;
    for (const Json& row : top.at(table)) {
      count += row.at("count").get<std::uint64_t>();
      errors += row.at("errors").get<std::uint64_t>();
      if (previous < row.at("count")) top["unsorted"] = table;
      previous = row.at("count");
    }
    top["sums"][table] = {count, errors};
  }
  if (top.at("sampled") == true || top.at("clients").size() == kTopRowsMax)
    top["unpredictable"]["/sums/clients"] = true;
  double previous = 1e300;
  for (const Json& call : top.at("slowest")) {
    if (previous < call.at("duration_ms")) top["unsorted"] = "slowest";
    previous = call.at("duration_ms");
  }
  top["has_slowest"] = !top.at("slowest").empty();
  return top;
}

Json ReadOverview(const std::string& text) {
  Json overview = Json::parse(text);
  for (const Json& member : overview.at("members")) {
    const std::string id = member.at("id").dump();
    overview["by_id"][id] = member;
    Json& said = overview["said"][id] = Json::array();
    for (const Json& finding : overview.at("findings")) {
      const std::string words = finding.at("text");
      if (finding.at("node") != member.at("id") || finding.at("severity") == "notice") continue;
      said.push_back(words.contains(" does not answer: ") ? "does not answer" : words);
    }
  }
  for (const Json& finding : overview.at("findings")) {
    const std::string words = finding.at("text");
    if (words.starts_with("Only ") || words.starts_with("With two") || words.starts_with("No node leads")) {
      overview["quorum"] = words;
    }
    if (words.contains(" port is open")) overview["has_open_port"] = true;
    if (words.starts_with("The nodes run different")) overview["versions"] = words;
    if (words.starts_with("The members' archives differ")) overview["archives"] = "differ";
  }
  return overview;
}

}  // namespace metasrv::sim
