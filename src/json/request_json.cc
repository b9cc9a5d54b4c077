#include "json/request_json.h"

#include <cstddef>
#include <limits>
#include <utility>

#include "json/knobs.h"
#include "json/message_json.h"

namespace metasrv::json {
namespace {

template <class T>
std::expected<T, ParseError> ParseAs(std::string_view json, bool (*read)(Cursor, T*), const CountElement& count) {
  // Most texts are short; the buffers for one serve the next one, too.
  static thread_local JsonParser parser_of_short(UnknownMembers::kIgnore);
  JsonParser parser_of_long(UnknownMembers::kIgnore);
  JsonParser& parser = json.size() <= knobs.short_request_bytes ? parser_of_short : parser_of_long;
  T value;
  if (auto error = parser.Parse(json, As(read, &value), count)) return std::unexpected(std::move(*error));
  return value;
}

// `target()` is where the read goes, asked once it is chosen: making the place may replace another alternative of a
// variant.
template <class T>
T* Choose(const auto& target) {
  ReadRequest* request = target();
  return &request->emplace<T>();
}

Alternative GetAlternative(auto target) {
  return With("GetKV", [=](Cursor c) { return c.Object({Required("key", String(&Choose<GetKv>(target)->key))}); });
}

Alternative MGetAlternative(auto target) {
  return With("MGetKV", [=](Cursor c) {
    auto* keys = &Choose<MGetKv>(target)->keys;
    return c.Object({Required(
        "keys", Each([=](Cursor key) { return key.Count(Element::kKey) && key.String(&keys->emplace_back()); }))});
  });
}

Alternative ListAlternative(auto target) {
  return With("ListKV",
              [=](Cursor c) { return c.Object({Required("prefix", String(&Choose<ListKv>(target)->prefix))}); });
}

bool ReadRead(Cursor c, ReadRequest* out) {
  auto target = [=] { return out; };
  return c.Variant({GetAlternative(target), MGetAlternative(target), ListAlternative(target)});
}

bool ReadKvApi(Cursor c, pb::UpsertKv* out) {
  return c.Variant({With("UpsertKV", As(ReadMessage<pb::UpsertKv>, out))});
}

bool ReadEndpoint(Cursor c, Endpoint* out) {
  const auto port = [=](Cursor value) {
    std::uint64_t number = 0;
    if (!value.U64UpTo(std::numeric_limits<std::uint16_t>::max(), &number)) return false;
    out->port = static_cast<std::uint16_t>(number);
    return true;
  };
  return c.Object({Required("addr", String(&out->host)), Required("port", port)});
}

bool ReadJoin(Cursor c, Join* out) {
  auto role = [=](Cursor value) {
    std::string text;
    if (!value.String(&text)) return false;
    out->learner = text == "learner";
    if (text != "learner" && text != "voter") out->unknown_role = text;
    return true;
  };
  auto address = [=](Cursor value) { return value.String(&out->grpc_api_advertise_address.emplace()); };
  auto tls_address = [=](Cursor value) { return value.String(&out->raft_tls_advertise_address.emplace()); };
  return c.Object({Required("node_id", U64([=](auto v) { out->node_id = NodeId(v); })),
                   Required("endpoint", As(ReadEndpoint, &out->endpoint)),
                   Optional("grpc_api_advertise_address", address), Optional("raft_tls_advertise_address", tls_address),
                   Optional("role", role)});
}

bool ReadLeave(Cursor c, Leave* out) {
  return c.Object({Required("node_id", U64([=](auto v) { out->node_id = NodeId(v); }))});
}

bool ReadBody(Cursor c, ForwardRequest* out) {
  auto ping = [=](Cursor) {
    out->body.emplace<Ping>();
    return true;
  };
  auto target = [=] { return &out->body.emplace<ReadRequest>(); };
  return c.Variant({Unit("Ping", ping),
                    With("Join", [=](Cursor body) { return ReadJoin(body, &out->body.emplace<Join>()); }),
                    With("Leave", [=](Cursor body) { return ReadLeave(body, &out->body.emplace<Leave>()); }),
                    With("Write", [=](Cursor body) { return ReadMessage(body, &out->body.emplace<pb::Command>()); }),
                    GetAlternative(target), MGetAlternative(target), ListAlternative(target)});
}

bool ReadForward(Cursor c, ForwardRequest* out) {
  return c.Object(
      {Required("forward_to_leader", U64([=](auto v) { out->hops = v; })), Required("body", As(ReadBody, out))});
}

struct ReadWriter {
  JsonWriter& w;

  void operator()(const GetKv& read) const {
    WriteVariant(w, "GetKV", [&] { WriteSingle("key", [&] { w.String(read.key); }); });
  }
  void operator()(const MGetKv& read) const {
    auto keys = [&] {
      w.BeginArray();
      for (const std::string& key : read.keys) w.String(key);
      w.EndArray();
    };
    WriteVariant(w, "MGetKV", [&] { WriteSingle("keys", keys); });
  }
  void operator()(const ListKv& read) const {
    WriteVariant(w, "ListKV", [&] { WriteSingle("prefix", [&] { w.String(read.prefix); }); });
  }
  // An object of one member has the shape of a variant.
  void WriteSingle(std::string_view name, const auto& value) const { WriteVariant(w, name, value); }
};

}  // namespace

std::expected<pb::UpsertKv, ParseError> ParseKvApiRequest(std::string_view json, const CountElement& count) {
  return ParseAs(json, ReadKvApi, count);
}

std::expected<ReadRequest, ParseError> ParseReadRequest(std::string_view json, const CountElement& count) {
  return ParseAs(json, ReadRead, count);
}

std::expected<ForwardRequest, ParseError> ParseForwardRequest(std::string_view json, const CountElement& count) {
  return ParseAs(json, ReadForward, count);
}

std::string LeaveRequestJson(std::uint64_t hops, NodeId id) {
  return R"({"forward_to_leader":)" + std::to_string(hops) + R"(,"body":{"Leave":{"node_id":)" +
         std::to_string(id.value()) + "}}}";
}

std::string KvApiRequestJson(const pb::UpsertKv& upsert) {
  return JsonText([&](JsonWriter& w) { WriteVariant(w, "UpsertKV", [&] { WriteMessage(w, upsert); }); });
}

std::string ReadRequestJson(const ReadRequest& read) {
  return JsonText([&](JsonWriter& w) { std::visit(ReadWriter{w}, read); });
}

}  // namespace metasrv::json
