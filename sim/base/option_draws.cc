#include "sim/base/option_draws.h"

namespace metasrv::sim {

std::uint64_t OptionDraws::Take(std::string_view name, const Distribution& how, std::uint64_t default_value) {
  if (!Chance(name, how.on_ppm)) return default_value;
  if (how.choice_count > 0) return how.choices[Between(name, 0, how.choice_count - 1)];
  if (!how.is_log_scale) return Between(name, how.low, how.high);
  std::uint64_t top = how.high;
  for (std::uint64_t halvings = Between(name, 0, 5); halvings > 0 && top / 2 > how.low; --halvings) top /= 2;
  return draws_.BetweenAt(io::DrawKind("option.value"), io::DrawKind::IdOf(name), 0, how.low, top);
}

}  // namespace metasrv::sim
