// A store at rest is read as its next start will find it, and not changed.
#include "lmdb/stopped_store.hpp"

#include <doctest/doctest.h>

#include <filesystem>

#include "lmdb/engine.hpp"
#include "unit/lmdb/scratch.hpp"

using namespace ddb;

namespace {

const lmdb::StoreOptions in_slices{.log = {.segment_bytes = 1 << 16, .spares = 1}, .map_bytes = 1 << 28, .slice_ops = 10, .slice_pages = 0, .reserve_bytes = 0, .fatal = {}};

std::map<Bytes, Bytes> rows_at_rest(const std::string& path, bool cut_short) {
  std::map<Bytes, Bytes> rows;
  const auto store = lmdb::StoppedStore::open(path, [](const std::string& what) { FAIL(what); });
  REQUIRE(store);
  CHECK((*store)->record().image.has_value() == cut_short);
  CHECK((*store)->range_rows().size() == 1);
  (*store)->scan(env::Table::data, {}, [&](BytesView key, BytesView value) {
    CHECK((rows.empty() || rows.rbegin()->first < key));
    rows.emplace(key, value);
    return true;
  });
  (*store)->check_free_pages();
  return rows;
}

std::map<Bytes, Bytes> rows_after_start(const std::string& path) {
  std::map<Bytes, Bytes> rows;
  const auto store = lmdb::Engine::open(path, in_slices);
  REQUIRE(store);
  const auto cursor = (*store)->state().cursor(env::Table::data);
  for (bool on = cursor->seek(""); on; on = cursor->next()) rows.emplace(cursor->key(), cursor->value());
  return rows;
}

}  // namespace

TEST_CASE("A2: a flush that was cut short is read whole, as the next start completes it") {
  const test::Scratch scratch;
  for (int steps = 0; steps <= 6; ++steps) {  // the image, then five slices
    const std::string path = scratch.path() + "/" + std::to_string(steps);
    {
      const auto store = lmdb::Engine::open(path, in_slices);
      REQUIRE(store);
      const auto write = [&](int from, int step, const std::optional<Bytes>& value) {
        env::WriteBatch batch;
        for (int i = from; i < 48; i += step) batch.append({{env::Table::data, "row " + std::to_string(100 + i), value}});
        batch.put(env::Table::range, "r", "record");
        (*store)->state().apply(batch);
      };
      write(0, 2, "old");
      const auto first = (*store)->cut({});
      while (!*first->step()) {}
      (*store)->finish(*first);
      write(0, 1, "new");
      write(0, 3, std::nullopt);
      const auto second = (*store)->cut({});
      for (int i = 0; i < steps; ++i) REQUIRE(second->step());
      CHECK(lmdb::StoppedStore::open(path, {}).error().code == Code::refused);
    }
    const auto rows = rows_at_rest(path, steps > 1 && steps < 6);
    CHECK(rows.size() == (steps > 1 ? 32 : 24));
    CHECK(rows_at_rest(path, steps > 1 && steps < 6) == rows);
    CHECK(rows_after_start(path) == rows);
  }
}

TEST_CASE("where there is no store, it says so") {
  const test::Scratch scratch;
  CHECK(lmdb::StoppedStore::open(scratch.path(), {}).error().code == Code::usage);
  CHECK(lmdb::StoppedStore::open(scratch.path() + "/none", {}).error().code == Code::usage);
}
