// Writes a known sequence of batches to the log in the directory given, and reports each acknowledged batch as a line
// on standard output. raft_log_kill_test kills it at a moment of its choice.

#include <unistd.h>

#include <cstdio>
#include <string>

#include "io/real/posix/epoll_loop.h"
#include "io/real/posix/os_clock.h"
#include "io/real/posix/posix_file_system.h"
#include "io/real/posix/thread_workers.h"
#include "stores/log/segment_log.h"
#include "tests/io/log_kill_workload.h"

int main(int argc, char** argv) {
  using namespace metasrv;
  if (argc != 2) return 2;
  const io::OsClock clock;
  io::EpollLoop loop(clock);
  auto store = stores::OpenSegmentLog({.directory = argv[1]}, {io::PosixFileSystem(), io::ThreadWorkers(), clock, loop,
                                                               static_cast<std::uint64_t>(getpid())});
  if (!store) return 3;
  std::function<void(std::uint64_t)> write = [&](std::uint64_t number) {
    (*store)->Write(test::KillBatch(number), [&write, number](test::Outcome outcome) {
      if (!outcome) std::exit(4);
      const std::string line = std::to_string(number) + "\n";
      if (::write(STDOUT_FILENO, line.data(), line.size()) < 0) std::exit(5);
      write(number + test::kKillPipeline);
    });
  };
  loop.Post([&] {
    for (std::uint64_t number = 1; number <= test::kKillPipeline; ++number) write(number);
  });
  loop.Run();
}
