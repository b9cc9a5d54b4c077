#pragma once

#include <expected>
#include <utility>

// Error propagation for std::expected, with the names and semantics of Abseil's status macros.

// Evaluates a std::expected, and returns its error from the enclosing function if it has one.
#define RETURN_IF_ERROR(...)                                                                           \
  do {                                                                                                 \
    if (auto outcome_ = (__VA_ARGS__); !outcome_) return std::unexpected(std::move(outcome_).error()); \
  } while (false)

// Like RETURN_IF_ERROR, but moves a successful value into `target`, which is a declaration or an lvalue. Expands to
// several statements.
#define ASSIGN_OR_RETURN(target, ...) METASRV_ASSIGN_OR_RETURN(METASRV_OUTCOME(__LINE__), target, __VA_ARGS__)

#define METASRV_ASSIGN_OR_RETURN(outcome, target, ...)              \
  auto outcome = (__VA_ARGS__);                                     \
  if (!outcome) return std::unexpected(std::move(outcome).error()); \
  target = *std::move(outcome)
#define METASRV_OUTCOME(line) METASRV_PASTE(outcome_, line)
#define METASRV_PASTE(a, b) a##b
