#include "io/real/host/keyboard.h"

#include <poll.h>
#include <termios.h>
#include <unistd.h>

#include <array>
#include <csignal>
#include <thread>

namespace metasrv::io {
namespace {

constexpr std::array kTerminationSignals = {SIGINT, SIGTERM, SIGHUP, SIGQUIT};

termios normal_modes;  // global, so that the signal handler can restore them

// SA_RESETHAND has restored the default action, so the repeated signal ends the program.
void RestoreModesAndEnd(int signal) {
  tcsetattr(STDIN_FILENO, TCSANOW, &normal_modes);
  static_cast<void>(raise(signal));
}

bool ReadKeysUntil(std::chrono::steady_clock::time_point end) {
  for (auto now = std::chrono::steady_clock::now(); now < end; now = std::chrono::steady_clock::now()) {
    pollfd input{.fd = STDIN_FILENO, .events = POLLIN, .revents = 0};
    const auto left = std::chrono::ceil<std::chrono::milliseconds>(end - now);
    if (poll(&input, 1, static_cast<int>(left.count())) <= 0) continue;
    char key = 0;
    // The end of the input means that the terminal is gone.
    if (read(STDIN_FILENO, &key, 1) != 1 || key == 'q') return true;
  }
  return false;
}

}  // namespace

bool AwaitQuitKey(std::chrono::milliseconds pause) {
  // A background job only sleeps, because changing the terminal's modes would stop it.
  if (tcgetpgrp(STDIN_FILENO) != getpgrp() || tcgetattr(STDIN_FILENO, &normal_modes) != 0) {
    std::this_thread::sleep_for(pause);
    return false;
  }
  struct sigaction restoring = {};
  restoring.sa_handler = RestoreModesAndEnd;
  restoring.sa_flags = static_cast<int>(SA_RESETHAND);
  std::array<struct sigaction, kTerminationSignals.size()> actions{};
  for (std::size_t i = 0; i < actions.size(); ++i) sigaction(kTerminationSignals[i], &restoring, &actions[i]);
  termios single_keys = normal_modes;
  single_keys.c_lflag &= ~static_cast<tcflag_t>(ICANON | ECHO);
  tcsetattr(STDIN_FILENO, TCSANOW, &single_keys);
  const bool quits = ReadKeysUntil(std::chrono::steady_clock::now() + pause);
  tcsetattr(STDIN_FILENO, TCSANOW, &normal_modes);
  for (std::size_t i = 0; i < actions.size(); ++i) sigaction(kTerminationSignals[i], &actions[i], nullptr);
  return quits;
}

}  // namespace metasrv::io
