// A struct under a key of the metadata, which several processes change by compare-and-set.
#pragma once

#include <functional>
#include <utility>

#include "backup/connection.hpp"
#include "codec/archive.hpp"

namespace ddb::backup {

/// A key that is missing, or holds something else, counts as T{}. Errors: of env::Meta, after Connection::persist().
template <class T>
class StoredRecord {
 public:
  StoredRecord(Connection& connection, Bytes key) : connection_{connection}, key_{std::move(key)} {}

  Result<T> read() const {
    const auto range = fetch();
    return range ? Result<T>{value_of(*range)} : std::unexpected(range.error());
  }

  /// Stores what `change` makes of the value, or returns its error. `change` may run again on its own result.
  Result<void> update(const std::function<Result<void>(T& value)>& change) const {
    for (;;) {
      const auto range = fetch();
      if (!range) return std::unexpected(range.error());
      T value = value_of(*range);
      if (auto changed = change(value); !changed) return changed;
      const env::MetaCompare unchanged{key_, range->entries.empty() ? Revision{} : range->entries.front().mod_revision};
      const env::MetaOp put{key_, codec::encode(value), {}, {}};
      const auto stored = connection_.persist([&] { return connection_.meta().txn({unchanged}, {put}); });
      if (!stored) return std::unexpected(stored.error());
      if (stored->succeeded) return {};
    }
  }

 private:
  Result<env::MetaRange> fetch() const {
    return connection_.persist([&] { return connection_.meta().range(key_, {}); });
  }
  static T value_of(const env::MetaRange& range) {
    return range.entries.empty() ? T{} : codec::decode<T>(range.entries.front().value).value_or(T{});
  }

  Connection& connection_;
  const Bytes key_;
};

/// Reads all keys that begin with `prefix`.
Result<std::vector<env::MetaEntry>> read_records(Connection& connection, BytesView prefix);

/// Deletes all of these entries but the `kept` that were written last. What fails, or has changed since, stays for the next call.
void evict_records(Connection& connection, std::vector<env::MetaEntry> entries, size_t kept);

}  // namespace ddb::backup
