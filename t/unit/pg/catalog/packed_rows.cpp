#include "pg/catalog/packed_rows.hpp"

#include <doctest/doctest.h>

#include <vector>

using ddb::codec::Value;
using ddb::pg::PackedRows;

namespace {

PackedRows pack_rows(const std::vector<std::vector<Value>>& rows) {
  PackedRows out{rows.empty() ? 1 : rows.front().size()};
  for (const auto& row : rows) out.add(0, row);
  out.seal();
  return out;
}
std::vector<uint32_t> found_rows(PackedRows& of, int column, const Value& wanted) {
  const auto rows = of.find(column, wanted);
  REQUIRE(rows.has_value());
  return {rows->begin(), rows->end()};
}

}  // namespace

TEST_CASE("a list's rows are found by integers and by texts, in their order") {
  PackedRows list = pack_rows({{int64_t{7}, "a"}, {int64_t{3}, "b"}, {Value{}, "a"}, {int64_t{7}, Value{}}});
  CHECK(found_rows(list, 0, int64_t{7}) == std::vector<uint32_t>{0, 3});
  CHECK(found_rows(list, 0, int64_t{4}).empty());
  CHECK(found_rows(list, 0, Value{}).empty());
  CHECK(found_rows(list, 1, "a") == std::vector<uint32_t>{0, 2});
  CHECK(found_rows(list, 1, "A").empty());
  CHECK(list.value(1, 1) == Value{"b"});
  CHECK(list.value(3, 0) == Value{int64_t{7}});
}

TEST_CASE("what may equal a value of another type is left to be compared") {
  PackedRows list = pack_rows({{int64_t{7}, int64_t{1}, 1.0, Value{}}, {int64_t{8}, "1", 2.0, Value{}}});
  CHECK_FALSE(list.find(0, "7"));
  CHECK_FALSE(list.find(0, 7.0));
  for (const int column : {1, 2, 3}) {
    CHECK_FALSE(list.find(column, int64_t{1}));
    CHECK(list.share(column) == 2);
  }
  CHECK(list.share(0) == 1);
}

TEST_CASE("a column of few values leaves many rows") {
  std::vector<std::vector<Value>> rows;
  for (int64_t i = 0; i < 100; ++i) rows.push_back({i, i % 2});
  PackedRows list = pack_rows(rows);
  CHECK(list.share(0) == 1);
  CHECK(list.share(1) == 50);
  CHECK(pack_rows({}).share(0) == 1);
}
