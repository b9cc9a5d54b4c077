#include "sim/checkers/rows_check.h"

#include <algorithm>
#include <string_view>

#include "common/prng.h"
#include "sim/checkers/invariants/cascade_rules.h"
#include "sm/row_codec.h"

namespace metasrv::sim {
namespace {

constexpr std::size_t kNumberBytes = 8;
constexpr std::uint64_t kRequestOverheadBytes = 256;  // Each known request counts its reply's size plus this.

std::uint64_t BigEndian(std::string_view bytes) {
  std::uint64_t number = 0;
  for (const char byte : bytes.substr(0, kNumberBytes)) number = number << 8U | static_cast<unsigned char>(byte);
  return number;
}

void AddRow(char table, std::string_view name, std::string_view value, DecodedRows& rows) {
  const std::string text(name);
  if (table == 'k') rows.state.records[text] = sm::ParseRow<meta::SeqV>(value);
  if (table == 'n') rows.state.nodes[BigEndian(name)] = sm::ParseRow<meta::Node>(value);
  if (table == 'f') rows.state.features.insert(text);
  if (table == 'r') rows.requests[text] = sm::ParseRow<pb::KnownRequest>(value);
  if (table == 'q') rows.request_queue[BigEndian(name)] = sm::ParseRow<pb::RequestPlace>(value);
  if (table == 's') rows.scalars[text] = value;
  if (table == 's' && name == "seq") rows.state.last_seq = std::stoull(std::string(value));
  if (table != 'e') return;
  rows.expiries[{BigEndian(name), BigEndian(name.substr(kNumberBytes))}] = sm::ParseRow<pb::ExpireValue>(value).key();
}

bool HasRightExpiries(const DecodedRows& rows) {
  decltype(rows.expiries) expected;
  for (const auto& [key, record] : rows.state.records) {
    if (record.meta().has_expire_at()) expected[{ModelExpiryMillis(record), record.seq()}] = key;
  }
  return rows.expiries == expected;
}

// Checks the queue of request ids against its stored bounds and the table of requests. An id may also occupy an older
// slot of the queue, if it was forgotten and then used again.
bool HasRightQueue(const DecodedRows& rows) {
  const auto stored = rows.scalars.find("requests");
  const auto ends = sm::ParseRow<pb::RequestPlaces>(stored == rows.scalars.end() ? "" : stored->second);
  std::uint64_t next = ends.first();
  std::uint64_t bytes = 0;
  for (const auto& [number, slot] : rows.request_queue) {
    if (number != next) return false;
    ++next;
    bytes += slot.bytes();
  }
  const auto is_queued = [&](const auto& item) {
    const auto& [id, request] = item;
    const auto slot = rows.request_queue.find(request.number());
    return slot != rows.request_queue.end() && slot->second.id() == id && slot->second.time_ms() == request.time_ms() &&
           slot->second.bytes() == request.reply().ByteSizeLong() + kRequestOverheadBytes;
  };
  const bool fits = rows.request_queue.size() <= model_limits.requests_max &&
                    (rows.request_queue.size() <= 1 || bytes <= model_limits.request_bytes_max);
  return next == ends.next() && bytes == ends.bytes() && fits && std::ranges::all_of(rows.requests, is_queued);
}

// The row counts begin with the number of records that have a cascade id, if there are any.
std::string CascadeMarkOf(const ModelState& state) {
  const auto count = std::ranges::count_if(state.records, [](const auto& item) {
    return item.second.meta().has_cascade_id() || item.second.meta().has_owner_cascade_id();
  });
  return count == 0 ? "" : "cascades " + std::to_string(count) + " ";
}

// A missing scalar is accepted, because an import stores no counters.
bool IsScalarAbsentOrEqual(const DecodedRows& rows, const std::string& name, const std::string& expected) {
  return !rows.scalars.contains(name) || rows.scalars.at(name) == expected;
}

}  // namespace

DecodedRows DecodeRows(const sm::Reader& rows) {
  DecodedRows decoded;
  for (auto row = rows.Scan("", ""); row->Valid(); row->Next()) {
    const char table = row->key().front();
    AddRow(table, row->key().substr(1), row->value(), decoded);
    const bool is_hashed = table == 'k' || table == 'e' || (row->key() == "sseq" && row->value() != "0");
    if (is_hashed) decoded.hash += Hash64(row->value(), Hash64(row->key()));
  }
  return decoded;
}

void CheckRowsAgree(const sm::Reader& rows, const std::string& where, Verdict& verdict) {
  const DecodedRows found = DecodeRows(rows);
  const auto demand = [&](bool holds, const char* what) {
    if (!holds) verdict.Broken(kRowsAgree, std::string(what) + " " + where);
  };
  const std::string hash = std::to_string(found.hash);
  const std::string counts = std::to_string(found.state.records.size()) + " " + std::to_string(found.expiries.size());
  demand(IsScalarAbsentOrEqual(found, "hash", hash), "the state hash");
  demand(IsScalarAbsentOrEqual(found, "counts", CascadeMarkOf(found.state) + hash + " " + counts), "the row counts");
  demand(HasRightExpiries(found), "the expiry index");
  demand(HasRightQueue(found), "the queue of request ids");
  CheckCascades(found.state, where, verdict);
}

void CheckRowsHold(const sm::Reader& rows, const Model& model, const std::string& where, Verdict& verdict) {
  const DecodedRows found = DecodeRows(rows);
  const auto demand = [&](bool holds, const char* what) {
    if (!holds) verdict.Broken(kRowsHoldModel, std::string(what) + " " + where);
  };
  const auto is_same = [](const auto& a, const auto& b) {
    return a.first == b.first && a.second.SerializeAsString() == b.second.SerializeAsString();
  };
  const auto is_stored = [&](const std::string& id) { return found.requests.contains(id); };
  demand(std::ranges::equal(found.state.records, model.state().records, is_same), "the records");
  demand(std::ranges::equal(found.state.nodes, model.state().nodes, is_same), "the node table");
  demand(found.state.features == model.state().features, "the features");
  demand(found.state.last_seq == model.state().last_seq, "the seq");
  demand(std::ranges::all_of(model.KnownIds(), is_stored), "the request ids");
}

}  // namespace metasrv::sim
