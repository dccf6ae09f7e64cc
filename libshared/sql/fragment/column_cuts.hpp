// Divides the values of a key's column into intervals with about as many rows each.
#pragma once

#include <vector>

#include "env/kv.hpp"
#include "sql/parse/schema.hpp"
#include "sql/statistics/table_statistics.hpp"

namespace ddb::sql {

/// The column of a primary key or an index by which work is divided.
struct CutColumn {
  const Table* table = nullptr;
  KeyColumn part{};
  Bytes prefix{};  // of the keys; empty: other columns come before this one

  /// FR1: SQL and keys order its values alike.
  bool is_usable() const;
  /// Where the rows with this value begin. It needs a prefix.
  Bytes key_of(const codec::Value& value) const;
};

struct CutLimits {
  size_t intervals = 2;
  size_t ranges_max = 0;  // up to so many ranges each begin an interval, even if that makes more
  codec::Value lower{};   // the cuts lie between these; NULL: there is no such bound
  codec::Value upper{};
};

/// Returns the values at which the second and further intervals begin, in ascending order; perhaps fewer than were wanted. None is
/// NULL, or is changed by the column's affinity. Errors: of env::Kv.
Result<std::vector<codec::Value>> cut_column(env::Kv& kv, const CutColumn& column, const TableStatistics& statistics,
                                             const CutLimits& limits);

/// Returns `forced`, and those of `samples` that divide the rest evenly. All are ascending; a sample may repeat.
std::vector<Bytes> choose_cuts(const std::vector<Bytes>& samples, const std::vector<Bytes>& forced, size_t intervals);

/// The range in which the span begins; an empty place if that is not known.
env::RangePlace first_place(env::Kv& kv, const env::KeySpan& span);

}  // namespace ddb::sql
