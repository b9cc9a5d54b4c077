#pragma once

#include <string>
#include <vector>

#include "common/prng.h"

// A backup as other programs write and save it. Every form has the same content.
namespace metasrv::sim {

// With other JSON spelling, or in the lines of data version V003.
[[nodiscard]] std::vector<std::string> Respelled(const std::vector<std::string>& lines, Prng& prng);

// With a drawn line ending, end of file and encoding.
[[nodiscard]] std::string SavedText(const std::vector<std::string>& lines, Prng& prng);

}  // namespace metasrv::sim
