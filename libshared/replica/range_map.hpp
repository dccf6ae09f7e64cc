// A consistent snapshot of the range descriptors in the metadata.
#pragma once

#include <vector>

#include "base/ids.hpp"
#include "env/kv.hpp"
#include "proto/meta_keys.hpp"

namespace ddb::replica {

struct MappedRange {
  proto::RangeInfo info;
  Revision seen;
};

/// Some may share keys: an entry lags, or is of a range that another one has absorbed.
class RangeMap {
 public:
  explicit RangeMap(std::vector<MappedRange> ranges);

  const MappedRange* find(RangeId range) const;  // nullptr: it is not known
  /// In no particular order.
  std::vector<const MappedRange*> sharing(const env::KeySpan& span) const;

 private:
  static bool begins_before(const MappedRange& range, BytesView key) { return range.info.descriptor.span.start < key; }

  std::vector<MappedRange> ranges_;     // by first key
  std::vector<size_t> by_id_;           // places in `ranges_`
  std::vector<const Bytes*> farthest_;  // the highest end of a range and all before it; empty: above every key
};

}  // namespace ddb::replica
