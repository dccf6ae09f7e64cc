#include "sql/statistics/table_sample.hpp"

#include <algorithm>
#include <cmath>
#include <optional>
#include <utility>

#include "codec/archive.hpp"
#include "codec/crc.hpp"
#include "codec/selected_row.hpp"
#include "sql/row/row_decoder.hpp"
#include "sql/row/row_expressions.hpp"
#include "sql/row/spans.hpp"

namespace ddb::sql {

namespace {

constexpr size_t sample_rows_max = 6000;
constexpr size_t sample_bytes_max = 16 << 20;
constexpr size_t sampled_columns_max = 64;  // those of keys come first
constexpr size_t key_buckets = 100;         // of the histogram of a column that is in a key
constexpr size_t other_buckets = 20;
constexpr size_t common_values_max = 32;

/// The primary key under id zero, and the ordinary indexes.
std::vector<std::pair<uint64_t, std::vector<KeyColumn>>> sampled_keys(const Table& table) {
  std::vector<std::pair<uint64_t, std::vector<KeyColumn>>> keys{{0, table.key_columns()}};
  for (const Index& index : table.indexes)
    if (index.state == IndexState::public_ && index.tokens == Tokens::none) keys.emplace_back(index.id, index.columns);
  return keys;
}

/// Equal neighbours of a sorted list, counted.
std::vector<CommonValue> count_runs(const std::vector<Bytes>& sorted) {
  std::vector<CommonValue> runs;
  for (const Bytes& value : sorted) {
    if (runs.empty() || runs.back().value != value) runs.push_back({value, 0});
    ++runs.back().count;
  }
  return runs;
}

/// The estimator Duj1 of Haas and Stokes: the more values the sample has only once, the more it has missed.
uint64_t estimate_distinct(const std::vector<CommonValue>& runs, size_t values, uint32_t level) {
  if (values == 0) return 0;
  const double once = static_cast<double>(std::ranges::count(runs, 1U, &CommonValue::count)) / static_cast<double>(values);
  return std::llround(static_cast<double>(runs.size()) / (1 - once + std::ldexp(once, -static_cast<int>(level))));
}

class TableSample {
 public:
  explicit TableSample(const Table& table) : table_{table} {
    for (const auto& [index, parts] : sampled_keys(table))
      for (const KeyColumn& part : parts) add_column(part, key_buckets);
    for (const Column& column : table.columns) add_column({.column = column.id, .expression = {}}, other_buckets);
  }

  uint32_t level() const { return level_; }

  /// Checks the level again: it may have risen within the page, and nodes of earlier releases send every row.
  void add(env::KeyValue row) {
    if (!codec::is_sampled(row.key, level_)) return;
    bytes_ += row.key.size() + row.value.size();
    rows_.push_back(std::move(row));
    if (rows_.size() <= sample_rows_max && (bytes_ <= sample_bytes_max || rows_.size() < other_buckets)) return;
    ++level_;
    std::erase_if(rows_, [&](const env::KeyValue& one) { return !codec::is_sampled(one.key, level_); });
    bytes_ = 0;
    for (const env::KeyValue& one : rows_) bytes_ += one.key.size() + one.value.size();
  }

  Result<TableStatistics> summarize() {
    if (auto decoded = decode_rows(); !decoded) return std::unexpected(decoded.error());
    TableStatistics statistics{.rows = uint64_t{rows_.size()} << level_, .distributions = {}, .keys = {}};
    for (const auto& [index, parts] : sampled_keys(table_))
      if (parts.size() > 1) statistics.keys.push_back({index, distinct_prefixes(parts)});
    for (Sampled& column : columns_) statistics.distributions.push_back(distribution(std::move(column)));
    return statistics;
  }

 private:
  struct Sampled {
    KeyColumn part;
    size_t buckets = 0;
    std::vector<Bytes> values = {};  // by row
  };

  const Sampled* find(const KeyColumn& part) const {
    const auto found = std::ranges::find_if(
        columns_, [&](const Sampled& one) { return one.part.column == part.column && one.part.expression == part.expression; });
    return found == columns_.end() ? nullptr : &*found;
  }

  void add_column(KeyColumn part, size_t buckets) {
    if (const Column* column = table_.column(part.column)) part.collation = column->collation;
    if (part.collation == Collation::of_type) part.collation = Collation::binary;
    if (columns_.size() < sampled_columns_max && find(part) == nullptr) columns_.push_back({std::move(part), buckets});
  }

