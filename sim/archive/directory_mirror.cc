#include "sim/archive/directory_mirror.h"

#include <algorithm>
#include <ranges>

#include "io/real/objects/directory_store.h"

namespace metasrv::sim {
namespace {

constexpr std::uint64_t kPutCallsMax = 30;

}  // namespace

std::unique_ptr<io::ObjectStore> DirectoryMirror::Open() {
  return io::OpenDirectoryStore(machine_.backend().files, "/mnt/archive", io::ObjectAccess::kWrite,
                                machine_.random().Next());
}

void DirectoryMirror::Put(const std::string& name, std::string_view bytes) {
  Change([&](io::ObjectStore& store) { return store.Put(name, bytes); });
}

void DirectoryMirror::Delete(const std::string& name) {
  Change([&](io::ObjectStore& store) { return store.Delete(name); });
}

void DirectoryMirror::Change(const std::function<io::Result<void>(io::ObjectStore&)>& change) {
  const auto attempt = [&] {
    const auto changed = change(*Open());
    return changed ? ctl::CommandResult() : std::unexpected(changed.error().detail);
  };
  if (const auto done = machine_.Run({kPutCallsMax}, attempt, [] {}); !done) {
    verdict_.Broken(kDirectoryIsABucket, done.error());
  }
}

void DirectoryMirror::CompareWith(const io::SimBucket& bucket) {
  const auto store = Open();
  const auto listed = store->List("", "", bucket.objects().size() + 1);
  if (!listed) return verdict_.Broken(kDirectoryIsABucket, listed.error().detail);
  if (!std::ranges::equal(*listed, std::views::keys(bucket.objects()), {}, &io::ObjectInfo::name)) {
    return verdict_.Broken(kDirectoryIsABucket, "it lists other names than the bucket");
  }
  for (const auto& [name, object] : bucket.objects()) {
    if (store->Get(name, 0, object.bytes.size() + 1) != object.bytes) verdict_.Broken(kDirectoryIsABucket, name);
  }
}

}  // namespace metasrv::sim
