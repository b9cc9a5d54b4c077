#pragma once

#include <expected>
#include <nlohmann/json_fwd.hpp>
#include <string>
#include <vector>

#include "backup/file/import/import.h"

namespace metasrv::ctl {

class ThreadedSink;

// What `restore` makes a cluster of: a backup file, or a point of any source.
class RestoreSource {
 public:
  virtual ~RestoreSource() = default;

  // The lines that name it in the command's preamble.
  [[nodiscard]] virtual std::string Preamble() const = 0;
  // Writes the content of a member of `cluster` to `sink`. Called once, before those below.
  [[nodiscard]] virtual std::expected<backup::ImportReport, std::string> Import(ThreadedSink& sink,
                                                                                const backup::NewCluster& cluster) = 0;

  // The arguments with which another machine restores a member of the same cluster: those that name the source, and
  // those that follow the members.
  [[nodiscard]] virtual std::vector<std::string> SourceArguments() const = 0;
  [[nodiscard]] virtual std::vector<std::string> OtherArguments() const = 0;
  // What it adds to the result: lines, and members of the JSON object.
  [[nodiscard]] virtual std::string ResultText(const backup::ImportReport& report) const = 0;
  virtual void AddResult(nlohmann::ordered_json& result) const = 0;
  // For standard error; may be empty.
  [[nodiscard]] virtual std::string Note() const = 0;
};

}  // namespace metasrv::ctl