  Result<void> decode_rows() {
    std::vector<std::string> texts;
    for (const Sampled& column : columns_)
      if (!column.part.expression.empty()) texts.push_back(column.part.expression);
    const auto expressions = texts.empty() || rows_.empty() ? nullptr : RowExpressions::open(table_, texts).value_or(nullptr);
    RowDecoder decoder{table_};
    for (const env::KeyValue& stored : rows_) {
      const auto row = decoder.decode(stored.key, stored.value);
      if (!row) return std::unexpected(row.error());
      const auto cells = views(*row);
      const RowView view{row->rowid, cells};
      // The expression of a partial index may fail for rows outside it. These count as NULL.
      std::vector<Value> computed(texts.size());
      if (expressions) computed = expressions->evaluate(view).value_or(std::move(computed));
      auto next = computed.begin();
      for (auto& [part, buckets, values] : columns_) {
        const ValueView value = part.expression.empty() ? column_value(table_, view, part.column) : to_view(*next++);
        values.push_back(sampled_form(value, part.collation));
      }
    }
    return {};
  }

  std::vector<uint64_t> distinct_prefixes(const std::vector<KeyColumn>& parts) const {
    std::vector<uint64_t> counts;
    std::vector<Bytes> prefixes(rows_.size());
    for (const KeyColumn& part : parts) {
      const Sampled* const column = find(part);
      if (column == nullptr) break;
      for (size_t i = 0; i < prefixes.size(); ++i) prefixes[i] += column->values[i];
      std::vector<Bytes> sorted = prefixes;
      std::ranges::sort(sorted);
      counts.push_back(estimate_distinct(count_runs(sorted), sorted.size(), level_));
    }
    return counts;
  }

  Distribution distribution(Sampled column) const {
    std::vector<Bytes>& values = column.values;
    Distribution out;
    out.column = column.part.column;
    out.expression = column.part.expression;
    out.collation = column.part.collation;
    out.sampled = static_cast<uint32_t>(values.size());
    out.nulls = static_cast<uint32_t>(std::erase(values, sampled_form({}, out.collation)));
    if (values.empty()) return out;
    std::ranges::sort(values);
    for (size_t i = 0; i <= column.buckets; ++i) out.bounds.push_back(values[i * (values.size() - 1) / column.buckets]);
    std::vector<CommonValue> runs = count_runs(values);
    out.distinct = estimate_distinct(runs, values.size(), level_);
    if (runs.size() > common_values_max) {  // keeps the counts that are too high to be chance
      const double mean = static_cast<double>(values.size()) / static_cast<double>(runs.size());
      std::erase_if(runs, [&](const CommonValue& run) { return run.count < mean + 4 * std::sqrt(mean); });
    }
    std::ranges::stable_sort(runs, std::greater{}, &CommonValue::count);
    out.common.assign(runs.begin(), runs.begin() + static_cast<ptrdiff_t>(std::min(runs.size(), common_values_max)));
    return out;
  }

  const Table& table_;
  std::vector<Sampled> columns_;
  std::vector<env::KeyValue> rows_;
  size_t bytes_ = 0;
  uint32_t level_ = 0;
};

}  // namespace

Result<TableStatistics> sample_table(env::Kv& kv, const Table& table, const std::function<Result<void>()>& between_pages) {
  TableSample sample{table};
  for (env::KeySpan span = span_of_prefix(row_prefix(table));;) {
    const auto txn = kv.begin({});
    if (!txn) return std::unexpected(txn.error());
    codec::Selection selection;
    selection.sample_level = sample.level();
    auto page = (*txn)->scan({.span = span, .rows_max = sample_rows_max / 2, .select = codec::encode(selection)});
    if (!page) return std::unexpected(page.error());
    for (env::KeyValue& row : page->rows) sample.add(std::move(row));
    if (!page->rest) return sample.summarize();
    span = *std::move(page->rest);
    if (auto goes_on = between_pages(); !goes_on) return std::unexpected(goes_on.error());
  }
}

uint32_t sampled_shape(const Table& table) {
  std::string shape = std::to_string(table.rows);
  for (const Column& column : table.columns) shape += " " + std::to_string(column.id);
  for (const auto& [index, parts] : sampled_keys(table)) {
    shape += "/" + std::to_string(index);
    for (const KeyColumn& part : parts) shape += part.expression;
  }
  return codec::crc32c(shape);
}

}  // namespace ddb::sql
