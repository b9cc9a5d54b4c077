#include "sm/cascade_keys.h"

#include "common/parse.h"

namespace metasrv::sm {

std::string LinkKey(std::uint64_t id, std::string_view target) {
  const std::string digits = std::to_string(id);
  std::string key;
  key.reserve(kLinkPrefix.size() + digits.size() + 1 + target.size());
  key.append(kLinkPrefix).append(digits).append("/").append(target);
  return key;
}

std::optional<Link> ParseLinkKey(std::string_view key) {
  if (!IsReservedKey(key)) return std::nullopt;
  key.remove_prefix(kLinkPrefix.size());
  if (!key.contains('/')) return std::nullopt;
  const std::string_view digits = TakeUntil(key, '/');
  const auto id = ParseNumber(digits);
  const bool is_padded = digits.size() > 1 && digits.front() == '0';
  return id && !is_padded ? std::optional(Link{*id, key}) : std::nullopt;
}

}  // namespace metasrv::sm
