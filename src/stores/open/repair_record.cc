#include "stores/open/repair_record.h"

#include <nlohmann/json.hpp>

#include "io/files.h"

namespace metasrv::stores {
namespace {

constexpr std::string_view kRecordName = "REPAIR";
constexpr std::size_t kRecordBytesMax = std::size_t{1} << 20U;
constexpr std::uint64_t kDayMillis = std::uint64_t{24} * 3600 * 1000;

// Throws if a field is missing or has another type.
RepairRecord RecordOf(const nlohmann::json& json) {
  RepairRecord record{NodeId(json.at("node").get<std::uint64_t>()),
                      ClusterId(json.at("cluster").get<std::uint64_t>()),
                      {},
                      json.at("damaged"),
                      json.at("repaired_at"),
                      json.value("rejoins", false),
                      json.value("is_counted", false)};
  for (const auto& voter : json.at("voters")) record.voters.push_back({voter.at("host"), voter.at("port")});
  return record;
}

}  // namespace

std::vector<std::uint64_t> RepairRecord::RecentRepairs(WallMillis now) const {
  std::vector<std::uint64_t> recent = repaired_at;
  std::erase_if(recent, [now](std::uint64_t at) { return at + kDayMillis < now.value(); });
  return recent;
}

void RepairRecord::CountRepair(WallMillis now) {
  repaired_at = RecentRepairs(now);
  repaired_at.push_back(now.value());
}

io::Result<RepairRecord> ReadRepairRecord(io::FileSystem& files, const std::string& meta) {
  const auto text = io::ReadFile(files, io::JoinPath(meta, kRecordName), kRecordBytesMax);
  if (!text && text.error().kind == io::ErrorKind::kNotFound) return RepairRecord();
  if (!text) return std::unexpected(text.error());
  try {
    return RecordOf(nlohmann::json::parse(*text));
  } catch (const nlohmann::json::exception&) {
    return RepairRecord();
  }
}

io::Result<void> WriteRepairRecord(io::FileSystem& files, const std::string& meta, const RepairRecord& record) {
  nlohmann::json json = {{"node", record.node.value().value()},  {"cluster", record.cluster.value()},
                         {"voters", nlohmann::json::array()},    {"damaged", record.corrupt_copy},
                         {"repaired_at", record.repaired_at},    {"rejoins", record.rejoins},
                         {"is_counted", record.is_fetch_counted}};
  for (const Endpoint& voter : record.voters) json["voters"].push_back({{"host", voter.host}, {"port", voter.port}});
  return io::ReplaceFile(files, io::JoinPath(meta, kRecordName),
                         json.dump(-1, ' ', false, nlohmann::json::error_handler_t::replace) + "\n");
}

}  // namespace metasrv::stores
