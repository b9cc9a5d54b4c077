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

// What the tool gets from its process besides the arguments.
struct Environment {
  std::map<std::string, std::string> variables = {};
  // Builds a context from a node's configuration file. It is injected because this layer does not know the server's
  // settings.
  std::function<std::expected<client::Context, std::string>(const std::string& path)> read_node = {};

  // Returns nullopt for an empty variable too.
  [[nodiscard]] std::optional<std::string> Find(const std::string& name) const;
  // Returns the value as it is.
  [[nodiscard]] std::optional<std::string> FindAlsoEmpty(const std::string& name) const;
};

// Loads the context (metactl.md §1.4): the addresses and credentials of a cluster. Without `file`, it reads the file
// that the environment selects, and METACTL_ variables override that file. Returns an empty context if there is none.
// Errors: the text names the file and the key.
[[nodiscard]] std::expected<client::Context, std::string> LoadContext(const std::optional<std::string>& file,
                                                                      const Environment& environment,
                                                                      io::FileSystem& files);

// Returns a warning for each METACTL_ variable that the tool does not know.
[[nodiscard]] std::vector<std::string> UnknownVariables(const Environment& environment);

}  // namespace metasrv::ctl
