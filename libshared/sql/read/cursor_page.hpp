// The page that a read cursor has at hand, and its place there. The page may hold the rows of other look-ups too.
#pragma once

#include <algorithm>
#include <cstdint>
#include <memory>
#include <optional>
#include <utility>
#include <vector>

#include "base/assert.hpp"
#include "sql/read/read_context.hpp"
#include "sql/read/read_page.hpp"
#include "sql/row/index_entries.hpp"

namespace ddb::sql {

/// It has all that decoding a row needs, so that a column costs no further indirection.
class CursorPage {
 public:
  explicit CursorPage(ReadTable& table) : table_{table} {}

  /// A look-up begins, which reads entries of `index`; nullptr: rows. It must go on with renew() or show().
  void start(const ReadPlan& plan, const Index* index) {
    plan_ = &plan;
    index_ = index;
    position_ = begin_ = passed_ = 0;
    end_ = SIZE_MAX;
  }
  /// Makes the page an empty one. What others hold stays as it is.
  void renew();
  /// The look-up's rows are those from `begin` up to `end` of a page that others hold too.
  template <class Page>
  void show(Page&& page, size_t begin = 0, size_t end = SIZE_MAX) {
    if (page_ != page) page_ = std::forward<Page>(page);
    position_ = begin_ = begin;
    end_ = end;
  }
  void move_to(size_t position) { position_ = position; }
  /// Counts the look-up's rows in this page as passed, before the next page is read.
  void pass() { passed_ += size() - begin_; }

  ReadTable& read_table() const { return table_; }
  const Table& table() const { return *table_.table; }
  const ReadPlan& plan() const { return *plan_; }
  ReadPage& rows() const { return *page_; }
  const std::shared_ptr<ReadPage>& shared() const { return page_; }

  size_t position() const { return position_; }
  /// The look-up's rows are those from begin() up to size().
  size_t begin() const { return begin_; }
  size_t size() const { return std::min(end_, page_->size()); }
  bool at_end() const { return position_ >= size(); }
  /// How many rows the look-up had in earlier pages.
  /// The look-up has some, before or at the position.
  bool has_rows() const { return begin_ < size(); }
  size_t passed() const { return passed_; }

  // Where rows are: in a page just read, or in the statement's cache.
  const env::KeyValue& at(size_t i) const { return page_->cached ? (*page_->cached)[page_->picks[i]] : page_->read[i]; }
  /// True if the page has the row itself, and not only its index entry.
  bool has_row(size_t i) const {
    return page_->cached || index_ == nullptr || (i < page_->row_values.size() && page_->row_values[i]);
  }
  BytesView row_key_at(size_t i) const { return page_->cached || index_ == nullptr ? at(i).key : page_->row_keys[i]; }
  BytesView row_value_at(size_t i) const {
    DDB_ASSERT(has_row(i));
    return page_->cached || index_ == nullptr ? at(i).value : *page_->row_values[i];
  }
  /// True if the page's rows may lack the column at this position, because SQLite has not said that it would want it.
  bool lacks_column(size_t position) const { return page_->some_columns && !is_planned(position); }

  Result<EntryReader> entry_at(size_t i) const { return EntryReader::open(table(), *index_, at(i).key, at(i).value); }
  /// What the entry tells of a column; nullptr: nothing.
  const Value* value_of(const EntryReader& entry, uint32_t id) const;
  /// For guessing joins: the values of columns in any row of the page; nullopt: not at hand.
  std::vector<std::optional<Value>> peek(size_t i, const std::vector<uint32_t>& columns) const;

 private:
  bool is_planned(size_t position) const;

  ReadTable& table_;
  const ReadPlan* plan_ = nullptr;
  const Index* index_ = nullptr;
  std::shared_ptr<ReadPage> page_ = ReadPage::none();  // shared with what the statement remembers, or a JoinWindow
  size_t position_ = 0;
  size_t begin_ = 0;
  size_t end_ = SIZE_MAX;  // of the lookup's rows, in the page of a JoinWindow or a SpanCache
  size_t passed_ = 0;
};

}  // namespace ddb::sql
