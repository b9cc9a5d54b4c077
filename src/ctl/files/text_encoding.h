#pragma once

#include <memory>

#include "ctl/files/byte_stream.h"

namespace metasrv::ctl {

// The streaming form of DecodeText (common/text_encoding.h): drops a byte order mark, and converts UTF-16 to UTF-8. All
// text before a decoding error is returned before the error.
[[nodiscard]] std::unique_ptr<ByteSource> DecodeSource(std::unique_ptr<ByteSource> bytes);

}  // namespace metasrv::ctl
