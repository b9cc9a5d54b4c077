#include "sim/upstream/upstream_writer.h"

#define MSGPACK_NO_BOOST
#include <zlib.h>

#include <msgpack.hpp>
#include <nlohmann/json.hpp>
#include <utility>

#include "common/check.h"

namespace metasrv::sim {
namespace {

using Json = nlohmann::ordered_json;

enum : std::uint32_t { kVote, kAppend, kCommit, kTruncate, kPurge, kCheckpoint };

std::string Number(std::uint64_t number, int bytes) {
  std::string text;
  while (bytes-- > 0) text += static_cast<char>(number >> static_cast<unsigned>(8 * bytes));
  return text;
}

std::string Marked(char mark, const std::string& rest) { return std::string(1, mark).append(rest); }

// A checksum takes eight bytes.
std::string SumOf(std::string_view bytes) {
  return Number(crc32_z(0, reinterpret_cast<const Bytef*>(bytes.data()), bytes.size()), 8);
}
std::string Summed(std::string bytes) { return bytes + SumOf(bytes); }

// --- The log

// The names of the members of `nodes` are numbers.
void Pack(const Json& value, bool has_number_names, msgpack::packer<msgpack::sbuffer>& out) {
  if (value.is_object()) {
    out.pack_map(static_cast<std::uint32_t>(value.size()));
    for (const auto& [name, member] : value.items()) {
      has_number_names ? out.pack(std::stoull(name)) : out.pack(name);
      Pack(member, name == "nodes", out);
    }
  } else if (value.is_array()) {
    out.pack_array(static_cast<std::uint32_t>(value.size()));
    for (const Json& element : value) Pack(element, false, out);
  } else if (value.is_string()) {
    out.pack(value.get<std::string>());
  } else if (value.is_boolean()) {
    out.pack(value.get<bool>());
  } else if (value.is_number_unsigned()) {
    out.pack(value.get<std::uint64_t>());
  } else if (value.is_number()) {
    out.pack(value.get<std::int64_t>());
  } else {
    out.pack_nil();
  }
}

std::string Packed(const Json& value) {
  msgpack::sbuffer buffer;
  msgpack::packer<msgpack::sbuffer> packer(buffer);
  Pack(value, false, packer);
  return {buffer.data(), buffer.size()};
}

std::string PackedOptional(const Json& value) {
  return value.is_null() ? std::string(1, '\0') : Marked(1, Packed(value));
}

// What a log says at the begin of each file.
struct Facts {
  Json vote, last, committed, purged, user_data;

  [[nodiscard]] std::string Checkpoint() const {
    std::string values = "\x01";
    for (const Json& value : {vote, last, committed, purged, user_data}) values += PackedOptional(value);
    return UpstreamRecord(kCheckpoint, values);
  }
};

class LogWriter {
 public:
  explicit LogWriter(const UpstreamShape& shape) : shape_(shape) {}

  void Take(const Json& entry) {
    const std::string kind = entry.begin().key();
    const Json& value = entry.front();
    if (kind == "LogEntry") return Append(value);
    if (value.is_null()) return;
    if (kind == "NodeId") {
      facts_.user_data = {{"node_id", value}};
      Add(facts_.Checkpoint());
    } else if (kind == "Vote") {
      facts_.vote = value;
      Add(UpstreamRecord(kVote, Packed(value)));
    } else if (kind == "Committed") {
      facts_.committed = value;
      Add(UpstreamRecord(kCommit, Packed(value)));
    } else if (kind == "Purged") {
      facts_.purged = facts_.last = value;
      Add(UpstreamRecord(kPurge, Packed(value)));
    }
  }
  std::map<std::string, std::string> Finish() {
    EndFile();
    return std::move(files_);
  }

