// databend-metactl: the control tool. Everything it does is in src/ctl; this joins it with the real stores.

#include <unistd.h>

#include <cstdlib>
#include <iostream>
#include <optional>
#include <string>
#include <vector>

#include "client/address.h"
#include "client/terminal.h"
#include "ctl/cli/run.h"
#include "io/posix/standard_files.h"
#include "process/real_archive.h"

// Read by jemalloc. RLIMIT_AS counts the address space that it would retain, or reserve for further arenas.
extern "C" {
extern const char* malloc_conf;
const char* malloc_conf = "narenas:2,retain:false";
}

namespace {

std::optional<std::string> Variable(const char* name) {
  const char* const value = std::getenv(name);
  return value == nullptr ? std::nullopt : std::optional<std::string>(value);
}

}  // namespace

int main(int argc, char** argv) {
  metasrv::io::ReserveClosedStandardFiles();
  metasrv::client::PreferSystemResolver();
  std::ios::sync_with_stdio(false);
  std::ostream* const unescaped_err = metasrv::client::EscapeTerminalOutput();
  const metasrv::ctl::Backends backends = metasrv::RealBackends();
  const metasrv::stores::Backend& system = backends.scratch;
  metasrv::ctl::Terminal terminal{system.files,  system.workers,
                                  system.clock,  metasrv::client::ReadSystemMemory(),
                                  std::cin,      std::cout,
                                  std::cerr,     unescaped_err != nullptr,
                                  unescaped_err, isatty(STDOUT_FILENO) == 1,
                                  Variable("TZ")};
  if (const std::string temp_dir = Variable("TMPDIR").value_or(""); !temp_dir.empty()) terminal.temp_dir = temp_dir;
  return metasrv::ctl::Run(std::vector<std::string>(argv + 1, argv + argc), Variable("METASRV_GRPC_API_ADDRESS"),
                           backends, terminal);
}
