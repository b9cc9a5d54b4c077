#include "stores/damage.h"

#include <mutex>

#include "common/result.h"
#include "io/files.h"

namespace metasrv::stores {
namespace {

// In 24 hours. A disk that corrupts more data must be replaced.
constexpr std::size_t kRepairsMax = 3;
constexpr std::size_t kDamageBytesMax = 4096;

}  // namespace

Remedy NoteDamage(io::FileSystem& files, const std::string& raft_dir, const std::string& damage) {
  using enum Remedy::Action;
  static std::mutex mutex;
  const std::lock_guard lock(mutex);
  const std::string meta = io::JoinPath(raft_dir, io::kMetaDirName);
  const RepairRecord record = ReadRepairRecord(files, meta).value_or(RepairRecord());
  if (record.node && record.voters.empty()) return {kSalvage};
  if (!io::ReplaceFile(files, io::JoinPath(meta, io::kDamagedName), damage)) return {kMoveAwayAndJoin, meta};
  return {record.node ? kRestartToRefill : kRestartWithJoin};
}

io::Result<std::optional<std::string>> ReadDamage(io::FileSystem& files, const std::string& meta) {
  auto damage = io::ReadFile(files, io::JoinPath(meta, io::kDamagedName), kDamageBytesMax);
  if (damage) return *std::move(damage);
  if (damage.error().kind == io::ErrorKind::kNotFound) return std::nullopt;
  return std::unexpected(damage.error());
}

io::Result<RepairRecord> SetAside(io::DataDir& directory, const std::string& raft_dir, RepairRecord record,
                                  const std::string& damage, WallMillis now) {
  using enum Remedy::Action;
  const auto refuse = [&](const std::string& cause, const Remedy& remedy) {
    return std::unexpected(io::Error{io::ErrorKind::kCorrupt, WithAdvice(cause, remedy, {.directory = raft_dir})});
  };
  if (record.voters.empty()) return refuse(damage, {kSalvage});
  record.repaired_at = record.RecentRepairs(now);
  if (record.repaired_at.size() >= kRepairsMax) {
    return refuse(damage, {kReplaceDiskAndJoin, std::to_string(record.repaired_at.size())});
  }
  const auto empty = directory.BeginImport();
  if (!empty && empty.error().kind == io::ErrorKind::kIncompatible) {
    return refuse(damage + "; a link or a mount point in " + directory.paths().meta +
                      " keeps the node from setting the data aside",
                  {kMoveContentsAndJoin});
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
