#pragma once

#include <cstddef>
#include <functional>
#include <set>
#include <string>
#include <string_view>

namespace metasrv::sm {

// A range filter of bounded size. It stores the distinct prefixes of the added keys, and shortens all prefixes when
// there are too many.
class KeySummary {
 public:
  void Add(std::string_view key);
  // Returns false only if no added key lies in [begin, end).
  [[nodiscard]] bool MayContain(std::string_view begin, std::string_view end) const;

 private:
  std::set<std::string, std::less<>> prefixes_;
  std::size_t length_ = 64;  // the current prefix length
};

}  // namespace metasrv::sm
