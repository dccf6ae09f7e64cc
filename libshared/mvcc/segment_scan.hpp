// Yields the rows of a span as chunks, from the column cache or from table `data`.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <vector>

#include "base/result.hpp"
#include "mvcc/column_cache.hpp"
#include "mvcc/segment_reader.hpp"

namespace ddb::mvcc {

/// One page of an ascending scan, within one callback of a core. Locks, floors and thresholds are the caller's business.
class SegmentScan {
 public:
  struct Request {
    env::KeySpan span;  // of user keys, with an end
    Timestamp read_ts;
    std::vector<batch::ColumnSource> sources;
    std::vector<batch::ColumnSource> spare_sources;  // other columns, which may be cached along
  };
  struct Piece {
    batch::Chunk chunk;  // a column for each source
    batch::Rows rows;    // those within the span
    uint32_t work = 0;   // in the unit of Segment::work; cached rows count less
  };

  SegmentScan(env::State& state, const Tentatives& tentatives, RangeColumns& columns, Request request);

  bool is_done() const { return rest_.start >= rest_.end; }
  /// The encoded key at which the next piece begins.
  const Bytes& position() const { return rest_.start; }
  /// Only while it is not done. Errors: those of SegmentReader.
  Result<Piece> next();
  /// Offers the new and patched segments to the cache. False: it has refused one.
  bool finish();

 private:
  using SegmentPtr = std::shared_ptr<const Segment>;

  Result<SegmentPtr> next_segment();
  Result<SegmentPtr> read_until(BytesView end, bool may_cache);
  SegmentPtr update(SegmentPtr cached);
  void fold_changes(Segment& segment) const;
  bool add_columns(Segment& segment, std::vector<batch::ColumnSource> sources);
  const std::vector<batch::ColumnSource>& narrow_spares(const env::KeySpan& span);

  env::State& state_;
  RangeColumns& columns_;
  const Request request_;
  const uint32_t segment_work_;
  SegmentReader reader_;
  env::KeySpan rest_;  // of encoded keys
  uint32_t work_ = 0;  // for the next piece
  std::vector<std::shared_ptr<Segment>> offers_;
  std::optional<std::vector<batch::ColumnSource>> narrow_spares_;
};

}  // namespace ddb::mvcc
