#pragma once

#include <google/protobuf/message.h>

#include <optional>

#include "common/ids.h"
#include "json/json_read.h"
#include "json/json_write.h"
#include "json/shape.h"

namespace metasrv::json {

// Converts protobuf messages to and from JSON. The table in shape.cc defines both directions.

void WriteMessage(JsonWriter& w, const Shape& shape, const google::protobuf::Message& message);
// Fills `out`, which must be empty. Returns false after an error.
bool ReadMessage(Cursor c, const Shape& shape, google::protobuf::Message* out);

template <class Message>
void WriteMessage(JsonWriter& w, const Message& message) {
  WriteMessage(w, ShapeOf<Message>(), message);
}
template <class Message>
bool ReadMessage(Cursor c, Message* out) {
  return ReadMessage(c, ShapeOf<Message>(), out);
}

void WriteLogId(JsonWriter& w, const LogId& id);
void WriteOptionalLogId(JsonWriter& w, const std::optional<LogId>& id);

}  // namespace metasrv::json
