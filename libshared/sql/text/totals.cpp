#include "sql/text/totals.hpp"

#include <algorithm>
#include <array>
#include <utility>
#include <vector>

#include "codec/row.hpp"
#include "sql/row/index_entries.hpp"
#include "sql/row/spans.hpp"

namespace ddb::sql {

namespace {

constexpr int64_t rank_kind = 1;
constexpr int64_t slot_kind = 2;
constexpr int64_t folded_slot = 0;

Bytes with_number(BytesView prefix, int64_t number) {
  Bytes key{prefix};
  codec::append_key_part(key, number);
  return key;
}

struct TotalsSlot {
  Bytes key;
  TextTotals totals{};
  int64_t written = 0;  // a timestamp

  Bytes value() const { return codec::encode_row(0, std::array<ValueView, 3>{totals.rows, totals.tokens, written}); }
  void add(TextTotals more) { totals.rows += more.rows, totals.tokens += more.tokens; }

  Result<void> read(BytesView value) {
    codec::RowReader cells;
    uint32_t id = 0;
    for (int64_t* number : {&totals.rows, &totals.tokens, &written}) {
      const auto cell = cells.open(value) ? cells.cell(id++) : ValueView{};
      if (!cell || !std::holds_alternative<int64_t>(*cell))
        return fail(Code::bad_data, "the totals of a full-text table are damaged");
      *number = std::get<int64_t>(*cell);
    }
    return {};
  }
};

Result<std::vector<TotalsSlot>> read_slots(const TokenIndex& index) {
  std::vector<TotalsSlot> slots;
  const auto read = each_page(index.reader, slots_span(index.prefix), [&](std::vector<env::KeyValue>& page) -> Result<void> {
    for (env::KeyValue& stored : page)
      if (auto done = slots.emplace_back(std::move(stored.key)).read(stored.value); !done) return done;
    return {};
  });
  if (!read) return std::unexpected(read.error());
  return slots;
}

}  // namespace

TokenIndex text_index(Reader& reader, const Table& table) { return {reader, index_prefix(table, table.indexes.front())}; }
Bytes rank_key(BytesView index_prefix) { return with_number(index_prefix, rank_kind); }
env::KeySpan slots_span(BytesView index_prefix) { return span_of_prefix(with_number(index_prefix, slot_kind)); }

Result<TextTotals> read_totals(const TokenIndex& index) {
  const auto slots = read_slots(index);
  if (!slots) return std::unexpected(slots.error());
  TotalsSlot all;
  for (const TotalsSlot& slot : *slots) all.add(slot.totals);
  return all.totals;
}

Result<bool> add_to_totals(const TokenIndex& index, int64_t number, TextTotals more, WriteBuffer& buffer) {
  TotalsSlot slot{with_number(with_number(index.prefix, slot_kind), number)};
  const auto stored = index.reader.get(slot.key);
  if (!stored) return std::unexpected(stored.error());
  if (auto read = *stored ? slot.read(**stored) : Result<void>{}; !read) return std::unexpected(read.error());
  slot.add(more);
  slot.written = static_cast<int64_t>(index.reader.read_ts().value);
  buffer.put(slot.key, slot.value());
  return !*stored;
}

/// Snapshot isolation is enough: it writes every slot that it has used, and those that come meanwhile are none of its business.
Result<void> fold_totals(env::Kv& kv, BytesView index_prefix) {
  const auto txn = kv.begin({.isolation = env::Isolation::snapshot});
  if (!txn) return std::unexpected(txn.error());
  (*txn)->lock_timeout(Duration{});
  WriteBuffer buffer;
  Reader reader{**txn, buffer};
  auto slots = read_slots({reader, Bytes{index_prefix}});
  if (!slots) return std::unexpected(slots.error());
  if (slots->size() < 2 * slots_kept) return {};
  std::ranges::stable_sort(*slots, {}, &TotalsSlot::written);  // slot zero has the lowest key and no time: it comes first
  slots->resize(slots->size() - slots_kept);
  TotalsSlot folded{with_number(with_number(index_prefix, slot_kind), folded_slot)};
  for (const TotalsSlot& slot : *slots) {
    folded.add(slot.totals);
    buffer.erase(slot.key);
  }
  buffer.put(folded.key, folded.value());
  const auto committed = (*txn)->commit(buffer.writes());
  return committed ? Result<void>{} : std::unexpected(committed.error());
}

}  // namespace ddb::sql