 private:
  void Append(const Json& entry) {
    const Json before = facts_.last;
    const Json& id = entry.at("log_id");
    for (std::size_t i = 0; i < shape_.removed_entries && !before.is_null(); ++i) {
      Json other = before;
      other["index"] = id.at("index").get<std::uint64_t>() + i;
      Add(UpstreamRecord(kAppend, Packed(other) + Packed("Blank")));
      facts_.last = other;
    }
    if (facts_.last != before) {
      // Two leaders in a row: the second removes more than the first.
      facts_.last["index"] = id.at("index");
      if (shape_.removed_entries > 1) Add(UpstreamRecord(kTruncate, PackedOptional(facts_.last)));
      Add(UpstreamRecord(kTruncate, PackedOptional(before)));
      facts_.last = before;
    }
    Add(UpstreamRecord(kAppend, Packed(id) + Packed(entry.at("payload"))));
    facts_.last = id;
  }

  void Add(const std::string& record) {
    if (file_.empty()) file_ = facts_.Checkpoint();
    file_ += record;
    if (++records_ % shape_.records_per_file == 0) EndFile();
  }
  void EndFile() {
    if (file_.empty()) file_ = facts_.Checkpoint();
    files_[UpstreamLogName(begin_)] = file_;
    begin_ += file_.size();
    file_.clear();
  }

  const UpstreamShape shape_;
  Facts facts_;
  std::map<std::string, std::string> files_;
  std::string file_;
  std::uint64_t begin_ = 0;
  std::size_t records_ = 0;
};

// --- The snapshot

std::string PackedNumber(std::uint64_t number) {
  if (number <= 250) return Number(number, 1);
  if (number <= UINT16_MAX) return Marked('\xfb', Number(number, 2));
  return number <= UINT32_MAX ? Marked('\xfc', Number(number, 4)) : Marked('\xfd', Number(number, 8));
}
std::string PackedText(std::string_view text) { return PackedNumber(text.size()) + std::string(text); }

std::string SectionHead(std::string name) {
  name.resize(8);
  return Summed(name + Number(1, 8));
}

std::string Digits(std::uint64_t number) {
  const std::string digits = std::to_string(number);
  return std::string(20 - digits.size(), '0') + digits;
}

class SnapshotWriter {
 public:
  explicit SnapshotWriter(const UpstreamShape& shape) : shape_(shape) {}

  void Take(const Json& entry) {
    const std::string kind = entry.begin().key();
    const Json& content = entry.front();
    const Json& key = content.at("key");
    const Json& value = content.at("value");
    if (kind == "Sequences") system_["sequence"] = value;
    if (kind == "StateMachineMeta" && key == "LastApplied") system_["last_applied"] = value.at("LogId");
    if (kind == "StateMachineMeta" && key == "LastMembership") system_["last_membership"] = value.at("Membership");
    if (kind == "Nodes") system_["nodes"][std::to_string(key.get<std::uint64_t>())] = value;
    if (kind == "Expire") {
      const std::string name = Digits(key.at("time_ms")) + "/" + Digits(key.at("seq"));
      AddRow(std::string("exp-/").append(name), value.value("seq", std::uint64_t{1}), "null",
             value.at("key").get<std::string>());
    }
    if (kind == "GenericKV") {
      std::string data;
      for (const Json& byte : value.at("data")) data += static_cast<char>(byte.get<int>());
      AddRow(std::string("kv--/").append(key.get<std::string>()), value.at("seq"), value.at("meta").dump(), data);
    }
  }
  std::map<std::string, std::string> Finish() {
    if (!system_.contains("sequence")) return {};
    EndBlock();
    std::string name = "---";
    if (const Json& last = system_.at("last_applied"); !last.is_null()) {
      const Json& leader = last.at("leader_id");
      name = leader.at("term").dump() + "-" + leader.at("node_id").dump() + "-" + last.at("index").dump() + "-";
    }
    return {{name + "1700000000000.snap", UpstreamSnapshotFile(blocks_, rows_, system_.dump())}};
  }

