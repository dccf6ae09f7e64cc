// How much a flush would make the state grow, found without writing anything (A9).
#pragma once

#include <cstdint>

#include "lmdb/environment.hpp"
#include "lmdb/memtable.hpp"

namespace ddb::lmdb {

/// Estimates, in bytes.
struct Growth {
  uint64_t added = 0;   // new pages: for long values, and for rows that do not fit into their leaves
  uint64_t peak = 0;    // the same less the pages that have become empty, at the worst moment of a flush in slices
  uint64_t copied = 0;  // leaves that change: LMDB writes a copy of each, and frees the old one after the transaction
};

/// Looks at each leaf that the memtable changes. Damaged pages count as full: the flush reports them.
Growth estimate_growth(const ReadTxn& state, const Memtable& memtable, uint64_t page_bytes);

}  // namespace ddb::lmdb
