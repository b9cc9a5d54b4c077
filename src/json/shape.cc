#include "json/shape.h"

#include <algorithm>
#include <iterator>
#include <optional>
#include <span>

#include "common/check.h"
#include "log.pb.h"

namespace metasrv::json {
namespace {

using google::protobuf::Descriptor;
using google::protobuf::FieldDescriptor;
using google::protobuf::OneofDescriptor;

// A Row gives the JSON pattern of one message. A message without a row becomes an object of its fields in the order of
// the .proto file, in which an absent `optional` field is null and a oneof is one member. A new transaction operation
// therefore needs no row. The pattern syntax is:
//
//   a b        an object with these members, in this order
//   n=a        field a is called n
//   n=a.b      field b of the message in field a is called n
//   n{a b}     an object around some of the fields
//   a?         null when absent
//   a-         omitted when absent
//   a!         may be missing on reading; written as true when absent
//   |a         only the oneof alternative that is set, without an enclosing object; `a` if none is set
//   [a]        only the array of a's elements, without an enclosing object
struct Row {
  std::string_view message;
  std::string_view pattern;
};

constexpr Row kRows[] = {
    {"meta.SeqV", "seq meta? data"},
    {"meta.KVMeta", "expire_at- proposed_at_ms- cascade_id- owner_cascade_id-"},
    {"meta.LogId", "leader_id{term node_id} index"},
    {"meta.Vote", "leader_id{term node_id} committed"},
    {"meta.Node", "name endpoint{addr port} grpc_api_advertise_address? raft_tls_advertise_address-"},
    {"meta.CmdAddNode", "node_id node overriding!"},
    {"metasrv.pb.Command", "time_ms- cmd"},
    {"metasrv.pb.UpsertKv", "key seq value value_meta?"},
    {"metasrv.pb.MatchSeq", "|any"},
    {"metasrv.pb.Operation", "|as_is"},
    {"metasrv.pb.MetaSpec", "expire_at? ttl-{millis=ttl_ms}"},
    {"meta.TxnRequest", "operations- condition if_then else_then"},
    {"meta.ConditionalOperation", "predicate? operations"},
    {"meta.TxnCondition", "key expected target?"},
    {"meta.TxnPutRequest", "key value prev_value! expire_at? ttl_ms- match_seq?"},
    {"meta.TxnDeleteRequest", "key prev_value! match_seq?"},
    {"meta.FetchIncreaseU64", "key match_seq? delta max_value"},
    {"meta.PutSequential", "prefix sequence_key value expires_at_ms? ttl_ms? owner-"},
    {"meta.PutCascadeKey", "target? value meta? owner?"},
    {"meta.EnableCascade", "owner?"},
};

// These rows override kRows inside a KvTransaction.
constexpr Row kKvTransactionRows[] = {
    {"metasrv.pb.Predicate", "|all"},
    {"metasrv.pb.PredicateList", "[children]"},
    {"meta.TxnCondition", "key target op=expected"},
    {"meta.TxnOp", "|get"},
    {"meta.TxnPutRequest", "target{key match_seq?} payload{value expire_at_ms=expire_at? ttl_ms?}"},
    {"meta.TxnDeleteRequest", "target{key match_seq?}"},
    {"meta.FetchIncreaseU64", "target{key match_seq?} delta floor=max_value"},
    {"meta.PutSequential", "prefix sequence_key payload{value expire_at_ms=expires_at_ms? ttl_ms?} owner-"},
    {"meta.PutCascadeKey", "target owner payload{value expire_at_ms=meta.expire_at? ttl_ms=meta.ttl_ms?}"},
    {"meta.EnableCascade", "owner"},
};

// These rows override kRows inside a reply.
constexpr Row kReplyRows[] = {
    {"meta.SeqV", "seq data meta?"},
    {"meta.KVMeta", "expire_at? proposed_at_ms? cascade_id- owner_cascade_id-"},
    {"metasrv.pb.NodeReply", "prev? result?"},
};

// The oneof alternatives whose JSON name is not the field name in CamelCase, as "DeleteByPrefix" is for
// "delete_by_prefix".
constexpr std::pair<std::string_view, std::string_view> kNames[] = {
    {"metasrv.pb.Command.upsert_kv", "UpsertKV"},
    {"metasrv.pb.MatchSeq.ge", "GE"},
    {"metasrv.pb.Predicate.all", "And"},
    {"metasrv.pb.Predicate.any", "Or"},
};

// The name and the members that an alternative had before October 2025. This form is read, but never written.
struct FormerName {
  std::string_view field;
  std::string_view name;
  std::string_view pattern;
};
constexpr FormerName kFormerNames[] = {{"meta.TxnOp.fetch_increase_u64", "FetchAddU64", "key match_seq? delta"}};

// The members that earlier versions of upstream wrote, and that mean nothing any more. They are read and dropped.
constexpr std::pair<std::string_view, std::string_view> kFormerMembers[] = {
    {"metasrv.pb.Command", "txid"},
    {"meta.Node", "grpc_api_addr"},
};

std::optional<std::string_view> PatternOf(std::span<const Row> rows, std::string_view message) {
  const auto row = std::ranges::find(rows, message, &Row::message);
  if (row == rows.end()) return std::nullopt;
  return row->pattern;
}

std::optional<std::string_view> PatternOf(const Descriptor* message, Dialect dialect) {
  std::optional<std::string_view> own;
  if (dialect == Dialect::kKvTransaction) own = PatternOf(kKvTransactionRows, message->full_name());
  if (dialect == Dialect::kReply) own = PatternOf(kReplyRows, message->full_name());
  return own ? own : PatternOf(kRows, message->full_name());
}

// Converts "put_sequential" or "PUT_SEQUENTIAL" to "PutSequential".
std::string Capitalized(std::string_view words) {
  std::string name;
  bool begins = true;
  for (const char c : words) {
    const bool is_letter = (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z');
    if (c != '_') name += !is_letter ? c : begins ? static_cast<char>(c & ~0x20) : static_cast<char>(c | 0x20);
    begins = c == '_';
  }
  return name;
}

std::string NameOfAlternative(const FieldDescriptor* alternative) {
  const auto* own =
      std::ranges::find(kNames, alternative->full_name(), &std::pair<std::string_view, std::string_view>::first);
  return own == std::end(kNames) ? Capitalized(alternative->name()) : std::string(own->second);
}

bool Take(std::string_view& pattern, char c) {
  if (!pattern.starts_with(c)) return false;
  pattern.remove_prefix(1);
  return true;
}

std::string Word(std::string_view& pattern) {
  const std::size_t end = std::min(pattern.find_first_of(" =?-!{}]"), pattern.size());
  std::string word(pattern.substr(0, end));
  pattern.remove_prefix(end);
  return word;
}

Absent AbsenceOf(std::string_view& pattern) {
  if (Take(pattern, '?')) return Absent::kNull;
  if (Take(pattern, '-')) return Absent::kOmitted;
  return Take(pattern, '!') ? Absent::kTrue : Absent::kNever;
}

// Fills in the derived fields of `shape`. Requires: `shape.parts` is final, because `shape.names` points into it.
// `message` is null for a kEnum.
void Complete(const Descriptor* message, Shape& shape) {
  if (message != nullptr) {
    const auto* prototype = google::protobuf::MessageFactory::generated_factory()->GetPrototype(message);
    shape.reflection = prototype->GetReflection();
  }
  for (ShapePart& part : shape.parts) {
    bool is_unit = shape.kind == Shape::Kind::kEnum;
    if (part.field != nullptr) {
      is_unit = part.field->message_type() == meta::Empty::descriptor();
      part.type = part.field->cpp_type();
      part.is_bytes = part.field->type() == FieldDescriptor::TYPE_BYTES;
      part.is_repeated = part.field->is_repeated();
      part.has_presence = part.field->has_presence();
    }
    shape.names.push_back({part.name, part.absent == Absent::kNever, is_unit});
    part.begin = '"' + part.name + '"';
    const bool is_choice = shape.kind == Shape::Kind::kChoice;
    if (!is_choice || !is_unit) part.begin = (is_choice ? "{" : "") + part.begin + ":";
  }
}

}  // namespace

const Shape& ShapeTree::Of(const Descriptor* message, Dialect dialect) {
  if (message == pb::KvTxn::descriptor()) dialect = Dialect::kKvTransaction;
  const auto [at, is_new] = messages_.try_emplace({message, dialect});
  Shape& shape = at->second;
  if (!is_new) return shape;  // it may still be under construction, because messages can be recursive
  shape.is_predicate = message == meta::BooleanExpression::descriptor() || message == pb::Predicate::descriptor();
  shape.needs_target = dialect == Dialect::kKvTransaction && message == meta::TxnCondition::descriptor();
  std::optional<std::string_view> pattern = PatternOf(message, dialect);
  if (!pattern) {
    AddFields(message, dialect, shape);
  } else if (Take(*pattern, '|')) {
    MakeChoice(message->oneof_decl(0), dialect, *pattern, shape);
  } else {
    if (Take(*pattern, '[')) shape.kind = Shape::Kind::kList;
    AddParts(message, dialect, *pattern, shape);
  }
  Complete(message, shape);
  for (const auto& [owner, name] : kFormerMembers) {
    if (owner == message->full_name()) shape.names.push_back({name});
  }
  return shape;
}

ShapePart ShapeTree::PartOf(const FieldDescriptor* field, Dialect dialect) {
  ShapePart part{.name = field->name(), .field = field};
  if (field->message_type() != nullptr) part.shape = &Of(field->message_type(), dialect);
  // Only a KvTransaction writes comparison operators by name. Elsewhere they are numbers, including unknown ones.
  if (field->enum_type() != nullptr && dialect == Dialect::kKvTransaction) {
    Shape& names = others_.emplace_back();
    names.kind = Shape::Kind::kEnum;
    for (int i = 0; i < field->enum_type()->value_count(); ++i) {
      names.parts.push_back({.name = Capitalized(field->enum_type()->value(i)->name())});
    }
    Complete(nullptr, names);
    part.shape = &names;
  }
  return part;
}

ShapePart ShapeTree::PartOf(const OneofDescriptor* choice, Dialect dialect) {
  Shape& shape = others_.emplace_back();
  MakeChoice(choice, dialect, "", shape);
  Complete(choice->containing_type(), shape);
  return {.name = choice->name(), .shape = &shape};
}

ShapePart ShapeTree::PartOf(const FieldDescriptor* holder, const std::string& name, Dialect dialect) {
  CHECK(holder != nullptr && holder->message_type() != nullptr);
  const FieldDescriptor* field = holder->message_type()->FindFieldByName(name);
  CHECK(field != nullptr);
  Shape& shape = others_.emplace_back();
  shape.kind = Shape::Kind::kField;
  shape.parts.push_back(PartOf(field, dialect));
  Complete(holder->message_type(), shape);
  return {.field = holder, .shape = &shape};
}

void ShapeTree::AddFields(const Descriptor* message, Dialect dialect, Shape& shape) {
  for (int i = 0; i < message->field_count(); ++i) {
    const FieldDescriptor* field = message->field(i);
    const OneofDescriptor* choice = field->real_containing_oneof();
    if (choice != nullptr && field->index_in_oneof() > 0) continue;
    shape.parts.push_back(choice != nullptr ? PartOf(choice, dialect) : PartOf(field, dialect));
    if (choice != nullptr || field->has_optional_keyword()) shape.parts.back().absent = Absent::kNull;
  }
}

void ShapeTree::AddParts(const Descriptor* message, Dialect dialect, std::string_view& pattern, Shape& shape) {
  while (!pattern.empty() && !Take(pattern, '}') && !Take(pattern, ']')) {
    if (Take(pattern, ' ')) continue;
    const std::string name = Word(pattern);
    const std::string source = Take(pattern, '=') ? Word(pattern) : name;
    const Absent absent = AbsenceOf(pattern);
    ShapePart part;
    if (Take(pattern, '{')) {
      Shape& group = others_.emplace_back();
      AddParts(message, dialect, pattern, group);
      Complete(message, group);
      part.shape = &group;
    } else if (const std::size_t dot = source.find('.'); dot != std::string::npos) {
      part = PartOf(message->FindFieldByName(source.substr(0, dot)), source.substr(dot + 1), dialect);
    } else if (const FieldDescriptor* field = message->FindFieldByName(source)) {
      part = PartOf(field, dialect);
    } else {
      const OneofDescriptor* choice = message->FindOneofByName(source);
      CHECK(choice != nullptr);
      part = PartOf(choice, dialect);
    }
    part.name = name;
    part.absent = absent;
    shape.parts.push_back(std::move(part));
  }
}

void ShapeTree::MakeChoice(const OneofDescriptor* choice, Dialect dialect, std::string_view default_part,
                           Shape& shape) {
  shape.kind = Shape::Kind::kChoice;
  shape.choice = choice;
  for (int i = 0; i < choice->field_count(); ++i) {
    shape.parts.push_back(PartOf(choice->field(i), dialect));
    shape.parts.back().name = NameOfAlternative(choice->field(i));
    if (choice->field(i)->name() == default_part) shape.default_part = static_cast<std::size_t>(i);
  }
  for (auto [field, name, pattern] : kFormerNames) {
    const FieldDescriptor* now =
        choice->containing_type()->FindFieldByName(std::string(field.substr(field.rfind('.') + 1)));
    if (now == nullptr || now->full_name() != field || dialect != Dialect::kLog) continue;
    Shape& former = others_.emplace_back();
    AddParts(now->message_type(), dialect, pattern, former);
    Complete(now->message_type(), former);
    shape.parts.push_back({.name = std::string(name), .field = now, .shape = &former});
  }
}

}  // namespace metasrv::json
