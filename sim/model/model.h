#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <tuple>
#include <vector>

#include "common/ids.h"
#include "log.pb.h"
#include "meta.pb.h"

namespace metasrv::sim {

// One record's change.
struct ModelChange {
  std::string key;
  std::optional<meta::SeqV> before;
  std::optional<meta::SeqV> after;
};

// What one command answers and changes, in order.
struct ModelStep {
  pb::AppliedState reply;
  std::vector<ModelChange> changes;
  std::size_t swept = 0;             // The first so many changes are those of expiries, with their cascades.
  bool is_forgotten_repeat = false;  // an earlier command had its request id, which is not known any more
};

// The limits of decision 0020 and of a reply. A seed may shrink them, as it does production's knobs.
struct ModelLimits {
  std::uint64_t request_memory_ms = 600'000;
  std::uint64_t requests_max = 100'000;
  std::uint64_t request_bytes_max = 64 << 20;
  std::uint64_t reply_bytes_max = 64 << 20;
  std::uint64_t beside_put_bytes = 4 << 20;
};
inline constinit ModelLimits model_limits;

// What clients and operators can see of a state.
struct ModelState {
  std::map<std::string, meta::SeqV> records;
  std::uint64_t last_seq = 0;
  std::map<std::uint64_t, meta::Node> nodes;
  std::set<std::string> features;
};

// The key-value semantics (kv-semantics.md §1-§10, §16) once more, as literally as possible and sharing no
// code with src/sm: the reference for the tests of src/sm, and for every reply and every read of a simulated run.
class Model {
 public:
  Model() = default;
  explicit Model(ModelState state);

  // Applies one normal entry: sweep, then command.
  // A command with a request id that is still known is answered as the first one and changes nothing more (0020).
  ModelStep Apply(const pb::Command& command);

  // Reads by a clock that shows `now_ms`.
  [[nodiscard]] std::optional<meta::SeqV> Get(const std::string& key, std::uint64_t now_ms) const;
  [[nodiscard]] std::vector<meta::StreamItem> List(std::string_view prefix, std::uint64_t now_ms) const;

  [[nodiscard]] const ModelState& state() const { return state_; }
  // The request ids that are still known.
  [[nodiscard]] std::vector<std::string> KnownIds() const;

 private:
  struct Upserted {
    std::optional<meta::SeqV> prev;
    std::optional<meta::SeqV> result;
  };
  struct Put {
    std::string key;
    std::string value;
    std::optional<std::uint64_t> expire_at;
    std::optional<std::uint64_t> ttl_ms;
    std::optional<std::uint64_t> match_seq;
    std::optional<std::uint64_t> owner_id;  // The id to which the put binds the key.
  };
  // The ids that a write sets. The new record inherits the others.
  struct NewIds {
    bool becomes_owner;
    std::optional<std::uint64_t> owner_id;
  };

  // A write that its client named.
  struct Known {
    std::uint64_t written_ms = 0;
    std::uint64_t number = 0;        // how many named writes came before it
    std::uint64_t bytes_before = 0;  // ... and what they counted
    pb::AppliedState reply;
  };

  void Sweep();
  void Run(const pb::Command& command);
  [[nodiscard]] const Known* FindKnown(const std::string& request_id) const;
  // Changes one record and nothing else.
  void Set(const std::string& key, std::optional<meta::SeqV> record);
  [[nodiscard]] std::vector<std::string> KeysUnder(const std::string& prefix, std::size_t limit = SIZE_MAX) const;
  [[nodiscard]] std::optional<meta::SeqV> Find(const std::string& key) const;
  [[nodiscard]] std::uint64_t SeqOf(const std::string& key) const;
  // Gives `data` a new sequence number and stores it, unless it is expired on arrival.
  Upserted Store(const std::string& key, std::string data, std::optional<std::uint64_t> expire_at,
                 const NewIds& ids = {false, std::nullopt});
  [[nodiscard]] std::optional<std::uint64_t> Expiry(std::optional<std::uint64_t> at,
                                                    std::optional<std::uint64_t> ttl) const;

  void ApplyUpsert(const pb::UpsertKv& request);
  void ApplyTransaction(const meta::TxnRequest& request);
  void ApplyKvTransaction(const pb::KvTxn& request);
  void ApplyNode(const meta::CmdAddNode& request);
  void ApplyNode(const meta::CmdRemoveNode& request);

  [[nodiscard]] bool Holds(const meta::BooleanExpression& expression) const;
  [[nodiscard]] bool Holds(const pb::Predicate& predicate) const;
  [[nodiscard]] bool Holds(const meta::TxnCondition& condition) const;

  meta::TxnOpResponse Run(const meta::TxnOp& operation);
  std::vector<meta::TxnOpResponse> RunAll(const google::protobuf::RepeatedPtrField<meta::TxnOp>& operations);
  meta::TxnPutResponse RunPut(const Put& put);
  meta::TxnDeleteResponse RunDelete(const meta::TxnDeleteRequest& request);
  meta::TxnDeleteByPrefixResponse RunDeleteByPrefix(const std::string& prefix);
  meta::DeleteFirstResponse RunDeleteFirst(const meta::DeleteFirst& request);
  meta::FetchIncreaseU64Response RunFetchIncrease(const meta::FetchIncreaseU64& request);
  meta::TxnPutResponse RunPutSequential(const meta::PutSequential& request);

  // model_cascades.cc
  // Changes a record, moves its link, and ends its cascade if it is gone.
  void Write(const std::string& key, const std::optional<meta::SeqV>& record);
  void EndCascade(std::uint64_t first_id);
  [[nodiscard]] std::optional<std::uint64_t> IdOfUsableOwner(const meta::KeyLookup& owner) const;
  // Returns the response of an operation on `key` that does nothing.
  [[nodiscard]] meta::TxnPutResponse Unchanged(const std::string& key) const;
  meta::TxnPutResponse RunEnableCascade(const meta::KeyLookup& owner);
  meta::TxnPutResponse RunPutCascadeKey(const meta::PutCascadeKey& request);

  ModelState state_;
  std::set<std::tuple<std::uint64_t, std::uint64_t, std::string>> expiring_;  // (ms, seq, key)
  std::uint64_t time_ms_ = 0;
  std::uint64_t log_time_ms_ = 0;  // the largest time of any entry
  std::map<std::string, Known> known_;
  std::uint64_t named_count_ = 0;
  std::uint64_t named_bytes_ = 0;
  ModelStep step_;
};

// The command in the payload of an entry (log.proto, LaterCommand).
[[nodiscard]] pb::Command ModelCommandOf(const std::string& payload);

// Expiry in milliseconds; the largest number for none.
[[nodiscard]] std::uint64_t ModelExpiryMillis(const meta::SeqV& record);

// The record is visible to a read whose clock shows `now_ms`.
[[nodiscard]] bool ModelVisible(const meta::SeqV& record, std::uint64_t now_ms);

// The same sequence number, data, expiry, proposal time and cascade ids.
[[nodiscard]] bool SameRecord(const std::optional<meta::SeqV>& a, const std::optional<meta::SeqV>& b);
[[nodiscard]] inline std::string RecordText(const std::optional<meta::SeqV>& record) {
  return record ? record->ShortDebugString() : "none";
}

}  // namespace metasrv::sim
