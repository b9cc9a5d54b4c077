#include "usage/similar.h"

#include <algorithm>

namespace metasrv::usage {
namespace {

// Returns the length of the longest common subsequence divided by the mean length of both strings, from 0 to 1. Unlike
// an edit distance, this measure does not favour short names.
double Similarity(std::string_view a, std::string_view b) {
  std::vector<std::size_t> row(b.size() + 1);
  for (const char c : a) {
    const std::vector<std::size_t> above = row;
    for (std::size_t i = 0; i < b.size(); ++i) row[i + 1] = c == b[i] ? above[i] + 1 : std::max(row[i], above[i + 1]);
  }
  return 2 * static_cast<double>(row.back()) / static_cast<double>(a.size() + b.size());
}

}  // namespace

std::string Nearest(std::string_view name, const std::vector<std::string>& candidates) {
  return std::ranges::max(candidates, {}, [name](const std::string& one) { return Similarity(name, one); });
}

std::optional<std::string> LikelyMeant(std::string_view name, const std::vector<std::string>& candidates) {
  constexpr double kSimilarityMin = 0.65;  // accepts a three-letter name with two letters swapped
  if (candidates.empty()) return std::nullopt;
  std::string nearest = Nearest(name, candidates);
  if (Similarity(name, nearest) < kSimilarityMin) return std::nullopt;
  return nearest;
}

}  // namespace metasrv::usage
