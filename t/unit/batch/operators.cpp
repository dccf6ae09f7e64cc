// Each operator against a model that works by rows, on columns whose encodings change from chunk to chunk.
#include <doctest/doctest.h>

#include <algorithm>
#include <map>

#include "batch/hash_join.hpp"
#include "batch/page.hpp"
#include "batch/scan_runner.hpp"
#include "batch/wide_decimal.hpp"
#include "unit/batch/sample_columns.hpp"
#include "unit/support/setting.hpp"

namespace ddb::batch::operator_tests {

using namespace samples;
using codec::Collation;
using Row = std::vector<codec::Value>;
using Table = std::vector<Row>;
using enum AggregateFunction;

const uint64_t seeds = test::test_size(300, 10'000);

int order_of(const codec::Value& a, const codec::Value& b, Collation collation) {
  return compare(cell_of(a), cell_of(b), collation);
}
Collation some_collation(Random& random) { return static_cast<Collation>(random.below(4)); }

/// In the first `mixed` columns, a few values are of any kind. The first two may have runs.
Table some_table(Random& random, const std::vector<Kind>& columns, size_t rows, size_t mixed) {
  Table table(rows);
  for (size_t i = 0; i < columns.size(); ++i) {
    const Column column = some_column(random, columns[i], rows);
    for (size_t row = 0; row < rows; ++row)
      table[row].push_back(i < mixed && random.one_in(40) ? some_value(random, Kind::any) : column[row]);
  }
  if (random.one_in(4))
    for (size_t row = 1; row < rows; ++row)
      if (!random.one_in(3)) std::copy_n(table[row - 1].begin(), 2, table[row].begin());
  return table;
}

Chunk chunk_of(std::span<const Row> rows) {
  Chunk chunk{.size = static_cast<uint32_t>(rows.size())};
  for (size_t i = 0; i < rows[0].size(); ++i) {
    VectorBuilder column;
    for (const Row& row : rows) column.add(cell_of(row[i]));
    chunk.columns.push_back(column.finish());
  }
  return chunk;
}

std::vector<Chunk> cut(Random& random, std::span<const Row> rows) {
  std::vector<Chunk> chunks;
  for (; !rows.empty(); rows = rows.subspan(chunks.back().size))
    chunks.push_back(chunk_of(rows.first(1 + random.below(rows.size()))));
  return chunks;
}

Table rows_of(const std::vector<Chunk>& chunks) {
  Table table;
  for (const Chunk& chunk : chunks) {
    REQUIRE((chunk.size > 0 && chunk.size <= chunk_rows));
    for (uint32_t row = 0; row < chunk.size; ++row)
      for (table.emplace_back(); const Vector& column : chunk.columns) table.back().push_back(column.value(row));
  }
  return table;
}

std::string text_of(const Table& table, bool sorted = false) {
  std::vector<std::string> lines;
  for (const Row& row : table) lines.push_back(describe(row) + "\n");
  if (sorted) std::sort(lines.begin(), lines.end());
  std::string text;
  for (const std::string& line : lines) text += line;
  return text;
}

/// Step N is column N.
ScanProgram scan_of(uint32_t columns) {
  ScanProgram scan;
  scan.columns.resize(columns);
  for (uint32_t i = 0; i < columns; ++i) scan.program.column(i);
  return scan;
}

/// Sends a request for every two chunks, and merges the pages.
Result<Table> aggregate_in_parts(const Aggregation& aggregation, const std::vector<Chunk>& chunks) {
  HashAggregate merged{aggregation};
  for (size_t i = 0; i < chunks.size(); i += 2) {
    ScanProgram scan = scan_of(static_cast<uint32_t>(chunks[i].columns.size()));
    scan.aggregation = aggregation;
    ScanRunner runner = ScanRunner::open(encode_scan_program(scan)).value();
    for (size_t j = i; j < std::min(i + 2, chunks.size()); ++j)
      if (auto done = runner.add(chunks[j], all_rows(chunks[j].size)); !done) return std::unexpected(done.error());
    for (const auto pages = runner.take(); const Bytes& page : pages.value())
      if (auto done = merged.merge(decode_page(page).value()); !done) return std::unexpected(done.error());
  }
  const auto result = merged.finish();
  return result ? Result<Table>{rows_of(*result)} : std::unexpected(result.error());
}

/// Each term is a chunk.
std::string aggregate_of(const Aggregate& aggregate, const Column& terms) {
  std::vector<Chunk> chunks;
  for (const codec::Value& term : terms) chunks.push_back(chunk_of(Table{Row{term}}));
  const auto result = aggregate_in_parts({{}, {aggregate}}, chunks);
  return result ? describe(result->at(0)) : name_of(result.error().code);
}

codec::Value model_aggregate(const Aggregate& aggregate, const Table& group) {
  if (aggregate.function == first) return group.empty() ? codec::Value{} : group[0][aggregate.argument];
  Column terms;
  for (const Row& row : group) {
    const codec::Value& term = row[aggregate.argument];
    if (aggregate.filter && cell_of(row[*aggregate.filter]).number == 0) continue;
    if (aggregate.function != count_rows && codec::is_null(term)) continue;
    const auto is_same = [&](const codec::Value& other) { return order_of(term, other, aggregate.collation) == 0; };
    if (!aggregate.distinct || std::none_of(terms.begin(), terms.end(), is_same)) terms.push_back(term);
  }
  if (aggregate.function <= count) return static_cast<int64_t>(terms.size());
  if (terms.empty()) return {};
  const auto is_less = [&](const codec::Value& a, const codec::Value& b) { return order_of(a, b, aggregate.collation) < 0; };
  if (aggregate.function == min) return *std::min_element(terms.begin(), terms.end(), is_less);
  if (aggregate.function == max) return *std::max_element(terms.begin(), terms.end(), is_less);
  WideDecimal exact;
  for (const codec::Value& term : terms) exact = exact.plus(WideDecimal::of(cell_of(term)).value()).value();
  return aggregate.function == sum ? codec::Value{static_cast<int64_t>(exact.units)} : exact.text();
}

Table model_groups(const Aggregation& aggregation, const Table& table) {
  std::vector<Table> groups(aggregation.keys.empty() ? 1 : 0);
  for (const Row& row : table) {
    const auto found = std::find_if(groups.begin(), groups.end(), [&](const Table& group) {
      return std::ranges::all_of(aggregation.keys, [&](const GroupKey& key) {
        const codec::Value &a = row[key.expression], &b = group[0][key.expression];
        return key.equality.separates_reals && is_number(cell_of(a).type) ? cell_of(a) == cell_of(b)
                                                                          : order_of(a, b, key.equality.collation) == 0;
      });
    });
    (found != groups.end() ? *found : groups.emplace_back()).push_back(row);
  }
  Table result;
  for (const Table& group : groups) {
    Row& row = result.emplace_back();
    for (const GroupKey& key : aggregation.keys) row.push_back(group[0][key.expression]);
    for (const Aggregate& aggregate : aggregation.aggregates) row.push_back(model_aggregate(aggregate, group));
  }
  return result;
}

/// Both sides have three columns. The residual condition is that the last is smaller on the left.
Table model_join(const Join& join, bool has_residual, const Table& left, const Table& right) {
  Table result;
  for (const Row& a : left) {
    bool matches = false, is_unknown = false;
    for (const Row& b : right) {
      is_unknown |= join.null_aware && (codec::is_null(a[0]) || codec::is_null(b[0]));
      const auto is_equal = [&](const JoinKey& key) {
        return order_of(a[key.left], b[key.right], key.collation) == 0 && (key.nulls_match || !codec::is_null(a[key.left]));
      };
      if (!std::ranges::all_of(join.keys, is_equal) || (has_residual && order_of(a[2], b[2], {}) >= 0)) continue;
      matches = true;
      if (join.kind <= JoinKind::left) result.push_back({a[0], a[2], b[0]});
    }
    if (join.kind == JoinKind::left && !matches) result.push_back({a[0], a[2], {}});
    if (join.kind == JoinKind::mark) result.push_back({a[0], a[2], is_unknown && !matches ? codec::Value{} : int64_t{matches}});
    if (matches ? join.kind == JoinKind::semi : join.kind == JoinKind::anti && !is_unknown) result.push_back({a[0], a[2]});
  }
  return result;
}

TEST_CASE("operators: ids stay the same while keys move between the array and the hash table") {
  Random random{1};
  for (const int64_t origin : {int64_t{0}, INT64_MIN, INT64_MAX - 5'000'000}) {
    KeyTable table{{Equality{}}};
    std::map<std::string, uint32_t> known;
    for (const uint64_t span : {10, 3000, 90'000, 90'000, 90'000, 100, 5'000'001, 3000}) {
      Table rows;
      while (rows.size() < 1500)
        rows.push_back({random.one_in(99) ? codec::Value{} : origin + static_cast<int64_t>(random.below(span))});
      const uint32_t before = table.size();
      Rows found, ids, expected;
      for (const Row& row : rows) expected.push_back(known.emplace(describe(row), known.size()).first->second);
      table.find(chunk_of(rows), found);
      CHECK(table.insert(chunk_of(rows), ids).size() == known.size() - before);
      CHECK(ids == expected);
      for (uint32_t& id : expected) id = id < before ? id : no_row;
      CHECK(found == expected);
    }
  }
}

TEST_CASE("operators: groups are the model's, in one place and in parts (BT1)") {
  for (uint64_t seed = 0; seed < seeds; ++seed) {
    CAPTURE(seed);
    Random random{seed};
    const Table table = some_table(random,
                                   {some_kind(random), pick(random, {Kind::small, Kind::word, Kind::any}), some_kind(random),
                                    Kind::small, pick(random, {Kind::price, Kind::scales, Kind::large})},
                                   random.below(100), 3);
    Aggregation aggregation{{}, {{first, 2}, {count_rows}, {count_rows, 0, 3}}};
    for (uint32_t key = 0; key < 2; ++key)
      if (random.one_in(2)) aggregation.keys.push_back({key, {some_collation(random), random.one_in(4)}});
    for (const auto& [function, argument] :
         {std::pair{count, 2U}, {min, 2}, {max, 2}, {sum, 3}, {integer_sum, 3}, {decimal_sum, 4}})
      aggregation.aggregates.push_back(
          {function, argument, random.one_in(3) ? std::optional{3U} : std::nullopt, random.one_in(3), some_collation(random)});
    const std::string expected = text_of(model_groups(aggregation, table));
    REQUIRE(text_of(aggregate_in_parts(aggregation, cut(random, table)).value()) == expected);

    Evaluator evaluator = Evaluator::open(scan_of(5).program, 5).value();
    HashAggregate whole{aggregation};
    for (const Chunk& chunk : cut(random, table)) REQUIRE(whole.add(evaluator, chunk, all_rows(chunk.size)));
    REQUIRE(text_of(rows_of(whole.finish().value())) == expected);
  }
}

TEST_CASE("operators: terms find their groups in partial results of several pages") {
  constexpr int64_t groups = 2 * chunk_rows + 7;
  Table table, expected;
  for (int64_t i = 0; i < groups; ++i) {
    table.push_back({i, static_cast<double>(i)});
    expected.push_back({i, 3.0 * static_cast<double>(i), int64_t{1}});
  }
  const Chunk ascending = chunk_of(table);
  std::reverse(table.begin(), table.end());
  CHECK(aggregate_in_parts({{GroupKey{}}, {{sum, 1}, {count, 1, {}, true}}}, {ascending, ascending, chunk_of(table)}).value() ==
        expected);
}

TEST_CASE("operators: sums keep their types and the order of floats, or decline (BT2, FR7)") {
  constexpr int64_t one = 1;
  CHECK(aggregate_of({sum}, {1e16, 1.0, -1e16, 1.0}) == "real 1");
  CHECK(aggregate_of({.function = sum, .compensated = true}, {1e16, 1.0, -1e16, 1.0}) == "real 2");
  CHECK(aggregate_of({.function = sum, .expects_reals = true}, {1e16, one, one, one, -1e16}) == "real 0");
  CHECK(aggregate_of({sum}, {one, one, 1.0}) == "real 3");
  CHECK(aggregate_of({sum}, {one << 60, one, one}) == "1152921504606846978");
  CHECK(aggregate_of({sum}, {INT64_MAX, one, -one}) == "refused");
  CHECK(aggregate_of({sum}, {one, "1"}) == "refused");
  CHECK(aggregate_of({total}, {INT64_MAX, INT64_MAX}) == describe(codec::Value{0x1p64}));
  CHECK(aggregate_of({total}, {}) == "real 0");
  CHECK(aggregate_of({real_sum}, Column(1)) == "NULL");
  CHECK(aggregate_of({real_sum}, {1e308, 1e308}) == "refused");
  CHECK(aggregate_of({integer_sum}, {INT64_MAX, INT64_MAX, one}) == "'18446744073709551615'");
  CHECK(aggregate_of({integer_sum}, {one, 1.5}) == "refused");
  CHECK(aggregate_of({decimal_sum}, {"1.500", one, -2.5}) == "'0.000'");
  CHECK(aggregate_of({decimal_sum}, {one, "0.33333333333333333333", "1.5"}) == "'2.83333333333333333333'");
  CHECK(aggregate_of({decimal_sum}, {one, "NaN"}) == "refused");
  CHECK(aggregate_of({decimal_sum}, {std::string(37, '9'), "0.1"}) == "refused");
  CHECK(aggregate_of({sole}, {one}) == "1");
  CHECK(aggregate_of({sole}, {one, one}) == "refused");
}

TEST_CASE("operators: top N is the start of a stable sort") {
  for (uint64_t seed = 0; seed < seeds; ++seed) {
    CAPTURE(seed);
    Random random{seed};
    Table table = some_table(random, {some_kind(random), some_kind(random), Kind::positive}, random.below(100), 2);
    std::vector<SortKey> order;
    for (uint32_t column = 0; column < seed % 3; ++column)
      order.push_back({column, some_collation(random), random.one_in(2), random.one_in(2)});
    const auto limit = pick<uint64_t>(random, {0, 1, 3, 20, UINT64_MAX});
    TopN top{3, order, limit};
    for (const Chunk& chunk : cut(random, table)) top.add(chunk);
    const auto is_before = [&](const Row& a, const Row& b) {
      for (const SortKey& key : order) {
        const bool has_null = codec::is_null(a[key.column]) || codec::is_null(b[key.column]);
        if (const int sign = order_of(a[key.column], b[key.column], key.collation))
          return (sign > 0) == (has_null ? key.nulls_last : key.descending);
      }
      return false;
    };
    Table sorted;
    for (const Row& row : table) sorted.insert(std::upper_bound(sorted.begin(), sorted.end(), row, is_before), row);
    sorted.resize(std::min<uint64_t>(limit, sorted.size()));
    REQUIRE(text_of(rows_of(top.finish())) == text_of(sorted));
  }
}

TEST_CASE("operators: joins of each kind are nested loops, with either side built and with key filters") {
  const HashJoin::Residual residual = [](const Chunk& pairs, Rows& rows) {
    std::erase_if(rows, [&](uint32_t row) { return compare(pairs.columns[2].cell(row), pairs.columns[5].cell(row), {}) >= 0; });
    return Result<void>{};
  };
  for (uint64_t seed = 0; seed < 2 * seeds; ++seed) {
    CAPTURE(seed);
    Random random{seed};
    const std::vector<Kind> columns{some_kind(random), Kind::small, Kind::positive};
    const Table left = some_table(random, columns, pick(random, {0, 4, 20, 60}), 2);
    const Table right = some_table(random, columns, pick(random, {0, 4, 20, 60}), 2);
    Join join{static_cast<JoinKind>(seed % 5), {}, 3, 3, {0, 2, 3}, random.one_in(2)};
    if (join.kind == JoinKind::semi || join.kind == JoinKind::anti) join.output.pop_back();
    join.null_aware = join.kind >= JoinKind::anti && random.one_in(2);
    for (uint32_t key = 0; key < (join.null_aware ? 1 : seed % 3); ++key)
      join.keys.push_back({key, key, some_collation(random), !join.null_aware && random.one_in(4)});
    const bool has_residual = !join.null_aware && random.one_in(2);

    HashJoin joiner{join, has_residual ? residual : nullptr};
    for (const Chunk& chunk : cut(random, join.builds_left ? left : right)) joiner.build(chunk);
    joiner.finish_build();
    const auto filter = join.keys.empty() || random.one_in(2) ? std::nullopt : joiner.key_filter(0);
    std::vector<Chunk> output;
    const auto sink = [&](const Chunk& chunk) { return output.push_back(chunk), Result<void>{}; };
    for (const Chunk& chunk : cut(random, join.builds_left ? right : left)) {
      Rows rows = all_rows(chunk.size);
      if (filter) filter->apply(chunk.columns[0], rows);
      REQUIRE(joiner.probe(gather(chunk, rows), sink));
    }
    REQUIRE(joiner.finish(sink));
    REQUIRE(text_of(rows_of(output), join.builds_left) == text_of(model_join(join, has_residual, left, right), join.builds_left));
  }
}

TEST_CASE("operators: a key filter is small, and passes few other keys") {
  constexpr uint32_t size = 5000;
  for (const int64_t step : {2, 1'000'000}) {
    VectorBuilder keys, others;
    for (int64_t i = 0; i < size; ++i) keys.add_integer(i * step), others.add_integer(i * step + 1);
    const KeyFilter filter = KeyFilter::of(keys.finish(), {}).value();
    Rows rows = all_rows(size);
    filter.apply(others.finish(), rows);
    CHECK(filter.bits.size() <= (step == 2 ? size / 4 : 3 * size));
    CHECK(rows.size() <= (step == 2 ? 0 : size / 40));
  }
}

TEST_CASE("operators: malformed programs and partial results are refused") {
  std::vector<ScanProgram> scans(5, scan_of(1));
  CHECK(ScanRunner::open(encode_scan_program(scans[0])));
  scans[0].filter = 1;
  scans[1].order.resize(1);
  scans[2].columns[0].part = 0;
  scans[3].aggregation = {{{0, {Collation::of_program}}}, {}};
  scans[4].aggregation = {{}, {{sum, 1}}};
  for (const ScanProgram& scan : scans) CHECK_FALSE(ScanRunner::open(encode_scan_program(scan)));

  HashAggregate merged{{{}, {{sum}}}};
  for (const int64_t section : {-1, 0, 2, 3}) CHECK_FALSE(merged.merge(chunk_of(Table{Row{int64_t{0}, 1.5, section}})));
}

}  // namespace ddb::batch::operator_tests
