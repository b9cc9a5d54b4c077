#include "backup/archive/full_upload.h"

#include <utility>

#include "common/result.h"
#include "sm/read.h"
#include "sm/state_hash.h"

namespace metasrv::archive {
namespace {

class HashingIterator final : public sm::Iterator {
 public:
  HashingIterator(std::unique_ptr<sm::Iterator> rows, sm::RowsHash& hash) : rows_(std::move(rows)), hash_(hash) {}
  [[nodiscard]] bool Valid() const override { return rows_->Valid(); }
  void Next() override {
    hash_.Add(rows_->key(), rows_->value());
    rows_->Next();
  }
  [[nodiscard]] std::string_view key() const override { return rows_->key(); }
  [[nodiscard]] std::string_view value() const override { return rows_->value(); }

 private:
  std::unique_ptr<sm::Iterator> rows_;
  sm::RowsHash& hash_;
};

}  // namespace

// Hashes the rows that the exporter scans, so that a state with a corrupt row never becomes a backup.
class FullUpload::HashedState final : public sm::Reader {
 public:
  explicit HashedState(std::shared_ptr<const sm::Reader> state)
      : state_(std::move(state)), hash_(sm::SeqHash(sm::ReadLastSeq(*state_))) {}
  [[nodiscard]] std::optional<std::string> Get(std::string_view key) const override { return state_->Get(key); }
  [[nodiscard]] std::unique_ptr<sm::Iterator> Scan(std::string_view lower, std::string_view upper) const override {
    return std::make_unique<HashingIterator>(state_->Scan(lower, upper), hash_);
  }

  [[nodiscard]] const sm::Reader& unhashed() const { return *state_; }
  [[nodiscard]] std::uint64_t hash() const { return hash_.value(); }

 private:
  std::shared_ptr<const sm::Reader> state_;
  mutable sm::RowsHash hash_;
};

backup::Source BackupOfState(std::shared_ptr<const sm::Reader> state) {
  const LogId last = sm::ReadLastApplied(*state).value();
  const bool has_other_voters =
      backup::FromProto(sm::ReadLastMembership(*state).membership()).HasVoterBesides(last.leader);
  return {last.leader,     HardState{last.term, last.leader, true}, last, last, nullptr, std::move(state),
          has_other_voters};
}

FullUpload::FullUpload(Bucket bucket, const HistoryId& history, std::shared_ptr<const sm::Reader> state,
                       WallMillis time, std::uint64_t tag)
    : bucket_(bucket), state_(std::make_shared<HashedState>(std::move(state))) {
  const sm::Reader& rows = state_->unhashed();
  const LogId last = sm::ReadLastApplied(rows).value();
  const auto stored_hash = sm::ReadStateHash(rows);
  const std::uint64_t hash = stored_hash ? *stored_hash : sm::ComputeStateHash(rows);
  full_ = {history, {last.index, last.term, time, sm::ReadLastSeq(rows)}, hash, tag};
  requests_.emplace(rows);
}

FullUpload::~FullUpload() = default;

// The requests object is uploaded first, so that the JSON lines object completes the backup.
io::Result<bool> FullUpload::Step(std::size_t bytes) {
  std::string content;
  if (!lines_) {
    const bool is_last = !requests_->Next(bytes, content);
    if (is_last) lines_.emplace(BackupOfState(state_));
    RETURN_IF_ERROR(Upload(RequestsNameOf(full_), content, is_last));
    return false;
  }
  const bool is_last = !NextLines(bytes, content);
  if (is_last && state_->hash() != full_.state_hash) {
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

bool FullUpload::NextLines(std::size_t bytes, std::string& content) {
  for (std::string line; content.size() < bytes; content += '\n') {
    if (!lines_->Next(&line)) return false;
    content += line;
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
