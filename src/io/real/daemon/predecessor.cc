#include "io/real/daemon/predecessor.h"

#include <fcntl.h>
#include <sys/file.h>
#include <unistd.h>

#include <cerrno>
#include <chrono>
#include <cstdint>
#include <thread>

namespace metasrv::io {
namespace {

constexpr std::chrono::milliseconds kPredecessorPollInterval{50};
// A process without the mark may still be about to end: its signal is on the way, it was killed, or it is of a release
// that sets no mark. The lock of the directory decides what is safe, so this time only delays a refusal.
constexpr std::chrono::seconds kUnmarkedWait{4};

enum class User : std::uint8_t { kNone, kUnmarked, kStopping };

int OpenDirectory(const std::string& path) { return open(path.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC); }

struct flock WholeFile(std::int16_t type) {
  struct flock lock {};
  lock.l_type = type;
  return lock;
}

// The mark is a record lock, which is independent of the `flock` that io::DataDir holds on the same directory. The
// start itself reports a directory that cannot be opened or locked.
User UserOf(const std::string& raft_dir) {
  const int directory = OpenDirectory(raft_dir);
  if (directory < 0) return User::kNone;
  struct flock mark = WholeFile(F_WRLCK);
  User user = User::kNone;
  if (fcntl(directory, F_OFD_GETLK, &mark) == 0 && mark.l_type != F_UNLCK) {
    user = User::kStopping;
  } else if (flock(directory, LOCK_SH | LOCK_NB) != 0 && errno == EWOULDBLOCK) {
    user = User::kUnmarked;
  }
  close(directory);
  return user;
}

}  // namespace

// The descriptor stays open for good. After a failure the next start treats this process as an unmarked one.
void AnnounceStop(const std::string& raft_dir) {
  struct flock mark = WholeFile(F_RDLCK);
  fcntl(OpenDirectory(raft_dir), F_OFD_SETLK, &mark);
}

void AwaitPredecessor(const std::string& raft_dir, const std::function<void()>& on_wait,
                      const std::function<bool()>& is_cancelled) {
  User user = UserOf(raft_dir);
  if (user == User::kNone) return;
  on_wait();
  const auto unmarked_until = std::chrono::steady_clock::now() + kUnmarkedWait;
  while (user != User::kNone && !is_cancelled()) {
    if (user == User::kUnmarked && std::chrono::steady_clock::now() >= unmarked_until) return;
    user = UserOf(raft_dir);
    // The pause also follows the last look, because a process closes its admin port after its directory.
    std::this_thread::sleep_for(kPredecessorPollInterval);
  }
}

}  // namespace metasrv::io
