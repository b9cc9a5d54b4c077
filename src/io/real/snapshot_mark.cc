#include "io/real/snapshot_mark.h"

#include "common/result.h"
#include "io/files.h"

namespace metasrv::io {

Result<void> MarkSnapshot(FileSystem& files, const std::string& directory, const std::string& id) {
  const std::string mark = id + ".snap";
  ASSIGN_OR_RETURN(const auto file,
                   files.Open(JoinPath(directory, mark), {.write = true, .create = true, .truncate = true}));
  RETURN_IF_ERROR(
      WriteAll(*file, 0, "The state of this snapshot is in ../state; `databend-metactl export` reads it.\n"));
  ASSIGN_OR_RETURN(const auto names, ListIfPresent(files, directory));
  for (const std::string& name : names) {
    if (name.ends_with(".snap") && name != mark) RETURN_IF_ERROR(RemoveIfPresent(files, JoinPath(directory, name)));
  }
  return {};
}

}  // namespace metasrv::io
