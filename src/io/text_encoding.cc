#include "io/text_encoding.h"

#include <algorithm>
#include <boost/locale/encoding_utf.hpp>

namespace metasrv::io {

ByteOrderMark ReadByteOrderMark(std::string_view first) {
  if (first.starts_with("\xef\xbb\xbf")) return {3};
  if (first.starts_with("\xff\xfe")) return {2, std::endian::little};
  if (first.starts_with("\xfe\xff")) return {2, std::endian::big};
  return {};
}

std::expected<std::string, std::string> DecodeUtf16(std::string_view bytes, std::endian order) {
  if (bytes.size() % 2 != 0) return std::unexpected("the UTF-16 text ends within a character: it was cut short");
  std::u16string units(bytes.size() / 2, u'\0');
  bytes.copy(reinterpret_cast<char*>(units.data()), bytes.size());
  if (order != std::endian::native) std::ranges::transform(units, units.begin(), std::byteswap<char16_t>);
  try {
    return boost::locale::conv::utf_to_utf<char>(units, boost::locale::conv::stop);
  } catch (const boost::locale::conv::conversion_error&) {
    return std::unexpected(
        "half of a UTF-16 pair stands alone: the text is corrupt or truncated; save it again as UTF-8");
  }
}

std::expected<std::string, std::string> DecodeText(std::string_view bytes) {
  const ByteOrderMark mark = ReadByteOrderMark(bytes);
  bytes.remove_prefix(mark.bytes);
  return mark.utf16 ? DecodeUtf16(bytes, *mark.utf16) : std::string(bytes);
}

}  // namespace metasrv::io
