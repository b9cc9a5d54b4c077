#include "ctl/offline/history/key_write.h"

namespace metasrv::ctl {

KeyWrite KeyWrite::Of(const UndoPlan& plan, const std::string& key, const meta::SeqV* record, const LiveOwners& owners,
                      WallMillis now) {
  using enum KeyUndo::Status;
  const auto& [name, undo] = *plan.keys.find(key);
  KeyWrite write{&name, &undo, undo.StatusIn(record, now), LiveHead::Of(record), Visible(undo.old, now)};
  const CascadeIds old = CascadeIds::Of(write.value);
  const CascadeIds written = CascadeIds::Of(Visible(undo.written, now));
  const CascadeIds live = write.live.ids;
  const auto key_of = [&plan](std::optional<std::uint64_t> id) {
    const auto found = id ? plan.owners.find(*id) : plan.owners.end();
    return found == plan.owners.end() ? nullptr : &found->second.key;
  };
  // An owner that was restored has another id, so a binding is also recognized by its owner's key.
  const auto is_bound_to = [&](std::optional<std::uint64_t> id) {
    return live.owner == id || (live.owner && key_of(id) != nullptr && owners.at(*key_of(id)).ids.own == live.owner);
  };
  const bool restores_binding = old.owner != written.owner;
  write.has_old_value = write.status == kReverted;
  if (write.value != nullptr) {
    write.is_owner = (old.own.has_value() != written.own.has_value() ? old : live).own.has_value();
    write.owner_id = restores_binding || is_bound_to(old.owner) ? old.owner : live.owner;
    write.owner = key_of(write.owner_id);
    write.keeps_owner = write.owner_id && is_bound_to(write.owner_id);
  }
  write.deletes = write.value == nullptr || (live.own && !write.is_owner) || (live.owner && !write.owner_id);
  const bool has_wrong_ids = write.value != nullptr && (write.deletes || write.enables() || write.binds());
  if (write.has_old_value && has_wrong_ids) write.status = undo.is_interleaved ? kConflict : kPending;
  const bool has_third_owner = record != nullptr && !is_bound_to(old.owner) && !is_bound_to(written.owner);
  if (restores_binding && has_third_owner) write.status = kConflict;
  return write;
}

CascadeActions KeyWrite::actions() const { return {deletes && value != nullptr, enables(), binds() ? owner : nullptr}; }

std::size_t KeyWrite::bytes() const {
  const auto size = [](const DecodedRecord& record) { return record == nullptr ? 0 : record->data().size(); };
  const std::size_t further_operations = (enables() ? 1 : 0) + (binds() ? 1 : 0);
  return 2 * key->size() + size(undo->old) + size(undo->written) +
         further_operations * (key->size() + size(undo->old)) + (binds() && owner != nullptr ? owner->size() : 0);
}

void KeyWrite::AddDelete(meta::TxnRequest& transaction) const {
  transaction.add_if_then()->mutable_delete_()->set_key(*key);
}

void KeyWrite::AddPut(meta::TxnRequest& transaction) const {
  meta::TxnPutRequest& put = *transaction.add_if_then()->mutable_put();
  put.set_key(*key);
  put.set_value(value->data());
  if (value->meta().has_expire_at()) put.set_expire_at(value->meta().expire_at());
}

void KeyWrite::AddEnable(meta::TxnRequest& transaction) const {
  transaction.add_if_then()->mutable_enable_cascade()->mutable_owner()->set_key(*key);
}

void KeyWrite::AddBind(meta::TxnRequest& transaction) const {
  meta::PutCascadeKey& put = *transaction.add_if_then()->mutable_put_cascade_key();
  put.mutable_target()->set_key(*key);
  put.set_value(value->data());
  if (value->meta().has_expire_at()) put.mutable_meta()->set_expire_at(value->meta().expire_at());
  put.mutable_owner()->set_key(*owner);
}

}  // namespace metasrv::ctl
