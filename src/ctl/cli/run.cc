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
#include "ctl/cluster/overview.h"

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

template <class T, class... Others>
constexpr bool kIsOneOf = (std::is_same_v<T, Others> || ...);

// With a context, an admin command finds its port, and a command that changes something names the cluster.
template <class T>
CommandResult LocateInContext(T& command, const client::Context& context, const Terminal& terminal) {
  if constexpr (kIsOneOf<T, UpsertCommand, DeleteCommand, UndoCommand>) {
    ASSIGN_OR_RETURN(const Connected node, Connect(command.grpc_address));
    command.grpc_address = node.address;
    return NameCluster(node, terminal);
  } else if constexpr (requires { command.admin_address; }) {
    ASSIGN_OR_RETURN(const Overview overview, ReadOverview({context.endpoints, command.admin_address}));
    command.admin_address = overview.admin_address;
    if constexpr (kIsOneOf<T, TransferLeaderCommand, SetFeatureCommand>) {
      ASSIGN_OR_RETURN(command.admin_address, AdminAddressOfLeader(overview));
    }
    if (!kIsOneOf<T, TopCommand, MetricsCommand, ListFeaturesCommand>) NameCluster(overview, terminal);
  }
  return {};
}

// Sets `exit_status` for a command that has one besides success and failure.
CommandResult Dispatch(Command command, const client::Context& context, const Backends& backends,
                       const Terminal& terminal, int& exit_status) {
  return std::visit(
      [&](auto& one) -> CommandResult {
        using T = std::decay_t<decltype(one)>;
        if constexpr (std::is_same_v<T, ExportCommand>) {
          if (!one.from.url.empty()) return ExportFromPoint(one, backends, terminal);
          if (one.raft_dir) return ExportFromDirectory(one, backends.open_directory, terminal);
        }
        if constexpr (std::is_same_v<T, RestoreCommand>) {
          ASSIGN_OR_RETURN(one.members, ReadConfiguredMembers(one.member_files, terminal.files));
        }
        if constexpr (std::is_same_v<T, HistoryCommand> || std::is_same_v<T, DiffCommand>)
          AskForCluster(one.source, terminal);
        if constexpr (std::is_same_v<T, GetCommand>) {
          if (one.at) {
            AskForCluster(one.source, terminal);
            return Execute(GetAtCommand{one.source, one.key, *one.at, one.json}, backends, terminal);
          }
        }
        if (!context.endpoints.empty()) RETURN_IF_ERROR(LocateInContext(one, context, terminal));
        if (!kIsOneOf<T, KvGetCommand, KvPutCommand, KvListCommand, KvDeleteCommand, KvWatchCommand>)
          RETURN_IF_ERROR(ChooseServer(one));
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

CommandResult Perform(const Invocation& invocation, const client::Context& context, const Backends& backends,
                      const Terminal& terminal, int& exit_status) {
  // Backups and data directories hold secrets. The files of a Lua script are its own matter.
  if (!std::holds_alternative<LuaCommand>(invocation.command)) umask(S_IRWXG | S_IRWXO);
  const auto calls_admin_port = [](const auto& one) {
    if constexpr (requires { one.via; }) return !one.via.admin.empty();
    return requires { one.admin_address; };
  };
  const bool is_admin = std::visit(calls_admin_port, invocation.command);
  RETURN_IF_ERROR(invocation.access.Apply(is_admin ? context.admin_access.value_or(context.access) : context.access));
  return Dispatch(invocation.command, context, backends, terminal, exit_status);
}

// The code that reads or writes a message reports its errors, in words for the operator.
void LogFromProtobuf(google::protobuf::LogLevel level, const char* /*file*/, int /*line*/, const std::string& message) {
  if (level == google::protobuf::LOGLEVEL_FATAL) std::cerr << message << std::endl;
}

}  // namespace

int Run(std::vector<std::string> arguments, const Environment& environment, const Backends& backends,
        const Terminal& terminal) {
  google::protobuf::SetLogHandler(LogFromProtobuf);
  const auto context = LoadContext(ContextFileIn(arguments), environment, terminal.files);
  const auto invocation = ParseCommandLine(std::move(arguments), environment.Find("METASRV_GRPC_API_ADDRESS"),
                                           context.value_or(client::Context()));
  CommandResult result;
  int exit_status = 0;
  if (!invocation && invocation.error().exit_code == 0) {
    terminal.out << invocation.error().text;
  } else if (!context) {
    result = std::unexpected(context.error());
  } else if (!invocation) {
    terminal.err << invocation.error().text << std::flush;
    return invocation.error().exit_code;
  } else {
    for (const auto& warnings : {invocation->warnings, UnknownVariables(environment)}) {
      for (const std::string& warning : warnings) PrintOneLine(terminal.err, "Warning: " + warning);
    }
    result = Perform(*invocation, *context, backends, terminal, exit_status);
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
