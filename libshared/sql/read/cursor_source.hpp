// What a read cursor reads: its table, the plan of the present look-up, and what the statement demands of such a read.
#pragma once

#include <cstdint>
#include <vector>

#include "sql/read/key_ranges.hpp"
#include "sql/read/read_context.hpp"

namespace ddb::sql {

/// plan(), and what depends on it, needs a start() first.
class CursorSource {
 public:
  CursorSource(ReadContext& context, ReadTable& table) : context_{context}, table_{table} {}

  /// Counts a call of xFilter, before the previous look-up is ended.
  void count_filter() { ++filters_; }
  /// A look-up by this plan begins.
  void start(const ReadPlan& plan);
  /// Decides whether the path gives the plan's order. `ambiguous` is as key_pieces() has returned it.
  void check_order(bool ambiguous) { sorts_ = (ambiguous || lacks_entries_) && !plan_->order.empty(); }

  ReadContext& context() const { return context_; }
  ReadTable& read_table() const { return table_; }
  const Table& table() const { return *table_.table; }
  Reader& reader() const { return *context_.reader; }
  const ReadPlan& plan() const { return *plan_; }
  bool has_plan(const ReadPlan& plan) const { return plan_ == &plan; }
  /// The index whose entries are read; nullptr: rows are read.
  const Index* index() const { return index_; }
  /// True if the cursor sorts the rows itself, by columns that SQLite need not have asked for.
  bool sorts() const { return sorts_; }
  /// The plan's path leads to no keys that could be read.
  bool goes_through_all() const { return lacks_entries_ || plan_->path.kind == KeyPath::Kind::column; }

  /// True during the first look-up of a statement that has closed no cursor yet.
  bool is_first_lookup() const { return filters_ == 1 && !context_.reopens; }
  bool learns() const { return context_.learns(filters_ > 1); }
  /// nullptr: the statement learns nothing.
  TableCache* cache() const { return context_.cache(table(), filters_ > 1); }
  /// True if this look-up is all that the transaction reads, as far as can be told by now.
  bool is_only_lookup() const { return context_.one_query && context_.cursors.size() == 1 && filters_ == 1; }

  /// K5: rows of the table that a statement changes, before it does.
  bool for_update() const { return context_.locks != env::LockMode::none || context_.changes == table().id; }
  /// Of a change only the rows that it finds are locked, once it has (Stages::lock_now).
  bool locks_page() const { return context_.locks_several && context_.locks != env::LockMode::none; }
  env::LockMode lock_mode() const { return context_.changes == table().id ? context_.change_mode : context_.locks; }

  /// One piece with all rows of the table. SQLite picks what it wants.
  std::vector<KeyPiece> all_rows() const;
  /// True if the transaction has written within the piece.
  bool has_own(const KeyPiece& piece) const;
  /// Only ranges that hold all that counts, and each row once, can add it up; a few points are read faster.
  bool can_be_added_up(const std::vector<KeyPiece>& pieces) const;
  /// Tells EXPLAIN ROUTE of the pieces. False: nothing is to be read.
  bool tell(const std::vector<KeyPiece>& pieces, bool totals) const;
  /// Notes the cost of a read of `rows` rows, before which the reader had made `requests` requests.
  void spent_since(uint64_t requests, size_t rows) const;

 private:
  ReadContext& context_;
  ReadTable& table_;
  const ReadPlan* plan_ = nullptr;
  uint64_t filters_ = 0;  // calls of xFilter
  const Index* index_ = nullptr;
  bool lacks_entries_ = false;  // the plan's index is younger than what is read
  bool sorts_ = false;
};

}  // namespace ddb::sql
