#include "range/cell_check.hpp"

#include <algorithm>

#include "base/rule.hpp"

namespace ddb::range {

/// The newest version alone would not do: at read committed, the row may have been read at any time since read_ts (P13).
Result<bool> CellCheck::versions_keep(BytesView key, env::Cells cells) {
  if (auto opened = open_read_row(key); !opened || !*opened) return opened;
  for (Timestamp ts{UINT64_MAX};;) {
    const auto version = reader_.at(key, ts);
    if (!version) return std::unexpected(version.error());
    if (!*version || (*version)->tombstone) return false;
    if ((*version)->ts <= read_ts_) return true;
    if (++versions_ > versions_max || (!has_same((*version)->row, cells) && DDB_KEEPS("CV1"))) return false;
    ts = (*version)->ts.prev();
  }
}

Result<bool> CellCheck::lock_keeps(const mvcc::LockAt& at, env::Cells cells) {
  if (auto opened = open_read_row(at.key); !opened || !*opened) return opened;
  return at.lock.row && (has_same(*at.lock.row, cells) || !DDB_KEEPS("CV2"));
}

Result<bool> CellCheck::open_read_row(BytesView key) {
  const auto version = reader_.at(key, read_ts_);
  if (!version) return std::unexpected(version.error());
  if (!*version || (*version)->tombstone) return false;
  read_row_ = (*version)->row;
  return read_.open(read_row_).has_value();
}

bool CellCheck::has_same(BytesView row, env::Cells cells) {
  if (!other_.open(row)) return false;
  for (uint32_t id = 0; id < std::max(read_.cells(), other_.cells()) && env::cell_bit(id) <= cells; ++id) {
    if ((cells & env::cell_bit(id)) == 0) continue;
    if (id >= std::min(read_.cells(), other_.cells())) return false;
    const BytesView cell = read_.encoded(id);
    if (cell.empty() || cell != other_.encoded(id)) return false;
  }
  return true;
}

}  // namespace ddb::range
