#include "sm/bulk/key_summary.h"

#include <utility>
#include "sm/knobs.h"

namespace metasrv::sm {

void KeySummary::Add(std::string_view key) {
  const std::string_view prefix = key.substr(0, length_);
  if (prefixes_.contains(prefix)) return;
  prefixes_.emplace(prefix);
  while (prefixes_.size() > knobs.summary_prefixes_max) {
    --length_;
    for (const std::string& longer : std::exchange(prefixes_, {})) prefixes_.insert(longer.substr(0, length_));
  }
}

// There are no false negatives, because truncating keys preserves their order and never makes a key greater.
bool KeySummary::MayContain(std::string_view begin, std::string_view end) const {
  const auto first = prefixes_.lower_bound(begin.substr(0, length_));
  return first != prefixes_.end() && *first < end;
}

}  // namespace metasrv::sm
