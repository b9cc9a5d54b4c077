#include "sim/checkers/archive/directory_mirror.h"

#include <algorithm>
#include <ranges>

#include "archive/bucket.h"
#include "io/directory_store.h"

namespace metasrv::sim {
namespace {

constexpr std::uint64_t kPutCallsMax = 30;  // A fault hits one of this many first file system calls.
constexpr int kAbandonedListings = 4;
constexpr const char* kMirrorDir = "/mnt/archive";

bool HasHiddenFile(io::FileSystem& files, const std::string& path) {
  return std::ranges::any_of(files.List(path).value_or(std::vector<std::string>()), [&](const std::string& name) {
    return name.starts_with('.') || HasHiddenFile(files, path + "/" + name);
  });
}

}  // namespace

std::unique_ptr<io::ObjectStore> DirectoryMirror::Open() {
  return io::OpenDirectoryStore(machine_.backend().files, kMirrorDir, io::ObjectAccess::kWrite,
                                machine_.random().Next());
}

void DirectoryMirror::Put(const std::string& name, std::string_view bytes) {
  ApplyUnderFaults([&](io::ObjectStore& store) { return store.Put(name, bytes); });
}

void DirectoryMirror::Delete(const std::string& name) {
  ApplyUnderFaults([&](io::ObjectStore& store) { return store.Delete(name); });
}

void DirectoryMirror::ApplyUnderFaults(const std::function<io::Result<void>(io::ObjectStore&)>& change) {
  const auto attempt = [&] {
    const auto changed = change(*Open());
    return changed ? ctl::CommandResult() : std::unexpected(changed.error().detail);
  };
  if (const auto done = machine_.Run({kPutCallsMax}, attempt, [] {}); !done) {
    verdict_.Broken(kDirectoryMatchesBucket, done.error());
  }
}

void DirectoryMirror::CompareWith(const io::SimBucket& bucket) {
  const auto store = Open();
  if (!store->AbortUploads("") || HasHiddenFile(machine_.files(), kMirrorDir)) {
    verdict_.Broken(kDirectoryMatchesBucket, "it keeps a draft");
  }
  std::vector<std::string> names;
  const auto listed = archive::VisitObjects(*store, "", "", [&](const io::ObjectInfo& object) {
    names.push_back(object.name);
    return true;
  });
  if (!listed) return verdict_.Broken(kDirectoryMatchesBucket, listed.error().detail);
  if (!std::ranges::equal(names, std::views::keys(bucket.objects()))) {
    return verdict_.Broken(kDirectoryMatchesBucket, "it lists other names than the bucket");
  }
  CheckPartialListings(*store, names);
  for (const auto& [name, object] : bucket.objects()) {
    if (store->Get(name, 0, object.bytes.size() + 1) != object.bytes) verdict_.Broken(kDirectoryMatchesBucket, name);
  }
}

// Begins listings after random names, checks the first page of each, and abandons the rest.
void DirectoryMirror::CheckPartialListings(io::ObjectStore& store, std::span<const std::string> names) {
  for (int listing = 0; listing < kAbandonedListings && !names.empty(); ++listing) {
    const auto rest = names.subspan(machine_.random().Below(names.size()));
    const auto page = store.List("", rest.front(), 1);
    if (!page || !std::ranges::equal(*page, rest.subspan(1) | std::views::take(1), {}, &io::ObjectInfo::name)) {
      verdict_.Broken(kDirectoryMatchesBucket, "it lists a wrong name after " + rest.front());
    }
  }
}

}  // namespace metasrv::sim
