#include "ctl/offline/values/stored_value.h"

#include <array>
#include <cstdint>

#include "common/result.h"
#include "ctl/offline/streams/packing.h"

namespace metasrv::ctl {
namespace {

constexpr char kValueHeaderMagic = 0x0f;
constexpr std::size_t kValueHeaderBytes = 4;
constexpr std::size_t kDecompressedBytesMax = std::size_t{1} << 30U;
constexpr std::uint64_t kReaderVersion = 195;

std::expected<std::string, std::string> DecompressValue(std::string_view compressed) {
  const auto source = Unpack(Packing::kZstd, Prepend(std::string(compressed), nullptr));
  std::string text;
  for (std::array<char, 65536> block;;) {
    ASSIGN_OR_RETURN(const auto read, source->Read(block));
    if (read == 0) return text;
    text.append(block.data(), read);
    if (text.size() > kDecompressedBytesMax) return std::unexpected("it unpacks to more than 1 GiB");
  }
}

std::expected<std::string, std::string> UnwrapValue(std::string_view bytes) {
  if (bytes.empty() || bytes.front() != kValueHeaderMagic) return std::string(bytes);
  const bool is_known = bytes.size() >= kValueHeaderBytes && (bytes[1] & ~1) == 0 && bytes[2] == 0 && bytes[3] == 0;
  if (!is_known) return std::unexpected("its head has an unknown form");
  const std::string_view rest = bytes.substr(kValueHeaderBytes);
  return bytes[1] == 0 ? std::string(rest) : DecompressValue(rest);
}

}  // namespace

std::expected<WireFields, std::string> ReadStoredValue(std::string_view bytes) {
  ASSIGN_OR_RETURN(const auto message, UnwrapValue(bytes));
  auto fields = WireFields::Parse(message);
  if (!fields) return std::unexpected("failed to decode Protobuf message: " + fields.error());
  return fields;
}

std::expected<void, std::string> CheckVersion(const WireFields& message) {
  const std::uint64_t version = message.Number(kVersionField);
  const std::uint64_t reader = message.Number(kMinReaderVersionField);
  if (version == 0) return std::unexpected("it has no version");
  if (reader <= kReaderVersion) return {};
  return std::unexpected("it needs a reader of version " + std::to_string(reader) + ", this one is of " +
                         std::to_string(kReaderVersion));
}

}  // namespace metasrv::ctl
