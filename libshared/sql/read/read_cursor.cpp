#include "sql/read/read_cursor.hpp"

#include <algorithm>
#include <utility>

#include "base/assert.hpp"
#include "sql/read/row_reads.hpp"

namespace ddb::sql {

ReadCursor::ReadCursor(ReadContext& context, ReadTable& table) : sqlite3_vtab_cursor{}, source_{context, table}, page_{table} {
  context.opened(&join_);
}

ReadCursor::~ReadCursor() {
  end_lookup();
  source_.context().closed(&join_);
}

/// The page at hand may be wanted again, and as many rows as were read.
void ReadCursor::end_lookup() {
  if (totals_.is_open()) return totals_.close(source_);
  if (join_.has_loop()) join_.end_lookup();
  if (repeated_.may_keep() && scan_.pieces().empty()) repeated_.keep(source_, page_.shared(), scan_.rest());
  scan_.leave_rest();
}

Result<void> ReadCursor::filter(const ReadPlan& plan, std::span<sqlite3_value*> arguments) {
  if (auto readable = source_.context().check_readable(source_.table()); !readable) return readable;
  source_.count_filter();
  end_lookup();
  join_.begin_lookup(plan);
  source_.start(plan);
  scan_.start(arguments.data());
  page_.start(plan, source_.index());
  repeated_.start();
  row_.reset();
  if (join_.finds_in_window(arguments.data())) return {};
  if (const Lookups::Found* const known = repeated_.find(source_, arguments)) {
    page_.show(known->page);
    scan_.resume_at(known->rest);
    return {};
  }
  page_.renew();
  join_.use_arguments(arguments);
  auto done = find(plan, arguments.data());
  join_.use_arguments({});
  if (!done) repeated_.give_up();
  return done;
}

Result<void> ReadCursor::find(const ReadPlan& plan, sqlite3_value** arguments) {
  ReadContext& context = source_.context();
  const Table& table = source_.table();
  auto first = std::exchange(context.first, std::nullopt);
  const RangeContext ranges{table, plan, path_prefix(table, plan.path), context.columns_meet()};
  auto [pieces, ambiguous] = key_pieces(ranges, arguments);
  if (context.totals != nullptr && context.totals->table->id == table.id) return totals_.start(source_, std::move(pieces));
  scan_.set_pieces(std::move(pieces));
  if (!source_.tell(scan_.pieces(), false) || scan_.is_done()) return {};
  if (plan.narrowing) {
    if (auto narrowed = scan_.narrow(arguments[plan.narrowing->argument]); !narrowed || scan_.is_done()) return narrowed;
  }
  source_.check_order(ambiguous);
  if (!source_.sorts() && (!source_.locks_page() || source_.goes_through_all())) {
    const auto served = filter_at_hand();
    if (!served) return std::unexpected(served.error());
    if (*served) return {};
  }
  scan_.prepare(arguments, join_.rows_before(), first);
  return source_.sorts() ? read_sorted() : next_page();
}

/// Serves the statement from what it has read ahead, or loads the table once it has come back often enough. False: the pieces are to be read.
Result<bool> ReadCursor::filter_at_hand() {
  const ReadPlan& plan = source_.plan();
  TableCache* cache = source_.cache();
  const bool computes = plan.path.kind == KeyPath::Kind::index &&
                        std::ranges::any_of(plan.path.parts, [](const KeyColumn& part) { return !part.expression.empty(); });
  if (cache == nullptr || computes || scan_.searches_tokens()) return false;
  cache->want(plan);
  if (auto current = cache->catch_up(source_.reader()); !current) return std::unexpected(current.error());
  if (!cache->loaded(source_.reader())) {
    const auto subset = join_.load_subset();
    if (!subset) return std::unexpected(subset.error());
    if (*subset != nullptr) {
      cache = *subset;
    } else {
      if (auto served = join_.filter_by_window(); !served || *served) return served;
      if (join_.filter_by_batch()) return true;
      const bool stops_early = plan.rows_wanted > 0 || plan.limit >= 0;
      const bool wants_all = (plan.whole() && !plan.narrowing && !stops_early) || source_.goes_through_all();
      if (auto loaded = cache->load(source_.reader(), plan, wants_all); !loaded || !*loaded) return loaded;
    }
  }
  if (auto found = filter_by_cache(*cache); !found) return std::unexpected(found.error());
  return true;
}

Result<void> ReadCursor::filter_by_cache(TableCache& cache) {
  if (auto used = scan_.use_cache(cache); !used) return used;
  if (!scan_.is_spilled()) return source_.locks_page() ? lock_page(source_, page_) : Result<void>{};
  repeated_.give_up();  // its rest would be a span of the file
  return next_page();
}

Result<void> ReadCursor::next() {
  if (totals_.is_open()) return totals_.add_page(source_);
  page_.move_to(page_.position() + 1);
  row_.reset();
  if (!page_.at_end() || scan_.is_done()) return {};
  repeated_.give_up();
  page_.pass();
  return next_page();
}

/// Reads until a page has a row, or nothing is left.
Result<void> ReadCursor::next_page() {
  page_.renew();
  while (page_.size() == 0 && !scan_.is_done())
    if (auto done = scan_.is_spilled() ? scan_.read_spilled() : read_piece(); !done) return done;
  return source_.locks_page() ? lock_page(source_, page_) : Result<void>{};
}

Result<void> ReadCursor::read_piece() {
  if (const auto begun = scan_.begin_piece(); !begun || !*begun) return begun ? Result<void>{} : std::unexpected(begun.error());
  const auto batched = scan_.rest() ? false : source_.locks_page() ? scan_.read_list_to_lock() : join_.read_batched();
  if (!batched) return std::unexpected(batched.error());
  return *batched ? Result<void>{} : scan_.read();
}

/// A part that the path's order counts on to be one value has several: everything is read, and sorted by ORDER BY itself.
Result<void> ReadCursor::read_sorted() {
  std::vector<std::pair<Bytes, env::KeyValue>> sorted;
  for (;;) {
    if (auto done = next_page(); !done) return done;
    std::vector<env::KeyValue>& read = page_.rows().read;
    if (read.empty()) break;
    if (source_.index() != nullptr)
      if (auto done = load_rows(); !done) return done;
    for (size_t i = 0; i < read.size(); ++i) {
      page_.move_to(i);
      auto by = row_.order_key(page_);
      if (!by) return std::unexpected(by.error());
      row_.reset();
      sorted.emplace_back(std::move(*by), std::move(read[i]));
    }
  }
  std::ranges::stable_sort(sorted, {}, [](const auto& row) -> const Bytes& { return row.first; });
  for (auto& row : sorted) page_.rows().read.push_back(std::move(row.second));
  return {};
}

Result<ValueView> ReadCursor::column(size_t position) {
  DDB_ASSERT(!at_end());
  if (totals_.is_open()) return ValueView{};
  if (!page_.has_row(page_.position())) {
    ValueView value;
    const auto found = row_.read_from_entry(page_, position, value);
    if (!found) return std::unexpected(found.error());
    if (*found) return value;
    if (auto done = load_rows(); !done) return std::unexpected(done.error());
  }
  if (position == source_.table().columns.size()) return codec::BlobView{page_.row_key_at(page_.position())};
  if (!row_.is_whole() && page_.lacks_column(position)) {
    if (auto done = load_columns(); !done) return std::unexpected(done.error());
  }
  return row_.column(page_, position);
}

Result<int64_t> ReadCursor::rowid() {
  if (totals_.is_open()) return 0;
  if (source_.table().clustering != Clustering::rowid && !page_.has_row(page_.position()))
    if (auto done = load_rows(); !done) return std::unexpected(done.error());
  return row_.rowid(page_);
}

Result<void> ReadCursor::load_rows() {
  if (auto done = load_rows_of_entries(source_, page_); !done) return done;
  repeated_.note_growth();
  join_.expect_rows();
  return {};
}

/// The whole of the current row, of which SQLite had not said that it would be wanted.
Result<void> ReadCursor::load_columns() {
  auto value = source_.reader().get(Bytes{page_.row_key_at(page_.position())});
  if (!value) return std::unexpected(value.error());
  if (!*value) return fail(Code::internal, "a row of table " + source_.table().name + " has gone while it was read");
  return row_.set_whole(**std::move(value));
}

}  // namespace ddb::sql
