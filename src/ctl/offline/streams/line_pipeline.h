#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "backup/format/parse.h"
#include "ctl/offline/streams/write_queue.h"

namespace metasrv::ctl {

struct ParsedLine {
  std::uint64_t number = 0;
  std::expected<backup::Line, json::ParseError> line;
};

// Parses the lines of a backup on the caller's thread, and hands them to `take` on another, in their order.
class LinePipeline {
 public:
  using Status = WriteQueue::Status;
  using Take = std::function<Status(ParsedLine&& line)>;

  LinePipeline(io::Workers& workers, Take take) : take_(std::move(take)), queue_(workers, "take-lines") {}

  // An error of `take` is returned by a later call, at the latest by Drain().
  [[nodiscard]] Status Add(std::uint64_t number, std::string_view text);
  // Waits until `take` has had every line.
  [[nodiscard]] Status Drain();

 private:
  [[nodiscard]] Status Submit();

  const Take take_;
  backup::LineParser parser_;
  std::vector<ParsedLine> batch_;
  std::size_t batch_bytes_ = 0;
  WriteQueue queue_;  // last, because its jobs use `take_`
};

}  // namespace metasrv::ctl
