#include "sqlite/table_copy.hpp"

#include <algorithm>
#include <iterator>
#include <utility>

#include "batch/selector.hpp"
#include "codec/group_key.hpp"
#include "codec/key.hpp"
#include "env/span.hpp"

namespace ddb::sqlite {

env::KeySpan span_of_table(uint64_t table) {
  env::KeySpan span;
  codec::append_key_prefix(span.start, table, 0);
  codec::append_key_prefix(span.end, table + 1, 0);
  return span;
}

TableCopy::TableCopy(uint64_t table, std::vector<env::KeyValue> rows) : span_{span_of_table(table)} {
  for (env::KeyValue& row : rows) {
    bytes_ += row.key.size() + row.value.size();
    rows_.emplace_hint(rows_.end(), std::move(row.key), std::move(row.value));
  }
}

void TableCopy::set(const Bytes& key, std::optional<Bytes> value) {
  if (const auto old = rows_.extract(key)) bytes_ -= key.size() + old.mapped().size();
  if (!value) return;
  bytes_ += key.size() + value->size();
  rows_.emplace(key, *std::move(value));
}

std::optional<ReadResult> TableCopy::answer(const ReadRequest& request, uint64_t& examined) const {
  if (const auto* keys = std::get_if<GetRequest>(&request)) return get(*keys, examined);
  if (const auto* batch = std::get_if<env::BatchRequest>(&request)) return read_batch(*batch, examined);
  const auto& page = std::get<env::ScanRequest>(request);
  if (page.select.empty()) return scan(page, nullptr, examined);
  auto selector = batch::Selector::open(page.select);
  return selector ? scan(page, &*selector, examined) : std::nullopt;
}

/// An answer may have more cells than were asked for.
std::optional<ReadResult> TableCopy::get(const GetRequest& request, uint64_t& examined) const {
  std::vector<std::optional<Bytes>> values;
  for (const Bytes& key : request.keys) {
    if (!codec::contains(span_, key)) return std::nullopt;
    const auto found = rows_.find(key);
    values.push_back(found != rows_.end() ? std::optional{found->second} : std::nullopt);
  }
  examined += values.size();
  return values;
}

/// It follows no entry to its row (R8): the read of that row costs no message either.
std::optional<ReadResult> TableCopy::read_batch(const env::BatchRequest& request, uint64_t& examined) const {
  std::optional<batch::Selector> selector;
  if (!request.select.empty()) {
    auto opened = batch::Selector::open(request.select);
    if (!opened) return std::nullopt;
    selector = *std::move(opened);
  }
  env::BatchPage batch{std::vector<env::SpanResult>(request.spans.size())};
  size_t bytes = 0;
  for (size_t i = 0; i < request.spans.size() && (i == 0 || bytes < request.bytes_max); ++i) {
    auto page =
        scan({.span = request.spans[i], .reverse = request.reverse, .rows_max = request.rows_max, .bytes_max = request.bytes_max},
             selector ? &*selector : nullptr, examined);
    if (!page) return std::nullopt;
    batch.spans[i] = {.is_read = true, .rows = static_cast<uint32_t>(page->rows.size()), .rest = std::move(page->rest)};
    for (const env::KeyValue& row : page->rows) bytes += row.key.size() + row.value.size();
    std::ranges::move(page->rows, std::back_inserter(batch.rows));
  }
  if (request.follow) batch.followed.resize(batch.rows.size());
  return batch;
}

std::optional<env::ScanPage> TableCopy::scan(const env::ScanRequest& request, batch::Selector* selector,
                                             uint64_t& examined) const {
  const env::KeySpan& span = request.span;
  if (!env::contains(span_, span)) return std::nullopt;
  env::ScanPage page;
  if (env::is_empty(span)) return page;
  const bool gathers = selector != nullptr && selector->gathers();
  size_t bytes = 0;
  const auto is_full = [&] {
    const size_t rows = gathers ? selector->gathered() : page.rows.size();
    return rows > 0 && (rows >= request.rows_max || (gathers ? selector->gathered_bytes() : bytes) >= request.bytes_max);
  };
  for (auto low = rows_.lower_bound(span.start), high = rows_.lower_bound(span.end); low != high;) {
    const auto& [key, value] = request.reverse ? *--high : *low++;
    if (is_full()) {
      page.rest = request.reverse ? env::KeySpan{span.start, key + '\0'} : env::KeySpan{key, span.end};
      break;
    }
    ++examined;
    const auto wanted = selector != nullptr ? selector->take(key, value) : Result<std::optional<BytesView>>{value};
    if (!wanted) return std::nullopt;  // the node reports the damage
    if (!*wanted) continue;
    bytes += key.size() + (*wanted)->size();
    page.rows.push_back({key, Bytes{**wanted}});
  }
  if (gathers) page.rows = selector->take_gathered();
  return page;
}

}  // namespace ddb::sqlite
