#pragma once

#include <cstddef>
#include <functional>
#include <set>
#include <string>
#include <string_view>

namespace metasrv::sm {

// A range filter of constant size: the distinct prefixes of the keys that were added, shortened as they grow in number.
class KeySummary {
 public:
  void Add(std::string_view key);
  // False only if no added key lies in [begin, end).
  [[nodiscard]] bool MayContain(std::string_view begin, std::string_view end) const;

 private:
  std::set<std::string, std::less<>> prefixes_;
  std::size_t length_ = 64;
};

}  // namespace metasrv::sm
