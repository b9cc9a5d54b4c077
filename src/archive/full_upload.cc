#include "archive/full_upload.h"

#include <utility>

#include "common/check.h"
#include "common/result.h"
#include "sm/read.h"
#include "sm/state_hash.h"

namespace metasrv::archive {

backup::Source BackupOfState(std::shared_ptr<const sm::Reader> state) {
  const LogId last = sm::ReadLastApplied(*state).value();
  const bool has_other_voters =
      backup::FromProto(sm::ReadLastMembership(*state).membership()).HasVoterBesides(last.leader);
  return {last.leader,     HardState{last.term, last.leader, true}, last, last, nullptr, std::move(state),
          has_other_voters};
}

FullUpload::FullUpload(Bucket bucket, const HistoryId& history, std::shared_ptr<const sm::Reader> state,
                       WallMillis time, std::uint64_t tag)
    : bucket_(bucket), state_(std::move(state)) {
  const sm::Reader& rows = *state_;
  const LogId last = sm::ReadLastApplied(rows).value();
  const auto stored_hash = sm::ReadStateHash(rows);
  const std::uint64_t hash = stored_hash ? *stored_hash : sm::ComputeStateHash(rows);
  full_ = {history, {last.index, last.term, time, sm::ReadLastSeq(rows)}, hash, tag};
  requests_.emplace(rows);
}

// The requests object is uploaded first, so that the object with the rows completes the backup.
io::Result<bool> FullUpload::Step(std::size_t bytes) {
  std::string content;
  if (!parts_) {
    const bool is_last = !requests_->Next(bytes, content);
    if (is_last) parts_.emplace(backup::ExportParts(BackupOfState(state_)));
    RETURN_IF_ERROR(Upload(RequestsNameOf(full_), content, is_last));
    return false;
  }
  const bool is_last = !NextParts(bytes, content);
  // The encoder has hashed the rows, so that a state with a corrupt row never becomes a backup.
  const std::uint64_t hash = is_last ? binary_.Finish(content) : full_.state_hash;
  if (hash != full_.state_hash) {
    return std::unexpected(io::Error{io::ErrorKind::kCorrupt,
                                     "the rows of this node's state do not add up to its state hash; transfer the "
                                     "leadership to another node"});
  }
  RETURN_IF_ERROR(Upload(NameOf(full_), content, is_last));
  return is_last;
}

io::Result<void> FullUpload::Abort() {
  if (!upload_) return {};
  return std::exchange(upload_, nullptr)->Abort();
}

bool FullUpload::NextParts(std::size_t bytes, std::string& content) {
  while (content.size() < bytes) {
    pb::BackupPart* const part = parts_->Next();
    if (part == nullptr) return false;
    CHECK(binary_.Add(std::move(*part), content).has_value());
  }
  return true;
}

io::Result<void> FullUpload::Upload(const std::string& name, std::string_view content, bool is_last) {
  if (!upload_) {
    ASSIGN_OR_RETURN(upload_, bucket_.store.BeginUpload(name));
    encoder_.emplace(bucket_.key, name);
  }
  const std::string bytes = is_last ? encoder_->Finish(content) : encoder_->Add(content);
  RETURN_IF_ERROR(upload_->Append(bytes));
  uploaded_bytes_ += bytes.size();
  if (!is_last) return {};
  RETURN_IF_ERROR(upload_->Complete());
  upload_.reset();
  return {};
}

}  // namespace metasrv::archive
