#include "ctl/cli/run.h"

#include <google/protobuf/stubs/logging.h>
#include <sys/stat.h>

#include <iostream>
#include <utility>
#include <variant>

#include "common/refusals.h"
#include "common/result.h"
#include "common/terminal_text.h"
#include "ctl/cli/dispatch.h"

namespace metasrv::ctl {
namespace {

// An empty variable, as from a script's unset one, must not select the cluster of the environment's context file.
CommandResult CheckEndpointsVariable(const Environment& environment, const client::Context& context,
                                     bool is_context_named, const Terminal& terminal) {
  const auto variable = environment.variables.find("METACTL_ENDPOINTS");
  if (variable == environment.variables.end() || variable->second == context.endpoints) return {};
  if (!is_context_named) {
    return std::unexpected("METACTL_ENDPOINTS is empty; name a node in it, or unset it to use the context " +
                           context.file);
  }
  PrintOneLine(terminal.err, "Warning: METACTL_ENDPOINTS is ignored, because " + context.file +
                                 " has other endpoints; --endpoints overrides that file");
  return {};
}

CommandResult Perform(const Invocation& invocation, const client::Context& context, const Backends& backends,
                      const Terminal& terminal, int& exit_status) {
  // Backups and data directories hold secrets. The files of a Lua script are its own matter.
  if (!std::holds_alternative<LuaCommand>(invocation.command)) umask(S_IRWXG | S_IRWXO);
  const client::AccessFlags& access = invocation.access;
  RETURN_IF_ERROR(CallsNodes(invocation.command) ? access.Apply(context) : access.CheckAdminFlags());
  return Dispatch(invocation.command, context, backends, terminal, exit_status);
}

// Upstream's only error with several lines keeps them as they are. It has no text of a user.
void PrintError(const std::string& error, const Terminal& terminal) {
  if (error.starts_with(std::string("status code: 404 Not Found, msg: ") + kTransferNeedsLeader)) {
    terminal.err << "Error: " << error << std::endl;
  } else {
    PrintMessage(terminal.err, "Error: " + error);
  }
}

// The code that reads or writes a message reports its errors, in words for the operator.
void LogFromProtobuf(google::protobuf::LogLevel level, const char* /*file*/, int /*line*/, const std::string& message) {
  if (level == google::protobuf::LOGLEVEL_FATAL) std::cerr << message << std::endl;
}

}  // namespace

int Run(std::vector<std::string> arguments, const Environment& environment, const Backends& backends,
        const Terminal& terminal) {
  google::protobuf::SetLogHandler(LogFromProtobuf);
  const std::optional<std::string> named_context = ContextFileIn(arguments);
  const auto context = LoadContext(named_context, environment, terminal.files);
  const auto invocation = ParseCommandLine(std::move(arguments), environment.Find("METASRV_GRPC_API_ADDRESS"),
                                           context.value_or(client::Context()));
  CommandResult result;
  int exit_status = 0;
  if (!invocation && invocation.error().exit_code == 0) {
    terminal.out << invocation.error().text;
  } else if (!context && (named_context || !invocation || NeedsContext(invocation->command))) {
    result = std::unexpected(context.error());
  } else if (!invocation) {
    terminal.err << invocation.error().text << std::flush;
    return invocation.error().exit_code;
  } else {
    for (const auto& warnings : {invocation->warnings, UnknownVariables(environment)}) {
      for (const std::string& warning : warnings) PrintOneLine(terminal.err, "Warning: " + warning);
    }
    const client::Context usable = context.value_or(client::Context());
    if (CallsNodes(invocation->command) && !invocation->names_address)
      result = CheckEndpointsVariable(environment, usable, named_context.has_value(), terminal);
    if (result) result = Perform(*invocation, usable, backends, terminal, exit_status);
  }
  terminal.out.flush();
  if (!result) {
    PrintError(result.error(), terminal);
    return 1;
  }
  if (!terminal.out) {
    terminal.err << "Error: can not write to standard output" << std::endl;
    return 1;
  }
  return exit_status;
}

}  // namespace metasrv::ctl
