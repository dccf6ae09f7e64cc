// Fills and patches segments from the versions of table `data`.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <vector>

#include "base/result.hpp"
#include "env/state.hpp"
#include "mvcc/segment.hpp"
#include "mvcc/tentative.hpp"

namespace ddb::mvcc {

/// Reads at one timestamp, within one callback of a core. Unlike Reader it also notices the versions that it must not return,
/// because later reads may have to. Errors: bad_data for a damaged version, refused for a row that cannot be decoded.
class SegmentReader {
 public:
  SegmentReader(env::State& state, const Tentatives& tentatives, Timestamp read_ts);

  /// Reads the start of a span of encoded keys. The segment ends after the key with which its work reaches `work_max`.
  Result<Segment> read(env::KeySpan span, std::vector<batch::ColumnSource> sources, uint32_t work_max);

  /// True if the segment's row for this key may not be the one that this read must see (CC2).
  bool is_stale(const Segment::Change& change) const;
  /// Reads the stale keys again. False: that would take the segment's work above `work_max`. Then, and after an error, it is unusable.
  Result<bool> patch(Segment& segment, uint32_t work_max);

 private:
  void use_decoder(const std::vector<batch::ColumnSource>& sources);
  Result<void> read_keys(Segment& segment, KeyList& live, uint32_t work_max);
  Result<Timestamp> read_key(KeyList& live, uint32_t& work);
  Timestamp visible_from(BytesView value) const;
  void moved(bool is_valid) { stored_ = is_valid ? cursor_->key() : BytesView{}; }
  bool is_at_key() const;
  void skip_to(BytesView stored_key);

  env::State& state_;
  const Tentatives& tentatives_;
  const Timestamp read_ts_;
  Timestamp tentatives_visible_;  // from then on all tentative versions are visible; Segment::dirty: some have not committed

  std::vector<batch::ColumnSource> sources_;
  std::optional<batch::RowDecoder> decoder_;  // of these
  std::unique_ptr<env::Cursor> cursor_;
  BytesView stored_;  // the cursor's key; empty: it is at the end
  Bytes key_;         // encoded, the one that is being read
  Bytes user_key_;
};

}  // namespace ddb::mvcc
