#pragma once

#include <cstdint>
#include <expected>
#include <functional>
#include <string>
#include <vector>

#include "ctl/init/node_config.h"
#include "ctl/init/pki.h"
#include "ctl/offline/terminal/terminal.h"

namespace metasrv::ctl {

inline constexpr const char* kConfigFile = "databend-meta.toml";

// The directory that `init --dir` manages. `nodes/NAME` mirrors each member's /etc/databend, and is the only record of
// the members and their settings. The top level has the files that the operator's tools need. File names are relative
// to the directory, and every write is atomic.
class ClusterFolder {
 public:
  ClusterFolder(io::FileSystem& files, std::string root) : files_(files), root_(std::move(root)) {}

  [[nodiscard]] static std::string NameIn(const NodeConfig& node, const std::string& file) {
    return "nodes/" + node.name + "/" + file;
  }
  [[nodiscard]] const std::string& root() const { return root_; }
  [[nodiscard]] std::string PathOf(const std::string& name) const;

  [[nodiscard]] std::expected<bool, std::string> Has(const std::string& name) const;
  [[nodiscard]] pki::Text Read(const std::string& name) const;
  // Only the owner can read the file, unless it is a ca.crt, which is copied to programs that run as other users.
  [[nodiscard]] CommandResult Write(const std::string& name, const std::string& content) const;
  [[nodiscard]] CommandResult WriteIfAbsent(const std::string& name, const std::function<pki::Text()>& make) const;
  [[nodiscard]] CommandResult RemoveTree(const std::string& name) const;

  // Returns the members in the order of their ids.
  [[nodiscard]] std::expected<std::vector<NodeConfig>, std::string> ReadMembers() const;
  // A node counts as a member as soon as its configuration exists, so the caller must write its other files first.
  [[nodiscard]] CommandResult WriteMember(const NodeConfig& node) const;
  [[nodiscard]] CommandResult RemoveMember(const NodeConfig& node) const;
  // Returns an id above that of every past or present member.
  [[nodiscard]] std::expected<std::uint64_t, std::string> NextId() const;

 private:
  // Returns the number in the `next-id` file. Ids below it must not be given out again.
  [[nodiscard]] std::expected<std::uint64_t, std::string> ReservedIds() const;
  [[nodiscard]] CommandResult ReserveId(std::uint64_t id) const;

  io::FileSystem& files_;
  const std::string root_;
};

}  // namespace metasrv::ctl
