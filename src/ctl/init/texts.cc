#include "ctl/init/texts.h"

#include <absl/strings/str_join.h>
#include <absl/strings/substitute.h>

#include <algorithm>

#include "common/escape.h"
#include "common/remedy.h"

namespace metasrv::ctl {
namespace {

constexpr const char* kKeepPrivate =
    "Keep this directory private, with a copy elsewhere: without backup.key the archive is unreadable.\n";

std::string ClusterName(const std::vector<NodeConfig>& members) {
  return Printable(members.front().settings.raft.cluster_name);
}

std::string MemberList(const std::vector<NodeConfig>& members, const std::vector<NodeConfig>& added = {}) {
  std::string text;
  for (const NodeConfig& member : members) {
    const bool is_new = std::ranges::count(added, member.id(), &NodeConfig::id) > 0;
    text +=
        absl::Substitute("  node $0 at $1$2\n", member.id(), ToString(member.raft_address()), is_new ? " (new)" : "");
  }
  return text;
}

// In these commands $0 is a node's folder, and $1 the login on its machine. They use tar, because it sets the service's
// user as the owner and replaces each file as a whole.
constexpr const char* kDeployNode =
    "       tar -c --owner databend --group databend -C $0 . | ssh $1 tar -x --keep-old-files -C /etc/databend\n"
    "       dir=$$(ssh $1 databend-metactl raft-dir)\n"
    "       ssh $1 install -d -m 0750 -o databend -g databend $$dir\n"
    "       ssh $1 systemctl enable --now databend-meta\n";

std::string ForEachNode(const std::string& commands, const std::vector<NodeConfig>& nodes,
                        const std::string& directory) {
  std::string text;
  for (const NodeConfig& node : nodes) {
    text += absl::Substitute(commands, ShellWord(directory + "/nodes/" + node.name),
                             ShellWord("root@" + node.Hosts().front()));
  }
  return text;
}

std::string CopyCommands(const std::vector<NodeConfig>& nodes, const std::string& directory, const std::string& files) {
  return ForEachNode(
      "     tar -c --owner databend --group databend -C $0 " + files + " | ssh $1 tar -x -C /etc/databend\n", nodes,
      directory);
}

std::string DeploySteps(const std::vector<NodeConfig>& nodes, const std::string& directory) {
  return "1. Install the package on each new host: apt install ./databend-meta_*.deb\n"
         "2. Copy each node's files, and start it. The commands stop at a machine that has a configuration:\n"
         "     (\n"
         "       set -e\n" +
         ForEachNode(kDeployNode, nodes, directory) + "     )\n";
}

std::string ContextCommand(const std::string& directory) {
  return std::string("     export METACTL_CONTEXT=") + (directory.starts_with('/') ? "" : "\"$PWD\"/") +
         ShellWord(directory + "/context.toml") + "\n";
}

std::string ListNote(const std::string& introduction, const std::set<std::string>& names) {
  return names.empty() ? "" : introduction + ": " + Printable(absl::StrJoin(names, ", ")) + "\n";
}

}  // namespace

std::string CreationText(const std::vector<NodeConfig>& members, const std::string& directory) {
  const std::string& url = members.front().settings.backup.url;
  std::string text = "Created the files of the new, empty cluster " + ClusterName(members) + " in " + directory +
                     ":\n" + MemberList(members) +
                     "For a running cluster, delete this directory and use `init --adopt` instead. Next:\n" +
                     DeploySteps(members, directory) + "3. Wait for the cluster:\n" + ContextCommand(directory) +
                     "     databend-metactl wait-ready\n"
                     "4. Give each query node the table in query.toml, and ca.crt as /etc/databend/meta-ca.crt.\n" +
                     kKeepPrivate;
  if (url.empty()) {
    text += "The cluster has no continuous backup until you complete [backup], and set `archive` in the context.\n";
  } else if (!url.starts_with("s3://")) {
    text += "All hosts, and this machine for a restore, must share the archive's directory as the user databend.\n";
  }
  return text;
}

std::string ExtensionText(const std::vector<NodeConfig>& members, const std::vector<NodeConfig>& added,
                          const std::set<std::string>& files_to_supply, const std::string& directory) {
  if (added.empty()) {
    return "Nothing was changed: the cluster " + ClusterName(members) + " in " + directory + " has these members:\n" +
           MemberList(members);
  }
  return "Extended the cluster " + ClusterName(members) + " in " + directory + ". Its members are now:\n" +
         MemberList(members, added) +
         "`init --remove HOST` takes a wrong host out. For another cluster, choose another --dir.\n" +
         ListNote("Put these files on each new host yourself", files_to_supply) + "Next:\n" +
         DeploySteps(added, directory) + "3. Run `databend-metactl wait-ready`, and add " + EndpointList(added) +
         " to the endpoints of the query nodes.\n";
}

std::string AdoptionText(const Adoption& adoption, const std::string& directory) {
  return "Adopted the cluster " + ClusterName(adoption.members) + " into " + directory +
         ". Nothing has changed on its machines. Its members are:\n" + MemberList(adoption.members) +
         ListNote("These files are outside /etc/databend, so a replacement machine needs them from you",
                  adoption.files_outside_etc) +
         ListNote("The context fails until you put the client ports' CA certificate, or your password, into",
                  adoption.missing_for_context) +
         "Check that these are all members:\n" + ContextCommand(directory) + "     databend-metactl member list\n" +
         ListNote("These settings differ from those of a secured cluster", adoption.unsecured_settings) +
         (adoption.unsecured_settings.empty() ? ""
                                              : "To change them, follow \"Secure a running cluster\" in the manual. If "
                                                "they are as you want them, delete " +
                                                    directory + "/rounds.\n") +
         (adoption.has_archive ? "" : "The cluster has no continuous backup; --backup-url adds one to round 1.\n") +
         kKeepPrivate;
}

std::string RemovalText(const std::vector<NodeConfig>& members, const NodeConfig& removed,
                        const std::string& directory) {
  return "Took " + removed.name + " out of " + directory + ". The members of " + ClusterName(members) + " are now:\n" +
         MemberList(members) +
         "If that node has ever run:\n- Remove it from the cluster with `databend-metactl member " +
         "remove`, and from the endpoints of the query nodes.\n" +
         "- Its machine has held the passwords, the raft secret, the archive's key and credentials, and a "
         "certificate.\n"
         "  Unless you have erased it, rotate them: see \"Change a password\" and \"Renew certificates\" in the "
         "manual.\n"
         "On machines that are deployed already, take " +
         ToString(removed.raft_address()) + " out of `join`.\n";
}

std::string RenewalText(const std::vector<NodeConfig>& members, const std::string& directory) {
  return "Renewed the certificates for a year. Copy them; the nodes load them without a restart:\n" +
         CopyCommands(members, directory, "security/ca.crt security/node.crt");
}

std::string NewSecretText(const std::vector<NodeConfig>& members, const std::string& directory,
                          const std::string& name) {
  const auto uses = [&name](const NodeConfig& member) {
    return std::ranges::contains(member.Files(), SecurityPath(name));
  };
  return "Made a new " + name + ". " +
         (std::ranges::any_of(members, uses) ? "" : "No member's configuration names it yet. ") +
         "Copy it; the nodes load it without a restart:\n" + CopyCommands(members, directory, "security/" + name);
}

std::string NewAuthorityText(const std::vector<NodeConfig>& members, const std::string& directory) {
  return "Made a new CA. " + directory + "/ca.crt now trusts both, and new-ca.crt has the new one alone. Next:\n" +
         "1. Give ca.crt to the query nodes, to Prometheus, and to the nodes:\n" +
         CopyCommands(members, directory, "security/ca.crt") +
         "2. Run `init --renew`, and copy the certificates.\n"
         "3. Rename new-ca.crt to ca.crt, repeat step 2, and give the clients the new ca.crt.\n"
         "After each step, restart the nodes one at a time.\n";
}

}  // namespace metasrv::ctl
