#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <string>

#include "ctl/offline/history/undo_plan.h"

namespace metasrv::ctl {

// A record of the running cluster without its value.
struct LiveHead {
  // `record` is null if the key is absent.
  [[nodiscard]] static LiveHead Of(const meta::SeqV* record) {
    return {record == nullptr ? 0 : record->seq(), CascadeIds::Of(record)};
  }

  std::uint64_t seq = 0;  // 0 if the key is absent
  CascadeIds ids = {};
};
// The keys of UndoPlan::owners in the running cluster.
using LiveOwners = std::map<std::string, LiveHead>;

// What `undo` writes to one key of its plan, given that key's record in the running cluster. The value, the role as an
// owner and the binding are each restored only if the selected entries have changed them.
struct KeyWrite {
  // `record` is the live record at `now`, or null. The result refers to `plan`.
  [[nodiscard]] static KeyWrite Of(const UndoPlan& plan, const std::string& key, const meta::SeqV* record,
                                   const LiveOwners& owners, WallMillis now);

  // Returns a record with the live value, or null. Requires: the status is no conflict.
  [[nodiscard]] const meta::SeqV* live_value() const {
    return live.seq == 0 ? nullptr : (has_old_value ? undo->old : undo->written).get();
  }
  [[nodiscard]] bool enables() const { return is_owner && (deletes || !live.ids.own); }
  [[nodiscard]] bool binds() const { return owner_id && (deletes || !keeps_owner); }
  [[nodiscard]] CascadeActions actions() const;
  // Estimates the key's share of the request and of the reply, which returns the values of each operation.
  [[nodiscard]] std::size_t bytes() const;

  // Each of these adds one operation to the transaction's `if_then`.
  void AddDelete(meta::TxnRequest& transaction) const;
  void AddPut(meta::TxnRequest& transaction) const;
  void AddEnable(meta::TxnRequest& transaction) const;
  void AddBind(meta::TxnRequest& transaction) const;

  const std::string* key;
  const KeyUndo* undo;
  KeyUndo::Status status;
  LiveHead live;
  const meta::SeqV* value;                     // the record to restore, or null to leave the key absent
  bool has_old_value = false;                  // At most the ids of the live record are wrong.
  bool is_owner = false;                       // The key is to be an owner.
  std::optional<std::uint64_t> owner_id = {};  // the id, past or present, of the owner that the key is to have
  const std::string* owner = nullptr;          // the key of that owner, if it is known
  bool keeps_owner = false;                    // The live record is bound to that key already.
  bool deletes = false;                        // A put keeps both ids, so only a deletion can remove one.
  bool has_listed_link = false;                // The key's live owner is to be deleted, and has a link to it.
};

}  // namespace metasrv::ctl
