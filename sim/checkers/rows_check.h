#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <utility>

#include "sim/base/verdict.h"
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

// The rows of a state store, decoded as sm/layout.h describes them and without production's readers.
struct DecodedRows {
  ModelState state;
  // The key that expires, by expiry time and seq.
  std::map<std::pair<std::uint64_t, std::uint64_t>, std::string> expiries;
  std::map<std::string, pb::KnownRequest> requests;         // By request id.
  std::map<std::uint64_t, pb::RequestPlace> request_queue;  // The request ids in the order of their use.
  std::map<std::string, std::string> scalars;               // By name, without the table prefix.
  std::uint64_t hash = 0;                                   // The state hash, recomputed from the rows.
};
[[nodiscard]] DecodedRows DecodeRows(const sm::Reader& rows);

// Checks that the stored hash, counts, expiry index and queue of request ids agree with the rows, and the links with
// their targets. `where` names the state in the failure message.
void CheckRowsAgree(const sm::Reader& rows, const std::string& where, Verdict& verdict);
// Checks that the rows hold the same state as the reference `model`.
void CheckRowsHold(const sm::Reader& rows, const Model& model, const std::string& where, Verdict& verdict);

}  // namespace metasrv::sim
