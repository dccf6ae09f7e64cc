// The journal of definitions, as gateways write it: J17.
#include "sql/catalog/journal.hpp"

#include <doctest/doctest.h>

#include "unit/sql/memory_kv.hpp"
#include "unit/sql/memory_meta.hpp"

using namespace ddb;

TEST_CASE("J17: a table that is emptied all the time is noted now and then, and other tables each time") {
  test::MemoryMeta meta;
  test::MemoryKv kv;
  sql::JournaledMeta journal{meta, kv};
  const auto notes = [&] { return sql::read_journal(meta, {})->size(); };
  for (uint64_t ms = 1'000; ms < 2'000; ++ms) REQUIRE(journal.note_emptied(Timestamp::of(ms, 0), {7}));
  CHECK(notes() == 16);
  REQUIRE(journal.note_emptied(Timestamp::of(2'000, 0), {8}));
  REQUIRE(journal.note_emptied(Timestamp::of(2'001, 0), {7, 9}));
  CHECK(notes() == 18);
  REQUIRE(journal.note_emptied(Timestamp::of(21'000, 0), {7}));
  CHECK(notes() == 19);
}
