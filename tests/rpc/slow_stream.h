#pragma once

#include <cstddef>
#include <memory>
#include <string>
#include <string_view>
#include <utility>

#include "io/clock.h"
#include "io/event_loop.h"
#include "io/stream.h"

namespace metasrv::test {

// A stream that sends 100 kB/s through an unbounded buffer, like a slow proxy. It receives at full speed.
class SlowStream final : public io::Stream, private io::StreamHandler {
 public:
  // `loop` and `clock` must outlive the stream.
  SlowStream(std::unique_ptr<io::Stream> inner, io::EventLoop& loop, const io::Clock& clock)
      : inner_(std::move(inner)), loop_(loop), clock_(clock) {}
  ~SlowStream() override { loop_.Cancel(timer_); }
  SlowStream(const SlowStream&) = delete;
  SlowStream& operator=(const SlowStream&) = delete;

  void Start(io::StreamHandler& handler) override {
    handler_ = &handler;
    inner_->Start(*this);
    Tick();
  }
  void WantSend() override {}
  void Finish() override { inner_->Finish(); }
  [[nodiscard]] const std::string& peer() const override { return inner_->peer(); }

 private:
  static constexpr std::size_t kBytesPerTick = 10'000;

  void Tick() {
    inner_->WantSend();
    timer_ = loop_.RunAt(clock_.Now() + Duration::Millis(100), [this] { Tick(); });
  }
  void OnConnected() override { handler_->OnConnected(); }
  void OnReceived(std::string_view bytes) override { handler_->OnReceived(bytes); }
  void OnWritable(std::string& out) override {
    handler_->OnWritable(buffer_);
    out.append(buffer_, 0, kBytesPerTick);
    buffer_.erase(0, kBytesPerTick);
  }
  void OnClosed(io::StreamEnd end, const std::string& reason) override { handler_->OnClosed(end, reason); }

  const std::unique_ptr<io::Stream> inner_;
  io::EventLoop& loop_;
  const io::Clock& clock_;
  io::StreamHandler* handler_ = nullptr;
  io::TimerId timer_ = 0;
  std::string buffer_;
};

}  // namespace metasrv::test
