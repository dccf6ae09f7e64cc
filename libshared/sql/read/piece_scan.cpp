#include "sql/read/piece_scan.hpp"

#include <algorithm>
#include <iterator>
#include <numeric>
#include <ranges>
#include <utility>

#include "codec/archive.hpp"
#include "env/span.hpp"
#include "sql/read/row_reads.hpp"
#include "sql/read/row_selection.hpp"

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
constexpr uint32_t locked_row_bytes = 128;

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

}  // namespace

void PieceScan::start(sqlite3_value** arguments) {
  pieces_.clear();
  spilled_.reset();
  tokens_.close();
  page_rows_ = first_rows;
  ahead_ = 0;
  offset_end_ = source_.is_first_lookup() ? end_of_long_offset(source_.plan(), arguments) : 0;
  select_.clear();
  limited_ = is_filtered_ = selects_columns_ = selects_first_ = false;
}

void PieceScan::prepare(sqlite3_value** arguments, size_t rows_before, std::optional<FirstRead>& first) {
  const ReadPlan& plan = source_.plan();
  if (source_.goes_through_all()) pieces_ = source_.all_rows();
  page_rows_ = page_size(plan, source_.index() != nullptr, arguments);
  limited_ = is_limited(plan, arguments);
  if (!limited_) page_rows_ = static_cast<uint32_t>(std::clamp<size_t>(rows_before + rows_before / 4, page_rows_, rows_max));
  const bool spans = source_.index() == nullptr && !source_.sorts() && !tokens_.is_open() &&
                     std::ranges::any_of(pieces_, [](const KeyPiece& piece) { return !piece.point(); });
  select_ = spans ? selection_of(source_.table(), plan, arguments, source_.context().columns_meet()) : Bytes{};
  selects_columns_ = spans && plan.columns;
  if (!select_.empty() && !plan.filter.empty() && !limited_) ahead_ = pages_ahead;  // few rows a page, if any
  if (spans && first && first->table->id == source_.table().id) select_first(std::move(first->selection));
  if (!plan.reverse) std::ranges::reverse(pieces_);
}

/// A scan in the order that is wanted ends by itself. The rows that SQLite gets to see are those that it locks.
void PieceScan::select_first(codec::Selection selection) {
  const ReadPlan& plan = source_.plan();
  if (!plan.order.empty() || source_.locks_page() || source_.for_update() || !source_.can_be_added_up(pieces_)) return;
  if (plan.columns) selection.cells = cells_of(source_.table(), *plan.columns);
  select_ = codec::encode(selection);
  selects_first_ = true;
  static_assert(rows_max > codec::Selection::first_max);  // or a page would end as soon as it has them
  page_rows_ = rows_max;
  ahead_ = pages_ahead;
}

Result<void> PieceScan::use_cache(TableCache& cache) {
  ReadPage& rows = page_.rows();
  const ReadPlan& plan = source_.plan();
  if (cache.is_spilled()) {
    auto file = cache.file(source_.reader(), plan.path);
    if (!file) return std::unexpected(file.error());
    spilled_ = *std::move(file);
    selects_columns_ = cache.some_columns();
    page_rows_ = first_spilled_rows;
    if (!plan.reverse) std::ranges::reverse(pieces_);
    return {};
  }
  auto picks = cache.find(source_.reader(), plan.path, pieces_);
  if (!picks) return std::unexpected(picks.error());
  rows.picks = std::move(*picks);
  if (plan.reverse) std::ranges::reverse(rows.picks);
  rows.cached = cache.rows();
  rows.some_columns = cache.some_columns();
  pieces_.clear();
  return {};
}

void PieceScan::leave_rest() {
  if (rest_ && !spilled_ && source_.context().reader != nullptr) source_.reader().leave(*rest_);
  rest_.reset();
}

void PieceScan::grow_pages() {
  page_rows_ = std::min(page_rows_ * growth, rows_max);
  if (!limited_) ahead_ = pages_ahead;
}

