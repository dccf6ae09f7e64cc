// A load that holds index entries back and sorts them. The words of each batch of documents lie all over their index: written
// batch by batch they would touch more pages the larger it gets, and sorted they fill each page once.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <utility>
#include <vector>

#include "env/kv.hpp"
#include "sql/row/sorter.hpp"

namespace ddb::sql {

/// From its second batch on, holds the entries that begin with a text and need no check for uniqueness.
/// Errors: also those of Sorter. Entries are lost after an error, so every later call fails as well. Not thread-safe.
class SortingLoad final : public env::KvLoad {
 public:
  explicit SortingLoad(std::unique_ptr<env::KvLoad> target) : target_{std::move(target)} {}

  Result<void> write(std::vector<env::Write> writes) override;
  Result<void> finish() override;

  /// Whether it may hold a key of the span, which a reader would miss before finish().
  bool holds(const env::KeySpan& span) const;
  /// As finish(), for the keys that it does not hold.
  Result<void> finish_others() { return state_ ? target_->finish() : state_; }

 private:
  Result<void> route(std::vector<env::Write> writes);
  Result<void> hold(env::Write& write, BytesView index_prefix);
  Result<void> write_held();

  const std::unique_ptr<env::KvLoad> target_;
  std::unique_ptr<Sorter> sorter_;                    // null: it holds nothing
  std::map<Bytes, env::KeySpan, std::less<>> spans_;  // around the keys that it holds, by the prefix of their index
  uint32_t batches_ = 0;
  Result<void> state_;
};

}  // namespace ddb::sql
