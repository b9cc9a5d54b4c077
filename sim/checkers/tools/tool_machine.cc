#include "sim/checkers/tools/tool_machine.h"

#include <array>
#include <cerrno>

#include "common/check.h"
#include "ctl/offline/sources/data_directory.h"
#include "io/files.h"

namespace metasrv::sim {
namespace {

constexpr std::uint64_t kToolMemoryBytes = std::uint64_t{4} << 30U;
constexpr std::array kToolErrors = {EIO, ENOSPC, EDQUOT, EMFILE, ESTALE};

}  // namespace

ToolMachine::ToolMachine(const RunOptions& options, const io::Clock& clock, std::uint64_t seed)
    : random_(seed),
      files_(random_.Next()),
      backend_(MakeBackend({options.segment_bytes, options.table_bytes, images_}, files_, workers_, clock, random_)),
      terminal_{files_, workers_, clock, {kToolMemoryBytes, {}}, in_, out_, err_},
      backends_{ctl::DirectoryOpener(backend_), backend_, {}, [](Duration) {}} {
  CHECK(io::CreateDirectories(files_, terminal_.temp_dir).has_value());
}

io::SimFileSystem::Interceptor ToolMachine::DrawFault(const Faults& faults, bool& has_struck) {
  const bool halts = faults.below.empty() && random_.Below(2) == 0;
  const io::CallFault fault{.error = halts ? 0 : kToolErrors[random_.Below(kToolErrors.size())], .halts = halts};
  return [&has_struck, fault, below = faults.below, calls = random_.Below(faults.calls_max)](
             io::FileCall /*call*/, const std::string& path) mutable {
    if (has_struck || !path.starts_with(below)) return io::CallFault();
    if (calls > 0) {
      --calls;
      return io::CallFault();
    }
    has_struck = true;
    return fault;
  };
}

ctl::CommandResult ToolMachine::Run(const Faults& faults, const Command& command,
                                    const std::function<void()>& after_failure) {
  for (;;) {
    bool has_struck = false;
    if (faults.calls_max > 0 && random_.Below(2) == 0) files_.SetInterceptor(DrawFault(faults, has_struck));
    ctl::CommandResult result = command();
    files_.SetInterceptor({});
    const bool is_over = !has_struck || (result && !files_.is_halted());
    if (is_over || random_.Below(2) == 0) files_.CutPower();
    files_.Restart();
    if (is_over) return result;
    after_failure();
  }
}

void ToolMachine::SetInput(const std::string& text) {
  in_.clear();
  in_.str(text);
}

std::vector<std::string> ToolMachine::TakeOutput() {
  std::istringstream text(out_.str());
  out_.str("");
  std::vector<std::string> lines;
  for (std::string line; std::getline(text, line);) lines.push_back(line);
  return lines;
}

io::Result<DiskImage> ToolMachine::Read(const std::string& raft_dir) const {
  return ReadDirectory(backend_, images_, raft_dir);
}

}  // namespace metasrv::sim
