#pragma once

#include <set>
#include <string>
#include <vector>

namespace CLI {
class App;
class Option;
}  // namespace CLI

namespace metasrv::usage {

// Refuses an empty value of every option and operand but the allowed ones, so that a script's unset variable selects
// nothing else. CLI11 cannot do that alone: it takes an empty argument for an absent value or for the name of an option
// group. So the arguments get a mark before they are parsed, and each option takes it off.
class EmptyValues {
 public:
  // Returns `arguments` with the mark on each empty one, and on each "--name=".
  [[nodiscard]] static std::vector<std::string> Marked(std::vector<std::string> arguments);
  // Returns an argument as it was given. This is for those that no option has checked.
  [[nodiscard]] static std::string Unmarked(std::string argument);

  // Lets `option` take an empty value, and returns it.
  CLI::Option* Allow(CLI::Option* option);
  // Adds the check to the options of `app` and of all its commands. Requires: they are complete.
  void Check(CLI::App& app) const;

 private:
  std::set<const CLI::Option*> allowed_;
};

}  // namespace metasrv::usage
