#include "io/sim/bucket/sim_bucket_connection.h"

#include <algorithm>
#include <utility>

#include "common/check.h"
#include "common/prng.h"
#include "common/result.h"

namespace metasrv::io {
namespace {

constexpr DrawKind kBucketLatency("bucket.latency");
constexpr DrawKind kBucketStall("bucket.stall");
constexpr DrawKind kBucketStallTime("bucket.stall_time");
constexpr DrawKind kBucketFail("bucket.fail");
constexpr DrawKind kBucketLoseAnswer("bucket.lose_answer");
constexpr DrawKind kBucketLate("bucket.late");
constexpr DrawKind kBucketLateTime("bucket.late_time");
constexpr DrawKind kBucketRepeat("bucket.repeat");
constexpr DrawKind kBucketRepeatTime("bucket.repeat_time");
constexpr DrawKind kBucketDeath("bucket.death");
constexpr DrawKind kBucketStraggler("bucket.straggler");
constexpr DrawKind kBucketWhichStraggler("bucket.which_straggler");
constexpr std::size_t kStragglersMax = 8;

}  // namespace

class SimBucketUpload final : public ObjectUpload {
 public:
  SimBucketUpload(SimBucketConnection& connection, std::string name, std::uint64_t id)
      : connection_(connection), bucket_(connection.bucket_), name_(std::move(name)), id_(id) {}

  // S3 numbers the parts, so a repeated part changes nothing. The append is therefore not passed as a repeatable
  // Effect.
  Result<void> Append(std::string_view bytes) override {
    RETURN_IF_ERROR(CallIfOpen("upload a part of ", {}));
    RETURN_IF_ERROR(bucket_.CheckCapacity(name_, bytes.size()));
    bucket_.uploads_[id_].bytes += bytes;
    return {};
  }

  Result<void> Complete() override {
    return CallIfOpen("complete ", [&bucket = bucket_, id = id_] {
      auto upload = bucket.uploads_.extract(id);
      if (upload) bucket.Store(upload.mapped().name, std::move(upload.mapped().bytes));
    });
  }

  Result<void> Abort() override {
    return connection_.Call("abort " + name_, [&bucket = bucket_, id = id_] { bucket.uploads_.erase(id); });
  }

 private:
  Result<void> CallIfOpen(const std::string& verb, const SimBucketConnection::Effect& effect) {
    const bool is_open = bucket_.uploads_.contains(id_);
    if (auto called = connection_.Call(verb + name_, effect); !called || is_open) return called;
    return std::unexpected(Error{ErrorKind::kIo, verb + name_ + ": the upload was aborted"});
  }

