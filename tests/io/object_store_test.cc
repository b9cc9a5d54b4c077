// Runs the contract tests of io::ObjectStore on the stores that need no server.
#include "io/directory_store.h"
#include "io/real/posix/posix_file_system.h"
#include "io/sim/bucket/sim_bucket.h"
#include "tests/io/object_store_contract.h"
#include "tests/support/temp_dir.h"

namespace metasrv::io {
namespace {

struct SimBucketWorld final : ObjectWorld {
  std::unique_ptr<ObjectStore> Connect() override { return bucket.Connect(); }
  SimBucket bucket;
};

struct RealDirectoryWorld final : ObjectWorld {
  std::unique_ptr<ObjectStore> Connect() override {
    return OpenDirectoryStore(PosixFileSystem(), dir / "new/archive", ObjectAccess::kWrite, ++seed);
  }
  test::TempDir dir;
  std::uint64_t seed = 0;
};

struct SimDirectoryWorld final : ObjectWorld {
  std::unique_ptr<ObjectStore> Connect() override {
    return OpenDirectoryStore(files, "/new/archive", ObjectAccess::kWrite, ++seed);
  }
  SimFileSystem files{1};
  std::uint64_t seed = 0;
};

template <class Kind>
std::unique_ptr<ObjectWorld> MakeObjectWorld() {
  return std::make_unique<Kind>();
}

INSTANTIATE_TEST_SUITE_P(Local, ObjectStoreContract,
                         testing::Values(ObjectWorldMaker{"SimBucket", MakeObjectWorld<SimBucketWorld>},
                                         ObjectWorldMaker{"RealDirectory", MakeObjectWorld<RealDirectoryWorld>},
                                         ObjectWorldMaker{"SimDirectory", MakeObjectWorld<SimDirectoryWorld>}),
                         testing::PrintToStringParamName());

}  // namespace
}  // namespace metasrv::io
