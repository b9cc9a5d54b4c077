#include "sim/base/probes.h"

#include <optional>

namespace metasrv::sim {
namespace {

std::optional<Probe> FindSituation(std::string_view name) {
  static const std::map<std::string_view, Probe> kByName = {
#define X(situation) {#situation, Probe::k_##situation},
      METASIM_PROBES(X)
#undef X
  };
  const auto found = kByName.find(name);
  return found == kByName.end() ? std::nullopt : std::optional(found->second);
}

}  // namespace

std::span<const std::string_view> SituationNames() {
  static constexpr std::array<std::string_view, static_cast<std::size_t>(Probe::kCount)> kNames = {
#define X(name) #name,
      METASIM_PROBES(X)
#undef X
  };
  return kNames;
}

void Probes::Hit(std::string_view name, std::uint64_t count) {
  if (const auto situation = FindSituation(name)) return Hit(*situation, count);
  others_[name] += count;
}

void Probes::Add(const Probes& other) {
  for (std::size_t i = 0; i < situations_.size(); ++i) situations_[i] += other.situations_[i];
  for (const auto& [name, count] : other.others_) others_[name] += count;
}

std::uint64_t Probes::operator[](std::string_view name) const {
  if (const auto situation = FindSituation(name)) return (*this)[*situation];
  const auto found = others_.find(name);
  return found == others_.end() ? 0 : found->second;
}

}  // namespace metasrv::sim
