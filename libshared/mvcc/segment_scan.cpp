#include "mvcc/segment_scan.hpp"

#include <algorithm>
#include <numeric>
#include <utility>

#include "base/assert.hpp"
#include "base/rule.hpp"
#include "mvcc/key.hpp"

namespace ddb::mvcc {

namespace {

/// Cached keys cost far less than this share. But validation (P4) may have to walk over all keys of a page in one step.
constexpr uint32_t cached_keys_per_work = 8;
constexpr uint32_t work_per_seek = 8;
constexpr uint32_t columns_per_work = 4;
/// Numbers, moments and texts that repeat take less for each row.
constexpr size_t narrow_bytes_max = 16;

size_t position_of(const std::vector<batch::ColumnSource>& sources, const batch::ColumnSource& source) {
  const auto is_same = [&](const batch::ColumnSource& other) {
    return DDB_KEEPS("CC7") ? other == source : other.column.cell == source.column.cell;
  };
  return static_cast<size_t>(std::ranges::find_if(sources, is_same) - sources.begin());
}

}  // namespace

SegmentScan::SegmentScan(env::State& state, const Tentatives& tentatives, RangeColumns& columns, Request request)
    : state_{state},
      columns_{columns},
      request_{std::move(request)},
      segment_work_{columns.cache().options().segment_work},
      reader_{state, tentatives, request_.read_ts},
      rest_{encode_key(request_.span.start), encode_key(request_.span.end), request_.span.member} {}

Result<SegmentScan::Piece> SegmentScan::next() {
  DDB_ASSERT(!is_done());
  work_ = 1;
  const auto found = next_segment();
  if (!found) return std::unexpected(found.error());
  const Segment& segment = **found;
  const uint32_t first = segment.span.start < rest_.start ? segment.keys->lower_bound(rest_.start) : 0;
  const uint32_t last = segment.span.end > rest_.end ? segment.keys->lower_bound(rest_.end) : segment.chunk.size;
  Piece piece{{.size = segment.chunk.size}, batch::Rows(last - first), work_};
  std::iota(piece.rows.begin(), piece.rows.end(), first);
  piece.chunk.columns.reserve(request_.sources.size());
  for (const batch::ColumnSource& source : request_.sources)
    piece.chunk.columns.push_back(segment.chunk.columns[position_of(segment.sources, source)]);
  rest_.start = segment.span.end;
  return piece;
}

/// Returns a segment that contains the position, and has the wanted columns as of the read's timestamp.
Result<SegmentScan::SegmentPtr> SegmentScan::next_segment() {
  SegmentPtr cached = columns_.find(rest_.member, rest_.start);
  if (cached != nullptr && cached->span.start <= rest_.start) {
    if (request_.read_ts < cached->since && DDB_KEEPS("CC2")) return read_until(cached->span.end, false);
    if (SegmentPtr current = update(cached)) return current;
    if (state_.misses() > 0) return read_until(cached->span.end, false);
    columns_.erase(*cached);
    cached = columns_.find(rest_.member, rest_.start);
  }
  // A small neighbour is absorbed, or a growing table would end up in slivers.
  if (cached != nullptr && cached->work < segment_work_ / 2) cached = columns_.find(rest_.member, cached->span.end);
  return read_until(cached != nullptr ? cached->span.start : rest_.end, true);
}

Result<SegmentScan::SegmentPtr> SegmentScan::read_until(BytesView end, bool may_cache) {
  env::KeySpan span{rest_.start, Bytes{std::min<BytesView>(end, rest_.end)}, rest_.member};
  auto read = reader_.read(std::move(span), request_.sources, segment_work_);
  if (!read) return std::unexpected(std::move(read.error()));
  auto segment = std::make_shared<Segment>(*std::move(read));
  work_ += segment->work;
  columns_.cache().counts().decoded_rows += segment->chunk.size;
  // Short scans, and bounds that creep upwards, would also leave slivers.
  const bool is_sliver = segment->span.end == rest_.end && segment->work < segment_work_ / 8;
  if (may_cache && !is_sliver) offers_.push_back(segment);
  return segment;
}

/// Null: the rows have to be read anew. That reports an error again if it concerns this scan's keys and columns.
SegmentScan::SegmentPtr SegmentScan::update(SegmentPtr cached) {
  std::vector<batch::ColumnSource> missing;
  for (const batch::ColumnSource& source : request_.sources)
    if (position_of(cached->sources, source) == cached->sources.size()) missing.push_back(source);
  const auto stale = static_cast<uint32_t>(
      std::ranges::count_if(cached->changes, [&](const Segment::Change& change) { return reader_.is_stale(change); }));
  ColumnCache::Counts& counts = columns_.cache().counts();
  uint64_t& rows = missing.empty() ? counts.cached_rows : counts.decoded_rows;
  work_ += cached->work / cached_keys_per_work;
  if (stale > 0 || !missing.empty()) {
    const auto segment = std::make_shared<Segment>(*cached);
    fold_changes(*segment);
    // The limit bounds its rows, and the dictionary entries that patches leave behind.
    const bool is_patched = stale == 0 || reader_.patch(*segment, 2 * segment_work_).value_or(false);
    work_ += stale * work_per_seek + segment->work - cached->work;
    if (!is_patched || (!missing.empty() && !add_columns(*segment, std::move(missing)))) return nullptr;
    counts.patched_keys += stale;
    cached = offers_.emplace_back(segment);
  }
  rows += cached->chunk.size;
  return cached;
}

/// Forgets which keys were patched earlier, once they are many. Only reads below those versions lose the segment (CC2).
void SegmentScan::fold_changes(Segment& segment) const {
  if (segment.changes.size() <= segment_work_ / 32) return;
  std::erase_if(segment.changes, [&](const Segment::Change& change) {
    if (reader_.is_stale(change)) return false;
    if (DDB_KEEPS("CC2.fold")) segment.since = std::max(segment.since, change.since);
    return true;
  });
}

/// A patched segment has exactly the rows that this read finds, unless the disk has lost some.
bool SegmentScan::add_columns(Segment& segment, std::vector<batch::ColumnSource> sources) {
  // The walk costs more than several columns do, and a table that has had two different reports is likely to get a third.
  if (const ColumnCache& cache = columns_.cache(); cache.bytes() < cache.options().bytes_max / 2) {
    for (const batch::ColumnSource& spare : narrow_spares(segment.span))
      if (position_of(segment.sources, spare) == segment.sources.size()) sources.push_back(spare);
  }
  const auto more = reader_.read(segment.span, std::move(sources), 2 * segment_work_);
  if (more) work_ += more->work * (1 + static_cast<uint32_t>(more->sources.size()) / columns_per_work);
  if (!more || more->span != segment.span || more->chunk.size != segment.chunk.size) return false;
  segment.sources.insert(segment.sources.end(), more->sources.begin(), more->sources.end());
  segment.chunk.columns.insert(segment.chunk.columns.end(), more->chunk.columns.begin(), more->chunk.columns.end());
  return true;
}

/// Judges by the first rows of the span, once for each page.
const std::vector<batch::ColumnSource>& SegmentScan::narrow_spares(const env::KeySpan& span) {
  if (narrow_spares_) return *narrow_spares_;
  narrow_spares_.emplace();
  const auto sample = reader_.read(span, request_.spare_sources, segment_work_ / 8);
  for (size_t i = 0; sample && i < sample->sources.size(); ++i) {
    const batch::Vector& column = sample->chunk.columns[i];
    if (column.memory_bytes() < sizeof column + narrow_bytes_max * column.size) narrow_spares_->push_back(sample->sources[i]);
  }
  return *narrow_spares_;
}

bool SegmentScan::finish() {
  if (state_.misses() > 0 && DDB_KEEPS("CC5")) return true;
  bool has_room = true;
  for (auto& segment : std::exchange(offers_, {})) has_room &= columns_.offer(std::move(segment));
  return has_room;
}

}  // namespace ddb::mvcc
