#include "sql/read/read_cursor.hpp"

#include <algorithm>
#include <numeric>
#include <utility>

#include "base/assert.hpp"
#include "codec/archive.hpp"
#include "codec/selected_cells.hpp"
#include "env/span.hpp"
#include "sql/condition/index_expressions.hpp"
#include "sql/read/as_of.hpp"
#include "sql/read/row_selection.hpp"
#include "sql/row/second_keys.hpp"

namespace ddb::sql {

namespace {

// Pages grow as a statement goes on reading: few rows for a peep, few requests for a scan.
constexpr uint32_t first_rows = 256;
constexpr uint32_t first_entries = 64;  // each may cost a row as well
constexpr uint32_t growth = 4;
constexpr uint32_t rows_max = 8192;
constexpr uint32_t pages_ahead = 4;  // once a scan without a LIMIT has gone beyond its first page
constexpr size_t points_max = 4096;  // of one multi-get
constexpr uint32_t first_spilled_rows = 16;
constexpr uint32_t totals_page = 4096;  // groups
constexpr uint32_t totals_ahead = 16;   // pages, of a few hundred bytes mostly
constexpr size_t totals_pieces_max = 64;

uint32_t page_size(const ReadPlan& plan, bool entries, sqlite3_value** arguments) {
  const auto argument = [&](int i) { return i < 0 ? sqlite3_int64{0} : sqlite3_value_int64(arguments[i]); };
  const sqlite3_int64 limit = std::min<sqlite3_int64>(plan.limit >= 0 ? argument(plan.limit) : plan.rows_wanted, rows_max);
  const sqlite3_int64 offset = std::clamp<sqlite3_int64>(argument(plan.offset), 0, rows_max);
  if (limit <= 0) return entries ? first_entries : first_rows;  // none, or a negative one, which is none
  return static_cast<uint32_t>(std::min<sqlite3_int64>(limit + offset, rows_max));
}

bool is_limited(const ReadPlan& plan, sqlite3_value** arguments) {
  return plan.limit >= 0 ? sqlite3_value_int64(arguments[plan.limit]) > 0 : plan.rows_wanted > 0;
}

size_t end_of_long_offset(const ReadPlan& plan, sqlite3_value** arguments) {
  if (plan.limit < 0 || plan.offset < 0) return 0;
  const int64_t limit = sqlite3_value_int(arguments[plan.limit]);
  const int64_t offset = sqlite3_value_int(arguments[plan.offset]);
  return limit > 0 && offset > first_entries ? static_cast<size_t>(limit + offset) : 0;
}

/// Tells apart what parts of keys do not: 1 and 1.0.
void append_argument(Bytes& to, sqlite3_value* argument) {
  const int type = sqlite3_value_type(argument);
  to.push_back(static_cast<char>(type));
  if (type != SQLITE_INTEGER) return codec::append_key_part(to, view_of(argument));
  const sqlite3_int64 number = sqlite3_value_int64(argument);  // most are: as it is, that is quicker
  to.append(reinterpret_cast<const char*>(&number), sizeof number);
}

Result<std::vector<std::optional<Bytes>>> one(Result<std::optional<Bytes>> value) {
  if (!value) return std::unexpected(std::move(value.error()));
  return std::vector{*std::move(value)};
}

/// K21: the cells that FOR KEY SHARE keeps as they are: those of the keys that a reference could name.
env::Cells cells_of_unique_keys(const Table& table) {
  env::Cells cells = env::least_cells;
  for (const Index& index : table.indexes) {
    if (!index.unique || index.has_expressions()) continue;
    for (const KeyColumn& part : index.columns) cells |= env::cell_bit(part.column);
  }
  return cells;
}

/// Adds up the beginning of all pieces by one batch, and leaves in `pieces` what is still to be read.
Result<void> add_first_pages(Reader& reader, std::vector<KeyPiece>& pieces, TotalsRead& totals) {
  env::BatchRequest request{.spans = {}, .rows_max = totals_page, .select = totals.select};
  std::ranges::transform(pieces, std::back_inserter(request.spans), &KeyPiece::span);
  if (std::ranges::any_of(request.spans, env::is_point)) return {};
  const auto batch = reader.read_batch(request);
  if (!batch) return std::unexpected(batch.error());
  // Totals are merged in key order, so everything after the first incomplete piece is read again.
  const env::Cells cells = codec::cells_of_selection(totals.select);
  auto piece = pieces.begin();
  auto answer = batch->rows.begin();
  for (const env::SpanResult& result : batch->spans) {
    if (!result.is_read) break;
    reader.note_read(env::with_cells(piece->span(), cells));
    for (const auto end = answer + result.rows; answer != end; ++answer)
      if (auto merged = totals.groups.merge(*answer); !merged) return merged;
    if (result.rest) {
      piece->start = result.rest->start;
      break;
    }
    ++piece;
  }
  totals.declined = totals.is_too_large();
  pieces.erase(pieces.begin(), totals.declined ? pieces.end() : piece);
  return {};
}

}  // namespace

ReadCursor::ReadCursor(ReadContext& context, ReadTable& table) : sqlite3_vtab_cursor{}, context_{context}, table_{table} {
  context_.opened(this);
}

ReadCursor::~ReadCursor() {
  remember();
  leave_rest();
  context_.closed(this);
}

/// What was read ahead of it goes.
void ReadCursor::leave_rest() {
  if (rest_ && !spilled_ && context_.reader != nullptr) reader().leave(*rest_);
  rest_.reset();
}

bool ReadCursor::has_row(size_t i) const {
  return page_->cached || index_ == nullptr || (i < page_->row_values.size() && page_->row_values[i]);
}

BytesView ReadCursor::row_key_at(size_t i) const { return page_->cached || index_ == nullptr ? at(i).key : page_->row_keys[i]; }

BytesView ReadCursor::row_value_at(size_t i) const {
  DDB_ASSERT(has_row(i));
  if (whole_ && i == position_) return *whole_;
  return page_->cached || index_ == nullptr ? at(i).value : *page_->row_values[i];
}

void ReadCursor::reset_row() {
  whole_.reset();
  entry_.reset();
  computed_.clear();
  expressions_.clear();
}

/// The page at hand may be wanted again, and as many rows as were read.
void ReadCursor::remember() {
  if (loop_) end_lookup();
  const bool whole_lookup = !lookup_.empty() && pieces_.empty();
  if (!whole_lookup || is_remembered_ || reader().own().generation() != generation_) return;
  context_.lookups.keep(*plan_, std::move(lookup_), {page_, rest_}, generation_);
}

/// The statement has asked for the same before. Not of rows that are about to be changed: these are read anew.
bool ReadCursor::remembers(std::span<sqlite3_value*> arguments) {
  const auto lists = [](const auto& term) { return term.op == std::remove_cvref_t<decltype(term)>::Op::in; };
  const bool repeats = context_.learns(filters_ > 1) && context_.lookups.pays() && context_.totals == nullptr && !for_update();
  if (!repeats || std::ranges::any_of(plan_->equal, lists) || std::ranges::any_of(plan_->filter, lists)) return false;
  lookup_.push_back(context_.columns_meet() ? 'm' : 's');  // which decides what arguments stand for
  for (sqlite3_value* argument : arguments) append_argument(lookup_, argument);
  generation_ = reader().own().generation();
  const Lookups::Found* known = context_.lookups.find(*plan_, lookup_, generation_);
  if (known == nullptr) return false;
  page_ = known->page;
  rest_ = known->rest;
  is_remembered_ = true;
  return true;
}

/// What others hold stays as it is.
ReadPage& ReadCursor::new_page() {
  if (page_.use_count() > 1) {
    page_ = std::make_shared<ReadPage>();
  } else {
    page_->clear();
  }
  return *page_;
}

Result<void> ReadContext::check_readable(const Table& table) const {
  if (reader == nullptr) return fail(Code::internal, "no transaction to read table " + table.name + " in");
  const Timestamp since = table.readable_since(table.rows);
  if (!as_of || as_of >= since) return {};
  return fail(Code::refused, "table " + table.name + " was made or changed at " + utc(since) + ", after the time asked for",
              "ask for a later time");
}

Result<void> ReadCursor::filter(const ReadPlan& plan, std::span<sqlite3_value*> arguments) {
  if (auto readable = context_.check_readable(table()); !readable) return readable;
  ++filters_;
  remember();
  if (plan_ != &plan) loop_.reset();
  plan_ = &plan;
  if (loop_) loop_->batcher.begin_lookup();
  const bool by_index = plan.path.kind == KeyPath::Kind::index;
  lacks_entries_ = by_index && context_.as_of && context_.as_of < table().readable_since(plan.path.index);
  index_ = by_index && !lacks_entries_ ? table().index(plan.path.index) : nullptr;
  leave_rest();
  pieces_.clear();
  spilled_.reset();
  tokens_.reset();
  selects_first_ = false;
  page_rows_ = first_rows;
  ahead_ = 0;
  limited_ = false;
  select_.clear();
  is_filtered_ = false;
  selects_columns_ = false;
  sorts_ = false;
  position_ = begin_ = 0;
  end_ = SIZE_MAX;
  passed_ = 0;
  offset_end_ = filters_ == 1 && !context_.reopens ? end_of_long_offset(plan, arguments.data()) : 0;
  adds_up_ = false;
  lookup_.clear();
  is_remembered_ = false;
  reset_row();
  if (finds_in_window(arguments.data()) || remembers(arguments)) return {};
  new_page();
  auto done = find(plan, arguments.data());
  if (!done) lookup_.clear();
  return done;
}

Result<void> ReadCursor::find(const ReadPlan& plan, sqlite3_value** arguments) {
  auto first = std::exchange(context_.first, std::nullopt);
  const RangeContext ranges{table(), plan, path_prefix(table(), plan.path), context_.columns_meet()};
  auto [pieces, ambiguous] = key_pieces(ranges, arguments);
  pieces_ = std::move(pieces);
  if (context_.totals != nullptr && context_.totals->table->id == table().id) return filter_totals();
  if (!tell(false) || pieces_.empty()) return {};
  if (plan.narrowing) {
    if (auto narrowed = narrow(arguments[plan.narrowing->argument]); !narrowed || pieces_.empty()) return narrowed;
  }
  sorts_ = (ambiguous || lacks_entries_) && !plan.order.empty();
  if (!sorts_ && (!locks_page() || goes_through_all())) {
    const auto served = filter_at_hand();
    if (!served) return std::unexpected(served.error());
    if (*served) return {};
  }
  if (goes_through_all()) pieces_ = all_rows();
  page_rows_ = page_size(plan, index_ != nullptr, arguments);
  limited_ = is_limited(plan, arguments);
  if (!limited_ && loop_)
    page_rows_ = static_cast<uint32_t>(std::clamp<size_t>(loop_->rows + loop_->rows / 4, page_rows_, rows_max));
  const bool spans = index_ == nullptr && !sorts_ && !tokens_ &&
                     std::ranges::any_of(pieces_, [](const KeyPiece& piece) { return !piece.point(); });
  select_ = spans ? selection_of(table(), plan, arguments, context_.columns_meet()) : Bytes{};
  selects_columns_ = spans && plan.columns;
  if (!select_.empty() && !plan.filter.empty() && !limited_) ahead_ = pages_ahead;  // few rows a page, if any
  if (spans && first && first->table->id == table().id) select_first(std::move(first->selection));
  if (!plan.reverse) std::ranges::reverse(pieces_);
  return sorts_ ? read_sorted() : next_page();
}

/// A scan in the order that is wanted ends by itself. The rows that SQLite gets to see are those that it locks.
void ReadCursor::select_first(codec::Selection selection) {
  if (!plan_->order.empty() || locks_page() || for_update() || !can_be_added_up()) return;
  if (plan_->columns) selection.cells = cells_of(table(), *plan_->columns);
  select_ = codec::encode(selection);
  selects_first_ = true;
  static_assert(rows_max > codec::Selection::first_max);  // or a page would end as soon as it has them
  page_rows_ = rows_max;
  ahead_ = pages_ahead;
}

void ReadCursor::spent_since(uint64_t requests, size_t rows) {
  context_.cache_resources.work += rows;
  if (TableCache* const cache = this->cache()) cache->spent(reader().requests() - requests, rows);
}

/// Serves the statement from what it has read ahead, or loads the table once it has come back often enough. False: the pieces are to be read.
Result<bool> ReadCursor::filter_at_hand() {
  TableCache* const cache = this->cache();
  const bool computes = plan_->path.kind == KeyPath::Kind::index &&
                        std::ranges::any_of(plan_->path.parts, [](const KeyColumn& part) { return !part.expression.empty(); });
  if (cache == nullptr || computes || tokens_) return false;
  cache->want(*plan_);
  if (auto current = cache->catch_up(reader()); !current) return std::unexpected(current.error());
  if (!cache->loaded(reader())) {
    if (const auto served = filter_by_subset(); !served || *served) return served;
    if (const auto served = filter_by_window(); !served || *served) return served;
    if (auto slice = pieces_.size() == 1 && may_batch() ? loop().batcher.take(reader(), pieces_.front()) : std::nullopt;
        slice && !slice->rest) {
      show(*std::move(slice));
      return true;
    }
    const bool stops_early = plan_->rows_wanted > 0 || plan_->limit >= 0;
    const auto loaded =
        cache->load(reader(), *plan_, (plan_->whole() && !plan_->narrowing && !stops_early) || goes_through_all());
    if (!loaded || !*loaded) return loaded;
  }
  if (auto found = filter_by_cache(*cache); !found) return std::unexpected(found.error());
  return true;
}

Result<void> ReadCursor::filter_by_cache(TableCache& cache) {
  if (cache.is_spilled()) {
    auto file = cache.file(reader(), plan_->path);
    if (!file) return std::unexpected(file.error());
    spilled_ = *std::move(file);
    selects_columns_ = cache.some_columns();
    page_rows_ = first_spilled_rows;
    lookup_.clear();  // its rest would be a span of the file
    if (!plan_->reverse) std::ranges::reverse(pieces_);
    return next_page();
  }
  auto picks = cache.find(reader(), plan_->path, pieces_);
  if (!picks) return std::unexpected(picks.error());
  page_->picks = std::move(*picks);
  if (plan_->reverse) std::ranges::reverse(page_->picks);
  page_->cached = cache.rows();
  page_->some_columns = cache.some_columns();
  pieces_.clear();
  return locks_page() ? lock_page() : Result<void>{};
}

Result<void> ReadCursor::read_spilled() {
  if (!rest_) {
    rest_ = spilled_->span_of(pieces_.back());
    pieces_.pop_back();
  }
  auto page = spilled_->scan({.span = *std::exchange(rest_, {}), .reverse = plan_->reverse, .rows_max = page_rows_});
  if (!page) return std::unexpected(page.error());
  page_->picks.resize(page->rows.size());
  std::iota(page_->picks.begin(), page_->picks.end(), 0);
  page_->cached = std::make_shared<TableCache::Rows>(std::move(page->rows));
  page_->some_columns = selects_columns_;
  rest_ = std::move(page->rest);
  grow_pages();
  return {};
}

Result<void> ReadCursor::next() {
  if (adds_up_) return add_page();
  ++position_;
  reset_row();
  if (position_ < size() || (!rest_ && pieces_.empty())) return {};
  lookup_.clear();
  passed_ += size() - begin_;
  return next_page();
}

/// Reads until a page has a row, or nothing is left.
Result<void> ReadCursor::next_page() {
  new_page();
  position_ = begin_ = 0;
  end_ = SIZE_MAX;
  while (size() == 0 && (rest_ || !pieces_.empty()))
    if (auto done = spilled_ ? read_spilled() : read_piece(); !done) return done;
  return locks_page() ? lock_page() : Result<void>{};
}

Result<void> ReadCursor::read_piece() {
  is_filtered_ = false;
  if (tokens_ && !pieces_.back().point()) {
    std::ranges::reverse(pieces_);
    auto found = find_matches();
    std::ranges::reverse(pieces_);
    return found;
  }
  if (const auto batched = rest_ ? false : locks_page() ? read_list_to_lock() : read_batched(); !batched || *batched)
    return batched ? Result<void>{} : std::unexpected(batched.error());
  const uint64_t before = reader().requests();
  auto done = !rest_ && pieces_.back().point() ? read_points() : read_span();
  spent_since(before, size());
  return done;
}

/// K5, P13.
Result<void> ReadCursor::lock_page() {
  std::vector<Bytes> rows;
  for (size_t i = 0; i < size(); ++i) {
    const env::KeyValue& read = at(i);
    auto key = index_ == nullptr ? Result<Bytes>{read.key} : row_key_of_entry(table(), *index_, read.key, read.value);
    if (!key) return std::unexpected(key.error());
    rows.push_back(*std::move(key));
  }
  if (auto locked = reader().lock(rows, context_.locks); !locked) return locked;
  if (context_.locks == env::LockMode::key_share) {
    const env::Cells cells = cells_of_unique_keys(table());
    for (const Bytes& row : rows)
      if (!reader().knows(row)) reader().note_read(env::with_cells(env::point_span(row), cells));
  }
  if (auto added = add_second_keys(reader(), table(), rows); !added) return added;
  if (context_.locks > env::LockMode::key_share) reader().keep(rows, context_.locks > env::LockMode::share);
  return {};
}

/// A part that the path's order counts on to be one value has several: everything is read, and sorted by ORDER BY itself.
Result<void> ReadCursor::read_sorted() {
  std::vector<std::pair<Bytes, env::KeyValue>> sorted;
  for (;;) {
    if (auto done = next_page(); !done) return done;
    std::vector<env::KeyValue>& read = page_->read;
    if (read.empty()) break;
    if (index_ != nullptr)
      if (auto done = load_rows(); !done) return done;
    for (size_t i = 0; i < read.size(); ++i) {
      auto by = order_key(i);
      if (!by) return std::unexpected(by.error());
      sorted.emplace_back(std::move(*by), std::move(read[i]));
    }
  }
  std::ranges::stable_sort(sorted, {}, [](const auto& row) -> const Bytes& { return row.first; });
  for (auto& row : sorted) page_->read.push_back(std::move(row.second));
  return {};
}

Result<Bytes> ReadCursor::order_key(size_t i) {
  const auto row = table_.decoder.decode(row_key_at(i), row_value_at(i));
  if (!row) return std::unexpected(row.error());
  const auto values = views(*row);
  Bytes by;
  position_ = i;  // for index_expression()
  for (const auto& term : plan_->order) {
    const auto value = is_expression_id(term.column) ? index_expression(expression_id(0) - term.column)
                                                     : column_value(table(), RowView{row->rowid, values}, term.column);
    if (!value) return std::unexpected(value.error());
    codec::append_key_part(by, *value, term.order);
  }
  reset_row();
  return by;
}

/// By their keys, or by what an index's entries said these are.
Result<std::vector<std::optional<Bytes>>> ReadCursor::read_rows(const std::vector<Bytes>& keys) {
  if (keys.size() != 1) return read_columns(keys);
  if (for_update()) {
    auto row = reader().get_locked(keys.front(), lock_mode());
    // P12 would only check that the row still exists, and this lock lets others update it.
    if (row && lock_mode() == env::LockMode::key_share && !reader().knows(keys.front())) {
      page_->some_columns |= !sorts_ && plan_->cells != env::all_cells;
      reader().note_read(env::with_cells(env::point_span(keys.front()), sorts_ ? env::all_cells : plan_->cells));
    }
    return one(std::move(row));
  }
  if (index_ == nullptr && reads_nothing_else()) return one(reader().get_now(keys.front()));
  if (context_.one_query || sorts_ || plan_->cells == env::all_cells) return one(reader().get(keys.front()));
  page_->some_columns = true;  // CV3: any other column has to be read again
  return one(reader().get_cells(keys.front(), plan_->cells));
}

/// Those that SQLite has said it will use, where it may be spared the others.
Result<std::vector<std::optional<Bytes>>> ReadCursor::read_columns(const std::vector<Bytes>& keys) {
  if (!plan_->columns || sorts_ || context_.locks != env::LockMode::none || context_.older_nodes) return reader().get(keys);
  auto values = reader().get(keys, selection_of_columns(table(), *plan_->columns));
  context_.older_nodes = !values && values.error().code == Code::usage;
  if (context_.older_nodes) return reader().get(keys);
  page_->some_columns = true;
  return values;
}

Result<void> ReadCursor::read_points() {
  std::vector<Bytes> keys;
  while (!pieces_.empty() && pieces_.back().point() && keys.size() < points_max) {
    keys.push_back(std::move(pieces_.back().start));
    pieces_.pop_back();
  }
  auto values = index_ == nullptr ? read_rows(keys) : reader().get(keys);
  if (!values) return std::unexpected(values.error());
  for (size_t i = 0; i < keys.size(); ++i)
    if ((*values)[i]) page_->read.push_back({std::move(keys[i]), std::move(*(*values)[i])});
  return {};
}

Result<void> ReadCursor::read_span() {
  if (!rest_) {
    rest_ = env::KeySpan{std::move(pieces_.back().start), std::move(pieces_.back().end)};
    pieces_.pop_back();
  }
  if (passed_ < offset_end_ && index_ != nullptr)
    page_rows_ = static_cast<uint32_t>(std::min<size_t>(page_rows_, offset_end_ - passed_));
  auto page = reader().scan(
      {.span = std::move(*rest_), .reverse = plan_->reverse, .rows_max = page_rows_, .ahead = ahead_, .select = select_});
  rest_.reset();
  if (!page) return std::unexpected(page.error());
  if (page->rest && page->rows.size() < page_rows_) context_.cache_resources.work += rows_max;  // the range has dropped many
  page_->read = std::move(page->rows);
  is_filtered_ = !select_.empty() && reader().own().empty();
  page_->some_columns = selects_columns_;
  rest_ = std::move(page->rest);
  grow_pages();
  return {};
}

void ReadCursor::grow_pages() {
  page_rows_ = std::min(page_rows_ * growth, rows_max);
  if (!limited_) ahead_ = pages_ahead;
}

/// False: nothing is to be read.
bool ReadCursor::tell(bool totals) const {
  if (context_.log == nullptr) return true;
  context_.log->note(table(), *plan_, goes_through_all() ? all_rows() : pieces_, totals);
  return !context_.log->dry;
}

/// SQLite picks what it wants.
std::vector<KeyPiece> ReadCursor::all_rows() const {
  const Bytes prefix = row_prefix(table());
  return {{prefix, prefix_end(prefix)}};
}

bool ReadCursor::has_own(const KeyPiece& piece) const {
  const WriteBuffer& own = reader().own();
  return !own.empty() && (piece.point() ? own.has_any(env::bounds(piece.span())) : own.has_any({piece.start, piece.end}));
}

/// Only ranges that hold all that counts, and each row once, can add it up; a few points are read faster.
bool ReadCursor::can_be_added_up() const {
  if (index_ != nullptr || lacks_entries_ || plan_->point || pieces_.size() > totals_pieces_max) return false;
  return std::ranges::none_of(pieces_, [&](const KeyPiece& piece) { return has_own(piece); });
}

/// The pieces' ranges add up what they have. What SQLite takes for a row is a page of that: between two of them it looks
/// whether it is to go on.
Result<void> ReadCursor::filter_totals() {
  TotalsRead& totals = *context_.totals;
  if (plan_->path.kind == KeyPath::Kind::column && !pieces_.empty()) pieces_ = all_rows();
  totals.declined |= std::exchange(totals.asked, true) || !can_be_added_up();
  if (totals.declined || !tell(true)) pieces_.clear();
  if (pieces_.size() > 1 && context_.mechanisms.has(Mechanism::batch_lookups))
    if (auto added = add_first_pages(reader(), pieces_, totals); !added) return added;
  std::ranges::reverse(pieces_);
  adds_up_ = true;
  return add_page();
}

Result<void> ReadCursor::add_page() {
  if (!rest_ && pieces_.empty()) return {};
  if (!rest_) {
    auto [start, end] = std::move(pieces_.back());
    pieces_.pop_back();
    rest_ = end.empty() ? env::point_span(start) : env::KeySpan{std::move(start), std::move(end)};
  }
  TotalsRead& totals = *context_.totals;
  auto page = reader().scan({.span = *std::exchange(rest_, {}),
                             .reverse = false,
                             .rows_max = totals_page,
                             .ahead = totals_ahead,
                             .select = totals.select});
  if (!page) return std::unexpected(page.error());
  rest_ = std::move(page->rest);
  for (const auto& answer : page->rows)
    if (auto merged = totals.groups.merge(answer); !merged) return merged;
  totals.declined = totals.is_too_large();
  if (!totals.declined) return {};
  pieces_.clear();
  leave_rest();
  return {};
}

/// The whole of the current row, of which SQLite had not said that it would be wanted.
Result<void> ReadCursor::load_columns() {
  auto value = reader().get(Bytes{row_key_at(position_)});
  if (!value) return std::unexpected(value.error());
  if (!*value) return fail(Code::internal, "a row of table " + table().name + " has gone while it was read");
  whole_ = *std::move(value);
  return whole_row_.open(*whole_);
}

/// One multi-get for what is left of a page of entries.
Result<void> ReadCursor::load_rows() {
  DDB_ASSERT(index_ != nullptr);
  const std::vector<env::KeyValue>& entries = page_->read;
  page_->decoded.row = SIZE_MAX;
  page_->row_keys.resize(entries.size());
  page_->row_values.resize(entries.size());
  std::vector<Bytes> keys;
  for (size_t i = position_; i < (page_->is_batch ? size() : entries.size()); ++i) {
    auto key = row_key_of_entry(table(), *index_, entries[i].key, entries[i].value);
    if (!key) return std::unexpected(key.error());
    keys.push_back(std::move(*key));
  }
  const uint64_t before = reader().requests();
  auto values = read_rows(keys);
  if (!values) return std::unexpected(values.error());
  spent_since(before, keys.size());
  for (size_t i = 0; i < keys.size(); ++i) {
    if (!(*values)[i])
      return fail(Code::bad_data, "index " + index_->name + " of table " + table().name + " has an entry without a row");
    page_->row_keys[position_ + i] = std::move(keys[i]);
    page_->row_values[position_ + i] = std::move((*values)[i]);
  }
  is_remembered_ = false;  // as it is now
  if (loop_) loop_->batcher.expect_rows();
  return {};
}

}  // namespace ddb::sql
