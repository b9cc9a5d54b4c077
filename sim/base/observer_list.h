#pragma once

#include <vector>

namespace metasrv::sim {

// Passes each event to all observers, in the order in which they were added. It does not own them.
template <class Observer>
class ObserverList {
 public:
  void Add(Observer& observer) { observers_.push_back(&observer); }
  void Remove(Observer& observer) { std::erase(observers_, &observer); }
  void Clear() { observers_.clear(); }

  template <class... Parameters, class... Arguments>
  void Notify(void (Observer::*event)(Parameters...), const Arguments&... arguments) const {
    for (Observer* observer : observers_) (observer->*event)(arguments...);
  }

  [[nodiscard]] const std::vector<Observer*>& all() const { return observers_; }

 private:
  std::vector<Observer*> observers_;
};

}  // namespace metasrv::sim
