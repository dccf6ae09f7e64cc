// The state of a store whose disk has damaged pages, written anew without them.
#include "lmdb/mending.hpp"

#include <doctest/doctest.h>

#include <algorithm>
#include <fstream>
#include <map>

#include "env/span.hpp"
#include "lmdb/engine.hpp"
#include "unit/lmdb/scratch.hpp"

using namespace ddb;
using StoredRows = std::map<Bytes, Bytes>;

namespace {

constexpr size_t page_bytes = 4096;

std::unique_ptr<lmdb::Engine> open_store(const std::string& path) {
  auto store = lmdb::Engine::open(path, {.log = {.segment_bytes = 1 << 16, .spares = 1},
                                         .map_bytes = 1 << 28,
                                         .slice_ops = 100,
                                         .slice_pages = 0,
                                         .reserve_bytes = 0,
                                         .fatal = [](const Error& error) { throw error; }});
  if (!store) FAIL(to_string(store.error()));
  return std::move(*store);
}

StoredRows fill(lmdb::Engine& store) {
  StoredRows rows;
  env::WriteBatch batch;
  for (int i = 0; i < 3000; ++i) {
    const Bytes key = "row " + std::to_string(10'000 + i),
                value(static_cast<size_t>(i % 500 == 7 ? 9000 : 30 + i % 90), static_cast<char>('a' + i % 26));
    batch.put(env::Table::data, key, value);
    rows[key] = value;
  }
  batch.put(env::Table::range, "r", "a record");
  store.state().apply(batch);
  const auto flush = store.cut({});
  for (;;) {
    const auto done = flush->step();
    REQUIRE(done);
    if (*done) break;
  }
  store.finish(*flush);
  return rows;
}

}  // namespace

TEST_CASE("what lies on damaged pages is lost, and told; all else is there") {
  const test::Scratch scratch;
  const std::string path = scratch.path() + "/s", data = path + "/state/data.mdb";
  const StoredRows rows = fill(*open_store(path));

  auto copy = lmdb::Mending::copy(path);
  REQUIRE(copy);
  CHECK_FALSE(copy->damaged());
  CHECK(copy->lost().empty());
  copy->discard();

  std::fstream file{data, std::ios::binary | std::ios::in | std::ios::out};
  Bytes bytes{std::istreambuf_iterator<char>{file}, {}};
  for (const char* text : {"row 10100", "row 11500"}) {  // in each page that has it; all but one are free
    for (size_t at = bytes.find(text); at != Bytes::npos; at = bytes.find(text, at + 1)) {
      file.seekp(static_cast<std::streamoff>(at / page_bytes * page_bytes));
      file.write(Bytes(page_bytes, '\0').data(), page_bytes);
    }
  }
  file.close();
  {
    const auto store = open_store(path);
    CHECK_THROWS_AS((void)store->state().get(env::Table::data, "row 10100"), Error);
  }
  copy = lmdb::Mending::copy(path);
  REQUIRE(copy);
  CHECK(copy->damaged());
  const auto lost = copy->lost();
  REQUIRE(copy->take_place());
  const auto store = open_store(path);
  size_t missing = 0;
  for (const auto& [key, value] : rows) {
    const auto found = store->state().get(env::Table::data, key);
    const bool told = std::ranges::any_of(
        lost, [&, &k = key](const env::TableSpan& span) { return env::Bounds{span.start, span.end}.contains(k); });
    CHECK(found.has_value() == !told);
    if (found) CHECK(*found == value);
    missing += !found;
  }
  CHECK(missing > 20);
  CHECK(missing < 300);
  CHECK(store->state().get(env::Table::range, "r") == "a record");
}
