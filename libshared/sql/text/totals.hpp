// What a full-text table keeps beside its entries: how many rows and tokens it has (FT3), and its rank function.
//
// Keys, after the index's prefix:   1          the rank function, as text
//                                   2, slot    codec/row: rows, tokens, and when they were last written
//
// Each session adds to a slot of its own, so writers never conflict over the totals, and readers add the slots up. A key for each
// transaction would do that too, but every search would pass over the erased ones until they are collected. Slots of sessions that are
// long gone are folded into slot zero. These forms are on disk: never change.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>

#include "base/result.hpp"
#include "env/kv.hpp"
#include "sql/text/postings.hpp"

namespace ddb::sql {

struct TextTotals {
  int64_t rows = 0;
  int64_t tokens = 0;

  bool operator==(const TextTotals&) const = default;
};

/// The one index of a full-text table.
TokenIndex text_index(Reader& reader, const Table& table);
Bytes rank_key(BytesView index_prefix);
env::KeySpan slots_span(BytesView index_prefix);

/// Errors of all: as of Reader, and bad_data.
Result<TextTotals> read_totals(const TokenIndex& index);
/// True: the slot is new.
Result<bool> add_to_totals(const TokenIndex& index, int64_t slot, TextTotals more, WriteBuffer& buffer);

/// So many slots stay when the others are folded: those that were written last, for their sessions may be writing again.
constexpr size_t slots_kept = 128;
/// In a transaction of its own, if there are twice as many. The totals stay the same, whatever becomes of it.
Result<void> fold_totals(env::Kv& kv, BytesView index_prefix);

}  // namespace ddb::sql
