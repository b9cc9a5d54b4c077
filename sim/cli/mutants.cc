#include "sim/cli/mutants.h"

namespace metasrv::sim {

// The preset `mutants` compiles a generated table in place of this file (cmake/Mutants.cmake).
std::span<const Mutant> KnownMutants() { return {}; }

}  // namespace metasrv::sim
