#include "json/message_json.h"
#include "json/reply_json.h"

namespace metasrv::json {
namespace {

void WriteAnyError(JsonWriter& w, const AnyError& error) {
  w.BeginObject();
  w.Key("typ");
  error.typ.has_value() ? w.String(*error.typ) : w.Null();
  w.Member("msg", error.msg);
  w.Raw(R"("source":null,"context":[],"backtrace":null})");
}

// `{"DataError":{"<variant>":<content>}}`
std::string DataError(std::string_view variant, const auto& content) {
  return JsonText(
      [&](JsonWriter& w) { WriteVariant(w, "DataError", [&] { WriteVariant(w, variant, [&] { content(w); }); }); });
}

std::string NetworkError(std::string_view variant, std::string_view msg, const AnyError& cause) {
  return JsonText([&](JsonWriter& w) {
    WriteVariant(w, "NetworkError", [&] {
      WriteVariant(w, variant, [&] {
        w.BeginObject();
        w.Member("msg", msg);
        w.Key("source");
        WriteAnyError(w, cause);
        w.EndObject();
      });
    });
  });
}

}  // namespace

std::string CanNotForwardJson(const AnyError& cause) {
  return JsonText([&](JsonWriter& w) { WriteVariant(w, "CanNotForward", [&] { WriteAnyError(w, cause); }); });
}

std::string ConnectionErrorJson(std::string_view msg, const AnyError& cause) {
  return NetworkError("ConnectionError", msg, cause);
}

std::string InvalidArgumentJson(std::string_view msg, const AnyError& cause) {
  return NetworkError("InvalidArgument", msg, cause);
}

std::string MembershipInProgressJson(const std::optional<LogId>& committed, const std::optional<LogId>& membership) {
  return DataError("ChangeMembershipError", [&](JsonWriter& w) {
    WriteVariant(w, "InProgress", [&] {
      w.BeginObject();
      w.Key("committed");
      WriteOptionalLogId(w, committed);
      w.Key("membership_log_id");
      WriteOptionalLogId(w, membership);
      w.EndObject();
    });
  });
}

std::string ReadErrorJson(std::string_view action, std::string_view msg, const AnyError& cause) {
  return DataError("ReadError", [&](JsonWriter& w) {
    w.BeginObject();
    w.Member("action", action);
    w.Member("msg", msg);
    w.Key("source");
    WriteAnyError(w, cause);
    w.EndObject();
  });
}

}  // namespace metasrv::json
