#include "sim/checkers/disaster/write_copies.h"

#include <algorithm>
#include <charconv>

#include "io/files.h"
#include "sim/storage/stopped_loop.h"
#include "sm/layout.h"
#include "stores/open/outline.h"

namespace metasrv::sim {
namespace {

constexpr std::string_view kPrefix = "followed/";

// Adds the number of the tracked write, if any, whose key occurs in `bytes`: a row's key or an encoded command.
void AddNumber(std::string_view bytes, std::set<std::uint64_t>& numbers) {
  const std::size_t at = bytes.find(kPrefix);
  if (at == std::string_view::npos) return;
  std::uint64_t number = 0;
  std::from_chars(bytes.data() + at + kPrefix.size(), bytes.data() + bytes.size(), number);
  numbers.insert(number);
}

void AddNumbers(const Entry& entry, std::set<std::uint64_t>& numbers) {
  if (entry.kind == EntryKind::kNormal) AddNumber(*entry.payload, numbers);
}

void AddNumbers(const sm::Reader& state, std::set<std::uint64_t>& numbers) {
  const std::string rows = sm::RecordRow(kPrefix);
  for (auto row = state.Scan(rows, sm::PrefixEnd(rows)); row->Valid(); row->Next()) AddNumber(row->key(), numbers);
}

}  // namespace

std::string WriteCopies::KeyOf(std::uint64_t number) { return std::string(kPrefix) + std::to_string(number) + "."; }

void WriteCopies::OnAcknowledged(std::uint64_t number) { acknowledged_.insert(number); }

void WriteCopies::AddCopies(NodeId machine, bool reads_all, Copies& copies) const {
  Storage& storage = cluster_.storage(machine);
  if (!storage.is_corrupt() && !storage.lost_state()) {
    AddNumbers(storage.DurableState(), copies.in_states);
    for (const Entry& entry : storage.DurableLog().entries) AddNumbers(entry, copies.anywhere);
    if (!reads_all) return;
  }
  io::SimFileSystem files(0);
  files.Load(storage.TakeVolume().files, true);
  const stores::Backend backend = storage.ToolBackend(files);
  const stores::OnLoss ignore = [](const std::string&) {};
  for (const std::string& name : files.List(kRaftDir).value_or(std::vector<std::string>())) {
    const bool is_set_aside = name.contains(".damaged.");
    const bool is_corrupt = name.starts_with(stores::kMetaDirName) && (storage.is_corrupt() || storage.lost_state());
    if (!is_set_aside && !is_corrupt) continue;
    const stores::DataPaths paths(io::JoinPath(kRaftDir, name));
    Numbers found;
    const auto state =
        backend.salvage_state(stores::WithFetchedState(backend, paths).value_or(paths).state, {}, ignore);
    if (state) AddNumbers(**state, found);
    copies.in_states.insert(found.begin(), found.end());
    StoppedLoop loop;
    const auto log = backend.OpenLog(paths, stores::LogUse::kRead, loop, {{}, ignore});
    if (log) static_cast<void>((*log)->Visit([&found](const Entry& entry) { AddNumbers(entry, found); }));
    if (is_set_aside) copies.set_aside.insert(found.begin(), found.end());
    copies.anywhere.merge(found);
  }
}

WriteCopies::Copies WriteCopies::FindCopies(bool reads_all) const {
  Copies copies;
  for (const NodeId machine : cluster_.ids()) AddCopies(machine, reads_all, copies);
  copies.anywhere.insert(copies.in_states.begin(), copies.in_states.end());
  return copies;
}

void WriteCopies::Audit() {
  Copies copies = FindCopies(false);
  for (const std::uint64_t number : Numbers(acknowledged_)) {
    const bool must_exist = !has_rollback_ && number >= struck_end_;
    if (must_exist || copies.in_states.contains(number)) tracked_.insert(acknowledged_.extract(number));
  }
  if (std::ranges::includes(copies.anywhere, tracked_)) return;
  copies = FindCopies(true);
  for (const std::uint64_t number : tracked_) {
    if (!copies.anywhere.contains(number)) return verdict_.Broken(kLastCopyStays, KeyOf(number) + " is gone");
  }
}

void WriteCopies::TrackSetAside(NodeId machine) {
  Copies copies;
  AddCopies(machine, true, copies);
  for (const std::uint64_t number : copies.set_aside) {
    if (tracked_.insert(acknowledged_.extract(number)).inserted) probes_.Hit(Probe::k_last_copy_set_aside);
  }
}

void WriteCopies::OnStrike(bool has_rollback) {
  has_rollback_ |= has_rollback;
  struck_end_ = sent_end_;
  const Copies copies = FindCopies(true);
  const Numbers& kept = has_rollback_ ? copies.in_states : copies.anywhere;
  for (const std::uint64_t number : Numbers(tracked_)) {
    if (kept.contains(number)) continue;
    if (copies.anywhere.contains(number)) probes_.Hit(Limit::kWriteOnlyInLog);
    // The write becomes untracked but stays acknowledged, because a later rollback may bring it back.
    auto write = tracked_.extract(number);
    if (has_rollback_) acknowledged_.insert(std::move(write));
  }
}

void WriteCopies::OnSavedByOperator(NodeId machine) {
  Copies copies;
  AddCopies(machine, true, copies);
  const auto is_saved = [&](std::uint64_t number) {
    return copies.anywhere.contains(number) || copies.in_states.contains(number);
  };
  std::erase_if(tracked_, is_saved);
  std::erase_if(acknowledged_, is_saved);
}

void WriteCopies::ExpectServed(NodeId machine) {
  Audit();
  Numbers known = FindCopies(true).set_aside;
  AddNumbers(cluster_.storage(machine).IssuedState(), known);
  for (const std::uint64_t number : tracked_) {
    if (!known.contains(number))
      return verdict_.Broken(kAdviceLeadsToService, Name(machine) + " lacks " + KeyOf(number));
  }
}

}  // namespace metasrv::sim
