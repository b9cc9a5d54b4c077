// Runs one fuzz target on files, without libFuzzer: fuzz_replay TARGET FILE|DIRECTORY...
#include <dlfcn.h>

#include <cstddef>
#include <cstdint>
#include <cstdio>
#include <filesystem>
#include <fstream>
#include <iterator>
#include <string>

namespace {

using Target = int (*)(const std::uint8_t* data, std::size_t size);

// The name comes before the run, so that it is the last thing to be seen of an input that ends the process.
void Replay(Target target, const std::filesystem::path& path) {
  std::printf("%s\n", path.c_str());
  std::fflush(stdout);
  std::ifstream file(path, std::ios::binary);
  const std::string bytes{std::istreambuf_iterator<char>(file), std::istreambuf_iterator<char>()};
  target(reinterpret_cast<const std::uint8_t*>(bytes.data()), bytes.size());
}

int ReplayAll(Target target, const std::filesystem::path& path) {
  if (!std::filesystem::is_directory(path)) {
    Replay(target, path);
    return 1;
  }
  int count = 0;
  for (const auto& entry : std::filesystem::recursive_directory_iterator(path)) {
    if (!entry.is_regular_file()) continue;
    Replay(target, entry.path());
    ++count;
  }
  return count;
}

}  // namespace

int main(int argc, char** argv) {
  // The build exports each target's LLVMFuzzerTestOneInput under this name.
  const std::string name = argc > 1 ? argv[1] : "";
  const auto target = reinterpret_cast<Target>(dlsym(RTLD_DEFAULT, ("fuzz_target_" + name).c_str()));
  if (target == nullptr) {
    std::fprintf(stderr, "replay: there is no target `%s`; give the name of a folder of fuzz/corpus\n", name.c_str());
    return 2;
  }
  int count = 0;
  for (int i = 2; i < argc; ++i) count += ReplayAll(target, argv[i]);
  if (count == 0) {
    std::fputs("replay: no input file; give files or directories\n", stderr);
    return 2;
  }
  std::printf("%d inputs replayed\n", count);
  return 0;
}
