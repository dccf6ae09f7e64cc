// A cursor of a read table: pages of rows or index entries, decoded column by column as SQLite asks.
#pragma once

#include <sqlite3.h>

#include <algorithm>
#include <cstdint>
#include <memory>
#include <optional>
#include <span>
#include <vector>

#include "base/result.hpp"
#include "codec/row.hpp"
#include "sql/read/key_ranges.hpp"
#include "sql/read/read_context.hpp"
#include "sql/read/read_page.hpp"
#include "sql/row/index_entries.hpp"
#include "sql/row/rows.hpp"
#include "sql/text/text_query.hpp"

namespace ddb::sql {

class ReadCursor : public sqlite3_vtab_cursor {
 public:
  ReadCursor(ReadContext& context, ReadTable& table);
  ~ReadCursor();
  ReadCursor(const ReadCursor&) = delete;
  ReadCursor& operator=(const ReadCursor&) = delete;

  Result<void> filter(const ReadPlan& plan, std::span<sqlite3_value*> arguments);
  Result<void> next();
  bool at_end() const { return adds_up_ ? !rest_ && pieces_.empty() : position_ >= size(); }
  /// By position of declaration; columns.size() is "$key", the one after it "$row". Valid until the cursor moves.
  Result<ValueView> column(size_t position);
  /// The same in the most frequent case, and quicker: a cell of the row at hand that is not NULL. False: column() has to tell.
  bool read_cell(size_t position, ValueView& value);
  Result<int64_t> rowid();
  /// True if the ranges have applied the plan's filter to the present page (BI7).
  bool is_filtered() const { return is_filtered_ || adds_up_; }
  /// The same for all pages that are still to come.
  bool stays_filtered() const { return is_filtered() && !context_.learns(filters_ > 1); }
  /// True if the rows come from a loaded table, which has applied the terms of the plan's key.
  bool is_from_cache() const { return page_->cached != nullptr; }

 private:
  const Table& table() const { return *table_.table; }
  Reader& reader() const { return *context_.reader; }
  /// K5: rows of the table that a statement changes, before it does.
  bool for_update() const { return context_.locks != env::LockMode::none || context_.changes == table().id; }
  /// Of a change only the rows that it finds are locked, once it has (Stages::lock_now).
  bool locks_page() const { return context_.locks_several && context_.locks != env::LockMode::none; }
  env::LockMode lock_mode() const { return context_.changes == table().id ? context_.change_mode : context_.locks; }
  /// As far as can be told by now.
  bool reads_nothing_else() const {
    return context_.one_query && context_.cursors.size() == 1 && filters_ == 1 && pieces_.empty();
  }
  Result<std::vector<std::optional<Bytes>>> read_rows(const std::vector<Bytes>& keys);
  Result<std::vector<std::optional<Bytes>>> read_columns(const std::vector<Bytes>& keys);

  // Where rows are: in a page just read, or in the statement's cache.
  size_t size() const { return std::min(end_, page_->size()); }
  const env::KeyValue& at(size_t i) const { return page_->cached ? (*page_->cached)[page_->picks[i]] : page_->read[i]; }
  bool has_row(size_t i) const;  // the row itself, not only its index entry
  BytesView row_key_at(size_t i) const;
  BytesView row_value_at(size_t i) const;  // only when has_row()

  // Reading.
  Result<void> find(const ReadPlan& plan, sqlite3_value** arguments);
  Result<void> narrow(sqlite3_value* condition);
  Result<void> find_matches();
  bool remembers(std::span<sqlite3_value*> arguments);
  void remember();
  ReadPage& new_page();
  Result<bool> filter_at_hand();
  TableCache* cache() { return context_.cache(table(), filters_ > 1); }
  void spent_since(uint64_t requests, size_t rows);
  Result<void> filter_by_cache(TableCache& cache);
  Result<void> read_spilled();
  Result<void> read_piece();
  Result<void> next_page();
  Result<void> read_sorted();
  Result<Bytes> order_key(size_t i);
  Result<void> lock_page();
  Result<void> read_points();
  Result<void> read_span();
  void grow_pages();
  Result<void> load_rows();
  Result<void> load_columns();
  bool tell(bool totals) const;
  std::vector<KeyPiece> all_rows() const;
  /// The plan's path leads to no keys that could be read.
  bool goes_through_all() const { return lacks_entries_ || plan_->path.kind == KeyPath::Kind::column; }
  void select_first(codec::Selection selection);
  bool has_own(const KeyPiece& piece) const;
  bool can_be_added_up() const;
  Result<void> filter_totals();
  Result<void> add_page();
  void leave_rest();
  void reset_row();

