#include "stores/stored_folder.h"

#include "common/result.h"
#include "io/files.h"

namespace metasrv::stores {
namespace {

class OpenStoredFile final : public io::StoredFile {
 public:
  OpenStoredFile(std::shared_ptr<const io::File> file, std::string path, std::uint64_t size)
      : file_(std::move(file)), path_(std::move(path)), size_(size) {}

  [[nodiscard]] std::uint64_t size() const override { return size_; }
  [[nodiscard]] io::Result<std::string> Read(std::uint64_t at, std::size_t bytes) const override {
    return io::ReadExactly(*file_, path_, at, bytes);
  }

 private:
  const std::shared_ptr<const io::File> file_;
  const std::string path_;
  const std::uint64_t size_;
};

}  // namespace

std::shared_ptr<const io::StoredFile> AsStoredFile(std::shared_ptr<const io::File> file, std::string path,
                                                   std::uint64_t size) {
  return std::make_shared<OpenStoredFile>(std::move(file), std::move(path), size);
}

io::Result<std::vector<std::string>> RealFolder::List() const { return io::ListIfPresent(files_, path_); }

io::Result<std::shared_ptr<const io::StoredFile>> RealFolder::Open(const std::string& name) const {
  const std::string path = io::JoinPath(path_, name);
  ASSIGN_OR_RETURN(auto file, files_.Open(path, {}));
  ASSIGN_OR_RETURN(const auto size, file->Size());
  return AsStoredFile(std::move(file), path, size);
}

}  // namespace metasrv::stores