 private:
  void AddRow(const std::string& key, std::uint64_t seq, const std::string& meta, const std::string& data) {
    block_ += PackedText(key) + PackedNumber(seq) + PackedNumber(0);
    block_ += PackedText(Marked(1, PackedText(meta) + PackedText(data)));
    ++rows_;
    if (++rows_in_block_ == shape_.rows_per_block) EndBlock();
  }
  void EndBlock() {
    if (rows_in_block_ > 0)
      blocks_.push_back(PackedNumber(std::exchange(rows_in_block_, 0)) + std::exchange(block_, {}));
  }

  const UpstreamShape shape_;
  Json system_ = {{"last_applied", nullptr}, {"nodes", Json::object()}};
  std::vector<std::string> blocks_;
  std::string block_;
  std::size_t rows_in_block_ = 0;
  std::uint64_t rows_ = 0;
};

class MemFile final : public io::StoredFile {
 public:
  explicit MemFile(const std::string& bytes) : bytes_(bytes) {}
  [[nodiscard]] std::uint64_t size() const override { return bytes_.size(); }
  [[nodiscard]] std::expected<std::string, io::Error> Read(std::uint64_t at, std::size_t bytes) const override {
    CHECK_LE(at + bytes, bytes_.size());
    return bytes_.substr(at, bytes);
  }

 private:
  const std::string& bytes_;
};

}  // namespace

std::string UpstreamRecord(std::uint32_t type, std::string_view values) {
  return Summed(Number(type, 4) + std::string(values));
}

std::string UpstreamLogName(std::uint64_t begin) {
  std::string digits = Digits(begin);
  for (const std::size_t at : {17, 14, 11, 8, 5, 2}) digits.insert(at, 1, '_');
  return std::string("r-").append(digits).append(".wal");
}

std::string UpstreamSnapshotFile(const std::vector<std::string>& blocks, std::uint64_t row_count,
                                 std::string_view user_data) {
  std::string file = SectionHead("rotbl") + Summed(Number(0, 4));
  for (std::size_t i = 0; i < blocks.size(); ++i) {
    file += Summed(SectionHead("blk") + Summed(Number(i, 8) + Number(blocks[i].size(), 8)) + blocks[i]);
  }
  std::string footer;
  const auto add = [&](const std::string& section) {
    footer += Summed(Number(file.size(), 8) + Number(section.size(), 8));
    file += section;
  };
  const auto with_length = [](const std::string& text) { return Summed(Number(text.size(), 8)) + text; };
  const std::string system =
      Json{{"seq", 0}, {"user_data", user_data}}.dump(-1, ' ', false, Json::error_handler_t::replace);
  add(Summed(SectionHead("blk_idx") + with_length("[]")));
  add(Summed(SectionHead("rotbl_m") + with_length(system)));
  const std::string statistics = Json{{"block_num", blocks.size()}, {"key_num", row_count}}.dump();
  add(with_length(statistics) + SumOf(statistics));
  return file + footer;
}

UpstreamFiles UpstreamDirectoryOf(const std::vector<std::string>& backup, const UpstreamShape& shape) {
  LogWriter log(shape);
  SnapshotWriter snapshot(shape);
  for (const std::string& line : backup) {
    const Json parsed = Json::parse(line);
    const std::string& tree = parsed.at(0).get_ref<const std::string&>();
    if (tree == "raft_log") log.Take(parsed.at(1));
    if (tree.starts_with("state_machine/")) snapshot.Take(parsed.at(1));
  }
  return {log.Finish(), snapshot.Finish()};
}

std::expected<std::vector<std::string>, io::Error> MemFolder::List() const {
  std::vector<std::string> names;
  for (const auto& [name, bytes] : files_) names.push_back(name);
  return names;
}

std::expected<std::shared_ptr<const io::StoredFile>, io::Error> MemFolder::Open(const std::string& name) const {
  return std::make_shared<MemFile>(files_.at(name));
}

}  // namespace metasrv::sim
