#include "net/backlog.h"

#include <algorithm>
#include <utility>

namespace metasrv::net {

Backlog::Account::Account(Backlog& backlog, std::function<void()> abort)
    : backlog_(backlog), abort_(std::move(abort)), position_(backlog.accounts_.insert(backlog.accounts_.end(), this)) {}

Backlog::Account::~Account() {
  backlog_.bytes_ -= bytes_;
  backlog_.allowance_ = 0;
  backlog_.accounts_.erase(position_);
}

void Backlog::Account::Resize(std::size_t& counted, std::size_t bytes) {
  const std::size_t before = std::exchange(counted, bytes);
  if (aborted_) return;
  if (bytes_ == 0) {
    largest_ = 0;
    NoteProgress();
  }
  bytes_ = bytes_ - before + bytes;
  backlog_.bytes_ = backlog_.bytes_ - before + bytes;
  if (backlog_.bytes_ <= backlog_.bytes_max_) backlog_.allowance_ = 0;
  if (bytes <= before) return;
  largest_ = std::max(largest_, bytes - before);
  backlog_.Enforce();
}

void Backlog::Enforce() {
  const auto is_over = [this] { return bytes_ > bytes_max_ && bytes_ - bytes_max_ > allowance_; };
  while (is_over()) {
    Account* const victim = PickVictim();
    if (victim == nullptr || !is_over()) return;
    bytes_ -= std::exchange(victim->bytes_, 0);
    allowance_ = 0;
    victim->aborted_ = true;
    victim->abort_();
  }
}

Backlog::Account* Backlog::PickVictim() {
  std::size_t holders = 0;
  allowance_ = 0;
  for (const Account* account : accounts_) {
    holders += account->bytes_ > 0 ? 1 : 0;
    allowance_ = std::max(allowance_, std::min(account->largest_, account->bytes_));
  }
  Account* victim = nullptr;
  for (Account* account : accounts_) {
    const bool holds_much = account->bytes_ * holders >= bytes_;
    if (holds_much && (victim == nullptr || account->progress_ < victim->progress_)) victim = account;
  }
  return victim;
}

}  // namespace metasrv::net
