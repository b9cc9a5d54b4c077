#include "ctl/cli/dispatch.h"

#include <type_traits>
#include <variant>

#include "client/address.h"
#include "common/result.h"
#include "common/terminal_text.h"
#include "ctl/online/cluster/probe.h"
#include "ctl/online/commands.h"
#include "io/real/host/blocking_socket.h"

namespace metasrv::ctl {
namespace {

template <class T, class... Others>
constexpr bool kIsOneOf = (std::is_same_v<T, Others> || ...);

template <class T>
constexpr Purpose kPurposeOf = {
    .changes = kIsOneOf<T, UpsertCommand, DeleteCommand, UndoCommand, KvPutCommand, KvDeleteCommand,
                        TransferLeaderCommand, SetFeatureCommand, TriggerSnapshotCommand, BackupNowCommand,
                        ConfirmMoveCommand, RemoveMemberCommand, ForceQuorumCommand>,
    .needs_leader = kIsOneOf<T, TransferLeaderCommand, SetFeatureCommand, RemoveMemberCommand>,
    .needs_overview =
        kIsOneOf<T, ListMembersCommand, RemoveMemberCommand, ForceQuorumCommand, CanStopCommand, BackupNowCommand>};

// Most commands are about the cluster, so any member may answer them.
template <class T>
constexpr Substitute kSubstituteOf = std::is_same_v<T, ConfirmMoveCommand>                 ? Substitute::kNever
                                     : kIsOneOf<T, MetricsCommand, TriggerSnapshotCommand> ? Substitute::kAsLastResort
                                                                                           : Substitute::kAlways;

bool AcceptsConnections(const Address& address) {
  const auto port = client::ParseAddress(address.admin.substr(address.admin.rfind('/') + 1));  // without its scheme
  return port && io::BlockingSocket::Dial(*port, client::kConnectTimeout);
}

class Dispatcher {
 public:
  Dispatcher(const client::Context& context, const Backends& backends, const Terminal& terminal, int& exit_status)
      : context_(context), backends_(backends), terminal_(terminal), exit_status_(exit_status) {}

  CommandResult operator()(ExportCommand& command) const {
    if (!command.from.url.empty()) return ExportFromPoint(command, backends_, terminal_);
    if (command.raft_dir) return ExportFromDirectory(command, backends_.open_directory, terminal_);
    const std::string endpoints = command.grpc_address;
    RETURN_IF_ERROR(ChooseClientPort(command));
    return ExportFromServer(command, endpoints, terminal_);
  }
  CommandResult operator()(GetCommand& command) const {
    if (!command.at) return this->operator()<GetCommand>(command);
    AskForCluster(command.source, terminal_);
    return Call(GetAtCommand{command.source, command.key, *command.at, command.json});
  }
  CommandResult operator()(KvGetCommand& command) const {
    if (!command.at) return this->operator()<KvGetCommand>(command);
    AskForCluster(command.source, terminal_);
    return GetFromPast(command, backends_, terminal_);
  }
  CommandResult operator()(SizesCommand& command) const {
    if (!command.from.url.empty()) return Call(command);
    ASSIGN_OR_RETURN(const Probe node, Choose<SizesCommand>({GrpcAddresses(command.grpc_address)}));
    return Call(command, node);
  }
  CommandResult operator()(StatusCommand& command) const {
    RETURN_IF_ERROR(ChooseClientPort(command));
    ASSIGN_OR_RETURN(exit_status_, ShowStatus(command, terminal_));
    return {};
  }
  CommandResult operator()(TransferLeaderCommand& command) const {
    command.relays = !IsUpstreamForm(command.via);
    ASSIGN_OR_RETURN(const std::string admin_address, ChooseAdminPort(command));
    ASSIGN_OR_RETURN(exit_status_, TransferLeader(command, admin_address, backends_, terminal_));
    return {};
  }
  CommandResult operator()(RestoreCommand& command) const {
    ASSIGN_OR_RETURN(command.members, ReadConfiguredMembers(command.member_files, terminal_.files));
    return Call(command);
  }
  CommandResult operator()(ImportCommand& command) const {
    return ImportIntoDirectory(command, backends_.open_directory, terminal_);
  }
  CommandResult operator()(DumpLogCommand& command) const {
    return DumpLog(command, backends_.open_directory, terminal_);
  }
  CommandResult operator()(TriggerSnapshotCommand& command) const {
    if (command.fallback && !AcceptsConnections(command.via.endpoints.front()) && AcceptsConnections(*command.fallback))
      command.via.endpoints = {*command.fallback};
    return this->operator()<TriggerSnapshotCommand>(command);
  }
  // `wait-ready` waits for every endpoint, so no single node is chosen.
  CommandResult operator()(WaitReadyCommand& command) const { return WithContextHint(Call(command)); }

