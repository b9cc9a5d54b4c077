#include "ctl/offline/tenant/tenant.h"

#include "common/parse.h"

namespace metasrv::ctl {

Mark Tenant::Classify(const DatabendKey& key) const {
  if (key.space->role == KeySpace::Role::kTransient) return Mark::kDrop;
  if (key.space->role == KeySpace::Role::kShared) return Mark::kKeep;
  if (!key.tenant) return Mark::kNone;
  return Is(*key.tenant) ? Mark::kKeep : Mark::kDrop;
}

Mark Tenant::DefaultMark(std::string_view key, const meta::SeqV& record) const {
  const bool is_databends = key.starts_with(kDatabendPrefix);
  const bool is_global = is_databends && !key.contains('/');
  // A global number is kept, because it may be an id generator, which would issue its ids twice if it restarted.
  if (!record.meta().has_expire_at()) return is_global && ParseNumber(record.data()) ? Mark::kKeep : Mark::kNone;
  if (is_databends) return !is_global && Is(SegmentsOf(key)[1]) ? Mark::kKeep : Mark::kDrop;
  // Without its deduplication label, a repeated load would be stored twice. But a label may be the text of another
  // tenant. Any other record that expires counts as a lease of a client of the old cluster.
  if (HasNoPrefix(key)) return Mark::kKeepIfAlone;
  if (record.data() != kLabelValue) return Mark::kDrop;
  return Is(SegmentsOf(key).front()) ? Mark::kKeep : Mark::kKeepIfAlone;
}

}  // namespace metasrv::ctl
