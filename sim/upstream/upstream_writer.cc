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

// The record types of upstream's log.
enum : std::uint32_t { kVote, kAppend, kCommit, kTruncate, kPurge, kCheckpoint };

std::string BigEndian(std::uint64_t number, int bytes) {
  std::string text;
  while (bytes-- > 0) text += static_cast<char>(number >> static_cast<unsigned>(8 * bytes));
  return text;
}

std::string WithTag(char tag, const std::string& rest) { return std::string(1, tag).append(rest); }

// Returns the CRC-32 of `bytes`, which upstream stores in eight bytes.
std::string ChecksumOf(std::string_view bytes) {
  return BigEndian(crc32_z(0, reinterpret_cast<const Bytef*>(bytes.data()), bytes.size()), 8);
}
std::string WithChecksum(std::string bytes) { return bytes + ChecksumOf(bytes); }

// --- The log

// Encodes `value` as MessagePack. `has_number_names` encodes the keys of an object as integers, as the map `nodes`
// requires.
void Pack(const Json& value, bool has_number_names, msgpack::packer<msgpack::sbuffer>& out) {
  if (value.is_object()) {
    out.pack_map(static_cast<std::uint32_t>(value.size()));
    for (const auto& [name, member] : value.items()) {
      if (has_number_names) {
        out.pack(std::stoull(name));
      } else {
        out.pack(name);
      }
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
  return value.is_null() ? std::string(1, '\0') : WithTag(1, Packed(value));
}

// The state of the log, which a checkpoint record repeats at the beginning of each file.
struct LogState {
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

  void AddLine(const Json& entry) {
    const std::string kind = entry.begin().key();
    const Json& value = entry.front();
    if (kind == "LogEntry") return Append(value);
    if (value.is_null()) return;
    if (kind == "NodeId") {
      state_.user_data = {{"node_id", value}};
      Add(state_.Checkpoint());
    } else if (kind == "Vote") {
      state_.vote = value;
      Add(UpstreamRecord(kVote, Packed(value)));
    } else if (kind == "Committed") {
      state_.committed = value;
      Add(UpstreamRecord(kCommit, Packed(value)));
    } else if (kind == "Purged") {
      state_.purged = state_.last = value;
      Add(UpstreamRecord(kPurge, Packed(value)));
    }
  }
  std::map<std::string, std::string> Finish() {
    EndFile();
    return std::move(files_);
  }

 private:
  void Append(const Json& entry) {
    const Json before = state_.last;
    const Json& id = entry.at("log_id");
    for (std::size_t i = 0; i < shape_.removed_entries && !before.is_null(); ++i) {
      Json other = before;
      other["index"] = id.at("index").get<std::uint64_t>() + i;
      Add(UpstreamRecord(kAppend, Packed(other) + Packed("Blank")));
      state_.last = other;
    }
    if (state_.last != before) {
      // Truncate in two steps, as two successive leaders would: the second one removes more than the first.
      state_.last["index"] = id.at("index");
      if (shape_.removed_entries > 1) Add(UpstreamRecord(kTruncate, PackedOptional(state_.last)));
      Add(UpstreamRecord(kTruncate, PackedOptional(before)));
      state_.last = before;
    }
    Add(UpstreamRecord(kAppend, Packed(id) + Packed(entry.at("payload"))));
    state_.last = id;
  }

  void Add(const std::string& record) {
    if (file_.empty()) file_ = state_.Checkpoint();
    file_ += record;
    if (++records_ % shape_.records_per_file == 0) EndFile();
  }
  void EndFile() {
    if (file_.empty()) file_ = state_.Checkpoint();
    files_[UpstreamLogName(begin_)] = file_;
    begin_ += file_.size();
    file_.clear();
  }

  const UpstreamShape shape_;
  LogState state_;
  std::map<std::string, std::string> files_;
  std::string file_;
  std::uint64_t begin_ = 0;
  std::size_t records_ = 0;
};

// --- The snapshot

std::string VarintOf(std::uint64_t number) {
  if (number <= 250) return BigEndian(number, 1);
  if (number <= UINT16_MAX) return WithTag('\xfb', BigEndian(number, 2));
  return number <= UINT32_MAX ? WithTag('\xfc', BigEndian(number, 4)) : WithTag('\xfd', BigEndian(number, 8));
}
std::string WithLengthPrefix(std::string_view text) { return VarintOf(text.size()) + std::string(text); }

std::string SectionHead(std::string name) {
  name.resize(8);
  return WithChecksum(name + BigEndian(1, 8));
}

std::string PaddedDigits(std::uint64_t number) {
  const std::string digits = std::to_string(number);
  return std::string(20 - digits.size(), '0') + digits;
}

class SnapshotWriter {
 public:
  explicit SnapshotWriter(const UpstreamShape& shape) : shape_(shape) {}

  void AddLine(const Json& entry) {
    const std::string kind = entry.begin().key();
    const Json& content = entry.front();
    const Json& key = content.at("key");
    const Json& value = content.at("value");
    if (kind == "Sequences") system_["sequence"] = value;
    if (kind == "StateMachineMeta" && key == "LastApplied") system_["last_applied"] = value.at("LogId");
    if (kind == "StateMachineMeta" && key == "LastMembership") system_["last_membership"] = value.at("Membership");
    if (kind == "StateMachineMeta" && key == "Features") system_["sm_features"] = value.at("Features");
    if (kind == "Nodes") system_["nodes"][std::to_string(key.get<std::uint64_t>())] = value;
    if (kind == "Expire") {
      const std::string name = PaddedDigits(key.at("time_ms")) + "/" + PaddedDigits(key.at("seq"));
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
    block_ += WithLengthPrefix(key) + VarintOf(seq) + VarintOf(0);
    block_ += WithLengthPrefix(WithTag(1, WithLengthPrefix(meta) + WithLengthPrefix(data)));
    ++rows_;
    if (++rows_in_block_ == shape_.rows_per_block) EndBlock();
  }
  void EndBlock() {
    if (rows_in_block_ > 0) blocks_.push_back(VarintOf(std::exchange(rows_in_block_, 0)) + std::exchange(block_, {}));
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
  return WithChecksum(BigEndian(type, 4) + std::string(values));
}

std::string UpstreamLogName(std::uint64_t begin) {
  std::string digits = PaddedDigits(begin);
  for (const std::size_t at : {17, 14, 11, 8, 5, 2}) digits.insert(at, 1, '_');
  return std::string("r-").append(digits).append(".wal");
}

std::string UpstreamSnapshotFile(const std::vector<std::string>& blocks, std::uint64_t row_count,
                                 std::string_view user_data) {
  std::string file = SectionHead("rotbl") + WithChecksum(BigEndian(0, 4));
  for (std::size_t i = 0; i < blocks.size(); ++i) {
    file +=
        WithChecksum(SectionHead("blk") + WithChecksum(BigEndian(i, 8) + BigEndian(blocks[i].size(), 8)) + blocks[i]);
  }
  std::string footer;
  const auto add = [&](const std::string& section) {
    footer += WithChecksum(BigEndian(file.size(), 8) + BigEndian(section.size(), 8));
    file += section;
  };
  const auto with_length = [](const std::string& text) { return WithChecksum(BigEndian(text.size(), 8)) + text; };
  const std::string system =
      Json{{"seq", 0}, {"user_data", user_data}}.dump(-1, ' ', false, Json::error_handler_t::replace);
  add(WithChecksum(SectionHead("blk_idx") + with_length("[]")));
  add(WithChecksum(SectionHead("rotbl_m") + with_length(system)));
  const std::string statistics = Json{{"block_num", blocks.size()}, {"key_num", row_count}}.dump();
  add(with_length(statistics) + ChecksumOf(statistics));
  return file + footer;
}

UpstreamFiles UpstreamDirectoryOf(const std::vector<std::string>& backup, const UpstreamShape& shape) {
  LogWriter log(shape);
  SnapshotWriter snapshot(shape);
  for (const std::string& line : backup) {
    const Json parsed = Json::parse(line);
    const std::string& tree = parsed.at(0).get_ref<const std::string&>();
    if (tree == "raft_log") log.AddLine(parsed.at(1));
    if (tree.starts_with("state_machine/")) snapshot.AddLine(parsed.at(1));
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
