#pragma once

#include <cstdint>
#include <string>

#include "common/ids.h"

// What an operator does about a wait, an exit or a finding. Parts exchange a Remedy; only remedy.cc has its words and
// its command (docs/decisions/0046).
namespace metasrv {

// How the tools reach one node and its data, from that node's machine.
struct Site {
  struct Port {
    std::string address;
    std::string variables = {};   // shell assignments, each followed by a space
    std::string flags = {};       // for TLS and the login, each preceded by a space
    bool needs_password = false;  // no file holds it, and it must not be printed
  };

  std::string directory = "raft_dir";
  Port admin = {"127.0.0.1:28002"};
  Port client = {"127.0.0.1:9191"};
  std::string context_file = {};  // the configuration file, if it can stand for the flags of the ports
  std::string archive_url = {};
  std::string archive_key_file = {};
  bool has_context = false;  // the reader is elsewhere, and has a context with the cluster's addresses and credentials
};

// An action and its arguments. remedy_action.h lists the actions, and says which arguments each one takes.
struct Remedy {
  enum class Action : std::uint8_t;

  Action action = {};  // kNone by default
  Endpoint address = {};
  NodeId node = {};
  std::uint64_t count = 0;
  std::string path = {};
  std::string setting = {};  // as messages name it
  // These two are texts, because a member renders them for its own site and sends them in its health report.
  std::string quote = {};
  std::string restore_command = {};  // of RestoreCommandFor

  friend bool operator==(const Remedy&, const Remedy&) = default;
};

// Commands stand in backticks. Empty for kNone.
[[nodiscard]] std::string Advise(const Remedy& remedy, const Site& site);
// `cause`, followed by the advice.
[[nodiscard]] std::string WithAdvice(const std::string& cause, const Remedy& remedy, const Site& site);

// Saves what is readable in `directory`.
[[nodiscard]] std::string SalvageCommand(const std::string& directory);
// Makes the site's node the first one of a cluster that continues `history` of the archive.
[[nodiscard]] std::string RestoreCommandFor(const std::string& history, bool is_encrypted, NodeId node,
                                            const Endpoint& address, const Site& site);

// `text` as one argument of a shell command.
[[nodiscard]] std::string ShellWord(const std::string& text);

}  // namespace metasrv
