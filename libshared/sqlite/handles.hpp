// Maps SQLite's handles to the library's state. Calls on unregistered handles go straight to SQLite.
#pragma once

#include <mutex>
#include <unordered_map>

namespace ddb::sqlite {

/// Any thread. What is known outlives its handle.
template <class Handle, class Known>
class Handles {
 public:
  void add(const Handle* handle, Known* known) {
    const std::lock_guard lock{mutex_};
    known_[handle] = known;
  }
  void remove(const Handle* handle) {
    const std::lock_guard lock{mutex_};
    known_.erase(handle);
  }
  Known* find(const Handle* handle) const {
    if (handle == nullptr) return nullptr;
    const std::lock_guard lock{mutex_};
    const auto found = known_.find(handle);
    return found == known_.end() ? nullptr : found->second;
  }
  template <class Body>
  void each(Body body) const {
    const std::lock_guard lock{mutex_};
    for (const auto& [handle, known] : known_) body(*known);
  }

  /// Around fork(): a child can use them, whatever other threads were doing. No std::shared_mutex, whose lock is the parent thread's.
  void hold() { mutex_.lock(); }
  void release() { mutex_.unlock(); }

 private:
  mutable std::mutex mutex_;
  std::unordered_map<const Handle*, Known*> known_;
};

}  // namespace ddb::sqlite
