// The join remedies of read cursors. SQLite asks an inner table once for each outer row; these look-ups are batched (lookup_batcher.hpp).
// In a long join whose keys keep rising, a scan reads along instead (join_window.hpp).
#include <algorithm>
#include <ranges>
#include <utility>

#include "sql/read/read_cursor.hpp"
#include "sql/read/row_selection.hpp"

namespace ddb::sql {

namespace {

// A span of a batch costs as much as many rows of a scan. But short joins keep their exact read set, and the rows behind the entries of
// an index are read one by one in any case.
constexpr JoinWindow::Terms instead_of_batches{.rising_min = 1024, .rows_per_lookup = 16};
constexpr JoinWindow::Terms instead_of_batches_with_rows{.rising_min = 1024, .rows_per_lookup = 2};
constexpr size_t unshared_rows_max = 16;
constexpr uint32_t locked_row_bytes = 128;

// A scan for the keys of a few outer rows costs a fraction of loading the table.
constexpr uint64_t subset_table_rows_min = 4096;
constexpr size_t subset_keys_max = 1000;
constexpr size_t subset_bytes_max = 64 << 10;
constexpr int subsets_max = 2;

bool has_columns_of(const ReadPlan& wider, const ReadPlan& plan) {
  const auto is_read = [&](uint32_t column) { return std::ranges::count(*wider.columns, column) > 0; };
  return !wider.columns || (plan.columns && std::ranges::all_of(*plan.columns, is_read));
}

}  // namespace

/// A subquery closes its cursor before the next one is used, which then gets the same loop.
JoinLoop& ReadCursor::loop() {
  if (loop_) return *loop_;
  const auto [first, last] = context_.loops.equal_range(plan_);
  auto free = std::find_if(first, last, [](const auto& loop) { return loop.second.use_count() == 1; });
  if (free == last) free = context_.loops.emplace(plan_, std::make_shared<JoinLoop>(table(), *plan_, context_.next_loop++));
  loop_ = free->second;
  loop_->batcher.begin_lookup();
  return *loop_;
}

void ReadCursor::end_lookup() {
  if (adds_up_) return;
  const size_t rows = passed_ + position_ - begin_;
  if (passed_ > 0) loop_->rows = rows;
  loop_->batcher.end_lookup(at_end() ? rows : rows + 1, at_end());
  KeyPredictor& predictor = loop_->batcher.predictor();
  if ((!context_.reopens && filters_ == 1) || !predictor.wants_results() || page_->cached) return;
  OuterRows results = rows_in_memory();
  results.position = begin_;
  results.size = position_;
  predictor.add_results(results);
}

/// Includes the rows of later look-ups, if the page is that of a batch or a window.
OuterRows ReadCursor::rows_in_memory() {
  std::vector<uint32_t> ids = plan_->columns.value_or(std::vector<uint32_t>{});
  if (!plan_->columns) std::ranges::transform(table().columns, std::back_inserter(ids), &Column::id);
  if (table().has_rowid() && table().rowid_alias == 0) ids.push_back(rowid_column);
  return {
      loop().id, std::move(ids), position_, page_->size(), [this](size_t row, const auto& columns) { return peek(row, columns); },
      table().id};
}

std::vector<OuterRows> ReadCursor::outer_rows() {
  std::vector<OuterRows> all;
  for (ReadCursor* other : context_.cursors)
    if (other != this && !other->adds_up_ && !other->at_end()) all.push_back(other->rows_in_memory());
  return all;
}

/// Without an index, loads only the rows that the predicted look-ups will find. False: they are too many, or unknown.
Result<bool> ReadCursor::filter_by_subset() {
  if (plan_->path.kind != KeyPath::Kind::column || plan_->table_rows < subset_table_rows_min || pieces_.size() != 1) return false;
  const KeyColumn& column = plan_->path.parts.front();
  const KeyPiece& piece = pieces_.front();
  const bool is_one_value = plan_->equal.front().op == KeyTerm::Op::eq && piece.start != path_prefix(table(), plan_->path) &&
                            piece.end == prefix_end(piece.start) && piece.start.size() <= env::user_key_bytes_max;
  if (!is_one_value || column.collation != Collation::binary || !is_stored(table(), column.column)) return false;
  if (!context_.mechanisms.has(Mechanism::batch_lookups)) return false;
  TableCache& subset = context_.subsets.try_emplace(plan_, table(), context_.cache_resources).first->second;
  if (!subset.is_restricted_to(piece.start)) {
    if (subset.restrictions() == subsets_max) return false;
    std::set<Bytes> keys{piece.start};
    size_t bytes = 0;
    const auto fits = [&] { return keys.size() < subset_keys_max && bytes < subset_bytes_max; };
    loop().batcher.predictor().predict(pieces_, outer_rows(), nullptr, [&](const env::KeySpan& span) {
      if (keys.insert(span.start).second) bytes += span.start.size();
      return fits();
    });
    if (keys.size() == 1 || !fits()) return false;
    subset.want(*plan_);
    subset.restrict_to(plan_->path, std::move(keys));
  }
  if (auto loaded = subset.load(reader(), *plan_, true); !loaded || !*loaded) return loaded;
  if (auto found = filter_by_cache(subset); !found) return std::unexpected(found.error());
  return true;
}

/// Reads the next spans of an IN list into one page, whose rows are then locked together. False: it has read none.
Result<bool> ReadCursor::read_list_to_lock() {
  if (pieces_.size() < 2 || pieces_.back().point() || limited_ || !context_.mechanisms.has(Mechanism::batch_lookups))
    return false;
  env::BatchRequest request{{}, plan_->reverse, page_rows_, page_rows_ * locked_row_bytes, select_};
  for (const KeyPiece& piece : pieces_ | std::views::reverse | std::views::take(page_rows_))
    request.spans.push_back(piece.span());
  auto batch = reader().read_batch(request);
  if (!batch) return std::unexpected(batch.error());
  auto row = std::move_iterator{batch->rows.begin()};
  for (size_t i = 0; i < request.spans.size() && batch->spans[i].is_read && !rest_; row += batch->spans[i++].rows) {
    env::ScanPage part{{row, row + batch->spans[i].rows}, std::move(batch->spans[i].rest)};
    if (auto covered = env::covered(request.spans[i], plan_->reverse, part.rest); !env::is_empty(covered))
      reader().note_read(std::move(covered));
    reader().add_own_writes({request.spans[i], plan_->reverse, page_rows_}, part);
    std::ranges::move(part.rows, std::back_inserter(page_->read));
    rest_ = std::move(part.rest);
    pieces_.pop_back();
  }
  page_->some_columns = selects_columns_;
  if (batch->spans.front().is_read) grow_pages();
  return batch->spans.front().is_read;
}

/// Rows that are to be locked are read with their locks.
bool ReadCursor::may_batch() const {
  if (sorts_ || selects_first_ || goes_through_all() || plan_->narrowing || locks_page() || reader().refers()) return false;
  return context_.mechanisms.has(Mechanism::batch_lookups);
}

/// False: the next piece needs an ordinary read.
Result<bool> ReadCursor::read_batched() {
  const bool is_one_request = !loop_ && index_ == nullptr && (pieces_.size() == 1 || pieces_.back().point());
  if (offset_end_ > 0 && pieces_.size() == 1) return false;
  if (!may_batch() || (is_one_request && !context_.learns(filters_ > 1))) return false;
  const auto outer = [this] { return outer_rows(); };
  const auto key_queries = [this] { return context_.key_queries.of_running(context_.db); };
  const uint64_t before = reader().requests();
  const bool had_error = context_.error.has_value();
  const bool spares_lock = context_.is_optimistic && index_ != nullptr && context_.locks == env::LockMode::none;
  auto slice = loop().batcher.read(
      reader(), {pieces_, page_rows_, select_, for_update() && !spares_lock, outer, key_queries, context_.cache_resources.work});
  if (context_.error && !had_error) return std::unexpected(*context_.error);  // a key query has failed to read
  if (!slice) return std::unexpected(slice.error());
  spent_since(before, loop_->batcher.take_fetched());
  if (!*slice) return false;
  show(**std::move(slice));
  if (rest_) grow_pages();
  return true;
}

/// Makes the slice of the next piece the current page. A look-up that is repeated gets a page of its own, which can be remembered.
void ReadCursor::show(SpanCache::Slice slice) {
  pieces_.pop_back();
  rest_ = std::exchange(slice.rest, {});
  if (slice.begin == slice.end) return;
  if (!slice.is_first_use && !lookup_.empty() && slice.end - slice.begin <= unshared_rows_max) SpanCache::unshare(slice);
  if (slice.is_shared) lookup_.clear();
  page_ = std::move(slice.page);
  position_ = begin_ = slice.begin;
  end_ = slice.end;
}

/// Rows that are to be locked are read with their locks. A window has no own writes, and the rows behind its entries may be any.
bool ReadCursor::may_use_window(const KeyPiece& piece) const {
  if (goes_through_all() || plan_->whole() || plan_->reverse || plan_->narrowing || for_update() || reader().refers())
    return false;
  return reader().own().empty() || (index_ == nullptr && !has_own(piece));
}

bool ReadCursor::take_from(JoinWindow& window, const KeyPiece& piece) {
  JoinWindow::Rows rows;
  if (!window.find(reader(), piece, rows)) return false;
  if (page_ != window.page()) page_ = window.page();
  position_ = begin_ = rows.begin;
  end_ = rows.end;
  pieces_.clear();
  lookup_.clear();  // the page has more than was looked up
  return true;
}

/// The short way to filter_by_window(), for nearly all lookups of a long join.
bool ReadCursor::finds_in_window(sqlite3_value** arguments) {
  if (!context_.learns(filters_ > 1) || !loop().window.is_open() || context_.log != nullptr || context_.totals != nullptr)
    return false;
  looked_up_.start = loop_->prefix;
  return plain_piece(table(), *plan_, arguments, looked_up_) && may_use_window(looked_up_) &&
         take_from(loop_->window, looked_up_);
}

/// False: the pieces are to be read otherwise.
Result<bool> ReadCursor::filter_by_window() {
  if (pieces_.size() != 1 || !may_use_window(pieces_.front())) return false;
  const KeyPiece& piece = pieces_.front();
  JoinLoop& join = loop();
  if (take_from(join.window, piece)) return true;
  // A subquery about the siblings of an outer row asks for what the outer loop has just read.
  for (ReadCursor* other : context_.cursors) {
    const bool shares = index_ == nullptr && other != this && other->loop_ && &other->table_ == &table_;
    if (shares && has_columns_of(*other->plan_, *plan_) && take_from(other->loop_->window, piece)) return true;
  }
  if (!join.window.should_read(reader(), piece, join.batcher.expects_rows() ? instead_of_batches_with_rows : instead_of_batches))
    return false;
  Bytes select = index_ == nullptr && plan_->columns ? selection_of_columns(table(), *plan_->columns) : Bytes{};
  join.prefix = path_prefix(table(), plan_->path);
  if (auto done = join.window.read(reader(), piece, prefix_end(join.prefix), std::move(select)); !done)
    return std::unexpected(done.error());
  return take_from(join.window, piece);
}

}  // namespace ddb::sql
