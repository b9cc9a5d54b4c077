#pragma once

#include <CLI/CLI.hpp>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "ctl/cli/command_line.h"

namespace metasrv::ctl {

inline constexpr const char* kGrpcDefault = "127.0.0.1:9191";

// The declared subcommands, and the options that many of them share. CLI11 fills the commands while it parses.
class CommandTable {
 public:
  template <class T>
  struct Declared {
    CLI::App* app;
    T command;
  };

  // Both outlive this.
  CommandTable(CLI::App& app, const client::Context& context);

  // The result lives as long as the table.
  template <class T>
  Declared<T>* Add(const std::string& name, const std::string& description, T defaults, CLI::App* group = nullptr) {
    CLI::App& parent = group != nullptr ? *group : app_;
    auto declared = std::make_shared<Declared<T>>(parent.add_subcommand(name, description), std::move(defaults));
    constexpr bool kCallsNodes = std::is_same_v<T, LuaCommand> || requires { &T::grpc_address; }
    || requires { &T::admin_address; }
    || requires { &T::source; }
    || requires { &T::via; };
    if (kCallsNodes) access_.DeclareOn(*declared->app);
    if (
        kCallsNodes || requires { &T::from; } || requires { &T::url; })
      AddContextOption(*declared->app);
    makers_.emplace_back(declared->app, [this, declared]() -> Command {
      FillDefaults(declared->command);
      return declared->command;
    });
    return declared.get();
  }
  CLI::App* AddGroup(const std::string& name, const std::string& description) {
    return app_.add_subcommand(name, description)->require_subcommand(1);
  }

  template <class T>
  void AddGrpcAddress(Declared<T>* subcommand) const {
    AddEndpoints(*subcommand->app, subcommand->command.grpc_address);
    AddOutput(subcommand);
  }
  template <class T>
  void AddAdminAddress(Declared<T>* subcommand, const char* otherwise) const {
    subcommand->command.admin_address = context_.endpoints.empty() ? otherwise : context_.admin_address;
    subcommand->app
        ->add_option("--admin-api-address,--endpoints", subcommand->command.admin_address,
                     "HTTP address of a node; begins with https:// when the port has TLS; of several with commas, the "
                     "first that answers serves")
        ->capture_default_str();
    AddOutput(subcommand);
  }
  // For commands that reach an admin port through any node.
  template <class T>
  void AddVia(Declared<T>* subcommand) const {
    CLI::Option* const endpoints = AddEndpoints(*subcommand->app, subcommand->command.via.grpc);
    subcommand->app
        ->add_option(
            "--admin-api-address", subcommand->command.via.admin,
            "HTTP address of a node, instead of the one that it tells; begins with https:// when the port has TLS")
        ->excludes(endpoints);
    AddOutput(subcommand);
  }
  // For commands that print a result.
  template <class T>
  static void AddOutput(Declared<T>* subcommand) {
    if constexpr (requires { subcommand->command.json; }) AddFormat(*subcommand->app, subcommand->command.json);
  }

  // After parsing. None: the arguments name no command.
  [[nodiscard]] std::optional<Command> Chosen();
  [[nodiscard]] std::optional<std::string> ContextFile() const;
  [[nodiscard]] const client::AccessFlags& access() const { return access_; }
  [[nodiscard]] const std::optional<std::string>& global_address() const { return global_address_; }
  [[nodiscard]] bool has_used_default_address() const { return has_used_default_address_; }

 private:
  void AddContextOption(CLI::App& app);
  CLI::Option* AddEndpoints(CLI::App& app, std::string& address) const;
  static void AddFormat(CLI::App& app, bool& json);

  // A global address serves every subcommand that was given none (metactl.md §3). The context comes after it.
  template <class T>
  void FillDefaults(T& command) {
    if constexpr (requires { command.source; }) {
      std::string& named = command.source.cluster_address;
      if constexpr (requires { command.grpc_address; }) named = command.grpc_address;
      // The context's cluster need not have written another source.
      SourceOptions& from = command.source.from;
      if (from.url.empty()) from.url = context_.archive;
      if (named.empty()) named = global_address_.value_or(from.url == context_.archive ? context_.endpoints : "");
      FillKeys(from);
    }
    if constexpr (requires { command.from.key_files; }) FillKeys(command.from);
    if constexpr (requires { command.grpc_address; }) FillAddress(command.grpc_address);
    if constexpr (requires { command.admin_address; }) FillScheme(command.admin_address);
    if constexpr (requires { command.via; }) FillVia(command.via);
  }
  void FillKeys(SourceOptions& source) const;
  void FillAddress(std::string& address);
  void FillScheme(std::string& admin_addresses) const;
  void FillVia(Via& via);

  CLI::App& app_;
  const client::Context& context_;
  client::AccessFlags access_;
  std::optional<std::string> global_address_;
  std::vector<const CLI::Option*> context_options_;
  std::vector<std::pair<CLI::App*, std::function<Command()>>> makers_;
  bool has_used_default_address_ = false;
};

}  // namespace metasrv::ctl
