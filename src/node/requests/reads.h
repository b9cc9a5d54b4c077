#pragma once

#include <cstdint>
#include <optional>
#include <vector>

#include "node/answer.h"
#include "node/client_api.h"
#include "node/driver/raft_driver.h"
#include "node/requests/waiting.h"

namespace metasrv::node {

using ReadDone = Answer<ReadResult>;

// Linearizable reads: each waits for a read index from the leader and until the state contains that many entries. Reads
// that arrive in one turn of the loop share everything. While nobody confirms, the question is asked again until
// leader_wait has passed; a repeated question can only name a later index, so any answer to any of them will do.
// What is missing up to it is waited for while a leader speaks to this node.
class Reads {
 public:
  Reads(Context& context, RaftDriver& driver);

  void Add(ReadDone done);
  void OnReadReady(const ReadReady& ready);
  // Leadership has changed.
  void OnView(const RaftView& view);
  // Entries may have been applied.
  void OnQuiet();
  void Stop();
  // While barred every read fails as if nobody led: the state here is known to be wrong, other nodes' is not.
  void SetBarred(bool barred);

 private:
  struct Batch {
    std::uint64_t number = 0;
    std::vector<ReadDone> readers;
    std::vector<RequestId> asked;
    Instant since;
    Instant go_on_at;  // to ask again; once answered, to see whether a leader still speaks
    Instant give_up;
    std::optional<LogIndex> end;  // answered: the index to wait for
  };

  void AskNew();
  void Ask(Batch batch);
  void Keep(Batch batch);
  void GoOn(Batch batch);
  void AwaitEntries(Batch batch);
  void End(Batch batch, ReadStatus status);
  void FailAll(ReadStatus status);

  Context& context_;
  RaftDriver& driver_;
  std::vector<ReadDone> arriving_;
  std::size_t readers_ = 0;  // that are not answered, those that arrive included
  std::uint64_t last_batch_ = 0;
  Waiting<std::uint64_t, Batch> batches_;
  Waiting<RequestId, std::uint64_t> questions_;  // the batches that they were asked for
  LogIndex served_end_;
  bool barred_ = false;
};

}  // namespace metasrv::node
