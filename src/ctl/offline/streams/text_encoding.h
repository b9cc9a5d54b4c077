#pragma once

#include <memory>

#include "ctl/offline/streams/byte_stream.h"

namespace metasrv::ctl {

// The streaming form of DecodeText (io/text_encoding.h): drops a byte order mark, and converts UTF-16 to UTF-8.
[[nodiscard]] std::unique_ptr<ByteSource> DecodeSource(std::unique_ptr<ByteSource> bytes);

}  // namespace metasrv::ctl
