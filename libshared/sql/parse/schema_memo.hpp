// Values that depend on a schema and on a key, such as a role's rights, shared by all sessions with that key.
#pragma once

#include <cstddef>
#include <memory>
#include <mutex>
#include <utility>
#include <vector>

#include "env/yield.hpp"
#include "sql/parse/schema.hpp"

namespace ddb::sql {

/// For Schema::derived(), so a value must not own the schema. It keeps the values in use, and `unused_max` others. Thread-safe.
template <class Key, class Kept, size_t unused_max = 8>
class SchemaMemo {
 public:
  explicit SchemaMemo(const Schema&) {}

  /// `make()` returns a shared pointer, which may be nullptr, and must not suspend.
  std::shared_ptr<const Kept> of(const Key& key, const auto& make) const {
    const env::YieldScope undivided{nullptr};  // another fiber of this thread would wait for the mutex for ever
    const std::scoped_lock lock{mutex_};
    for (const auto& [known, value] : entries_)
      if (known == key) return value;
    if (entries_.size() >= unused_max) std::erase_if(entries_, [](const auto& entry) { return entry.second.use_count() <= 1; });
    return entries_.emplace_back(key, make()).second;
  }

 private:
  mutable std::mutex mutex_;
  mutable std::vector<std::pair<Key, std::shared_ptr<const Kept>>> entries_;
};

}  // namespace ddb::sql
