#pragma once

#include <cstdint>
#include <memory>
#include <optional>

#include "node/fitness/space.h"
#include "node/peers/peers.h"
#include "node/snapshot/chunk_assembler.h"

namespace metasrv::node {

// The other end of SnapshotSender: collects the chunks of one snapshot in order beside the present state, shows a
// complete one to consensus, and when consensus wants it replaces the state by it. What was collected is staged on the
// disk, so that the next transfer of the same snapshot goes on from there, also after a restart and from another
// sender. Chunks are verified on the background thread and written by the installer; while that lags behind, the
// receiver withholds its acknowledgements.
class SnapshotReceiver {
 public:
  // While `space` is critical no chunk is stored. The sender gives up after a while and tries again later.
  SnapshotReceiver(Context& context, RaftDriver& driver, Peers& peers, const Space& space);

  void OnOffer(NodeId from, std::uint64_t instance_id, const pb::SnapshotOffer& offer);
  void OnChunk(NodeId from, pb::SnapshotChunk chunk);
  // Consensus wants the snapshot that was just shown to it.
  void Install(const SnapshotMeta& meta);

  // A snapshot with entries that this node lacks is arriving, or being installed.
  [[nodiscard]] bool IsRefilling() const;
  [[nodiscard]] std::uint64_t received_bytes() const { return received_bytes_; }

 private:
  enum class Stage : std::uint8_t { kCollecting, kInstalling, kInstalled, kUseless };
  struct Transfer {
    NodeId from;
    Term term;
    std::uint64_t number = 0;
    Stage stage = Stage::kCollecting;
    pb::SnapshotStaging place;                  // what has been collected
    std::size_t part_end = 0;                   // bytes of the next chunk that have arrived
    std::shared_ptr<ChunkAssembler> assembler;  // used on the background thread only
    std::unique_ptr<sm::Installer> installer;
    std::uint64_t unflushed_bytes = 0;
    SnapshotMeta meta;  // once complete
    bool damaged = false;
  };

  [[nodiscard]] bool IsCurrent(NodeId from, std::uint64_t term, std::uint64_t number) const;
  // As good as installed already; or of no use, because it would undo what is here.
  [[nodiscard]] bool Contains(const LogId& last) const;
  [[nodiscard]] bool TooOld(const LogId& last) const;
  void Open(NodeId from, const pb::SnapshotOffer& offer);
  void OnAssembled(std::uint64_t number, ChunkAssembler::Result result);
  void Collect(ChunkAssembler::Chunk chunk);
  void OnWritten(std::uint64_t bytes, bool ok);
  void FlushNowAndThen(std::uint64_t bytes);
  void Complete(const pb::SnapshotDone& done);
  [[nodiscard]] bool IsWhole(const pb::SnapshotDone& done, const std::optional<SnapshotMeta>& meta) const;
  void OnCommitted(bool ok);
  void Discard(Stage stage);
  void EmitEnd(bool arrived) const;
  void Forget();
  void Ack();

  Context& context_;
  RaftDriver& driver_;
  Peers& peers_;
  const Space& space_;
  std::optional<Transfer> transfer_;
  std::uint64_t sender_instance_id_ = 0;  // of the process that has offered `transfer_`
  Timer forget_;
  std::uint64_t received_bytes_ = 0;
  std::size_t unverified_bytes_ = 0;   // of chunks that wait for the background thread
  std::uint64_t unwritten_bytes_ = 0;  // of rows that wait for the installer
  bool owes_ack_ = false;
  bool flushing_ = false;
};

}  // namespace metasrv::node
