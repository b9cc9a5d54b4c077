#include "stores/directory/snapshot_mark.h"

#include "io/files.h"

namespace metasrv::stores {

io::Result<void> MarkSnapshot(io::FileSystem& files, const std::string& directory, const std::string& id) {
  const std::string mark = id + ".snap";
  const auto file = files.Open(io::JoinPath(directory, mark), {.write = true, .create = true, .truncate = true});
  if (!file) return std::unexpected(file.error());
  auto result =
      io::WriteAll(**file, 0, "The state of this snapshot is in ../state; `databend-metactl export` reads it.\n");
  if (!result) return result;
  const auto names = io::ListIfPresent(files, directory);
  if (!names) return std::unexpected(names.error());
  for (const std::string& name : *names) {
    if (result && name.ends_with(".snap") && name != mark)
      result = io::RemoveIfPresent(files, io::JoinPath(directory, name));
  }
  return result;
}

}  // namespace metasrv::stores