  template <class T>
  CommandResult operator()(T& command) const {
    if constexpr (kIsOneOf<T, ListMembersCommand, RemoveMemberCommand, ForceQuorumCommand, CanStopCommand>) {
      ASSIGN_OR_RETURN(const Probe node, Choose<T>(command.via));
      return Call(command, node);
    } else if constexpr (kIsOneOf<T, KvGetCommand, KvPutCommand, KvListCommand, KvDeleteCommand, KvWatchCommand>) {
      ASSIGN_OR_RETURN(const Probe node, Choose<T>({GrpcAddresses(command.grpc_address)}));
      return Call(command, node);
    } else if constexpr (requires { command.via; }) {
      if constexpr (requires { command.relays; }) command.relays = !IsUpstreamForm(command.via);
      ASSIGN_OR_RETURN(const std::string admin_address, ChooseAdminPort(command));
      return Call(command, admin_address);
    } else {
      if constexpr (kIsOneOf<T, HistoryCommand, DiffCommand>) AskForCluster(command.source, terminal_);
      if constexpr (requires { command.grpc_address; }) RETURN_IF_ERROR(ChooseClientPort(command));
      return Call(command);
    }
  }

 private:
  template <class... Arguments>
  [[nodiscard]] CommandResult Call(const Arguments&... arguments) const {
    if constexpr (requires { Execute(arguments..., backends_, terminal_); }) {
      return Execute(arguments..., backends_, terminal_);
    } else {
      return Execute(arguments..., terminal_);
    }
  }

  // Appends the name of the context file to an error. The context's TLS settings and login also apply to an address on
  // the command line, which the user may not expect.
  template <class T>
  [[nodiscard]] std::expected<T, std::string> WithContextHint(std::expected<T, std::string> result) const {
    if (result || context_.file.empty() || context_.file == "/dev/null") return result;
    return std::unexpected(result.error() + "\nThe context " + context_.file +
                           " is in effect, with its addresses, TLS settings and login; `-c /dev/null` turns it off.");
  }

  template <class T>
  [[nodiscard]] std::expected<Probe, std::string> Choose(const Via& via) const {
    return WithContextHint(ChooseNode(via, kPurposeOf<T>, terminal_));
  }

  // Without a context, the commands that upstream also has call a single address directly, without a probe, so that
  // scripts get upstream's error messages.
  [[nodiscard]] bool has_context() const { return !context_.file.empty() || !context_.endpoints.empty(); }
  [[nodiscard]] bool IsUpstreamForm(const Via& via) const {
    return via.endpoints.size() == 1 && via.endpoints.front().grpc.empty() && !has_context();
  }

  template <class T>
  [[nodiscard]] CommandResult ChooseClientPort(T& command) const {
    const bool names_cluster = kPurposeOf<T>.changes && has_context();
    if (!command.grpc_address.contains(',') && context_.file.empty() && !names_cluster) return {};
    ASSIGN_OR_RETURN(const Probe node, Choose<T>({GrpcAddresses(command.grpc_address)}));
    command.grpc_address = node.address.grpc;
    if (names_cluster) PrintTargetCluster(node, node.address.grpc, terminal_);
    return {};
  }

  template <class T>
  [[nodiscard]] std::expected<std::string, std::string> ChooseAdminPort(T& command) const {
    const Via& via = command.via;
    if (IsUpstreamForm(via)) return via.endpoints.front().admin;
    ASSIGN_OR_RETURN(const Probe node, Choose<T>(via));
    ASSIGN_OR_RETURN(const Probe port, WithContextHint(FindAdminPortOf(node, kSubstituteOf<T>)));
    if constexpr (requires { command.client_port; }) command.client_port = node.address.grpc;
    const std::string& address = port.address.admin;
    if (kSubstituteOf<T> == Substitute::kAsLastResort && port.id != node.id)
      PrintOneLine(terminal_.err, "Warning: " + address + " leads to another member than " + node.address.text());
    if (kPurposeOf<T>.changes && has_context()) PrintTargetCluster(node, address, terminal_);
    return address;
  }

  const client::Context& context_;
  const Backends& backends_;
  const Terminal& terminal_;
  int& exit_status_;
};

}  // namespace

bool CallsNodes(const Command& command) {
  const auto calls = []<class T>(const T& one) {
    if constexpr (std::is_same_v<T, ExportCommand>) {
      return one.from.url.empty() && !one.raft_dir;
    } else if constexpr (std::is_same_v<T, SizesCommand>) {
      return one.from.url.empty();
    } else if constexpr (kIsOneOf<T, HistoryCommand, DiffCommand>) {
      return !one.source.cluster_address.empty();
    } else if constexpr (kIsOneOf<T, GetCommand, KvGetCommand>) {
      return !one.at || !one.source.cluster_address.empty();
    } else {
      return std::is_same_v<T, LuaCommand> || requires { one.via; }
      || requires { one.grpc_address; };
    }
  };
  return std::visit(calls, command);
}

bool NeedsContext(const Command& command) {
  const auto lacks_source = [](const auto& one) {
    if constexpr (requires { one.source; }) {
      return one.source.from.url.empty();
    } else {
      return false;
    }
  };
  return CallsNodes(command) || std::visit(lacks_source, command);
}

CommandResult Dispatch(Command command, const client::Context& context, const Backends& backends,
                       const Terminal& terminal, int& exit_status) {
  return std::visit(Dispatcher(context, backends, terminal, exit_status), command);
}

}  // namespace metasrv::ctl
