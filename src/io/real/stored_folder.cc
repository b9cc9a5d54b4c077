#include "io/real/stored_folder.h"

#include "common/result.h"
#include "io/files.h"

namespace metasrv::io {
namespace {

class OpenStoredFile final : public StoredFile {
 public:
  OpenStoredFile(std::shared_ptr<const File> file, std::string path, std::uint64_t size)
      : file_(std::move(file)), path_(std::move(path)), size_(size) {}

  [[nodiscard]] std::uint64_t size() const override { return size_; }
  [[nodiscard]] Result<std::string> Read(std::uint64_t at, std::size_t bytes) const override {
    return ReadExactly(*file_, path_, at, bytes);
  }

 private:
  const std::shared_ptr<const File> file_;
  const std::string path_;
  const std::uint64_t size_;
};

}  // namespace

std::shared_ptr<const StoredFile> AsStoredFile(std::shared_ptr<const File> file, std::string path, std::uint64_t size) {
  return std::make_shared<OpenStoredFile>(std::move(file), std::move(path), size);
}

Result<std::vector<std::string>> RealFolder::List() const { return ListIfPresent(files_, path_); }

Result<std::shared_ptr<const StoredFile>> RealFolder::Open(const std::string& name) const {
  const std::string path = JoinPath(path_, name);
  ASSIGN_OR_RETURN(auto file, files_.Open(path, {}));
  ASSIGN_OR_RETURN(const auto size, file->Size());
  return AsStoredFile(std::move(file), path, size);
}

}  // namespace metasrv::io
