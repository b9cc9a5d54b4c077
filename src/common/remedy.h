#pragma once

#include <cstdint>
#include <string>

#include "common/ids.h"

// Advice for the operator about a wait, an exit or a health finding. Components pass it around as a Remedy value, and
// only remedy.cc turns that into text and shell commands (docs/decisions/0046).
namespace metasrv {

// The addresses, paths and flags with which the command-line tools reach one node and its data from that node's
// machine. They are inserted into the commands that the advice suggests.
struct Site {
  struct Port {
    std::string address;
    std::string variables = {};   // environment assignments to put before the command, each followed by a space
    std::string flags = {};       // the flags for TLS and the login, each preceded by a space
    bool needs_password = false;  // the password is in no file, and must not be printed
  };

  std::string directory = "raft_dir";
  Port admin = {"127.0.0.1:28002"};
  Port client = {"127.0.0.1:9191"};
  std::string context_file = {};  // the node's configuration file, if `-c FILE` can replace the flags of the ports
  std::string archive_url = {};
  std::string archive_key_file = {};
  // The operator is on another machine, and has a databend-metactl context with the cluster's addresses and
  // credentials.
  bool has_context = false;
};

// An action and its arguments. remedy_action.h lists the actions, and says which arguments each one takes.
struct Remedy {
  enum class Action : std::uint8_t;

  Action action = {};  // kNone by default
  Endpoint address = {};
  NodeId node = {};
  std::uint64_t count = 0;
  std::string path = {};
  std::string setting = {};  // the name of a setting, as messages spell it
  // The next two fields are finished texts, because a member renders them for its own Site and sends them in its health
  // report.
  std::string quote = {};            // text that is used verbatim as the advice
  std::string restore_command = {};  // the result of RestoreCommandFor

  friend bool operator==(const Remedy&, const Remedy&) = default;
};

// Returns the advice as text, with commands in backticks. The text is empty for kNone.
[[nodiscard]] std::string Advise(const Remedy& remedy, const Site& site);
// Returns `cause`, followed by the advice.
[[nodiscard]] std::string WithAdvice(const std::string& cause, const Remedy& remedy, const Site& site);

// Returns the shell command that exports whatever is still readable in the corrupt `directory`.
[[nodiscard]] std::string SalvageCommand(const std::string& directory);
// Returns the shell command that restores `history` of the archive, with the node at `site` as the first member of the
// new cluster.
[[nodiscard]] std::string RestoreCommandFor(const std::string& history, bool is_encrypted, NodeId node,
                                            const Endpoint& address, const Site& site);

// Returns `text` as one argument of a shell command, quoted if necessary.
[[nodiscard]] std::string ShellWord(const std::string& text);

}  // namespace metasrv
