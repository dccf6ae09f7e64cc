#include "sql/read/table_cache.hpp"

#include <algorithm>
#include <utility>

#include "codec/archive.hpp"
#include "sql/read/row_selection.hpp"
#include "sql/row/cell_mask.hpp"
#include "sql/row/index_entries.hpp"
#include "sql/row/rows.hpp"
#include "sql/row/sorter.hpp"

namespace ddb::sql {

namespace {

constexpr uint32_t page_rows = 8192;
constexpr int restarts_max = 3;
constexpr uint32_t first_cached_rows = 256;
constexpr uint64_t requests_before_load = 16;
constexpr uint64_t scans_before_spill = 4;      // a sort on disk costs as much as several scans that nodes filter
constexpr uint64_t scans_before_tracking = 16;  // of a table that the statement keeps writing
constexpr uint64_t poor_requests_min = 64;
constexpr uint64_t poor_request_rows = 64;
constexpr size_t cached_bytes_max = 96 << 20;    // of all tables of a statement
constexpr size_t never_spilled_bytes = 4 << 20;  // of one table
constexpr size_t cached_row_overhead = 128;      // including its place in one sorted path
constexpr size_t exactly_noted_max = 2048;
constexpr size_t rows_between_yields = 4096;
constexpr size_t comparisons_between_yields = 32768;

bool has_stored_parts(const Table& table, const KeyPath& path) {
  return std::ranges::all_of(path.parts, [&](const KeyColumn& part) { return is_stored(table, part.column); });
}

}  // namespace

Bytes path_prefix(const Table& table, const KeyPath& path) {
  return path.kind == KeyPath::Kind::index ? index_prefix(table, *table.index(path.index)) : row_prefix(table);
}

TableCache::TableCache(const Table& table, CacheResources& resources)
    : table_{table},
      resources_{resources},
      span_{row_prefix(table), prefix_end(row_prefix(table))},
      decoder_{table},
      stored_{table} {}

void TableCache::spent(uint64_t requests, uint64_t rows) {
  requests_spent_ += requests;
  rows_spent_ += rows;
}

/// In rows of a scan. A request takes the processor time of 100 rows, and over a network the latency of thousands. A statement that
/// has made many is likely to make many more, so their price rises. Rows count little, because a loaded table has to be searched too.
/// If many requests get few rows, the table may also cost as much as the rest of the statement has.
uint64_t TableCache::credit() const {
  if (requests_spent_ < requests_before_load) return 0;
  const uint64_t shared =
      requests_spent_ >= poor_requests_min && rows_spent_ < requests_spent_ * poor_request_rows ? resources_.work : 0;
  return shared + requests_spent_ * std::clamp<uint64_t>(2 * requests_spent_, 100, 2048) + rows_spent_ / 4;
}

void TableCache::want(const ReadPlan& plan) {
  if (!columns_ || std::ranges::find(plans_, &plan) != plans_.end()) return;
  plans_.push_back(&plan);
  if (!plan.columns || !has_stored_parts(table_, plan.path)) {
    columns_.reset();
    widened_ = true;
    return;
  }
  const auto add = [&](uint32_t column) {
    const auto at = std::ranges::lower_bound(*columns_, column);
    if (at != columns_->end() && *at == column) return;
    columns_->insert(at, column);
    widened_ = true;
  };
  std::ranges::for_each(*plan.columns, add);
  for (const auto& part : plan.path.parts) add(part.column);
}

void TableCache::restrict_to(const KeyPath& path, std::set<Bytes> keys) {
  subset_ = std::move(keys);
  subset_column_ = path.parts.front().column;
  ++restrictions_;
  widened_ = true;
}

Bytes TableCache::selection() const {
  if (subset_.empty()) return columns_ ? selection_of_columns(table_, *columns_) : Bytes{};
  RowSelection rows{table_};
  codec::SelectStep step{.op = codec::SelectOp::in, .column = rows.column(subset_column_)};
  for (const Bytes& key : subset_) step.parts.push_back(key.substr(span_.start.size()));
  rows.add(std::move(step));
  if (columns_) rows.keep(*columns_);
  return codec::encode(rows.selection());
}

void TableCache::start_anew(uint64_t generation) {
  rows_ = std::make_shared<Rows>();  // cursors may still walk the old ones
  paths_.clear();
  files_.clear();
  written_.clear();
  spilled_.reset();
  noted_era_.reset();
  rest_ = span_;
  if (started_ && !widened_) requests_spent_ = rows_spent_ = 0;
  if (std::exchange(started_, true) && generation_ != generation) given_up_ = ++restarts_ > restarts_max;
  generation_ = generation;
  widened_ = false;
  select_ = selection();
  cells_ = columns_ ? cell_mask(table_, *columns_) : env::all_cells;
  rows_loaded_ = 0;
  resources_.bytes -= std::exchange(bytes_, 0);
  memory_.resize(0);
}

Result<bool> TableCache::load(Reader& reader, const ReadPlan& plan, bool scans_all) {
  if (loaded(reader)) return true;
  const bool has_no_index = plan.path.kind == KeyPath::Kind::column;
  const uint64_t scans = !subset_.empty() ? scans_before_spill : scans_all ? ++scans_[&plan] : 0;
  const bool tracks_writes = restarts_ > restarts_max && has_no_index && scans >= scans_before_tracking;
  if (!tracks_writes && (given_up_ || (scans < 2 && credit() <= plan.table_rows))) return false;
  if (tracks_writes || !is_current(reader)) start_anew(reader.own().generation(span_.start));
  if (tracks_writes) {
    given_up_ = false;
    scans_.clear();
  }
  const bool must_sort = has_no_index && scans >= scans_before_spill;
  while (rest_ && !given_up_) {
    const auto rows =
        scans > 1 ? page_rows : static_cast<uint32_t>(std::clamp<uint64_t>(4 * rows_loaded_, first_cached_rows, page_rows));
    const bool spills = tracks_writes || is_spilled() || is_over_memory();
    if (!must_sort && (scans < 2 || spills) && credit() < rows_loaded_ + rows) break;
    auto done = load_page(reader, rows);
    if (done && (spills || !resources_.in_memory)) done = spill();
    if (done) done = resources_.yield();
    given_up_ = !done;
    if (!done) return std::unexpected(done.error());
  }
  return loaded(reader);
}

Result<void> TableCache::catch_up(Reader& reader) {
  if (!is_spilled() || rest_) return {};
  const auto keys = reader.own().written_since(span_.start, generation_);
  if (!keys) return {};
  for (const Bytes& key : *keys) {
    written_.insert(key);
    for (const auto& rows : files_)
      if (auto applied = apply_write(reader, key, *rows); !applied) return applied;
  }
  generation_ += keys->size();
  return {};
}

Result<void> TableCache::apply_write(Reader& reader, const Bytes& key, SpilledRows& rows) {
  auto value = reader.get(key);
  if (!value) return std::unexpected(value.error());
  rows.erase(key);
  if (!*value) return {};
  env::KeyValue row{key, **std::move(value)};
  const auto place = rows.path().kind == KeyPath::Kind::rows ? key : path_key(rows.path(), path_prefix(table_, rows.path()), row);
  if (!place) return std::unexpected(place.error());
  rows.add(*place, std::move(row));
  return {};
}

bool TableCache::is_over_memory() const {
  const MemoryBudget& budget = MemoryBudget::of_process();
  return bytes_ > never_spilled_bytes &&
         (resources_.bytes > std::min(cached_bytes_max, budget.capacity() / 8) || budget.available() == 0);
}

/// R7: rows outside the read set do not survive a change of read_ts.
bool TableCache::is_current(const Reader& reader) const {
  return started_ && !widened_ && generation_ == reader.own().generation(span_.start) &&
         (noted_era_ || read_ts_ == reader.read_ts());
}

bool TableCache::loaded(const Reader& reader) const { return !rest_ && !given_up_ && is_current(reader); }

Result<void> TableCache::load_page(Reader& reader, uint32_t rows) {
  auto page = reader.scan_speculatively({.span = *rest_, .reverse = false, .rows_max = rows, .select = select_});
  if (!page) return std::unexpected(page.error());
  read_ts_ = reader.read_ts();
  rows_loaded_ += std::max<size_t>(page->rows.size(), first_cached_rows);  // a page of deleted rows costs something too
  size_t bytes = 0;
  for (const auto& row : page->rows) bytes += row.key.size() + row.value.size() + cached_row_overhead;
  bytes_ += bytes;
  resources_.bytes += bytes;
  memory_.resize(bytes_);
  std::ranges::move(page->rows, std::back_inserter(*rows_));
  rest_ = page->rest;
  if (!rest_) resources_.work += rows_loaded_;
  return {};
}

/// Moves the rows in memory to the end of the file.
Result<void> TableCache::spill() {
  if (!is_spilled()) spilled_ = std::make_shared<SortedFile>(MemoryUse::cache);
  size_t rows = 0;
  for (const env::KeyValue& row : std::exchange(*rows_, {})) {
    auto done = spilled_->append(row.key, row.value);
    if (done && ++rows % rows_between_yields == 0) done = resources_.yield();
    if (!done) return done;
  }
  resources_.bytes -= std::exchange(bytes_, 0);
  memory_.resize(0);
  return {};
}

Result<std::shared_ptr<SpilledRows>> TableCache::file(Reader& reader, const KeyPath& path) {
  note_table(reader);
  for (const auto& rows : files_)
    if (rows->path() == path) return rows;
  const auto sorted = path.kind == KeyPath::Kind::rows ? spilled_ : sort_file(path);
  if (!sorted) return std::unexpected(sorted.error());
  auto rows = std::make_shared<SpilledRows>(path, *sorted);
  for (const Bytes& key : written_)
    if (auto applied = apply_write(reader, key, *rows); !applied) return std::unexpected(applied.error());
  return files_.emplace_back(std::move(rows));
}

Result<std::shared_ptr<SortedFile>> TableCache::sort_file(const KeyPath& path) {
  Sorter sorter{{.runs_max = 256}};  // it cannot yield while it merges a full level
  const Bytes prefix = path_prefix(table_, path);
  for (std::optional rest = span_; rest;) {
    auto page = spilled_->scan({.span = *rest, .rows_max = rows_between_yields});
    if (!page) return std::unexpected(page.error());
    for (env::KeyValue& row : page->rows) {
      const auto key = path_key(path, prefix, row);
      if (!key) return std::unexpected(key.error());
      if (auto added = sorter.add(*key, SpilledRows::file_value(std::move(row))); !added) return std::unexpected(added.error());
    }
    if (auto may = resources_.yield(); !may) return std::unexpected(may.error());
    rest = std::move(page->rest);
  }
  auto file = std::make_shared<SortedFile>(MemoryUse::cache);
  for (size_t rows = 1;; ++rows) {
    const auto pair = sorter.next();
    if (!pair) return std::unexpected(pair.error());
    if (!*pair) break;
    auto done = file->append((*pair)->key, (*pair)->value);
    if (done && rows % rows_between_yields == 0) done = resources_.yield();
    if (!done) return std::unexpected(done.error());
  }
  return file;
}

/// As an index would have it.
Result<Bytes> TableCache::path_key(const KeyPath& path, const Bytes& prefix, const env::KeyValue& row) {
  Bytes key = prefix;
  if (!has_stored_parts(table_, path)) {
    if (auto done = append_computed(key, path, row); !done) return std::unexpected(done.error());
  } else {
    if (auto opened = stored_.open(row.key, row.value); !opened) return std::unexpected(opened.error());
    for (const auto& part : path.parts) {
      const auto value = stored_.value(part.column);
      if (!value) return std::unexpected(value.error());
      codec::append_key_part(key, *value, part.order());
    }
  }
  key.append(row.key);  // rows with equal parts stay in the order of their keys
  return key;
}

Result<void> TableCache::append_computed(Bytes& key, const KeyPath& path, const env::KeyValue& row) {
  const auto decoded = decoder_.decode(row.key, row.value);
  if (!decoded) return std::unexpected(decoded.error());
  const auto values = views(*decoded);
  for (const auto& part : path.parts)
    codec::append_key_part(key, column_value(table_, {decoded->rowid, values}, part.column), part.order());
  return {};
}

Result<const TableCache::Sorted*> TableCache::sorted(const KeyPath& path) {
  for (const auto& [known, rows] : paths_)
    if (known == path) return &rows;
  Sorted sorted;
  sorted.reserve(rows_->size());
  const Bytes prefix = path_prefix(table_, path);
  for (uint32_t i = 0; i < rows_->size(); ++i) {
    auto key = path_key(path, prefix, (*rows_)[i]);
    if (!key) return std::unexpected(key.error());
    sorted.emplace_back(*std::move(key), i);
    if (auto may = (i + 1) % rows_between_yields == 0 ? resources_.yield() : Result<void>{}; !may)
      return std::unexpected(may.error());
  }
  size_t comparisons = 0;
  std::ranges::sort(sorted, [&](const auto& a, const auto& b) {
    if (++comparisons % comparisons_between_yields == 0) (void)resources_.yield();  // SQLite reports an interrupt afterwards
    return a.first < b.first;
  });
  return &paths_.emplace_back(path, std::move(sorted)).second;
}

std::vector<uint32_t> TableCache::find_rows(const std::vector<KeyPiece>& pieces) const {
  std::vector<uint32_t> found;
  const auto at = [&](const Bytes& key) {
    return static_cast<uint32_t>(std::ranges::lower_bound(*rows_, key, {}, &env::KeyValue::key) - rows_->begin());
  };
  for (const auto& piece : pieces) {
    const uint32_t from = at(piece.start);
    uint32_t to = piece.point() ? from : at(piece.end);
    if (piece.point() && from < rows_->size() && (*rows_)[from].key == piece.start) to = from + 1;
    for (uint32_t i = from; i < to; ++i) found.push_back(i);
  }
  return found;
}

Result<std::vector<uint32_t>> TableCache::find(Reader& reader, const KeyPath& path, const std::vector<KeyPiece>& pieces) {
  auto found = path.kind == KeyPath::Kind::rows ? find_rows(pieces) : find_sorted(path, pieces);
  if (found) note_found(reader, path, pieces, *found);
  return found;
}

void TableCache::note_table(Reader& reader) {
  if (std::exchange(noted_era_, reader.era()) != reader.era()) reader.note_read(env::with_cells(span_, cells_));
}

/// Notes what the look-up would have read without the cache.
void TableCache::note_found(Reader& reader, const KeyPath& path, const std::vector<KeyPiece>& pieces,
                            const std::vector<uint32_t>& found) {
  noted_ += pieces.size() + found.size();
  if (noted_era_ || noted_ > exactly_noted_max || path.kind == KeyPath::Kind::column) return note_table(reader);
  const bool are_rows = path.kind == KeyPath::Kind::rows;
  for (const KeyPiece& piece : pieces) reader.note_read(env::with_cells(piece.span(), are_rows ? cells_ : env::all_cells));
  if (are_rows) return;
  for (const uint32_t row : found) reader.note_read(env::with_cells(env::point_span((*rows_)[row].key), cells_));
}

Result<std::vector<uint32_t>> TableCache::find_sorted(const KeyPath& path, const std::vector<KeyPiece>& pieces) {
  const auto rows = sorted(path);
  if (!rows) return std::unexpected(rows.error());
  std::vector<uint32_t> found;
  for (const auto& piece : pieces) {
    // A row's key follows the parts: an exact entry is a range here.
    const Bytes end = piece.point() ? prefix_end(piece.start) : piece.end;
    auto at = std::ranges::lower_bound(**rows, piece.start, {}, [](const auto& row) -> const Bytes& { return row.first; });
    for (; at != (*rows)->end() && (end.empty() || at->first < end); ++at) found.push_back(at->second);
  }
  return found;
}

}  // namespace ddb::sql
