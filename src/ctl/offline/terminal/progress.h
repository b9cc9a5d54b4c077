#pragma once

#include <cstdint>
#include <optional>
#include <ostream>
#include <string>

#include "ctl/offline/terminal/terminal.h"

namespace metasrv::ctl {

// "12,000 lines, 4,000 lines/s, 40 % done, 5 s left". `done`: the part of the work that is done, 0 to 1, when known.
[[nodiscard]] std::string ProgressText(std::uint64_t lines, double seconds, std::optional<double> done,
                                       const std::string& unit = "lines");

// Makes way for other output while a Progress is shown. `terminal` may be null.
void WipeProgress(std::ostream* terminal);

// Tells a person at a terminal twice a second how far a long piece of work is, in one line that is wiped at the end;
// says nothing to a file.
class Progress {
 public:
  // `terminal` must outlive the object. `stage` begins the line.
  explicit Progress(const Terminal& terminal, const char* stage = "", const char* unit = "lines")
      : terminal_(terminal.progress_stream()), clock_(terminal.clock), stage_(stage), unit_(unit) {}
  ~Progress();
  Progress(const Progress&) = delete;
  Progress& operator=(const Progress&) = delete;

  // `count` more lines are done. `done` is only asked when it is shown.
  void Advance(const auto& done, std::uint64_t count = 1) {
    lines_ += count;
    if (terminal_ != nullptr && lines_ % kLinesBetweenLooks < count && clock_.Now() >= next_) Show(done());
  }
  // For work that another process does: `lines` are done so far.
  void Report(std::uint64_t lines) {
    lines_ = lines;
    if (terminal_ != nullptr && clock_.Now() >= next_) Show(std::nullopt);
  }
  [[nodiscard]] std::uint64_t lines() const { return lines_; }

 private:
  static constexpr Duration kPeriod = Duration::Millis(500);
  static constexpr std::uint64_t kLinesBetweenLooks = 256;

  void Show(std::optional<double> done);

  std::ostream* terminal_;
  const io::Clock& clock_;
  const char* stage_;
  const char* unit_;
  Instant begin_ = clock_.Now();
  Instant next_ = begin_ + kPeriod;
  std::uint64_t lines_ = 0;
  bool shown_ = false;
};

}  // namespace metasrv::ctl
