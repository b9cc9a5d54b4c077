#include "ctl/cli/run.h"

#include <google/protobuf/stubs/logging.h>
#include <sys/stat.h>

#include <iostream>
#include <type_traits>
#include <utility>
#include <variant>

#include "client/admin_client.h"
#include "client/meta_client.h"
#include "common/result.h"
#include "common/terminal_text.h"
#include "ctl/cli/commands.h"

namespace metasrv::ctl {
namespace {

// How long one of several nodes may take to show that it answers.
constexpr Duration kPatience = Duration::Seconds(2);

CommandResult AnswersCalls(const std::string& address) {
  const auto client = client::MetaClient::Connect(address, kPatience);
  return client ? CommandResult() : std::unexpected(client.error());
}

// Not /v1/health, which also passes before the node runs.
CommandResult AnswersPages(const std::string& address) {
  const auto page = client::AdminClient().Get(address, "/v1/config", kPatience);
  return page ? CommandResult() : std::unexpected(page.error());
}

// Leaves one address where several were given.
template <class T>
CommandResult ChooseServer(T& command) {
  const auto choose = [](std::string& address, const client::AddressTest& answers) -> CommandResult {
    auto first = client::FirstThatAnswers(address, answers);
    if (!first) return std::unexpected(first.error());
    address = *std::move(first);
    return {};
  };
  if constexpr (requires { command.grpc_address; }) return choose(command.grpc_address, AnswersCalls);
  if constexpr (requires { command.admin_address; }) return choose(command.admin_address, AnswersPages);
  return {};
}

// Sets `exit_status` for a command that has one besides success and failure.
CommandResult Dispatch(Command command, const Backends& backends, const Terminal& terminal, int& exit_status) {
  return std::visit(
      [&](auto& one) -> CommandResult {
        using T = std::decay_t<decltype(one)>;
        if constexpr (std::is_same_v<T, ExportCommand>) {
          if (!one.from.url.empty()) return ExportFromPoint(one, backends, terminal);
          if (one.raft_dir) return ExportFromDirectory(one, backends.open_directory, terminal);
        }
        if constexpr (std::is_same_v<T, HistoryCommand> || std::is_same_v<T, DiffCommand>)
          AskForCluster(one.source, terminal);
        if constexpr (std::is_same_v<T, GetCommand>) {
          if (one.at) {
            AskForCluster(one.source, terminal);
            return Execute(GetAtCommand{one.source, one.key, *one.at, one.json}, backends, terminal);
          }
        }
        if (auto chosen = ChooseServer(one); !chosen) return chosen;
        if constexpr (std::is_same_v<T, ExportCommand>) {
          return ExportFromServer(one, terminal);
        } else if constexpr (std::is_same_v<T, StatusCommand>) {
          ASSIGN_OR_RETURN(exit_status, ShowStatus(one, terminal));
          return {};
        } else if constexpr (std::is_same_v<T, ImportCommand>) {
          return ImportIntoDirectory(one, backends.open_directory, terminal);
        } else if constexpr (std::is_same_v<T, DumpLogCommand>) {
          return DumpLog(one, backends.open_directory, terminal);
        } else if constexpr (requires { Execute(one, backends, terminal); }) {
          return Execute(one, backends, terminal);
        } else {
          return Execute(one, terminal);
        }
      },
      command);
}

// Who reads or writes a message says what is wrong with it, in words for the operator.
void LogFromProtobuf(google::protobuf::LogLevel level, const char* /*file*/, int /*line*/, const std::string& message) {
  if (level == google::protobuf::LOGLEVEL_FATAL) std::cerr << message << std::endl;
}

}  // namespace

int Run(std::vector<std::string> arguments, const std::optional<std::string>& address_from_environment,
        const Backends& backends, const Terminal& terminal) {
  google::protobuf::SetLogHandler(LogFromProtobuf);
  client::AccessFlags access;
  const auto command = ParseCommandLine(std::move(arguments), address_from_environment, &access);
  if (!command && command.error().exit_code != 0) {
    terminal.err << command.error().text << std::flush;
    return command.error().exit_code;
  }
  CommandResult result;
  int exit_status = 0;
  if (command) {
    // Backups and data directories hold secrets. The files of a Lua script are its own matter.
    if (!std::holds_alternative<LuaCommand>(*command)) umask(S_IRWXG | S_IRWXO);
    result = access.Apply();
    if (result) result = Dispatch(*command, backends, terminal, exit_status);
  } else {
    terminal.out << command.error().text;
  }
  terminal.out.flush();
  if (!result) {
    PrintMessage(terminal.err, "Error: " + result.error());
    return 1;
  }
  if (!terminal.out) {
    terminal.err << "Error: can not write to standard output" << std::endl;
    return 1;
  }
  return exit_status;
}

}  // namespace metasrv::ctl
