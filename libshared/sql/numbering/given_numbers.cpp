#include "sql/numbering/given_numbers.hpp"

#include <algorithm>

#include "codec/group_key.hpp"
#include "codec/key.hpp"
#include "proto/held_ids.hpp"
#include "sql/row/attempts.hpp"
#include "sql/row/spans.hpp"
#include "sql/schema/group_layout.hpp"

namespace ddb::sql {

namespace {

constexpr int commit_attempts_max = 20;  // against gateways that note the same

Bytes numbers_of(uint64_t table) {
  Bytes key;
  codec::append_key_prefix(key, codec::system_table, proto::given_numbers);
  codec::append_key_part(key, static_cast<int64_t>(table));
  return key;
}

}  // namespace

env::KeySpan GivenNumbers::span(uint64_t first, uint64_t end) { return {numbers_of(first), numbers_of(end)}; }

Result<uint64_t> GivenNumbers::note(uint64_t table, uint64_t end, uint64_t ahead) {
  const Bytes prefix = numbers_of(table);
  return with_attempts(commit_attempts_max, [&](int) -> Attempted<uint64_t> {
    const auto txn = kv_.begin({});
    if (!txn) return std::unexpected(txn.error());
    const auto page = (*txn)->scan({.span = span_of_prefix(prefix), .reverse = true, .rows_max = 1});
    if (!page) return std::unexpected(page.error());
    std::vector<env::Write> writes;
    if (!page->rows.empty()) {
      const Bytes& known = page->rows.front().key;
      BytesView rest = BytesView{known}.substr(prefix.size());
      const auto part = codec::take_key_part(rest);
      const auto* number = part ? std::get_if<int64_t>(&*part) : nullptr;
      if (number != nullptr && static_cast<uint64_t>(*number) + 1 >= end) return static_cast<uint64_t>(*number) + 1;
      writes.push_back({env::WriteKind::erase, known, {}});
    }
    Bytes key = prefix;
    codec::append_key_part(key, static_cast<int64_t>(ahead - 1));  // 2^63 itself is no integer of SQL
    writes.push_back({env::WriteKind::put, std::move(key), "1"});
    const auto done = (*txn)->commit(std::move(writes));
    if (done) return ahead;
    const bool again = done.error().code == Code::conflict || done.error().code == Code::unknown_outcome;  // it may be done twice
    if (!again) return std::unexpected(done.error());
    return TryAgain{done.error()};
  });
}

void add_spans(const Table& table, std::vector<env::KeySpan>& dropped) {
  dropped.push_back(table_span(table));
  for (const Table* copy : grouped_copies(table))  // GR7
    std::ranges::copy_if(row_and_index_spans(*copy), std::back_inserter(dropped), codec::is_logical, &env::KeySpan::start);
  if (table.autoincrement) dropped.push_back(GivenNumbers::span(table.id, table.id + 1));
}

}  // namespace ddb::sql
