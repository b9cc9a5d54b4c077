#include "ctl/cli/run.h"

#include <google/protobuf/stubs/logging.h>

#include <iostream>
#include <utility>
#include <variant>

#include "common/result.h"
#include "common/terminal_text.h"
#include "ctl/cli/dispatch.h"
#include "io/real/posix/private_files.h"

namespace metasrv::ctl {
namespace {

// An empty variable, as from a script's unset one, must select neither the cluster of the environment's context file
// nor the default address. Requires: the command line has no address.
CommandResult CheckAddressVariables(const Environment& environment, const client::Context& context,
                                    bool is_context_named, const Terminal& terminal) {
  const auto endpoints = environment.FindAlsoEmpty("METACTL_ENDPOINTS");
  if (is_context_named && !context.endpoints.empty()) {
    if (endpoints && endpoints != context.endpoints) {
      PrintOneLine(terminal.err, "Warning: METACTL_ENDPOINTS is ignored, because " + context.file +
                                     " has other endpoints; --endpoints overrides that file");
    }
    return {};
  }
  if (endpoints && SplitAddresses(*endpoints).empty()) {
    return std::unexpected("METACTL_ENDPOINTS is empty; name a node in it, or unset it to use " +
                           (context.file.empty() ? "the default address" : "the context " + context.file));
  }
  if (!endpoints && !is_context_named && environment.FindAlsoEmpty("METACTL_CONTEXT") == "")
    return std::unexpected("METACTL_CONTEXT is empty; name a file in it, unset it, or name a node with --endpoints");
  return {};
}

// Returns whether the command's output has the stored bytes of values, as a backup has.
bool PrintsSecrets(const Command& command) {
  const auto prints = []<class T>(const T& one) {
    if constexpr (requires { one.source.show_secrets; }) {
      return one.source.show_secrets;
    } else {
      return std::is_same_v<T, DumpLogCommand>;
    }
  };
  return std::visit(prints, command);
}

CommandResult Perform(const Invocation& invocation, const client::Context& context, const Backends& backends,
                      const Terminal& terminal, int& exit_status) {
  // The files of a Lua script are its own matter.
  if (!std::holds_alternative<LuaCommand>(invocation.command)) io::KeepNewFilesPrivate();
  // Taking the file makes it private. The command writes to it through the stream.
  if (PrintsSecrets(invocation.command) && terminal.take_out_file) terminal.take_out_file();
  const client::AccessFlags& access = invocation.access;
  RETURN_IF_ERROR(CallsNodes(invocation.command) ? access.Apply(context) : access.CheckAdminFlags());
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
  const std::optional<std::string> named_context = ContextFileIn(arguments);
  const auto context = LoadContext(named_context, environment, terminal.files);
  const auto invocation = ParseCommandLine(std::move(arguments), environment.FindAlsoEmpty("METASRV_GRPC_API_ADDRESS"),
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
    // A Lua script names its nodes itself.
    const bool is_lua = std::holds_alternative<LuaCommand>(invocation->command);
    if (CallsNodes(invocation->command) && !is_lua && !invocation->names_address)
      result = CheckAddressVariables(environment, usable, named_context.has_value(), terminal);
    if (result) result = Perform(*invocation, usable, backends, terminal, exit_status);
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
