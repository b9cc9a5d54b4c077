#include "ctl/offline/terminal/progress.h"

namespace metasrv::ctl {
namespace {

constexpr const char* kWipeLine = "\r\x1b[K";

// "1234567" as "1,234,567".
std::string Grouped(std::uint64_t number) {
  std::string digits = std::to_string(number);
  for (std::size_t at = digits.size(); at > 3;) digits.insert(at -= 3, ",");
  return digits;
}

}  // namespace

std::string ProgressText(std::uint64_t lines, double seconds, std::optional<double> done, const std::string& unit) {
  const double rate = seconds > 0 ? static_cast<double>(lines) / seconds : 0;
  std::string text = Grouped(lines) + " " + unit + ", " + Grouped(static_cast<std::uint64_t>(rate)) + " " + unit + "/s";
  if (!done || *done <= 0 || *done > 1) return text;
  const double left = seconds * (1 - *done) / *done;
  return text + ", " + std::to_string(static_cast<int>(*done * 100)) + " % done, " +
         Grouped(static_cast<std::uint64_t>(left + 0.5)) + " s left";
}

void Progress::Show(std::optional<double> done) {
  const Instant now = clock_.Now();
  next_ = now + kPeriod;
  shown_ = true;
  const double seconds = static_cast<double>((now - begin_).millis()) / 1000;
  *terminal_ << kWipeLine << "    " << stage_ << ProgressText(lines_, seconds, done, unit_) << std::flush;
}

void WipeProgress(std::ostream* terminal) {
  if (terminal != nullptr) *terminal << kWipeLine << std::flush;
}

Progress::~Progress() {
  if (shown_) WipeProgress(terminal_);
}

}  // namespace metasrv::ctl
