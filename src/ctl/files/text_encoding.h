#pragma once

#include <memory>

#include "ctl/files/byte_stream.h"

namespace metasrv::ctl {

// What DecodeText (common/text_encoding.h) does, for a text that comes in pieces. What is before an error was given
// out.
[[nodiscard]] std::unique_ptr<ByteSource> DecodeSource(std::unique_ptr<ByteSource> bytes);

}  // namespace metasrv::ctl
