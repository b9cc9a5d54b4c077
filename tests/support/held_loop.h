#pragma once

#include <chrono>
#include <functional>
#include <semaphore>
#include <thread>
#include <utility>

#include "common/check.h"
#include "io/real/posix/epoll_loop.h"
#include "io/real/posix/os_clock.h"
#include "io/real/posix/socket.h"

namespace metasrv::test {

// Runs a real event loop with sockets on its own thread, but only during RunUntil. Between those calls the loop is
// paused, so the test may safely use the objects that belong to it.
class HeldLoop {
 public:
  HeldLoop() {
    loop_.AtTurnEnd([this] {
      Hold();
      return false;
    });
  }
  ~HeldLoop() {
    if (!thread_.joinable()) return;
    loop_.Stop();
    resume_.release();
    thread_.join();
  }
  HeldLoop(const HeldLoop&) = delete;
  HeldLoop& operator=(const HeldLoop&) = delete;

  // Runs the loop until `done()` holds, which is checked after every turn. Aborts after two minutes, because such a
  // wait is a bug in the code under test.
  void RunUntil(const std::function<bool()>& done) {
    if (done()) return;
    done_ = &done;
    loop_.Post([] {});
    if (thread_.joinable()) {
      resume_.release();
    } else {
      thread_ = std::thread([this] { loop_.Run(); });
    }
    CHECK(held_.try_acquire_for(std::chrono::seconds(120)));
  }

  [[nodiscard]] io::EpollLoop& loop() { return loop_; }
  [[nodiscard]] io::Sockets& sockets() { return sockets_; }
  [[nodiscard]] const io::Clock& clock() const { return clock_; }

 private:
  void Hold() {
    if (!(*done_)()) return;
    held_.release();
    resume_.acquire();
  }

  io::OsClock clock_;
  io::EpollLoop loop_{clock_};
  io::Sockets sockets_{loop_, clock_};
  const std::function<bool()>* done_ = nullptr;  // the condition of the current RunUntil
  std::binary_semaphore held_{0};                // released when the loop has paused
  std::binary_semaphore resume_{0};              // released to let the loop continue
  std::thread thread_;
};

}  // namespace metasrv::test
