#include "sql/read/join_lookups.hpp"

#include <algorithm>
#include <set>
#include <utility>

#include "sql/read/row_selection.hpp"

namespace ddb::sql {

namespace {

// A span of a batch costs as much as many rows of a scan. But short joins keep their exact read set, and the rows behind the entries of
// an index are read one by one in any case.
constexpr JoinWindow::Terms instead_of_batches{.rising_min = 1024, .rows_per_lookup = 16};
constexpr JoinWindow::Terms instead_of_batches_with_rows{.rising_min = 1024, .rows_per_lookup = 2};
constexpr size_t unshared_rows_max = 16;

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
JoinLoop& JoinLookups::loop() {
  ReadContext& context = source_.context();
  const ReadPlan& plan = source_.plan();
  if (loop_) return *loop_;
  const auto [first, last] = context.loops.equal_range(&plan);
  auto free = std::find_if(first, last, [](const auto& loop) { return loop.second.use_count() == 1; });
  if (free == last) free = context.loops.emplace(&plan, std::make_shared<JoinLoop>(source_.table(), plan, context.next_loop++));
  loop_ = free->second;
  loop_->batcher.begin_lookup();
  return *loop_;
}

void JoinLookups::end_lookup() {
  const size_t rows = page_.passed() + page_.position() - page_.begin();
  if (page_.passed() > 0) loop_->rows = rows;
  loop_->batcher.end_lookup(page_.at_end() ? rows : rows + 1, page_.at_end());
  KeyPredictor& predictor = loop_->batcher.predictor();
  if (source_.is_first_lookup() || !predictor.wants_results() || page_.rows().cached) return;
  OuterRows results = rows_in_memory();
  results.position = page_.begin();
  results.size = page_.position();
  predictor.add_results(results);
}

/// Includes the rows of later look-ups, if the page is that of a batch or a window.
OuterRows JoinLookups::rows_in_memory() {
  const Table& table = source_.table();
  std::vector<uint32_t> ids = source_.plan().columns.value_or(std::vector<uint32_t>{});
  if (!source_.plan().columns) std::ranges::transform(table.columns, std::back_inserter(ids), &Column::id);
  if (table.has_rowid() && table.rowid_alias == 0) ids.push_back(rowid_column);
  return {loop().id,     std::move(ids),      std::min(page_.position(), page_.size() - 1),
          page_.begin(), page_.rows().size(), [this](size_t row, const auto& columns) { return page_.peek(row, columns); },
          table.id};
}

std::vector<OuterRows> JoinLookups::outer_rows() {
  std::vector<OuterRows> all;
  for (JoinLookups* other : source_.context().cursors)
    if (other != this && other->page_.has_rows()) all.push_back(other->rows_in_memory());
  return all;
}

Result<TableCache*> JoinLookups::load_subset() {
  ReadContext& context = source_.context();
  const Table& table = source_.table();
  const ReadPlan& plan = source_.plan();
  if (plan.path.kind != KeyPath::Kind::column || plan.table_rows < subset_table_rows_min || scan_.pieces().size() != 1)
    return nullptr;
  const KeyColumn& column = plan.path.parts.front();
  const KeyPiece& piece = scan_.pieces().front();
  const bool is_one_value = plan.equal.front().op == KeyTerm::Op::eq && piece.start != path_prefix(table, plan.path) &&
                            piece.end == prefix_end(piece.start) && piece.start.size() <= env::user_key_bytes_max;
  if (!is_one_value || column.collation != Collation::binary || !is_stored(table, column.column)) return nullptr;
  if (!context.mechanisms.has(Mechanism::batch_lookups)) return nullptr;
  TableCache& subset = context.subsets.try_emplace(&plan, table, context.cache_resources).first->second;
  if (!subset.is_restricted_to(piece.start)) {
    if (subset.restrictions() == subsets_max) return nullptr;
    std::set<Bytes> keys{piece.start};
    size_t bytes = 0;
    const auto fits = [&] { return keys.size() < subset_keys_max && bytes < subset_bytes_max; };
    loop().batcher.predictor().predict(scan_.pieces(), outer_rows(), nullptr, [&](const env::KeySpan& span) {
      if (keys.insert(span.start).second) bytes += span.start.size();
      return fits();
    });
    if (keys.size() == 1 || !fits()) return nullptr;
    subset.want(plan);
    subset.restrict_to(plan.path, std::move(keys));
  }
  const auto loaded = subset.load(source_.reader(), plan, true);
  if (!loaded) return std::unexpected(loaded.error());
  return *loaded ? &subset : nullptr;
}

/// Rows that are to be locked are read with their locks.
bool JoinLookups::may_batch() const {
  if (source_.sorts() || scan_.selects_first() || source_.goes_through_all() || source_.plan().narrowing ||
      source_.locks_page() || source_.reader().refers())
    return false;
  return source_.context().mechanisms.has(Mechanism::batch_lookups);
}

bool JoinLookups::filter_by_batch() {
  if (scan_.pieces().size() != 1 || !may_batch()) return false;
  auto slice = loop().batcher.take(source_.reader(), scan_.pieces().front());
  if (!slice || slice->rest) return false;
  show(*std::move(slice));
  return true;
}

Result<bool> JoinLookups::read_batched() {
  ReadContext& context = source_.context();
  const bool is_one_request =
      !loop_ && source_.index() == nullptr && (scan_.pieces().size() == 1 || scan_.pieces().back().point());
  if (scan_.has_long_offset() && scan_.pieces().size() == 1) return false;
  if (!may_batch() || (is_one_request && !source_.learns())) return false;
  const auto outer = [this] { return outer_rows(); };
  const auto key_queries = [&context] { return context.key_queries.of_running(context.db); };
  const uint64_t before = source_.reader().requests();
  const bool had_error = context.error.has_value();
  const bool spares_lock = context.is_optimistic && source_.index() != nullptr && context.locks == env::LockMode::none;
  auto slice = loop().batcher.read(
      source_.reader(), {scan_.pieces(), scan_.page_rows(), scan_.select(), source_.for_update() && !spares_lock, outer,
                         key_queries, context.cache_resources.work, arguments_, context.columns_meet()});
  if (context.error && !had_error) return std::unexpected(*context.error);  // a key query has failed to read
  if (!slice) return std::unexpected(slice.error());
  source_.spent_since(before, loop_->batcher.take_fetched());
  if (!*slice) return false;
  show(**std::move(slice));
  if (scan_.rest()) scan_.grow_pages();
  return true;
}

/// Makes the slice of the next piece the current page. A look-up that is repeated gets a page of its own, which can be remembered.
void JoinLookups::show(SpanCache::Slice slice) {
  scan_.skip_piece(std::exchange(slice.rest, {}));
  if (slice.begin == slice.end) return;
  if (!slice.is_first_use && repeated_.may_keep() && slice.end - slice.begin <= unshared_rows_max) SpanCache::unshare(slice);
  if (slice.is_shared) repeated_.give_up();
  page_.show(std::move(slice.page), slice.begin, slice.end);
}

/// Rows that are to be locked are read with their locks. A window has no own writes, and the rows behind its entries may be any.
bool JoinLookups::may_use_window(const KeyPiece& piece) const {
  const ReadPlan& plan = source_.plan();
  if (source_.goes_through_all() || plan.whole() || plan.reverse || plan.narrowing || source_.for_update() ||
      source_.reader().refers())
    return false;
  return source_.reader().own().empty() || (source_.index() == nullptr && !source_.has_own(piece));
}

bool JoinLookups::take_from(JoinWindow& window, const KeyPiece& piece) {
  JoinWindow::Rows rows;
  if (!window.find(source_.reader(), piece, rows)) return false;
  page_.show(window.page(), rows.begin, rows.end);
  scan_.skip_all();
  repeated_.give_up();  // the page has more than was looked up
  return true;
}

bool JoinLookups::finds_in_window(sqlite3_value** arguments) {
  if (!source_.learns() || !loop().window.is_open() || source_.context().log != nullptr || source_.context().totals != nullptr)
    return false;
  looked_up_.start = loop_->prefix;
  return plain_piece(source_.table(), source_.plan(), arguments, looked_up_) && may_use_window(looked_up_) &&
         take_from(loop_->window, looked_up_);
}

Result<bool> JoinLookups::filter_by_window() {
  const ReadPlan& plan = source_.plan();
  if (scan_.pieces().size() != 1 || !may_use_window(scan_.pieces().front())) return false;
  const KeyPiece& piece = scan_.pieces().front();
  JoinLoop& join = loop();
  if (take_from(join.window, piece)) return true;
  // A subquery about the siblings of an outer row asks for what the outer loop has just read.
  for (JoinLookups* other : source_.context().cursors) {
    const bool shares =
        source_.index() == nullptr && other != this && other->loop_ && &other->source_.read_table() == &source_.read_table();
    if (shares && has_columns_of(other->source_.plan(), plan) && take_from(other->loop_->window, piece)) return true;
  }
  if (!join.window.should_read(source_.reader(), piece,
                               join.batcher.expects_rows() ? instead_of_batches_with_rows : instead_of_batches))
    return false;
  Bytes select = source_.index() == nullptr && plan.columns ? selection_of_columns(source_.table(), *plan.columns) : Bytes{};
  join.prefix = path_prefix(source_.table(), plan.path);
  if (auto done = join.window.read(source_.reader(), piece, prefix_end(join.prefix), std::move(select)); !done)
    return std::unexpected(done.error());
  return take_from(join.window, piece);
}

}  // namespace ddb::sql
