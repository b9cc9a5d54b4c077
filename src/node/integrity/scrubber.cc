#include "node/integrity/scrubber.h"

#include <utility>

#include "node/knobs.h"
#include "sm/state_hash.h"

namespace metasrv::node {
namespace {

constexpr Duration kPause = Duration::Millis(10);

}  // namespace

// Read on the background thread, one step at a time.
struct Scrubber::Pass {
  std::shared_ptr<const sm::Snapshot> state;
  std::unique_ptr<sm::Iterator> rows;
  sm::RowsHash hash{};
  std::optional<std::uint64_t> stored_hash;
  std::optional<sm::RowCounts> stored_counts;

  void Step() {
    if (rows == nullptr) {
      stored_hash = sm::ReadStateHash(*state);
      stored_counts = sm::ReadRowCounts(*state);
      rows = state->Scan({}, {});
    }
    for (std::size_t bytes = 0; rows->Valid() && bytes < knobs.scrub_step_bytes; rows->Next()) {
      hash.Add(rows->key(), rows->value());
      bytes += rows->key().size() + rows->value().size();
    }
  }
};

Scrubber::Scrubber(Context& context, OnWrong on_wrong)
    : context_(context),
      thread_(context, context.env.background, BackgroundBudget::Priority::kLow),
      on_wrong_(std::move(on_wrong)),
      timer_(context.env.loop) {}

void Scrubber::Start() {
  const Duration interval = context_.options.state_scrub_interval;
  if (interval > Duration()) timer_.Set(context_.Now() + interval, [this] { RunNow(); });
}

void Scrubber::RunNow() {
  if (pass_) return;
  pass_ = std::make_shared<Pass>();
  pass_->state = context_.env.state_store.NewSnapshot();
  Step();
}

void Scrubber::Step() {
  thread_.Run([pass = pass_] { pass->Step(); },
              [this, pass = pass_] {
                if (pass != pass_) return;
                if (!pass->rows->Valid()) return Finish(*pass);
                timer_.Set(context_.Now() + kPause, [this] { Step(); });
              });
}

void Scrubber::Finish(const Pass& pass) {
  const auto stored = pass.stored_hash;
  const std::uint64_t found = pass.hash.value();
  const bool is_miscounted = pass.stored_counts && *pass.stored_counts != pass.hash.counts();
  Forget();
  const bool is_right = (!stored || *stored == found) && !is_miscounted;
  context_.Emit({TraceKind::kStateScrubbed, is_right ? 1U : 0U, 0, {}});
  if (is_miscounted) return on_wrong_("it has another number of rows than is stored with them");
  if (stored && *stored != found) {
    on_wrong_("its rows add up to hash " + std::to_string(found) + ", and " + std::to_string(*stored) +
              " is stored with them: the disk or the memory has changed rows");
  }
}

void Scrubber::Forget() {
  Stop();
  Start();
}

void Scrubber::Stop() {
  timer_.Cancel();
  pass_.reset();
}

}  // namespace metasrv::node
