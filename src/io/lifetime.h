#pragma once

#include <memory>
#include <utility>

namespace metasrv::io {

// Ties callbacks that other objects hold to the life of their owner: they do nothing after End or the destructor.
// Any thread may call Guard and Watch. The callbacks, End and the destructor run on the owner's loop.
class Lifetime {
 public:
  using Token = std::weak_ptr<const void>;

  Lifetime() = default;
  Lifetime(const Lifetime&) = delete;
  Lifetime& operator=(const Lifetime&) = delete;

  template <class F>
  [[nodiscard]] auto Guard(F function) const {
    return [alive = token_, function = std::move(function)](auto&&... args) mutable {
      if (!alive.expired()) function(std::forward<decltype(args)>(args)...);
    };
  }
  // Expires when this ends.
  [[nodiscard]] const Token& Watch() const { return token_; }
  void End() { life_.reset(); }

 private:
  std::shared_ptr<const void> life_ = std::make_shared<char>();
  const Token token_ = life_;
};

}  // namespace metasrv::io
