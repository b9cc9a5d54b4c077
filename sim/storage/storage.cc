// The part of Storage that opens and closes the stores, and checks the files that each process leaves behind.
#include "sim/storage/storage.h"
#include "io/files.h"

#include <utility>

#include "common/check.h"
#include "common/remedy_action.h"
#include "sim/storage/file_corruption.h"
#include "sm/read.h"
#include "stores/open/corruption.h"
#include "stores/open/outline.h"

namespace metasrv::sim {
namespace {

constexpr io::DrawKind kStorageSeed("storage.seed");
constexpr std::uint64_t kStartCallsMax = 120;  // A fault hits one of this many first file system calls.
constexpr std::uint32_t kCutAfterStartPpm = 500'000;

std::string Summary(const std::optional<LogId>& id) { return id ? ToString(*id) : "no entry"; }

std::string Summary(const LogImage& log) {
  return std::to_string(log.entries.size()) + " entries up to " + Summary(log.last()) + " in term " +
         std::to_string(log.hard_state.value_or(HardState()).term.value());
}

}  // namespace

Storage::Storage(const StorageContext& context, io::SimMachine& machine, Listener listener)
    : context_(context),
      machine_(machine),
      disk_(machine.disk()),
      listener_(std::move(listener)),
      random_(context.world.draws().RawAt(kStorageSeed, io::ActorOf(machine.node()), 0)) {
  SetFound({});
  disk_.SetListener({[this](io::DiskPart part) {
                       if (part == io::DiskPart::kLog || part == io::DiskPart::kState) {
                         listener_.on_step(DiskStep::kJobBegun);
                       }
                     },
                     [this](io::FileCall call, const std::string& path) {
                       Broken(kLoopAvoidsFiles, std::string(ToString(call)) + " " + path);
                     }});
}

void Storage::Broken(const Property& property, const std::string& detail) {
  context_.verdict.Broken(property, Name(machine_.node()) + ": " + detail);
}

// --- Processes

bool Storage::Open(std::function<void()> on_durable, NodeId id, std::vector<Endpoint> join) {
  const auto ignore = [](const std::string&) {};
  options_ = {.raft_dir = kRaftDir, .id = id, .join = std::move(join), .messages = {ignore, ignore}};
  options_.on_durable = std::move(on_durable);
  if (!Start()) return false;
  // After a failed write the page cache may show data that the disk does not hold. Only a power cut reveals that.
  const bool follows_failed_call = follows_failed_call_;
  follows_failed_call_ = false;
  if (follows_failed_call && random_.Chance(kCutAfterStartPpm)) {
    context_.probes.Hit(Probe::k_power_cut_after_start);
    disk_.files().CutPower();
    stores_.reset();
    ReadBackAndCheck();
    if (!Start()) return false;
  }
  AttachObservers();
  return true;
}

bool Storage::Start() {
  const auto opened = RetryUnderFaults(
      kStartCallsMax, [this] { return OpenStores(); },
      [this] {
        stores_.reset();
        ReadBackAndCheck();
      });
  if (opened) CheckRepair();
  if (!opened && lost_state_) is_corrupt_ = true;
  if (!opened && !is_corrupt_) Broken(kRestartable, opened.error().detail);
  if (!opened || context_.verdict.failed()) {
    stores_.reset();
    return false;
  }
  unsynced_copy_ = nullptr;
  // Whatever a start has read counts as acknowledged from now on, because the node acts on it.
  if (!ledger_.Permits(found_.log)) Broken(kLogKeepsAcknowledged, "a start finds " + Summary(found_.log));
  ledger_.Reset(found_.log);
  return true;
}

io::Result<void> Storage::OpenStores() {
  durable_generation_.reset();
  const io::SimEngineOptions engine{.faults = disk_.faults().engine,
                                    .on_synced = [this](auto number) { OnEngineSynced(number); }};
  has_corruption_note_ = lost_state_ && HasCorruptionNote();
  auto opened = stores::NodeStores::Open(
      MakeBackend(context_.shape, disk_.files(), disk_, machine_.clock(), random_, engine), options_, machine_.loop());
  refusal_ = opened ? Remedy() : opened.error().remedy;
  if (!opened) return std::unexpected(opened.error());
  stores_ = *std::move(opened);
  auto contents = stores_->log().Load();
  if (!contents) return std::unexpected(contents.error());
  found_.log = LogImage::Of(*std::move(contents));
  return {};
}

bool Storage::HasCorruptionNote() {
  io::SimFileSystem copy(0);
  copy.Load(disk_.files());
  return !IsSealed() &&
         stores::ReadCorruption(copy, io::JoinPath(kRaftDir, stores::kMetaDirName)).value_or(std::nullopt);
}

// Checks that the start has repaired exactly what is corrupt, and updates the record of corruption.
void Storage::CheckRepair() {
  const io::Corruption corruption = stores_->repair().corruption;
  if (has_corruption_note_ && corruption == io::Corruption::kNone && !stores_->record().voters.empty())
    return Broken(kNotedCorruptionIsNotServed, "it is");
  context_.probes.Hit(Probe::k_noted_corruption_heeded,
                      has_corruption_note_ && corruption != io::Corruption::kNone ? 1 : 0);
  if (corruption != io::Corruption::kNone && !is_corrupt_ && !lost_state_)
    return Broken(kRepairIsSmallest, "nothing is");
  if (corruption == io::Corruption::kState || corruption == io::Corruption::kSuspectState) {
    context_.probes.Hit(Probe::k_corrupt_state_outlined);
    is_corrupt_ = false;
    return;
  }
  if (corruption == io::Corruption::kLog && !is_corrupt_) return Broken(kRepairIsSmallest, "its log is intact");
  if (is_corrupt_) {
    if (corruption == io::Corruption::kNone) CheckSetAside();
    listener_.on_set_aside();
    is_corrupt_ = corruption == io::Corruption::kLog;
    ledger_.Reset(found_.log);
    promised_state_.reset();
    SetFound({found_.log, {}});
  }
  if (!is_corrupt_) lost_state_.reset();
}

void Storage::CheckSetAside() {
  const stores::RepairRecord& record = stores_->record();
  if (record.corrupt_copy.empty() || found_.log.last()) return Broken(kCorruptLogIsNotUsed, "it starts");
  io::SimFileSystem files(0);
  files.Load(disk_.files());
  files.CutPower();
  files.Restart();
  const stores::DataPaths kept(stores::DataSwap::Of(files, io::JoinPath(kRaftDir, stores::kMetaDirName))
                                   ->corrupt_copy(record.corrupt_copy.back()));
  if (!stores::DataListing::Of(files, kept)->HasState()) Broken(kCorruptLogIsNotUsed, "its corrupt data is gone");
  context_.probes.Hit(Probe::k_corrupt_data_set_aside);
}

void Storage::AttachObservers() {
  const auto issued = [this](const io::LogBatch& batch) {
    context_.world.Mix(DigestOf(batch));
    listener_.log.issued(batch);
    ledger_.Issue(batch);
    listener_.on_step(DiskStep::kLogIssued);
    if (batch.incarnation) listener_.on_step(DiskStep::kFirstWrite);
    if (batch.purge_to) listener_.on_step(DiskStep::kPurge);
  };
  const auto durable = [this] {
    ledger_.Complete();
    context_.world.Note(io::MarkKind::kDurable, machine_.node(), {}, 1, ledger_.acknowledged().end().value());
    listener_.log.durable();
    listener_.on_step(DiskStep::kLogDurable);
  };
  log_ = std::make_unique<ObservedLogStore>(stores_->log(),
                                            ObservedLogStore::Listener{issued, durable, listener_.log.failed});
  const auto install_begun = [this] {
    context_.probes.Hit(Probe::k_install_begun);
    promised_state_.reset();  // The repair of a corrupt state may install an older snapshot.
    listener_.on_step(DiskStep::kInstallBegun);
  };
  state_ = std::make_unique<ObservedStateStore>(
      stores_->state(),
      ObservedStateStore::Listener{.changed = listener_.on_state,
                                   .promised = [this](const auto& last) { OnStatePromised(last); },
                                   .flush_begun = [this] { listener_.on_step(DiskStep::kFlushBegun); },
                                   .staged = [this] { listener_.on_step(DiskStep::kStaged); },
                                   .install_begun = install_begun});
  OnStatePromised(state_->last_applied());
  // The outline that stands in for a corrupt state is not kept across a restart, so it promises nothing.
  if (lost_state_) promised_state_.reset();
}

void Storage::OnEngineSynced(io::SimEngineImages::Number number) {
  const io::SimEngineImage& image = context_.shape.images.At(number);
  const std::optional<LogId> before = sm::ReadLastApplied(DurableState());
  durable_state_.emplace(image.CurrentRows());
  const stores::Generation generation = image.CurrentGeneration();
  const bool is_install = durable_generation_.value_or(generation) != generation;
  durable_generation_ = generation;
  if (state_ == nullptr || !machine_.running()) return;
  context_.world.Note(io::MarkKind::kFlushed, machine_.node(), {}, image.CurrentRows().size(), is_install ? 1 : 0);
  if (is_install) return listener_.on_step(DiskStep::kInstalled);
  const std::optional<LogId> applied = sm::ReadLastApplied(DurableState());
  if (applied != before && EndOf(applied) > ledger_.acknowledged().end()) {
    Broken(kStateFollowsLog,
           "its state holds " + Summary(applied) + ", and its log " + Summary(ledger_.acknowledged()));
  }
}

void Storage::OnStatePromised(const std::optional<LogId>& last) {
  const std::optional<LogId> durable = sm::ReadLastApplied(DurableState());
  if (EndOf(durable) < EndOf(last)) {
    Broken(kStateKeepsFlushed, Summary(last) + " is promised, but the engine has synced " + Summary(durable));
  }
  promised_state_ = last;
}

bool Storage::Close() {
  if (stores_ == nullptr) {
    RepeatUnsyncedCopy();
    return false;
  }
  state_.reset();
  log_.reset();
  stores_.reset();
  disk_.files().Halt();
  follows_failed_call_ = disk_.has_failed();
  // The checkers must know now whether a sealed replacement of the directory is durable, and a power cut decides that.
  if (IsSealed()) disk_.files().CutPower();
  const bool is_sealed = IsSealed();
  if (is_corruption_pending_) {
    is_corruption_pending_ = false;
    is_corrupt_ = !is_sealed;
    if (is_corrupt_) CorruptFiles();
  }
  if (std::exchange(has_misread_, false) && !is_sealed && !is_corrupt_ && !lost_state_) NoteMisread();
  ReadBackAndCheck();
  return is_sealed && !is_corrupt_;
}

// --- What the files hold

// Reads a copy of the files, so that the next start still has to complete an interrupted import itself.
io::Result<DiskImage> Storage::ReadBack() {
  io::SimFileSystem copy(0);
  copy.Load(disk_.files());
  return ReadDirectory(ToolBackend(copy), context_.shape.images, kRaftDir, lost_state_);
}

bool Storage::IsSealed() {
  io::SimFileSystem copy(0);
  copy.Load(disk_.files());
  return stores::DataSwap::Of(copy, io::JoinPath(kRaftDir, stores::kMetaDirName))->IsSealed().value();
}

void Storage::ReadBackAndCheck() {
  if (is_corrupt_) return;
  auto image = ReadBack();
  if (!image) return Broken(kRestartable, image.error().detail);
  if (IsSealed()) {
    ledger_.Reset(image->log);
    promised_state_.reset();
  }
  if (!ledger_.Permits(image->log)) {
    Broken(kLogKeepsAcknowledged,
           "it has acknowledged " + Summary(ledger_.acknowledged()) + ", and its files hold " + Summary(image->log));
  }
  SetFound(*std::move(image));
  const std::optional<LogId> applied = sm::ReadLastApplied(DurableState());
  if (EndOf(applied) < EndOf(promised_state_)) {
    Broken(kStateKeepsFlushed, Summary(promised_state_) + " was promised, and its files hold " + Summary(applied));
  }
}

void Storage::SetFound(DiskImage image) {
  found_ = std::move(image);
  durable_state_.emplace(found_.state);
}

bool Storage::IsEmpty() const { return !IssuedLog().last() && !sm::ReadLastApplied(IssuedState()); }

const sm::Reader& Storage::IssuedState() const { return stores_ ? stores_->state() : DurableState(); }

// A pending corruption does not count, because the files stay intact until the process ends.
Storage::Volume Storage::TakeVolume() const {
  return {disk_.files().TakeImage(), ledger_, is_corrupt_ && !is_corruption_pending_, lost_state_};
}

void Storage::Load(const Volume& volume, bool is_synced) {
  is_converted_ = false;
  CHECK(stores_ == nullptr);
  disk_.files().Load(volume.files, is_synced);
  unsynced_copy_ = is_synced ? nullptr : volume.files;
  is_corrupt_ = volume.is_corrupt;
  lost_state_ = volume.lost_state;
  ledger_ = volume.ledger;
  promised_state_.reset();
  SetFound({ledger_.acknowledged(), {}});
  ReadBackAndCheck();
}

// --- Faults

void Storage::CorruptLog() {
  if (is_corrupt_ || lost_state_) return;
  is_corrupt_ = is_corruption_pending_ = true;
  disk_.FailNext(io::DiskPart::kLogReads);
}

void Storage::CorruptFiles() {
  const auto whole = ReadBack();
  if (!whole) return Broken(kRestartable, whole.error().detail);
  SetFound(*whole);
  io::SimFileSystem corrupted(0);
  corrupted.Load(disk_.files());
  lost_state_ = whole->state;
  const bool has_outline = stores::ReadOutline(corrupted, io::JoinPath(kRaftDir, stores::kMetaDirName))->has_value();
  // Choose what is corrupt: 0 is a block of the state that no start reads, 1 the state's file, and more a file of the
  // log.
  const std::uint64_t where = has_outline && whole->log.incarnation ? random_.Below(4) : 2;
  if (where == 1) CorruptStateFile(corrupted);
  if (where > 1) {
    CorruptLogSomewhere(corrupted, random_);
    const auto read = ReadDirectory(ToolBackend(corrupted), context_.shape.images);
    if (read) CheckHarmless(corrupted, *whole, *read);
    if (read) CorruptStateFile(corrupted);
    if (read) ledger_.Reset(read->log);
  }
  is_corrupt_ = where > 1;
  if (where == 0 || random_.Below(4) == 0)
    static_cast<void>(stores::NoteCorruption(corrupted, kRaftDir, "as a running node has found"));
  disk_.files().Load(corrupted);
}

void Storage::NoteMisread() {
  disk_.files().CutPower();
  io::SimFileSystem files(0);
  files.Load(disk_.files());
  const std::string meta = io::JoinPath(kRaftDir, stores::kMetaDirName);
  const auto record = stores::ReadRepairRecord(files, meta);
  if (!record || !record->node || !record->voters.empty()) return;
  const std::string text = "as one bad read has shown";
  if (stores::NoteCorruption(files, kRaftDir, text).action != Remedy::Action::kSalvage)
    Broken(kLastCopyIsSalvaged, "it does not");
  // A process that could not read its record leaves the note anyway.
  if (random_.Below(2) == 0)
    CHECK(io::ReplaceFile(files, io::JoinPath(meta, stores::kCorruptionMarkerName), text).has_value());
  disk_.files().Load(files);
}

// Checks a corrupted log that still opens. `whole` is the content before the corruption, and `read` the content after
// it. The log may have lost only entries that the state contains, or writes that were never acknowledged.
void Storage::CheckHarmless(io::SimFileSystem& corrupted, const DiskImage& whole, const DiskImage& read) {
  LogImage purged = whole.log;
  io::LogBatch purge;
  purge.purge_to = sm::ReadLastApplied(sm::MapReader(whole.state));
  purged.Apply(purge);
  if (read.log != purged && !ledger_.Permits(read.log)) {
    return Broken(kCorruptLogIsNotUsed, "its log had " + Summary(whole.log) + ", and opens with " + Summary(read.log));
  }
  if (read.log == purged && read.log != whole.log) context_.probes.Hit(Probe::k_corrupt_entries_purged);
  const auto started = StartAndStop(ToolBackend(corrupted));
  const auto again = ReadDirectory(ToolBackend(corrupted), context_.shape.images);
  if (!started || !again || !HasSameContent(*again, read)) Broken(kRestartable, "harmless damage changes a start");
}

bool Storage::CorruptRow(const std::string& key, std::string value) {
  sm::WriteBatch batch;
  batch.Put(key, std::move(value));
  if (stores_) return !lost_state_ && !state_->is_installing() && state_->Write(std::move(batch));
  if (is_corrupt_ || lost_state_ || IsSealed()) return false;
  io::SimFileSystem copy(0);
  copy.Load(disk_.files());
  if (const auto written = StartAndStop(ToolBackend(copy), std::move(batch)); !written) {
    Broken(kRestartable, written.error().detail);
  }
  disk_.files().Load(copy);
  unsynced_copy_ = nullptr;
  ReadBackAndCheck();
  return true;
}

}  // namespace metasrv::sim