  SimBucketConnection& connection_;
  SimBucket& bucket_;
  const std::string name_;
  const std::uint64_t id_;
};

Result<void> SimBucketConnection::Put(const std::string& name, std::string_view bytes) {
  RETURN_IF_ERROR(CheckObjectName(name));
  RETURN_IF_ERROR(bucket_.CheckCapacity(name, bytes.size()));
  return Call("put " + name, [&bucket = bucket_, name, copy = std::string(bytes)] { bucket.Store(name, copy); });
}

Result<std::unique_ptr<ObjectUpload>> SimBucketConnection::BeginUpload(const std::string& name) {
  RETURN_IF_ERROR(CheckObjectName(name));
  // A repeated request begins a second upload, whose id no client knows.
  RETURN_IF_ERROR(Call("begin " + name, [&bucket = bucket_, name] { bucket.uploads_[++bucket.last_id_].name = name; }));
  return std::make_unique<SimBucketUpload>(*this, name, bucket_.uploads_.rbegin()->first);
}

Result<void> SimBucketConnection::AbortUploads(const std::string& prefix) {
  // A real client lists the uploads and aborts them by id, so a late request spares the uploads that began after it.
  return Call("abort the uploads of " + prefix, [&bucket = bucket_, prefix, last_id = bucket_.last_id_] {
    std::erase_if(bucket.uploads_, [&](const auto& upload) {
      return upload.first <= last_id && upload.second.name.starts_with(prefix);
    });
  });
}

Result<std::string> SimBucketConnection::Get(const std::string& name, std::uint64_t offset, std::size_t bytes) {
  RETURN_IF_ERROR(CheckObjectName(name));
  RETURN_IF_ERROR(Call("get " + name));
  const auto found = bucket_.objects_.find(name);
  if (found == bucket_.objects_.end()) {
    return std::unexpected(Error{ErrorKind::kNotFound, "get " + name + ": there is no such object"});
  }
  const std::string& content = found->second.bytes;
  return content.substr(std::min<std::uint64_t>(offset, content.size()), bytes);
}

Result<std::vector<ObjectInfo>> SimBucketConnection::List(const std::string& prefix, const std::string& after,
                                                          std::size_t count) {
  RETURN_IF_ERROR(Call("list " + prefix));
  const auto& objects = bucket_.objects_;
  std::vector<ObjectInfo> listed;
  for (auto next = after < prefix ? objects.lower_bound(prefix) : objects.upper_bound(after);
       next != objects.end() && next->first.starts_with(prefix) && listed.size() < count; ++next) {
    listed.push_back({next->first, next->second.bytes.size(), next->second.modified});
  }
  return listed;
}

Result<void> SimBucketConnection::Delete(const std::string& name) {
  RETURN_IF_ERROR(CheckObjectName(name));
  return Call("delete " + name, [&bucket = bucket_, name] { bucket.Erase(name); });
}

Result<void> SimBucketConnection::Call(const std::string& what, const Effect& effect) {
  std::string_view cause;
  if (is_closed_) {
    cause = "cancelled";
  } else if (process_) {
    bucket_.world_->Mix(Hash64(what));
    cause = CallWithFaults(*process_, effect);
  } else if (effect) {
    effect();
  }
  if (cause.empty()) return {};
  return std::unexpected(Error{ErrorKind::kIo, what + ": " + std::string(cause)});
}

std::string_view SimBucketConnection::CallWithFaults(const Process& process, const Effect& effect) {
  World& world = *bucket_.world_;
  CHECK(!world.IsTurnOf(process.node));
  is_closed_ = process.files->is_halted() || world.Incarnation(process.node) != process.incarnation;
  if (is_closed_) return "the process is dead";

  const BucketFaults faults = bucket_.FaultsOf(process.node);
  Draws& draws = world.draws();
  const DrawActor actor = ActorOf(process.node);
  const std::uint64_t number = bucket_.call_counts_[process.node]++;
  const auto happens = [&](const DrawKind& kind, std::uint32_t ppm) {
    return draws.ChanceAt(kind, actor, number, ppm);
  };
  const auto up_to = [&](const DrawKind& kind, Duration max) {
    return draws.BetweenAt(kind, actor, number, Duration(), max);
  };
  world.Block(draws.BetweenAt(kBucketLatency, actor, number, faults.latency_min, faults.latency_max));
  if (happens(kBucketStall, faults.stall_ppm)) world.Block(up_to(kBucketStallTime, faults.stall_max));
  // If the process has crashed, each call of its interrupted job has an even chance of being the last.
  is_closed_ = !world.Alive(process.node) && draws.BetweenAt(kBucketDeath, actor, number, 0, 1) == 0;

  auto& earlier = bucket_.last_effects_;
  if (!earlier.empty() && happens(kBucketStraggler, bucket_.straggler_ppm_))
    earlier[draws.BetweenAt(kBucketWhichStraggler, actor, number, 0, earlier.size() - 1)]();

  if (happens(kBucketFail, faults.fail_ppm)) return "the bucket is unavailable";
  if (effect && happens(kBucketRepeat, faults.repeat_ppm)) {
    bucket_.Delay(up_to(kBucketRepeatTime, faults.delay_max), effect);
  }
  if (happens(kBucketLate, faults.late_ppm)) {
    if (effect) bucket_.Delay(up_to(kBucketLateTime, faults.delay_max), effect);
    return "timeout";
  }
  bucket_.caller_ = Actor{static_cast<std::uint32_t>(process.node.value()), process.incarnation};
  if (effect) effect();
  bucket_.caller_.reset();
  if (effect && bucket_.straggler_ppm_ != 0) earlier.push_back(effect);
  if (earlier.size() > kStragglersMax) earlier.pop_front();
  return is_closed_ || happens(kBucketLoseAnswer, faults.lose_answer_ppm) ? "the connection was reset" : "";
}

}  // namespace metasrv::io
