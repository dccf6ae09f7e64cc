#include <doctest/doctest.h>

#include "env/state.hpp"

using namespace ddb;

TEST_CASE("a batch keeps its own copy of keys and values, while it grows and after it has moved") {
  const auto value_of = [](size_t i) { return Bytes(i % 100 == 99 ? 100'000 : i % 40, static_cast<char>('a' + i % 26)); };
  env::WriteBatch batch;
  for (size_t i = 0; i < 1000; ++i) batch.put(env::Table::data, std::to_string(i), value_of(i));
  env::WriteBatch moved = std::move(batch);
  moved.erase(env::Table::lock, "gone");
  env::WriteBatch copy;
  copy.append(moved.ops());
  moved = {};
  REQUIRE(copy.ops().size() == 1001);
  for (size_t i = 0; i < 1000; ++i) REQUIRE(copy.ops()[i] == env::StateOp{env::Table::data, std::to_string(i), value_of(i)});
  CHECK(copy.ops().back() == env::StateOp{env::Table::lock, "gone", std::nullopt});
}