  // Decoding.
  bool lacks_columns(size_t position) const;
  Result<ValueView> row_column(const Column& column, size_t position);
  Result<codec::RowReader*> cells();
  Result<ValueView> key_column(uint32_t id);
  const Value* value_of(const EntryReader& entry, uint32_t id) const;
  Result<void> open_entry();
  Result<ValueView> computed_column(size_t position);
  Result<ValueView> index_expression(size_t number);
  /// For guessing joins: the values of columns in any row of the page; nullopt: not at hand.
  std::vector<std::optional<Value>> peek(size_t i, const std::vector<uint32_t>& columns) const;

  // Join remedies: the keys that the outer cursor's page will ask for are read at once, or a scan reads along.
  bool may_use_window(const KeyPiece& piece) const;
  bool take_from(JoinWindow& window, const KeyPiece& piece);
  bool finds_in_window(sqlite3_value** arguments);
  Result<bool> filter_by_window();
  JoinLoop& loop();
  void end_lookup();
  OuterRows rows_in_memory();
  std::vector<OuterRows> outer_rows();
  Result<bool> filter_by_subset();
  Result<bool> read_list_to_lock();
  bool may_batch() const;
  Result<bool> read_batched();
  void show(SpanCache::Slice slice);

  ReadContext& context_;
  ReadTable& table_;
  std::shared_ptr<JoinLoop> loop_;  // of plan_; null until it is needed
  const ReadPlan* plan_ = nullptr;
  uint64_t filters_ = 0;          // calls of filter()
  const Index* index_ = nullptr;  // entries of it are read; nullptr: rows
  bool lacks_entries_ = false;    // the plan's index is younger than what is read

  std::vector<KeyPiece> pieces_;          // still to be read, the next one last
  std::optional<env::KeySpan> rest_;      // of the span being read
  std::shared_ptr<SpilledRows> spilled_;  // of a TableCache: the pieces are read from there
  std::optional<TextQuery> tokens_;       // that rows must have; the pieces that are no points have yet to be searched for them
  size_t matches_max_ = 0;                // of the next search
  uint32_t page_rows_ = 0;
  size_t passed_ = 0;         // rows, in pages before
  size_t offset_end_ = 0;     // LIMIT plus a long OFFSET, whose rows SQLite skips without looking at them; zero: there is none
  uint32_t ahead_ = 0;        // pages
  bool limited_ = false;      // by LIMIT
  bool adds_up_ = false;      // see TotalsRead
  Bytes select_;              // what is asked of spans
  bool is_filtered_ = false;  // the page has only rows that passed it
  bool selects_columns_ = false;  // not all
  bool selects_first_ = false;    // only the first rows in some order
  bool sorts_ = false;            // rows by columns that SQLite need not have asked for

  std::shared_ptr<ReadPage> page_ = ReadPage::none();  // shared with what the statement remembers, or a JoinWindow
  Bytes lookup_;                // the arguments that led to it, as long as it is the first page; empty: not to be remembered
  uint64_t generation_ = 0;     // of the write buffer, then
  bool is_remembered_ = false;  // as it is
  size_t position_ = 0;
  size_t begin_ = 0;
  size_t end_ = SIZE_MAX;  // of the lookup's rows, in the page of a JoinWindow or a SpanCache
  KeyPiece looked_up_;     // there; kept for its memory

  // The current row.
  std::optional<Bytes> whole_;  // read after all, where the page has some columns
  codec::RowReader whole_row_;
  std::optional<EntryReader> entry_;
  std::vector<Value> expressions_;  // of indexes, if one is asked for
  std::vector<Value> computed_;
  Bytes scratch_;
};

}  // namespace ddb::sql
