#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <list>

namespace metasrv::net {

// Bounds the memory that the connections of a port hold because their clients have not read their answers. Over the
// limit it aborts the connections that have been stalled for longest, of those that hold more than the average. The
// largest single answer is allowed on top of the limit, so that an answer of any size can be sent.
class Backlog {
 public:
  // The share of one connection.
  class Account {
   public:
    // `backlog` outlives this. `abort` frees the buffers of the connection and closes it; it is called once at most,
    // from inside of any account's Resize.
    Account(Backlog& backlog, std::function<void()> abort);
    ~Account();
    Account(const Account&) = delete;
    Account& operator=(const Account&) = delete;

    // Changes the size of one buffer of the connection. `counted` holds its size so far, and gets the new one. May
    // abort any connection of the port.
    void Resize(std::size_t& counted, std::size_t bytes);
    // The socket has taken more bytes.
    void NoteProgress() { progress_ = ++backlog_.clock_; }
    [[nodiscard]] bool aborted() const { return aborted_; }

   private:
    friend class Backlog;

    Backlog& backlog_;
    const std::function<void()> abort_;
    const std::list<Account*>::iterator place_;
    std::size_t bytes_ = 0;
    std::size_t largest_ = 0;  // of the additions since the account was empty
    std::uint64_t progress_ = 0;
    bool aborted_ = false;
  };

  explicit Backlog(std::size_t bytes_max) : bytes_max_(bytes_max) {}
  Backlog(const Backlog&) = delete;
  Backlog& operator=(const Backlog&) = delete;

  [[nodiscard]] std::size_t bytes() const { return bytes_; }
  // Producers that can wait should do so.
  [[nodiscard]] bool is_under_pressure() const { return bytes_ > bytes_max_ / 2; }

 private:
  void Enforce();
  // Updates `allowance_`. Returns the next connection to abort; null when no connection holds memory.
  Account* PickVictim();

  const std::size_t bytes_max_;
  std::size_t bytes_ = 0;
  std::size_t allowance_ = 0;  // the largest single answer, as of the last survey
  std::uint64_t clock_ = 0;    // orders the progress of the accounts
  std::list<Account*> accounts_;
};

}  // namespace metasrv::net
