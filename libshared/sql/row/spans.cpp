#include "sql/row/spans.hpp"

#include <optional>
#include <utility>

#include "codec/archive.hpp"
#include "codec/row.hpp"
#include "codec/selection.hpp"
#include "sql/row/index_entries.hpp"

namespace ddb::sql {

env::KeySpan table_span(const Table& table) {
  env::KeySpan span;
  codec::append_key_prefix(span.start, table.id, 0);
  codec::append_key_prefix(span.end, table.id + 1, 0);
  return span;
}

env::KeySpan span_of_prefix(Bytes prefix) {
  Bytes end = prefix_end(prefix);
  return {std::move(prefix), std::move(end)};
}

env::KeySpan index_span(const Table& table, const Index& index) { return span_of_prefix(index_prefix(table, index)); }

std::vector<env::KeySpan> row_and_index_spans(const Table& table) {
  std::vector<env::KeySpan> spans{span_of_prefix(row_prefix(table))};
  for (const Index& index : table.indexes) spans.push_back(index_span(table, index));
  return spans;
}

namespace {

Bytes select_key_count() {
  codec::Selection selection;
  selection.totals = {codec::SelectAggregate{}};
  return codec::encode(selection);
}

Result<void> add_key_counts(std::span<const env::KeyValue> answers, uint64_t& count) {
  for (const auto& answer : answers) {
    codec::RowReader totals;
    if (auto opened = totals.open(answer.value); !opened) return std::unexpected(opened.error());
    const auto rows = totals.cell(0);
    if (!rows) return std::unexpected(rows.error());
    if (const auto* const number = std::get_if<int64_t>(&*rows)) count += static_cast<uint64_t>(*number);
  }
  return {};
}

}  // namespace

Result<uint64_t> count_keys(env::KvTxn& txn, const env::KeySpan& span) {
  constexpr uint32_t ranges_at_once = 8;
  const Bytes select = select_key_count();
  uint64_t count = 0;
  for (std::optional<env::KeySpan> rest = span; rest;) {
    auto page = txn.scan({.span = *std::move(rest), .reverse = false, .ahead = ranges_at_once, .select = select});
    if (!page) return std::unexpected(page.error());
    if (auto added = add_key_counts(page->rows, count); !added) return std::unexpected(added.error());
    rest = std::move(page->rest);
  }
  return count;
}

Result<std::vector<uint64_t>> count_keys_of_each(env::KvTxn& txn, const std::vector<env::KeySpan>& spans) {
  const auto page = txn.read_batch({.spans = spans, .select = select_key_count()});
  if (!page) return std::unexpected(page.error());
  std::vector<uint64_t> counts;
  std::span<const env::KeyValue> answers = page->rows;
  for (size_t i = 0; i < spans.size(); ++i) {
    const env::SpanResult& first = page->spans[i];
    auto count = first.is_read && !first.rest ? Result<uint64_t>{0} : count_keys(txn, first.rest.value_or(spans[i]));
    if (!count) return std::unexpected(count.error());
    if (auto added = add_key_counts(answers.first(first.rows), *count); !added) return std::unexpected(added.error());
    answers = answers.subspan(first.rows);
    counts.push_back(*count);
  }
  return counts;
}

}  // namespace ddb::sql
