#pragma once

#include <expected>
#include <nlohmann/json_fwd.hpp>
#include <string>
#include <vector>

#include "backup/import/import.h"
#include "stores/open/new_content.h"

namespace metasrv::ctl {

class ThreadedSink;

// The data from which `restore` builds a new cluster: a backup file (--db), or a point in time of any source (--from).
class RestoreSource {
 public:
  virtual ~RestoreSource() = default;

  // Returns the lines that describe this source at the start of the command's output.
  [[nodiscard]] virtual std::string Preamble() const = 0;
  // Writes the data of one member of `cluster` to `sink`. A replay may run in `first`, which is one of the sink's
  // targets. Must be called once, before any of the methods below.
  [[nodiscard]] virtual std::expected<backup::ImportReport, std::string> Import(ThreadedSink& sink,
                                                                                stores::NewContent& first,
                                                                                const backup::NewCluster& cluster) = 0;

  // These return the arguments with which another machine restores a member of the same cluster. SourceArguments() name
  // the source and precede --initial-cluster; OtherArguments() follow it.
  [[nodiscard]] virtual std::vector<std::string> SourceArguments() const = 0;
  [[nodiscard]] virtual std::vector<std::string> OtherArguments() const = 0;
  // These return what this source adds to the command's result, as lines of text or as members of the JSON object.
  [[nodiscard]] virtual std::string ResultText() const = 0;
  virtual void AddResult(nlohmann::ordered_json& result) const = 0;
};

}  // namespace metasrv::ctl
