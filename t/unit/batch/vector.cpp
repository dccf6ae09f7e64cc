// No encoding changes a value (BT1): in vectors, their combinations, and pages.
#include "batch/vector.hpp"

#include <doctest/doctest.h>

#include "batch/page.hpp"
#include "unit/batch/sample_columns.hpp"

namespace ddb::batch::samples {

TEST_CASE("vector: the builder finds an encoding without a schema") {
  CHECK(encoded({int64_t{1}, {}}).type == Type::integer);
  CHECK(encoded({int64_t{12}, 0.07, 1.5}).type == Type::fixed);
  CHECK(encoded({12.0, 0.07}).type == Type::real);
  CHECK(encoded({int64_t{12}, 12.0}).type == Type::mixed);
  CHECK(encoded({"0", "-1.50", "2.5"}).type == Type::decimal);
  CHECK(encoded({"0001-01-01", {}, "9999-12-31"}).type == Type::date);
  CHECK(encoded({"2024-02-29 23:59:59.5+00"}).type == Type::timestamptz);
  CHECK(encoded({"2024-02-29", {}, "infinity"}).type == Type::text);
  CHECK(encoded({"a", "b", "a", "b"}).dictionary->size() == 2);
}

TEST_CASE("vector: values survive building, gathering, concatenation and pages (BT1)") {
  Random random{1};
  for (int round = 0; round < 8 * kinds * kinds; ++round) {
    Column all;
    std::vector<Vector> parts;
    for (const int kind : {round % kinds, round / kinds % kinds}) {
      const Column column = some_column(random, static_cast<Kind>(kind), pick(random, {0, 1, 3, 20}));
      parts.push_back(encoded(column));
      REQUIRE(describe(parts.back()) == describe(column));
      all.insert(all.end(), column.begin(), column.end());
    }
    REQUIRE(describe(encoded(all)) == describe(all));
    Rows rows(random.below(20));
    Column expected;
    for (uint32_t& row : rows) {
      row = all.empty() || random.one_in(10) ? no_row : random.below(all.size());
      expected.push_back(row == no_row ? codec::Value{} : all[row]);
    }
    const Vector gathered = gather_or_null(concatenate(parts), rows);
    REQUIRE(describe(gathered) == describe(expected));
    const auto page = decode_page(encode_page({gathered.size, {gathered}}));
    REQUIRE(page.has_value());
    REQUIRE(describe(page->columns.at(0)) == describe(expected));
  }
}

TEST_CASE("vector: texts beyond the builder's hash table are kept") {
  for (const int repeats : {1, 2}) {
    Column column;
    for (int i = 0; i < 10'000; ++i) column.emplace_back("word " + std::to_string(i / repeats));
    CHECK(describe(encoded(column)) == describe(column));
  }
}

TEST_CASE("page: narrow ranges and repeated texts take a byte a row, and a cut page is refused") {
  Column numbers, days, words;
  for (int64_t i = 0; i < 200; ++i) {
    numbers.emplace_back(1'000'000'000'000 + i);
    days.push_back(owned({Type::date, 0, i * day_microseconds}));
    words.emplace_back(i % 2 == 0 ? "delivered" : "returned");
  }
  const Bytes page = encode_page({200, {encoded(numbers), encoded(days), encoded(words)}});
  CHECK(page.size() < 3 * 200 + 100);
  for (size_t size = 0; size < page.size(); ++size) REQUIRE_FALSE(decode_page(page.substr(0, size)).has_value());
}

}  // namespace ddb::batch::samples
