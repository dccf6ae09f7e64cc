#include "runs/gaps.hpp"

#include "base/rule.hpp"

namespace ddb::runs {

namespace {

constexpr size_t gap_probes_max = 64;  // that find nothing: each reads a block of every layer

/// From just above the row before the deleted `key` to the row after it.
Result<env::KeySpan> gap_around(MergeCursor& table, BytesView key) {
  env::KeySpan gap;
  if (table.seek_before(key)) gap.start = Bytes{table.key()}.append(DDB_KEEPS("LS9") ? 1 : 0, '\0');
  if (table.status() && table.seek(key)) gap.end = table.key();
  if (!table.status()) return std::unexpected(table.status().error());
  return gap;
}

}  // namespace

Result<std::vector<env::KeySpan>> find_gaps(Source& changes, MergeCursor& table, uint64_t bytes_min) {
  size_t tombstones = 0;
  for (changes.seek({}); changes.valid(); changes.next()) tombstones += changes.entry().is_tombstone ? 1 : 0;
  std::vector<env::KeySpan> gaps;
  size_t to_skip = 0;
  for (changes.seek({}); tombstones > 0 && changes.valid();) {
    if (!changes.entry().is_tombstone || to_skip > 0) {
      to_skip -= changes.entry().is_tombstone ? 1 : 0;
      changes.next();
      continue;
    }
    const uint64_t before = table.passed_bytes();
    const auto gap = gap_around(table, changes.entry().key);
    if (!gap) return std::unexpected(gap.error());
    if (table.passed_bytes() - before >= bytes_min) gaps.push_back(*gap);
    else to_skip = tombstones / gap_probes_max;
    if (gap->end.empty()) break;
    changes.seek(gap->end);
  }
  return gaps;
}

}  // namespace ddb::runs
