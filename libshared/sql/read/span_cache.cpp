#include "sql/read/span_cache.hpp"

#include <algorithm>
#include <span>
#include <utility>

#include "codec/index_entry.hpp"

namespace ddb::sql {

namespace {

constexpr size_t span_cache_bytes_max = 8 << 20;
constexpr uint32_t followed_bytes_max = 4 << 20;  // of one batch
constexpr size_t span_entry_overhead = 256;
constexpr size_t span_row_overhead = 128;

/// Empty if `all` is: a page has no row keys before its rows are read.
template <class T>
std::span<const T> in_slice(const std::vector<T>& all, const SpanCache::Slice& slice) {
  return all.empty() ? std::span{all} : std::span{all}.subspan(slice.begin, slice.end - slice.begin);
}

template <class T>
std::vector<T> copy_of_slice(const std::vector<T>& all, const SpanCache::Slice& slice) {
  const auto part = in_slice(all, slice);
  return {part.begin(), part.end()};
}

}  // namespace

void SpanCache::clear() {
  entries_.clear();
  bytes_ = 0;
}

void SpanCache::make_room() {
  if (bytes_ > span_cache_bytes_max) clear();
}

/// R7.
void SpanCache::drop_if_stale(const Reader& reader) {
  const Timestamp read_ts = reader.read_ts();
  if (era_ != reader.era() || read_ts_ != read_ts) clear();
  era_ = reader.era();
  read_ts_ = read_ts;
}

Bytes SpanCache::row_key(const env::KeyValue& entry) const {
  return Bytes{follow_->row_prefix}.append(codec::row_parts_of_entry(entry.key, entry.value, follow_->index_columns));
}

Result<SpanCache::Fetched> SpanCache::fetch(Reader& reader, env::BatchRequest request, const ReadPlan& plan) {
  auto batch = reader.read_batch(request);
  if (!batch) return std::unexpected(batch.error());
  drop_if_stale(reader);
  reverse_ = request.reverse;
  follow_ = std::move(request.follow);
  row_cells_ = plan.cells;
  span_cells_ = plan.path.kind == KeyPath::Kind::rows ? plan.cells : env::all_cells;
  const auto page = std::make_shared<ReadPage>();
  page->read = std::move(batch->rows);
  page->row_values = std::move(batch->followed);
  page->some_columns = plan.columns.has_value();
  page->is_batch = true;
  const auto complete = follow_ ? fetch_rows(reader, *page) : page->size();
  if (!complete) return std::unexpected(complete.error());

  Fetched fetched{.rows = page->size() + page->row_values.size()};
  for (size_t i = 0, begin = 0; i < request.spans.size() && begin <= *complete; begin += batch->spans[i++].rows) {
    env::SpanResult& result = batch->spans[i];
    if (!result.is_read) continue;
    auto& [start, end, member, cells] = request.spans[i];
    ++fetched.spans;
    bytes_ += span_entry_overhead + start.size() + end.size();
    entries_.insert_or_assign(
        std::move(start), Entry{std::move(end), {page, begin, begin + result.rows, std::move(result.rest)}, request.rows_max});
  }
  bytes_ += page->bytes() + page->size() * span_row_overhead;
  return fetched;
}

/// Reads the rows that the ranges of the entries have left out, as far as memory allows. Returns for how many entries it has tried.
Result<size_t> SpanCache::fetch_rows(Reader& reader, ReadPage& page) const {
  page.row_keys.reserve(page.size());
  for (const env::KeyValue& entry : page.read) page.row_keys.push_back(row_key(entry));
  size_t next = 0;
  while (next < page.size()) {
    env::BatchRequest request{.spans = {}, .bytes_max = followed_bytes_max, .select = follow_->select};
    std::vector<size_t> places;
    for (; next < page.size() && places.size() < env::batch_spans_max; ++next) {
      if (page.row_values[next]) continue;
      places.push_back(next);
      request.spans.push_back(env::point_span(page.row_keys[next]));
    }
    if (places.empty()) break;
    auto batch = reader.read_batch(request);
    if (!batch) return std::unexpected(batch.error());
    for (size_t i = 0, row = 0; i < places.size(); ++i)
      if (batch->spans[i].rows > 0) page.row_values[places[i]] = std::move(batch->rows[row++].value);
    if (page.bytes() >= followed_bytes_max)
      return static_cast<size_t>(std::ranges::find(page.row_values, false, &std::optional<Bytes>::has_value) -
                                 page.row_values.begin());
  }
  return next;
}

SpanCache::Entries::iterator SpanCache::find(const env::KeySpan& span, uint32_t rows_max) {
  auto at = entries_.upper_bound(span.start);
  if (at == entries_.begin()) return entries_.end();
  const auto& [start, entry] = *--at;
  if (span.end > entry.end) return entries_.end();
  if (!entry.slice.rest || !env::overlap(*entry.slice.rest, span)) return at;
  return span.start == start && span.end == entry.end && 2 * entry.rows_max > rows_max ? at : entries_.end();
}

std::optional<SpanCache::Slice> SpanCache::take(Reader& reader, const KeyPiece& piece, uint32_t rows_max) {
  if (entries_.empty()) return std::nullopt;
  drop_if_stale(reader);
  const env::KeySpan span = piece.span();
  const auto at = find(span, rows_max);
  if (at == entries_.end()) return std::nullopt;
  Entry& entry = at->second;
  Slice slice = entry.slice;
  const bool is_whole = span.start == at->first && span.end == entry.end;
  if (!is_whole) narrow(slice, span);
  slice.is_first_use = !entry.is_noted;
  if (slice.is_first_use) {
    entry.is_noted = is_whole;
    if (auto covered = env::covered(span, reverse_, slice.rest); !env::is_empty(covered))
      reader.note_read(env::with_cells(std::move(covered), span_cells_));
    for (size_t i = slice.begin; follow_ && i < slice.end; ++i)
      if (slice.page->row_values[i]) reader.note_read(env::with_cells(env::point_span(slice.page->row_keys[i]), row_cells_));
  }
  if (!reader.own().empty()) add_own_writes(reader, {.span = span, .reverse = reverse_, .rows_max = rows_max}, slice);
  return slice;
}

/// The slice covers all of `span`, and more.
void SpanCache::narrow(Slice& slice, const env::KeySpan& span) const {
  const auto rows = in_slice(slice.page->read, slice);
  const auto rows_before = [&](const Bytes& bound) {
    const auto comes_first = [&](const env::KeyValue& row) { return (row.key < bound) != reverse_; };
    return static_cast<size_t>(std::ranges::partition_point(rows, comes_first) - rows.begin());
  };
  slice.end = slice.begin + rows_before(reverse_ ? span.start : span.end);
  slice.begin += rows_before(reverse_ ? span.end : span.start);
  slice.rest.reset();
}

void SpanCache::unshare(Slice& slice) {
  auto page = std::make_shared<ReadPage>();
  page->read = copy_of_slice(slice.page->read, slice);
  page->row_keys = copy_of_slice(slice.page->row_keys, slice);
  page->row_values = copy_of_slice(slice.page->row_values, slice);
  page->some_columns = slice.page->some_columns;
  slice.begin = 0;
  slice.end = page->size();
  slice.page = std::move(page);
  slice.is_shared = false;
}

/// R5.
void SpanCache::add_own_writes(Reader& reader, const env::ScanRequest& request, Slice& slice) const {
  const auto is_own = [&](const Bytes& key) { return reader.knows(key); };
  if (!reader.has_own(request.span) && std::ranges::none_of(in_slice(slice.page->row_keys, slice), is_own)) return;
  unshare(slice);
  ReadPage& page = *slice.page;
  env::ScanPage merged{std::move(page.read), std::move(slice.rest)};
  reader.add_own_writes(request, merged);
  page.read = std::move(merged.rows);
  slice.rest = std::move(merged.rest);
  slice.end = page.size();

  std::map<Bytes, std::optional<Bytes>> stored;
  for (size_t i = 0; i < page.row_keys.size(); ++i) stored.emplace(std::move(page.row_keys[i]), std::move(page.row_values[i]));
  page.row_keys.clear();
  page.row_values.clear();
  if (!follow_) return;
  for (const env::KeyValue& entry : page.read) {
    const Bytes& key = page.row_keys.emplace_back(row_key(entry));
    page.row_values.push_back(is_own(key) ? *reader.get(key) : std::move(stored[key]));  // an own write needs no request
  }
}

}  // namespace ddb::sql
