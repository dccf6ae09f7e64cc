// What a cursor has at hand of a table, and what a statement remembers of that.
//
// A join looks up a few rows again and again: all issues are of a handful of projects. SQLite asks anew each time, and making keys,
// finding rows and starting to decode them cost more than what it then does with a row.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <unordered_map>
#include <utility>
#include <vector>

#include "codec/row.hpp"
#include "sql/read/read_plan.hpp"
#include "sql/read/table_cache.hpp"

namespace ddb::sql {

/// Rows, or index entries and as many of the rows behind them as were wanted.
struct ReadPage {
  std::vector<env::KeyValue> read;
  std::vector<Bytes> row_keys;  // of entries, once loaded
  std::vector<std::optional<Bytes>> row_values;
  std::shared_ptr<const TableCache::Rows> cached;  // in place of all these: rows of the statement's cache
  std::vector<uint32_t> picks;
  bool some_columns = false;  // the rows have those of the plan, perhaps not others
  bool is_batch = false;      // of a SpanCache: most rows belong to other look-ups, and are not in the read set

  /// As far as one row is decoded: who finds the page again goes on from there.
  struct Decoded {
    size_t row = SIZE_MAX;
    bool open = false;  // the cells
    codec::RowReader cells;
    std::vector<Value> key_values;
  };
  Decoded decoded;
  Decoded& decode(size_t row);

  size_t size() const { return cached ? picks.size() : read.size(); }
  size_t bytes() const;
  void clear();
  /// A page to begin with: SQLite opens a cursor for each run of a correlated query.
  static const std::shared_ptr<ReadPage>& none();
};

/// A statement's latest lookups that came to a few rows.
class Lookups {
 public:
  struct Found {
    std::shared_ptr<ReadPage> page;
    std::optional<env::KeySpan> rest;  // that the page leaves
  };

  /// False: the statement hardly ever asks for the same.
  bool pays() const { return pays_; }
  /// nullptr: not remembered, or not as of this generation of the write buffer. Until the next call.
  const Found* find(const ReadPlan& plan, BytesView arguments, uint64_t generation);
  /// Too large a page is not kept.
  void keep(const ReadPlan& plan, Bytes arguments, Found found, uint64_t generation);
  /// The statement is over.
  void forget();

 private:
  void start_anew();

  struct Key {
    const ReadPlan* plan;
    Bytes arguments;
  };
  struct KeyView {
    const ReadPlan* plan;
    BytesView arguments;
    KeyView(const ReadPlan* of, BytesView with) : plan{of}, arguments{with} {}
    KeyView(const Key& key) : plan{key.plan}, arguments{key.arguments} {}  // NOLINT(google-explicit-constructor)
    bool operator==(const KeyView&) const = default;
  };
  struct Hash {
    using is_transparent = void;
    size_t operator()(const KeyView& key) const;
  };
  struct Equal {
    using is_transparent = void;
    bool operator()(const KeyView& a, const KeyView& b) const { return a == b; }
  };

  std::unordered_map<Key, Found, Hash, Equal> found_;
  size_t bytes_ = 0;
  size_t repeated_ = 0;  // since it was empty
  bool pays_ = true;
  uint64_t generation_ = 0;
};

}  // namespace ddb::sql
