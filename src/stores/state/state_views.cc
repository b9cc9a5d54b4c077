#include "stores/state/state_views.h"

#include <algorithm>
#include <utility>

#include "common/check.h"
#include "stores/knobs.h"

namespace metasrv::stores {

class StateView::ChunkIterator final : public sm::Iterator {
 public:
  ChunkIterator(std::shared_ptr<const StateView> view, std::string_view lower, std::string_view upper, ReadMode mode)
      : view_(std::move(view)), upper_(upper), mode_(mode) {
    Load(lower);
  }

  [[nodiscard]] bool Valid() const override { return at_.row < at_.chunk->count(); }
  void Next() override {
    CHECK(Valid());
    if (++at_.row < at_.chunk->count() || !at_.chunk->next()) return;
    const std::string lower = *at_.chunk->next();
    Load(lower);
  }
  [[nodiscard]] std::string_view key() const override { return at_.chunk->key(at_.row); }
  [[nodiscard]] std::string_view value() const override { return at_.chunk->value(at_.row); }
  [[nodiscard]] bool blocked() const override { return at_.chunk->blocked(); }

 private:
  // Loads the chunk that starts at `lower`. Scans without an upper bound verify or copy the whole state, and share no
  // chunks.
  void Load(std::string_view lower) {
    if (mode_ == ReadMode::kBlocking && scanned_ >= knobs.cached_bytes_max) mode_ = ReadMode::kUncached;
    const std::shared_ptr<const StateChunk> previous = std::exchange(at_, {}).chunk;
    const HeldLayers held = view_->held();
    SharedChunks& shared = view_->views_->chunks_;
    const bool shares = scanned_ > 0 && mode_ != ReadMode::kNonBlocking && !upper_.empty();
    if (auto found = shares ? shared.Find(*held.layers, lower, upper_) : std::nullopt) {
      at_ = *std::move(found);
    } else {
      at_.chunk = std::make_shared<const StateChunk>(*held.layers, view_->version_, lower, upper_, chunk_bytes_, mode_,
                                                     previous.get());
      if (shares) shared.Offer(*held.layers, lower, upper_, at_.chunk);
    }
    scanned_ += at_.chunk->bytes();
    chunk_bytes_ = std::min(2 * chunk_bytes_, upper_.empty() ? knobs.unbounded_chunk_bytes_max : knobs.chunk_bytes_max);
  }

  const std::shared_ptr<const StateView> view_;
  const std::string upper_;
  ReadMode mode_;
  SharedChunks::Position at_;
  std::size_t chunk_bytes_ = knobs.first_chunk_bytes;
  std::size_t scanned_ = 0;
};

StateView::StateView(std::shared_ptr<StateViews> views, std::shared_ptr<const StateLayers> layers,
                     RowTable::Version version, RebaseTarget target)
    : views_(std::move(views)), version_(version), target_(target) {
  held_.hold = std::make_shared<const RowTable::Hold>(layers->tables.front());
  held_.layers = std::move(layers);
  const io::MutexLock lock(views_->mutex_);
  waiting_position_ = views_->waiting_.insert(views_->waiting_.end(), this);
}

StateView::~StateView() {
  const io::MutexLock lock(views_->mutex_);
  if (waiting_position_) views_->waiting_.erase(*waiting_position_);
}

StateView::HeldLayers StateView::held() const {
  const io::MutexLock lock(mutex_);
  return held_;
}

void StateView::Rebase(std::shared_ptr<const FrozenRows> base) {
  const io::MutexLock lock(mutex_);
  auto tables = held_.layers->tables;
  tables.resize(target_.kept_tables);
  if (tables.empty()) held_.hold.reset();
  held_.layers = std::make_shared<const StateLayers>(StateLayers{std::move(tables), std::move(base)});
}

std::optional<std::string> StateView::Get(std::string_view key) const { return held().layers->Get(key, version_); }

std::expected<std::optional<std::string>, sm::WouldBlock> StateView::TryGet(std::string_view key) const {
  return held().layers->TryGet(key, version_);
}

void StateView::GetMany(std::span<const std::string_view> keys, const RowVisitor& visit) const {
  held().layers->GetMany(keys, version_, visit);
}

std::unique_ptr<sm::Iterator> StateView::Scan(std::string_view lower, std::string_view upper) const {
  return std::make_unique<ChunkIterator>(shared_from_this(), lower, upper, ReadMode::kBlocking);
}

std::unique_ptr<sm::Iterator> StateView::TryScan(std::string_view lower, std::string_view upper) const {
  return std::make_unique<ChunkIterator>(shared_from_this(), lower, upper, ReadMode::kNonBlocking);
}

std::vector<RowTable::Version> StateViews::Between(RowTable::Version after, RowTable::Version before) const {
  std::vector<RowTable::Version> versions;
  const io::MutexLock lock(mutex_);
  for (const StateView* view : waiting_) {
    if (view->target_.version >= before) break;
    if (view->target_.version <= after) continue;
    after = view->target_.version;
    versions.push_back(after);
  }
  return versions;
}

void StateViews::Rebase(RowTable::Version version, const std::shared_ptr<const FrozenRows>& base) {
  const io::MutexLock lock(mutex_);
  for (auto position = waiting_.begin(); position != waiting_.end() && (*position)->target_.version <= version;) {
    StateView& view = **position;
    const bool is_match = view.target_.version == version;
    // The snapshot for this view's older version is still on its way to the loop, which will rebase the view then.
    if (!is_match && !view.target_.has_matching_base) {
      ++position;
      continue;
    }
    view.Rebase(is_match ? base : view.held().layers->base);
    view.waiting_position_.reset();
    position = waiting_.erase(position);
  }
}

}  // namespace metasrv::stores
