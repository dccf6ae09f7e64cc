// Sets of key values of foreign keys, of any size.
#pragma once

#include <functional>
#include <memory>
#include <set>
#include <utility>

#include "sql/row/write_buffer.hpp"

namespace ddb::sql {

/// A constraint by its child table's id and a number. It is the same in every version of the schema that has the constraint, so that
/// what a transaction demands outlives what it defines.
struct ConstraintId {
  bool beyond = false;
  uint64_t child = 0;
  size_t number = 0;
  auto operator<=>(const ConstraintId&) const = default;
};

/// Appends an id to a key of a spill file, and removes it from the front of one.
void append_constraint(Bytes& key, ConstraintId id);
ConstraintId take_constraint(BytesView& key);

/// How many key values are kept in memory, and checked together. It follows the memory budget.
size_t constraint_batch_size(const SpillPolicy& policy);

/// Keeps one batch in memory, and spills the rest. Not thread-safe. Errors: as of WriteBuffer::make_room().
class ConstraintKeys {
 public:
  using Key = std::pair<ConstraintId, Bytes>;
  using Batch = std::set<Key>;

  bool empty() const { return recent_.empty() && older_ == nullptr; }
  void clear() { recent_.clear(), older_.reset(); }
  /// No key is lost after an error.
  Result<void> insert(Key key, const SpillPolicy& policy);
  Result<bool> contains(const Key& key) const;

  /// Calls `take`, which must not change the set, with one Batch after the other until it fails. A key may be in two batches.
  template <class Take>
  Result<void> for_each_batch(const SpillPolicy& policy, const Take& take) const {
    if (older_ != nullptr) {
      if (auto taken = for_each_older(policy, take); !taken) return taken;
    }
    return recent_.empty() ? Result<void>{} : take(recent_);
  }

 private:
  Result<void> for_each_older(const SpillPolicy& policy, const std::function<Result<void>(const Batch&)>& take) const;

  Batch recent_;
  std::unique_ptr<WriteBuffer> older_;
};

}  // namespace ddb::sql
