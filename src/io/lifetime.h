#pragma once

#include <memory>
#include <utility>

namespace metasrv::io {

// Guards callbacks that may outlive their owner. The owner has a Lifetime as a member, and the callbacks that it wraps
// with Guard do nothing after End or the destructor.
// Any thread may call Guard and Watch. The callbacks, End and the destructor run on the owner's event loop.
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
  // Returns a token that expires when this lifetime ends.
  [[nodiscard]] const Token& Watch() const { return token_; }
  void End() { strong_ref_.reset(); }

 private:
  std::shared_ptr<const void> strong_ref_ = std::make_shared<char>();
  const Token token_ = strong_ref_;
};

}  // namespace metasrv::io
