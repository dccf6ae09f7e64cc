// Rows whose keys LMDB does not take: in order, whatever they have in common, and wherever a store's rows are read.
#include "lmdb/long_rows.hpp"

#include <doctest/doctest.h>

#include <fstream>
#include <map>

#include "env/random.hpp"
#include "env/span.hpp"
#include "lmdb/engine.hpp"
#include "lmdb/environment.hpp"
#include "lmdb/mending.hpp"
#include "lmdb/stopped_store.hpp"
#include "unit/lmdb/scratch.hpp"

using namespace ddb;

namespace {

using LongModel = std::map<Bytes, Bytes>;

constexpr size_t data_table = lmdb::Environment::table(env::Table::data);

const lmdb::StoreOptions long_options{.log = {.segment_bytes = 1 << 16, .spares = 0},
                                      .map_bytes = 1 << 28,
                                      .slice_ops = 50,
                                      .slice_pages = 0,
                                      .reserve_bytes = 0,
                                      .fatal = {}};

Bytes long_key(const Bytes& end) { return "https://example.org/" + Bytes(600, '/') + end; }

/// What is in the tree, as the next reader finds it.
LongModel read_all(const lmdb::Environment& env) {
  LongModel rows;
  const auto txn = lmdb::ReadTxn::begin(env);
  REQUIRE(txn);
  lmdb::RowCursor at = txn->rows(env::Table::data);
  for (bool on = at.seek(""); on; on = at.next()) {
    CHECK((rows.empty() || rows.rbegin()->first < at.key()));
    rows.emplace(at.key(), at.value());
  }
  return rows;
}

void flush_all(lmdb::Engine& store) {
  const auto flush = store.cut({});
  for (;;) {
    const auto done = flush->step();
    REQUIRE(done);
    if (*done) break;
  }
  store.finish(*flush);
}

/// Short and long ones, each second of which LMDB does not take.
LongModel fill_with_long_keys(lmdb::Engine& store) {
  LongModel rows;
  env::WriteBatch batch;
  for (int i = 0; i < 2000; ++i) {
    const Bytes end = std::to_string(10'000 + i), key = i % 2 == 0 ? long_key(end) : end,
                value(static_cast<size_t>(20 + i % 50), 'v');
    batch.put(env::Table::data, key, value);
    rows[key] = value;
  }
  batch.put(env::Table::range, "r", "a record");
  store.state().apply(batch);
  flush_all(store);
  return rows;
}

}  // namespace

TEST_CASE("rows come before, after and between others for ever: labels never run out") {
  const test::Scratch scratch;
  const auto env = lmdb::Environment::open(scratch.path(), 1 << 28);
  REQUIRE(env);
  LongModel model;
  for (const int way : {0, 1, 2}) {
    auto txn = lmdb::WriteTxn::begin(**env);
    REQUIRE(txn);
    // Each between the last one and its neighbour, below or above it: halving one gap, which has room for 32.
    Bytes low = long_key(std::to_string(way));
    for (int i = 0; i < 400; ++i) {
      const Bytes key = low + (way == 0 ? "1" : way == 1 ? "0" : i % 2 == 0 ? "1" : "01");
      REQUIRE(txn->put(data_table, key, std::to_string(i)));
      model[key] = std::to_string(i);
      if (way == 0 || (way == 2 && i % 2 == 0)) low = key;
      if (way == 1) low += '0';
    }
    REQUIRE(txn->commit());
    CHECK(read_all(**env) == model);
  }
}

TEST_CASE("in any order, over and over, and gone again") {
  const test::Scratch scratch;
  const auto env = lmdb::Environment::open(scratch.path(), 1 << 28);
  REQUIRE(env);
  LongModel model;
  Random random{7};
  for (int round = 0; round < 30; ++round) {
    auto txn = lmdb::WriteTxn::begin(**env);
    REQUIRE(txn);
    for (int i = 0; i < 200; ++i) {
      const Bytes key = long_key(std::to_string(random.below(3000)));
      if (random.one_in(3)) {
        REQUIRE(txn->erase(data_table, key));
        model.erase(key);
      } else {
        REQUIRE(txn->put(data_table, key, model[key] = std::to_string(random.next())));
      }
    }
    REQUIRE(txn->commit());
    CHECK(read_all(**env) == model);
  }
  const auto txn = lmdb::ReadTxn::begin(**env);
  for (int i = 0; i < 3000; ++i) {
    const Bytes key = long_key(std::to_string(i));
    const auto got = txn->get(data_table, key);
    REQUIRE(got);
    CHECK(got->has_value() == model.contains(key));
    if (*got && model.contains(key)) CHECK(**got == model[key]);
  }
}

TEST_CASE("a store with long keys says so, and is read at rest and after a start; one without stays as it was") {
  const test::Scratch scratch;
  const std::string path = scratch.path() + "/s";
  const auto format = [&] {
    return (*lmdb::StoppedStore::open(path, [](const std::string& what) { FAIL(what); }))->record().format;
  };
  {
    const auto store = lmdb::Engine::open(path, long_options);
    REQUIRE(store);
    env::WriteBatch batch;
    batch.put(env::Table::data, Bytes(lmdb::short_key_bytes_max, 'k'), "v");
    (*store)->state().apply(batch);
    flush_all(**store);
  }
  CHECK(format() == lmdb::store_format);
  LongModel rows;
  {
    const auto store = lmdb::Engine::open(path, long_options);
    REQUIRE(store);
    rows = fill_with_long_keys(**store);
    rows[Bytes(lmdb::short_key_bytes_max, 'k')] = "v";
  }
  CHECK(format() == lmdb::store_format_with_long_keys);

  LongModel at_rest;
  {
    const auto store = lmdb::StoppedStore::open(path, [](const std::string& what) { FAIL(what); });
    REQUIRE(store);
    (*store)->scan(env::Table::data, {}, [&](BytesView key, BytesView value) { return at_rest.emplace(key, value).second; });
    (*store)->check_free_pages();
  }
  CHECK(at_rest == rows);

  const auto store = lmdb::Engine::open(path, long_options);
  REQUIRE(store);
  const auto snapshot = (*store)->snapshot();
  REQUIRE(snapshot);
  std::vector<env::TableSpan> spans{{env::Table::data, {}, {}}};
  LongModel sent;
  while (!spans.empty()) {
    env::WriteBatch chunk;
    REQUIRE((*snapshot)->read(spans, 5000, chunk));
    for (const auto& op : chunk.ops()) CHECK(sent.emplace(op.key, *op.value).second);
  }
  CHECK(sent == rows);
}

TEST_CASE("what damaged pages have taken of long keys is told") {
  const test::Scratch scratch;
  const std::string path = scratch.path() + "/s";
  LongModel rows;
  {
    const auto store = lmdb::Engine::open(path, long_options);
    REQUIRE(store);
    rows = fill_with_long_keys(**store);
  }
  {
    std::fstream file{path + "/state/data.mdb", std::ios::binary | std::ios::in | std::ios::out};
    const Bytes bytes{std::istreambuf_iterator<char>{file}, {}};
    for (size_t at = bytes.find("/11000"); at != Bytes::npos; at = bytes.find("/11000", at + 1)) {
      file.seekp(static_cast<std::streamoff>(at / 4096 * 4096));
      file.write(Bytes(4096, '\0').data(), 4096);
    }
  }
  auto copy = lmdb::Mending::copy(path);
  REQUIRE(copy);
  CHECK(copy->damaged());
  const LongModel kept = read_all(copy->state());
  CHECK(kept.size() < rows.size());
  CHECK(kept.size() > rows.size() - 20);
  for (const auto& [key, value] : rows) {
    const bool told = std::ranges::any_of(
        copy->lost(), [&, &k = key](const auto& span) { return env::Bounds{span.start, span.end}.contains(k); });
    CHECK((kept.contains(key) || told));
  }
  copy->discard();
}
