#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <utility>

#include "sim/checkers/verdict.h"
#include "sim/model/model.h"
#include "sm/store.h"

namespace metasrv::sim {

inline constexpr Property kRowsAgree = {
    "counters count what is stored",
    "The stored hash, counts, expiry index and queue of request ids agree with the rows that they stand for.",
    "docs/internals/storage.md"};
inline constexpr Property kRowsHoldModel = {
    "the rows hold the model's state",
    "The rows hold the records, seq, nodes, features and request ids of the reference model.", "kv-semantics.md"};

// The rows of a state, decoded by the description in sm/layout.h and without production's readers.
struct DecodedRows {
  ModelState state;
  std::map<std::pair<std::uint64_t, std::uint64_t>, std::string> expiries;  // the key, by time and seq
  std::map<std::string, pb::KnownRequest> requests;
  std::map<std::uint64_t, pb::RequestPlace> places;
  std::map<std::string, std::string> scalars;  // by name, without the table's letter
  std::uint64_t hash = 0;                      // computed from the rows
};
[[nodiscard]] DecodedRows DecodeRows(const sm::Reader& rows);

// `where` names the state in a failure.
void CheckRowsAgree(const sm::Reader& rows, const std::string& where, Verdict& verdict);
void CheckRowsHold(const sm::Reader& rows, const Model& model, const std::string& where, Verdict& verdict);

}  // namespace metasrv::sim