Result<void> PieceScan::read_spilled() {
  ReadPage& rows = page_.rows();
  if (!rest_) {
    rest_ = spilled_->span_of(pieces_.back());
    pieces_.pop_back();
  }
  auto page = spilled_->scan({.span = *std::exchange(rest_, {}), .reverse = source_.plan().reverse, .rows_max = page_rows_});
  if (!page) return std::unexpected(page.error());
  rows.picks.resize(page->rows.size());
  std::iota(rows.picks.begin(), rows.picks.end(), 0);
  rows.cached = std::make_shared<TableCache::Rows>(std::move(page->rows));
  rows.some_columns = selects_columns_;
  rest_ = std::move(page->rest);
  grow_pages();
  return {};
}

Result<bool> PieceScan::begin_piece() {
  is_filtered_ = false;
  if (!tokens_.is_open() || pieces_.back().point()) return true;
  std::ranges::reverse(pieces_);
  const auto found = tokens_.find_matches(source_, pieces_);
  std::ranges::reverse(pieces_);
  if (!found) return std::unexpected(found.error());
  return false;
}

Result<bool> PieceScan::read_list_to_lock() {
  const ReadPlan& plan = source_.plan();
  Reader& reader = source_.reader();
  if (pieces_.size() < 2 || pieces_.back().point() || limited_ || !source_.context().mechanisms.has(Mechanism::batch_lookups))
    return false;
  env::BatchRequest request{{}, plan.reverse, page_rows_, page_rows_ * locked_row_bytes, select_};
  for (const KeyPiece& piece : pieces_ | std::views::reverse | std::views::take(page_rows_))
    request.spans.push_back(piece.span());
  auto batch = reader.read_batch(request);
  if (!batch) return std::unexpected(batch.error());
  auto row = std::move_iterator{batch->rows.begin()};
  for (size_t i = 0; i < request.spans.size() && batch->spans[i].is_read && !rest_; row += batch->spans[i++].rows) {
    env::ScanPage part{{row, row + batch->spans[i].rows}, std::move(batch->spans[i].rest)};
    if (auto covered = env::covered(request.spans[i], plan.reverse, part.rest); !env::is_empty(covered))
      reader.note_read(std::move(covered));
    reader.add_own_writes({request.spans[i], plan.reverse, page_rows_}, part);
    std::ranges::move(part.rows, std::back_inserter(page_.rows().read));
    rest_ = std::move(part.rest);
    pieces_.pop_back();
  }
  page_.rows().some_columns = selects_columns_;
  if (batch->spans.front().is_read) grow_pages();
  return batch->spans.front().is_read;
}

Result<void> PieceScan::read() {
  const uint64_t before = source_.reader().requests();
  auto done = !rest_ && pieces_.back().point() ? read_points() : read_span();
  source_.spent_since(before, page_.size());
  return done;
}

Result<void> PieceScan::read_points() {
  std::vector<Bytes> keys;
  while (!pieces_.empty() && pieces_.back().point() && keys.size() < points_max) {
    keys.push_back(std::move(pieces_.back().start));
    pieces_.pop_back();
  }
  auto values =
      source_.index() == nullptr ? read_rows_for(source_, page_.rows(), keys, pieces_.empty()) : source_.reader().get(keys);
  if (!values) return std::unexpected(values.error());
  for (size_t i = 0; i < keys.size(); ++i)
    if ((*values)[i]) page_.rows().read.push_back({std::move(keys[i]), std::move(*(*values)[i])});
  return {};
}

Result<void> PieceScan::read_span() {
  if (!rest_) {
    rest_ = env::KeySpan{std::move(pieces_.back().start), std::move(pieces_.back().end)};
    pieces_.pop_back();
  }
  if (page_.passed() < offset_end_ && source_.index() != nullptr)
    page_rows_ = static_cast<uint32_t>(std::min<size_t>(page_rows_, offset_end_ - page_.passed()));
  auto page = source_.reader().scan(
      {.span = std::move(*rest_), .reverse = source_.plan().reverse, .rows_max = page_rows_, .ahead = ahead_, .select = select_});
  rest_.reset();
  if (!page) return std::unexpected(page.error());
  if (page->rest && page->rows.size() < page_rows_)
    source_.context().cache_resources.work += rows_max;  // the range has dropped many
  page_.rows().read = std::move(page->rows);
  is_filtered_ = !select_.empty() && source_.reader().own().empty();
  page_.rows().some_columns = selects_columns_;
  rest_ = std::move(page->rest);
  grow_pages();
  return {};
}

}  // namespace ddb::sql
