#include "ctl/offline/streams/unfinished.h"

#include <algorithm>
#include <climits>
#include <string>
#include <utility>

#include "common/result.h"

namespace metasrv::ctl {
namespace {

class WithinLinesSink final : public ByteSink {
 public:
  explicit WithinLinesSink(std::unique_ptr<ByteSink> target) : target_(std::move(target)) {}

  std::expected<void, std::string> Write(std::string_view bytes) override {
    held_.append(bytes);
    std::string_view rest = held_;
    std::expected<void, std::string> written;
    for (std::size_t count = 0; written && (count = NextWrite(rest)) > 0; rest.remove_prefix(count)) {
      written = target_->Write(rest.substr(0, count));
    }
    held_.erase(0, held_.size() - rest.size());
    return written;
  }

  std::expected<void, std::string> Finish() override {
    RETURN_IF_ERROR(target_->Write(held_));
    return target_->Finish();
  }

 private:
  // Returns the length of the longest write that has no line feed on either side of its end, or 0 if there is none.
  static std::size_t NextWrite(std::string_view bytes) {
    std::size_t count = bytes.empty() ? 0 : std::min<std::size_t>(bytes.size() - 1, PIPE_BUF);
    while (count > 0 && (bytes[count - 1] == '\n' || bytes[count] == '\n')) --count;
    return count;
  }

  const std::unique_ptr<ByteSink> target_;
  std::string held_;
};

}  // namespace

std::unique_ptr<ByteSink> EndWithinLines(std::unique_ptr<ByteSink> target) {
  return std::make_unique<WithinLinesSink>(std::move(target));
}

}  // namespace metasrv::ctl
