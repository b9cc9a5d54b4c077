#pragma once

namespace CLI {
class Validator;
}  // namespace CLI

namespace metasrv::usage {

// Returns a CLI11 `transform` that accepts only unsigned decimal numbers. Every numeric option needs it, because CLI11
// reads "010" as 8, "-1" as a very large number, and an overflowing value as the maximum.
[[nodiscard]] CLI::Validator Decimal();

}  // namespace metasrv::usage
