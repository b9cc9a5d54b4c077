#include <array>
#include <cstdio>
#include <string>

#include "ctl/offline/streams/byte_stream.h"
#include "ctl/online/commands.h"
#include "ctl/online/lua/environment.h"
#include "io/real/host/read_file.h"
#include "io/text_encoding.h"

namespace metasrv::ctl {
namespace {

// A script as it was saved, as text that Lua reads.
std::expected<std::string, std::string> Decoded(std::string_view bytes, const std::string& name) {
  auto text = io::DecodeText(bytes);
  if (!text) return std::unexpected("Lua script '" + name + "': " + text.error());
  return text;
}

std::expected<std::string, std::string> ReadScript(io::FileSystem& files, const std::string& path) {
  const auto code = io::ReadFile(files, path);
  if (!code) return std::unexpected("Failed to read Lua script file '" + path + "': " + code.error().message());
  return Decoded(*code, path);
}

std::expected<std::string, std::string> ReadStandardInput(std::istream& in) {
  std::string code;
  std::array<char, 16384> piece{};
  while (true) {
    ASSIGN_OR_RETURN(const auto count, ReadSome(in, piece, "<stdin>"));
    if (count == 0) return Decoded(code, "<stdin>");
    code.append(piece.data(), count);
    if (code.size() > io::kFileBytesMax) {
      return std::unexpected(
          "the Lua script on standard input is longer than 32 MiB: let it read its data from a file");
    }
  }
}

// Lua prints through a buffer of C's, which `Terminal::out` does not know.
CommandResult WritePrinted() {
  const bool written = std::fflush(stdout) == 0 && std::ferror(stdout) == 0;
  return written ? CommandResult() : std::unexpected("can not write to standard output");
}

}  // namespace

CommandResult Execute(const LuaCommand& command, const Terminal& terminal) {
  LuaEnvironment lua(terminal.err);
  if (command.sources.empty()) {
    ASSIGN_OR_RETURN(const auto code, ReadStandardInput(terminal.in));
    auto done = lua.Run(code, "=stdin");
    return done ? WritePrinted() : done;
  }
  int scripts = 0;
  for (const auto& source : command.sources) {
    if (source.is_file) {
      ASSIGN_OR_RETURN(const auto code, ReadScript(terminal.files, source.text));
      RETURN_IF_ERROR(lua.Run(code, "@" + source.text));
    } else {
      RETURN_IF_ERROR(lua.Run(source.text, "=script " + std::to_string(++scripts)));
    }
  }
  return WritePrinted();
}

}  // namespace metasrv::ctl
