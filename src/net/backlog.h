#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <list>

namespace metasrv::net {

// Bounds the memory that the connections of a port hold because their clients have not read their responses. Over the
// limit, it aborts the longest-stalled connection among those that hold at least the average, and repeats as needed.
// The largest single response is allowed on top of the limit, so that a response of any size can be sent.
class Backlog {
 public:
  // One connection's share of the backlog.
  class Account {
   public:
    // `backlog` must outlive this. `abort` frees the connection's buffers and closes it. It is called at most once,
    // from inside the Resize of any account.
    Account(Backlog& backlog, std::function<void()> abort);
    ~Account();
    Account(const Account&) = delete;
    Account& operator=(const Account&) = delete;

    // Records that one buffer of the connection now holds `bytes`. `counted` holds the buffer's previous size, and is
    // updated. May abort any connection of the port.
    void Resize(std::size_t& counted, std::size_t bytes);
    // Records that the socket has accepted more bytes, so the connection is not stalled.
    void NoteProgress() { progress_ = ++backlog_.clock_; }
    [[nodiscard]] bool aborted() const { return aborted_; }

   private:
    friend class Backlog;

    Backlog& backlog_;
    const std::function<void()> abort_;
    const std::list<Account*>::iterator position_;
    std::size_t bytes_ = 0;
    std::size_t largest_ = 0;     // the largest single increase since the account was last empty
    std::uint64_t progress_ = 0;  // the backlog's logical time at the last NoteProgress
    bool aborted_ = false;
  };

  explicit Backlog(std::size_t bytes_max) : bytes_max_(bytes_max) {}
  Backlog(const Backlog&) = delete;
  Backlog& operator=(const Backlog&) = delete;

  [[nodiscard]] std::size_t bytes() const { return bytes_; }
  // Whether more than half of the limit is used. Producers that can wait should then do so.
  [[nodiscard]] bool is_under_pressure() const { return bytes_ > bytes_max_ / 2; }

 private:
  // Aborts connections until the backlog is within its limit.
  void Enforce();
  // Updates `allowance_`. Returns the next connection to abort, or null if no connection holds memory.
  Account* PickVictim();

  const std::size_t bytes_max_;
  std::size_t bytes_ = 0;
  std::size_t allowance_ = 0;  // the largest single response, as of the last PickVictim
  std::uint64_t clock_ = 0;    // logical time, which orders the accounts by their last progress
  std::list<Account*> accounts_;
};

}  // namespace metasrv::net
