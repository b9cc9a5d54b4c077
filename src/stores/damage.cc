#include "stores/damage.h"

#include <mutex>

#include "common/result.h"
#include "io/files.h"

namespace metasrv::stores {
namespace {

// In 24 hours. A disk that corrupts more data must be replaced.
constexpr std::size_t kRepairsMax = 3;
constexpr std::size_t kDamageBytesMax = 4096;

std::string LastCopyRemedy(const std::string& raft_dir) {
  return "no other voter is known to have this data: save what is readable with `" + SalvageCommand(raft_dir) +
         "` and restore that file, or restore a backup";
}

std::unexpected<io::Error> Unrepaired(const std::string& damage, const std::string& remedy) {
  return std::unexpected(io::Error{io::ErrorKind::kCorrupt, damage + "; " + remedy});
}

}  // namespace

std::string SalvageCommand(const std::string& raft_dir) {
  return "databend-metactl export --raft-dir " + raft_dir + " --salvage --db salvaged.jsonl";
}

std::string NoteDamage(io::FileSystem& files, const std::string& raft_dir, const std::string& damage) {
  static std::mutex mutex;
  const std::lock_guard lock(mutex);
  const std::string meta = io::JoinPath(raft_dir, io::kMetaDirName);
  const RepairRecord record = ReadRepairRecord(files, meta).value_or(RepairRecord());
  if (record.node && record.voters.empty()) return LastCopyRemedy(raft_dir);
  if (const auto noted = io::ReplaceFile(files, io::JoinPath(meta, io::kDamagedName), damage); !noted) {
    return noted.error().detail + "; move " + meta + " away, and start the node with `join`";
  }
  const std::string remedy = "start the node again, and it refills its directory from the other voters";
  return record.node ? remedy : remedy + " in its `join`; without any, run `" + SalvageCommand(raft_dir) + "`";
}

io::Result<std::optional<std::string>> ReadDamage(io::FileSystem& files, const std::string& meta) {
  auto damage = io::ReadFile(files, io::JoinPath(meta, io::kDamagedName), kDamageBytesMax);
  if (damage) return *std::move(damage);
  if (damage.error().kind == io::ErrorKind::kNotFound) return std::nullopt;
  return std::unexpected(damage.error());
}

io::Result<RepairRecord> SetAside(io::DataDir& directory, const std::string& raft_dir, RepairRecord record,
                                  const std::string& damage, WallMillis now) {
  if (record.voters.empty()) return Unrepaired(damage, LastCopyRemedy(raft_dir));
  record.repaired_at = record.RecentRepairs(now);
  if (record.repaired_at.size() >= kRepairsMax) {
    return Unrepaired(damage, "the node has refilled its directory " + std::to_string(record.repaired_at.size()) +
                                  " times in 24 hours: replace the disk of " + raft_dir + ", and start it with `join`");
  }
  const auto empty = directory.BeginImport();
  if (!empty && empty.error().kind == io::ErrorKind::kIncompatible) {
    return Unrepaired(damage, "a link or a mount point in " + directory.paths().meta +
                                  " keeps the node from setting the data aside: move the contents of all its folders "
                                  "away, and start the node with `join`");
  }
  if (!empty) return std::unexpected(empty.error());
  ASSIGN_OR_RETURN(const auto number, directory.swap().NumberForDamaged());
  record.damaged.push_back(number);
  record.repaired_at.push_back(now.value());
  RETURN_IF_ERROR(WriteRepairRecord(directory.files(), (*empty)->paths().meta, record));
  RETURN_IF_ERROR(io::ReplaceFile(directory.files(), io::JoinPath(directory.paths().meta, io::kDamagedName), damage));
  RETURN_IF_ERROR((*empty)->Commit());
  return record;
}

}  // namespace metasrv::stores
