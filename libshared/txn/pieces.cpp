#include "txn/pieces.hpp"

#include <algorithm>
#include <utility>

#include "base/assert.hpp"
#include "env/span.hpp"
#include "txn/span_set.hpp"

namespace ddb::txn {

namespace {

constexpr size_t record_spans_max = 64;

/// Of the writes from `first` to `end`, how far those go that lie in the range of the first.
size_t end_within_range(const Ranges& ranges, const std::vector<env::Write>& writes, size_t first, size_t end) {
  const Bytes range_end = ranges.range_of(writes[first].key).end;
  if (range_end.empty() || writes[end - 1].key < range_end) return end;
  const auto from = writes.begin() + static_cast<std::ptrdiff_t>(first);
  const auto to = writes.begin() + static_cast<std::ptrdiff_t>(end);
  const auto found =
      std::lower_bound(from, to, range_end, [](const env::Write& write, const Bytes& key) { return write.key < key; });
  return std::max(first + 1, static_cast<size_t>(found - writes.begin()));
}

}  // namespace

Pieces::Pieces(const Ranges& ranges, Writes writes, Spilled spilled, const PieceBounds& bounds)
    : ranges_{&ranges}, writes_{std::move(writes)}, spilled_{std::move(spilled)}, bounds_{bounds} {
  add_lanes(writes_, 0, writes_->size());
  if (spilled_ != nullptr) add_spilled_lanes(0, spilled_->batches.size());
}

/// All ranges take part from the beginning.
void Pieces::add_lanes(const Writes& source, size_t first, size_t end) {
  while (first < end) {
    const size_t next = end_within_range(*ranges_, *source, first, end);
    add_lane({.first = first, .next = first, .end = next, .source = source});
    first = next;
  }
}

/// A batch belongs to the range of its first key.
void Pieces::add_spilled_lanes(size_t first, size_t end) {
  while (first < end) {
    const env::KeySpan range = ranges_->range_of(spilled_->batches[first].first_key);
    size_t next = first + 1;
    while (next < end && env::bounds(range).contains(spilled_->batches[next].first_key)) ++next;
    add_lane({.first_batch = first, .next_batch = first, .end_batch = next});
    first = next;
  }
}

void Pieces::add_lane(Lane lane) {
  open_.insert(lanes_.size());
  lanes_.push_back(std::move(lane));
}

bool Pieces::read_batch(Lane& lane) {
  auto batch = spilled_->read(lane.next_batch);
  if (!batch) {
    error_ = std::move(batch.error());
    open_.clear();
    return false;
  }
  ++lane.next_batch;
  lane.next = 0;
  lane.end = batch->size();
  lane.source = std::make_shared<const std::vector<env::Write>>(*std::move(batch));
  return true;
}

std::optional<Pieces::Piece> Pieces::next() {
  if (under_way_ >= bounds_.in_all) return std::nullopt;
  const auto may_send = [&](size_t lane) { return lanes_[lane].under_way < bounds_.per_range; };
  // What is in memory goes first, or the batches of pieces that were cut anew would pile up.
  auto found = std::ranges::find_if(open_, [&](size_t lane) { return may_send(lane) && lanes_[lane].source != nullptr; });
  if (found == open_.end()) found = std::ranges::find_if(open_, may_send);
  if (found == open_.end()) return std::nullopt;
  Lane& lane = lanes_[*found];
  if (lane.source == nullptr && !read_batch(lane)) return std::nullopt;
  Piece piece = cut_piece(*found);
  if (under_way_ > 0 && bytes_under_way_ + piece.bytes > bounds_.in_all * bounds_.bytes)
    return std::nullopt;  // rows may be very long
  lane.next = piece.end;
  ++lane.under_way;
  ++under_way_;
  bytes_under_way_ += piece.bytes;
  if (lane.next == lane.end && lane.source != writes_) lane.source = nullptr;
  if (lane.next == lane.end && lane.next_batch == lane.end_batch) open_.erase(found);
  return piece;
}

/// Within one range: they may have changed since the lane was made.
Pieces::Piece Pieces::cut_piece(size_t lane) const {
  const std::vector<env::Write>& writes = *lanes_[lane].source;
  const size_t first = lanes_[lane].next;
  const size_t end = end_within_range(*ranges_, writes, first, std::min(lanes_[lane].end, first + bounds_.keys));
  Piece piece{lane, first, first, 0, lanes_[lane].source};
  for (; piece.end < end; ++piece.end) {
    const size_t bytes = writes[piece.end].key.size() + writes[piece.end].value.size();
    if (piece.end > first && piece.bytes + bytes > bounds_.bytes) break;
    piece.bytes += bytes;
  }
  return piece;
}

void Pieces::done(const Piece& piece) {
  DDB_ASSERT(under_way_ > 0);
  --lanes_[piece.lane].under_way;
  --under_way_;
  bytes_under_way_ -= piece.bytes;
}

void Pieces::cut_anew(const Piece& piece) {
  done(piece);
  add_lanes(piece.source, piece.first, piece.end);
}

Pieces Pieces::taken() const {
  Pieces again = *this;
  again.lanes_.clear();
  again.open_.clear();
  again.error_.reset();
  again.under_way_ = again.bytes_under_way_ = 0;
  for (const Lane& lane : lanes_) {
    if (lane.source == writes_) again.add_lanes(writes_, lane.first, lane.next);
    again.add_spilled_lanes(lane.first_batch, lane.next_batch);
  }
  return again;
}

std::vector<env::KeySpan> spans_of(const Ranges& ranges, std::vector<env::KeySpan> pieces) {
  std::ranges::sort(pieces, {}, &env::KeySpan::start);
  SpanSet spans{record_spans_max};
  for (auto piece = pieces.begin(); piece != pieces.end();) {
    env::KeySpan span = *piece++;
    const env::KeySpan range = ranges.range_of(span.start);
    for (; piece != pieces.end() && env::bounds(range).contains(piece->start); ++piece) span.end = std::max(span.end, piece->end);
    spans.add(std::move(span));
  }
  return spans.spans();
}

}  // namespace ddb::txn
