// upstream-files BACKUP DIRECTORY [REMOVED]
// Writes the content of BACKUP into DIRECTORY as a raft_dir in upstream's format. Before each entry, the log gets
// REMOVED entries of another leader, which are then truncated.
#include <filesystem>
#include <fstream>
#include <iostream>

#include "sim/upstream/upstream_writer.h"

int main(int argc, char** argv) {
  using metasrv::sim::UpstreamShape;
  constexpr std::size_t kRecordsPerFile = 100'000;  // this and the next value are upstream's defaults
  constexpr std::size_t kRowsPerBlock = 8000;
  if (argc < 3) {
    std::cerr << "usage: upstream-files BACKUP DIRECTORY [REMOVED]\n";
    return 2;
  }
  std::ifstream backup(argv[1]);
  std::vector<std::string> lines;
  for (std::string line; std::getline(backup, line);) lines.push_back(line);
  const UpstreamShape shape{kRecordsPerFile, kRowsPerBlock, argc > 3 ? std::stoul(argv[3]) : 0};
  const auto files = metasrv::sim::UpstreamDirectoryOf(lines, shape);
  const std::filesystem::path meta = std::filesystem::path(argv[2]) / "df_meta";
  const auto write = [&](const std::filesystem::path& path, const std::string& bytes) {
    std::filesystem::create_directories(path.parent_path());
    std::ofstream(path, std::ios::binary) << bytes;
  };
  write(meta / "VERSION", R"({"version":"V004"})");
  write(meta / "V004/log/LOCK", "");
  std::filesystem::create_directories(meta / "V004/snapshot");
  for (const auto& [name, bytes] : files.log) write(meta / "V004/log" / name, bytes);
  for (const auto& [name, bytes] : files.snapshots) write(meta / "V004/snapshot" / name, bytes);
  return 0;
}
