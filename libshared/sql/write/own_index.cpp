#include "sql/write/own_index.hpp"

#include <optional>
#include <utility>
#include <vector>

#include "sql/row/entry_maker.hpp"
#include "sql/row/sorter.hpp"
#include "sql/row/spans.hpp"

namespace ddb::sql {

namespace {

constexpr size_t batch_bytes = 1 << 20;
constexpr uint32_t own_page_rows = 4096;

std::unexpected<Error> exists(BytesView key) { return fail(Code::exists, "the key exists", {}, Bytes{key}); }

Result<void> read_rows(Transaction& txn, const Table& table, const Bytes& select, const auto& take) {
  for (std::optional<env::KeySpan> rest = span_of_prefix(row_prefix(table)); rest;) {
    auto page =
        txn.reader().scan({.span = *std::move(rest), .reverse = false, .rows_max = own_page_rows, .ahead = 1, .select = select});
    if (!page) return std::unexpected(page.error());
    if (auto taken = take(page->rows); !taken) return taken;
    rest = std::move(page->rest);
  }
  return {};
}

/// In the order of their keys, so that the store writes each page of the index once.
Result<void> load(env::Kv& kv, Sorter& sorted) {
  const auto load = kv.load();
  std::vector<env::Write> writes;
  Bytes last;
  for (size_t bytes = 0;;) {
    const auto pair = sorted.next();
    if (!pair) return std::unexpected(pair.error());
    if (!*pair || bytes >= batch_bytes) {
      if (auto written = writes.empty() ? Result<void>{} : load->write(std::exchange(writes, {})); !written) return written;
      bytes = 0;
    }
    if (!*pair) return load->finish();
    if ((*pair)->key == last) return exists(last);
    last = (*pair)->key;
    writes.push_back({env::WriteKind::insert, last, Bytes{(*pair)->value}});
    bytes += sizeof(env::Write) + last.size() + writes.back().value.size();
  }
}

}  // namespace

Result<void> fill_own_index(env::Kv& kv, Transaction& txn, const Table& table, const Index& index) {
  const auto maker = EntryMaker::open(table, index);
  if (!maker) return std::unexpected(maker.error());
  if (auto placed = txn.place_own(false); !placed) return placed;
  if (auto placed = txn.has_placed() ? txn.place_own(true) : Result<void>{}; !placed) return placed;
  if (txn.has_savepoints() || !txn.has_placed()) {
    const auto buffered = read_rows(txn, table, (*maker)->select(), [&](const std::vector<env::KeyValue>& rows) -> Result<void> {
      for (const env::KeyValue& stored : rows) {
        auto entries = (*maker)->entries(stored);
        if (!entries) return std::unexpected(entries.error());
        for (IndexEntry& entry : *entries) txn.buffer().insert(entry.key, std::move(entry.value));
      }
      return txn.make_room();
    });
    const auto clash = txn.buffer().take_clash();
    return buffered && clash ? exists(*clash) : buffered;
  }
  Sorter sorted;
  const auto read = read_rows(txn, table, (*maker)->select(),
                              [&](const std::vector<env::KeyValue>& rows) { return (*maker)->add(rows, sorted); });
  if (!read) return read;
  txn.look_again();
  return load(kv, sorted);
}

}  // namespace ddb::sql
