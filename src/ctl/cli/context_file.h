#pragma once

#include <expected>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "client/context.h"
#include "io/file_system.h"

namespace metasrv::ctl {

// What the tool gets from its process, besides the arguments.
struct Environment {
  std::map<std::string, std::string> variables = {};
  // The context of a node's configuration file. This layer does not know the server's settings.
  std::function<std::expected<client::Context, std::string>(const std::string& path)> read_node = {};

  [[nodiscard]] std::optional<std::string> Find(const std::string& name) const;
};

// The context of metactl.md §1.4: `file`, or else the variables over the file that the environment names. Empty if
// there is none. Errors: name the file and the key.
[[nodiscard]] std::expected<client::Context, std::string> LoadContext(const std::optional<std::string>& file,
                                                                      const Environment& environment,
                                                                      io::FileSystem& files);

// A warning for each METACTL_ variable that the tool does not know.
[[nodiscard]] std::vector<std::string> UnknownVariables(const Environment& environment);

}  // namespace metasrv::ctl
