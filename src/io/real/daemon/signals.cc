#include "io/real/daemon/signals.h"

#include <pthread.h>
#include <unistd.h>

#include <csignal>

#include "common/check.h"

namespace metasrv::io {
namespace {

sigset_t HandledSignals() {
  sigset_t set;
  sigemptyset(&set);
  for (const int signal : {SIGTERM, SIGINT, SIGHUP}) sigaddset(&set, signal);
  return set;
}

}  // namespace

void BlockSignals() {
  const sigset_t signals = HandledSignals();
  pthread_sigmask(SIG_BLOCK, &signals, nullptr);
}

Signal AwaitSignal() {
  const sigset_t signals = HandledSignals();
  int signal = 0;
  CHECK_EQ(sigwait(&signals, &signal), 0);
  return signal == SIGHUP ? Signal::kHangUp : Signal::kTerminate;
}

void KillProcessAfter(unsigned seconds) { alarm(seconds); }

}  // namespace metasrv::io
