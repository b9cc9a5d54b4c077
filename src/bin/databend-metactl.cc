// databend-metactl: the control tool. Everything it does is in src/ctl; this joins it with the real stores.

#include <cstdlib>
#include <iostream>
#include <optional>
#include <string>
#include <vector>

#include "bin/real_archive.h"
#include "bin/real_directory.h"
#include "bin/standard_files.h"
#include "client/terminal.h"
#include "ctl/run.h"
#include "io/posix/posix_file_system.h"
#include "io/posix/thread_workers.h"

// Read by jemalloc. RLIMIT_AS counts the address space that it would retain, or reserve for further arenas.
extern "C" {
extern const char* malloc_conf;
const char* malloc_conf = "narenas:2,retain:false";
}

int main(int argc, char** argv) {
  metasrv::ReserveClosedStandardFiles();
  std::ios::sync_with_stdio(false);
  std::ostream* const unescaped_err = metasrv::client::EscapeTerminalOutput();
  const char* address = std::getenv("METASRV_GRPC_API_ADDRESS");
  return metasrv::ctl::Run(std::vector<std::string>(argv + 1, argv + argc),
                           address == nullptr ? std::nullopt : std::optional<std::string>(address),
                           metasrv::OpenRealDirectory, metasrv::RealArchiveBackend(),
                           {metasrv::io::PosixFileSystem(), metasrv::io::ThreadWorkers(), std::cin, std::cout,
                            std::cerr, unescaped_err != nullptr, unescaped_err});
}
