#pragma once

#include <CLI/CLI.hpp>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "ctl/cli/command_line.h"
#include "usage/empty_values.h"

namespace metasrv::ctl {

inline constexpr const char* kGrpcDefault = "127.0.0.1:9191";

// A CLI11 validator that refuses a list without any address, so that an empty shell variable does not silently select
// the context's cluster.
[[nodiscard]] std::string ValidateAddressList(const std::string& list);

// Holds the declared subcommands, and adds the options that many of them share. CLI11 fills in each command's struct
// while it parses the arguments.
class CommandTable {
 public:
  template <class T>
  struct Declared {
    CLI::App* app;
    T command;
  };

  // Both arguments must outlive the table.
  CommandTable(CLI::App& app, const client::Context& context);

  // Declares a subcommand, below `group` if that is given. The result lives as long as the table.
  template <class T>
  Declared<T>* Add(const std::string& name, const std::string& description, T defaults, CLI::App* group = nullptr) {
    CLI::App& parent = group != nullptr ? *group : app_;
    auto declared = std::make_shared<Declared<T>>(parent.add_subcommand(name, description), std::move(defaults));
    constexpr bool kCallsNodes = std::is_same_v<T, LuaCommand> || requires { &T::grpc_address; }
    || requires { &T::source; }
    || requires { &T::via; };
    if (kCallsNodes) AddAccessOptions(*declared->app);
    if (kCallsNodes || requires { &T::from; }) AddContextOption(*declared->app);
    command_builders_.emplace_back(declared->app, [this, declared]() -> Command {
      FillDefaults(declared->command);
      return declared->command;
    });
    return declared.get();
  }
  CLI::App* AddGroup(const std::string& name, const std::string& description) {
    return app_.add_subcommand(name, description)->require_subcommand(1);
  }

  template <class T>
  void AddGrpcAddress(Declared<T>* subcommand) {
    AddEndpoints(*subcommand->app, subcommand->command.grpc_address);
    AddOutput(subcommand);
  }
  // Adds the address options of a command that calls an admin port. Without an address or a context, the command calls
  // `default_admin_address`, or the default gRPC address if `default_admin_address` is null.
  template <class T>
  void AddVia(Declared<T>* subcommand, const char* default_admin_address = nullptr) {
    AddViaOptions(*subcommand->app, default_admin_address);
    AddOutput(subcommand);
  }
  // Adds --output and --json if the command has a `json` field.
  template <class T>
  static void AddOutput(Declared<T>* subcommand) {
    if constexpr (requires { subcommand->command.json; }) AddFormat(*subcommand->app, subcommand->command.json);
  }

  // Lets `option` take an empty value, which all others refuse. That value must mean what it says, or be upstream's.
  CLI::Option* AllowEmpty(CLI::Option* option) { return empty_values_.Allow(option); }

  // Must be called when all commands are declared. Every command and group then accepts the global options that it has
  // not declared, so that these may stand anywhere. The help does not list them there.
  void Complete() {
    AcceptGlobalOptionsBelow(app_);
    empty_values_.Check(app_);
  }

  // Returns the command that the parsed arguments name, with its defaults filled in, or nullopt if they name none.
  [[nodiscard]] std::optional<Command> ParsedCommand();
  [[nodiscard]] std::optional<std::string> ContextFile() const;
  [[nodiscard]] const client::AccessFlags& access() const { return access_; }
  [[nodiscard]] const std::optional<std::string>& global_address() const { return global_address_; }
  [[nodiscard]] bool names_log_level() const { return log_level_.has_value(); }
  // Returns whether the command line has an option with a node's address.
  [[nodiscard]] bool names_address() const;
  [[nodiscard]] bool has_used_default_address() const { return has_used_default_address_; }
  [[nodiscard]] std::string WithScheme(const std::string& admin_address) const;

 private:
  void AcceptGlobalOptionsBelow(CLI::App& parent);
  // Adds those of the global options that `app` lacks.
  void AddGlobalOptions(CLI::App& app);
  void AddAccessOptions(CLI::App& app);
  void AddContextOption(CLI::App& app);
  CLI::Option* AddEndpoints(CLI::App& app, std::string& address);
  void AddViaOptions(CLI::App& app, const char* default_admin_address);
  static void AddFormat(CLI::App& app, bool& json);

  // A subcommand without an address of its own uses the global option (metactl.md §3), and then the context's
  // endpoints.
  template <class T>
  void FillDefaults(T& command) {
    if constexpr (requires { command.source; }) {
      std::string& named = command.source.cluster_address;
      if constexpr (requires { command.grpc_address; }) named = command.grpc_address;
      // The context's endpoints apply only to the context's archive: another source may belong to another cluster.
      SourceOptions& from = command.source.from;
      if (from.url.empty()) from.url = context_.archive;
      if (named.empty()) named = global_address_.value_or(from.url == context_.archive ? context_.endpoints : "");
      FillSource(from);
    }
    if constexpr (requires { command.from.key_files; }) FillSource(command.from);
    if constexpr (requires { command.grpc_address; }) FillAddress(command.grpc_address);
    if constexpr (requires { command.via; }) command.via = ChosenVia();
  }
  void FillSource(SourceOptions& source) const;
  void FillAddress(std::string& address);
  [[nodiscard]] Via ChosenVia();

  CLI::App& app_;
  const client::Context& context_;
  usage::EmptyValues empty_values_;
  client::AccessFlags access_;
  std::optional<std::string> global_address_;
  std::optional<std::string> log_level_;
  std::string endpoints_;        // --endpoints of a subcommand that has a `via` field
  std::string admin_addresses_;  // --admin-api-address of such a subcommand
  const char* default_admin_address_ = nullptr;
  std::vector<const CLI::Option*> address_options_;
  std::vector<const CLI::Option*> context_options_;
  // For each subcommand, the function that returns its Command after parsing.
  std::vector<std::pair<CLI::App*, std::function<Command()>>> command_builders_;
  bool has_used_default_address_ = false;
};

}  // namespace metasrv::ctl
