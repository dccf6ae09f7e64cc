// A store with runs, against an ordered map: through flushes, merges, conversion, shrinks, crashes, full disks and damage.
#include <doctest/doctest.h>
#include <fmt/format.h>
#include <sys/resource.h>

#include <csignal>
#include <cstdlib>
#include <fstream>
#include <map>

#include "env/random.hpp"
#include "env/span.hpp"
#include "lmdb/engine.hpp"
#include "lmdb/mending.hpp"
#include "lmdb/run_tables.hpp"
#include "lmdb/stopped_store.hpp"
#include "runs/entry.hpp"
#include "unit/lmdb/scratch.hpp"

namespace ddb::test::with_runs {
namespace {

namespace fs = std::filesystem;
using Map = std::map<Bytes, Bytes>;
constexpr auto data = env::Table::data;
constexpr size_t page = 4096;

uint64_t seeds(uint64_t usual) { return std::getenv("DDB_TEST_LONG") != nullptr ? 10 * usual : usual; }

lmdb::StoreOptions tiny_runs() {
  return {
      .log = {.segment_bytes = 4 * wal::block_bytes, .spares = 1},
      .map_bytes = 1 << 28,
      .slice_ops = 4,
      .slice_pages = 0,
      .reserve_bytes = 0,
      .fatal = [](const Error& error) { throw error; },
      .shrink_step_bytes = 8 << 10,
      .runs = {.from_bytes = 0, .cache_bytes = 16 << 10, .sizes = {.block = 256, .piece = page - 16, .run = 3 * (page - 16)}}};
}

/// Some rows have keys that are too long for LMDB.
Bytes key_of(uint64_t row, uint64_t timestamp) {
  const uint64_t inverted = std::byteswap(~timestamp);
  return fmt::format("{:06}{}.", row, Bytes(row % 97 == 5 ? 600 : 0, 'k')).append(reinterpret_cast<const char*>(&inverted), 8);
}

Map rows_in(lmdb::Engine& engine) {
  Map rows;
  const auto cursor = engine.state().cursor(data);
  for (bool on = cursor->seek({}); on; on = cursor->next()) rows.emplace_hint(rows.end(), cursor->key(), cursor->value());
  return rows;
}

Bytes read_file(const std::string& path) {
  Bytes bytes(fs::file_size(path), '\0');
  std::ifstream{path, std::ios::binary}.read(bytes.data(), std::ssize(bytes));
  return bytes;
}

void overwrite(const std::string& path, size_t offset, BytesView bytes) {
  std::fstream{path, std::ios::binary | std::ios::in | std::ios::out}.seekp(static_cast<std::streamoff>(offset)) << bytes;
}

void copy_store(const std::string& from, const std::string& to) {
  fs::remove_all(to);
  fs::copy(from, to, fs::copy_options::recursive);
}

std::unique_ptr<lmdb::Engine> open_at(const std::string& path, const lmdb::StoreOptions& options = tiny_runs()) {
  auto opened = lmdb::Engine::open(path, options);
  if (!opened) throw opened.error();
  return *std::move(opened);
}

/// No write beyond the first `bytes` of any file succeeds while it lives.
class FullDisk {
 public:
  explicit FullDisk(rlim_t bytes) : handler_{std::signal(SIGXFSZ, SIG_IGN)} {
    ::getrlimit(RLIMIT_FSIZE, &before_);
    const rlimit limit{bytes, before_.rlim_max};
    ::setrlimit(RLIMIT_FSIZE, &limit);
  }
  ~FullDisk() {
    ::setrlimit(RLIMIT_FSIZE, &before_);
    std::signal(SIGXFSZ, handler_);
  }

 private:
  void (*handler_)(int);
  rlimit before_{};
};

struct Store {
  explicit Store(uint64_t seed = 1, lmdb::StoreOptions how = tiny_runs()) : random{seed}, options{std::move(how)} {}

  Bytes noise(size_t size) {
    Bytes bytes(size, '\0');
    for (char& byte : bytes) byte = static_cast<char>(random.next());
    return bytes;
  }
  void write(const Bytes& key, const std::optional<Bytes>& value) {
    env::WriteBatch batch;
    if (value) batch.put(data, key, rows[key] = *value);
    else batch.erase(data, key), rows.erase(key);
    engine->state().apply(batch);
  }
  void load(uint64_t first, uint64_t end, uint64_t stride = 1) {
    for (uint64_t row = first; row < end; row += stride) write(key_of(row, ++now), noise(100));
  }
  void erase(const Bytes& from, size_t count) {
    for (auto at = rows.lower_bound(from); count > 0 && at != rows.end(); --count) write(Bytes{at++->first}, std::nullopt);
  }
  void erase_span(const env::KeySpan& span) {
    if (!engine->state().has_runs(data)) return;
    env::WriteBatch batch;
    batch.erase_span({data, span.start, span.end});
    engine->state().apply(batch);
    std::erase_if(rows, [&](const auto& row) { return env::bounds(span).contains(row.first); });
  }
  Bytes any_key() { return key_of(random.below(random.one_in(2) ? 20 : 600), random.below(now + 2)); }
  Bytes stored_key() {
    const auto at = rows.lower_bound(any_key());
    return at == rows.end() ? any_key() : at->first;
  }

  /// New versions, some of them in key order, old ones as from a snapshot, overwrites, and deletions of rows and spans.
  void change(size_t count) {
    while (count-- > 0) {
      const uint64_t kind = random.below(200), row = random.below(random.one_in(3) ? 20 : 600);
      if (kind == 0) erase(any_key(), random.below(150));
      else if (kind == 1) load(1000 + now, 1080 + now);
      else if (kind == 2) write(any_key(), random.one_in(2) ? noise(9000) : Bytes(30'000, 'v'));
      else if (kind == 3)
        erase_span({row < 2 ? Bytes{} : key_of(row, now / 2), row > 560 ? Bytes{} : key_of(row + now % 40, now / 3)});
      else if (kind < 60) erase(any_key(), 1);
      else if (kind < 80) write(kind < 70 ? any_key() : stored_key(), Bytes(kind % 2 * 90, 'w'));
      else write(key_of(row, ++now), noise(kind / 2));
    }
  }

  /// With locks enough for a flush in slices, now and then.
  std::shared_ptr<lmdb::Flush> cut() {
    env::WriteBatch batch;
    batch.put(env::Table::range, "flush", std::to_string(history.size()));
    for (uint64_t lock = random.below(8); lock > 0; --lock) batch.put(env::Table::lock, std::to_string(lock), "locked");
    engine->state().apply(batch);
    history.push_back(rows);
    return engine->cut({});
  }
  void flush() {
    const auto job = cut();
    while (!job->done()) {
      const auto done = job->step();
      if (!done) throw done.error();
      stepped();
    }
    engine->finish(*job);
    durable = history.size() - 1;
  }
  void maintain() {
    if (const auto done = engine->maintain(); !done) throw done.error();
    engine->follow();
    stepped();
  }
  void settle() {
    size_t steps = 0;
    do {
      maintain();
      REQUIRE(++steps < 2000);
    } while (engine->is_merging() || engine->shrink_status().is_running);
    REQUIRE_FALSE(engine->shrink_status().failure);
  }
  void reopen() {
    engine.reset();
    engine = open_at(path, options);
  }

  /// A2: it has exactly the rows of the flush that its record names, which is not older than the last finished one.
  void check_recovered(lmdb::Engine& found) const {
    const size_t number = std::stoul(Bytes{found.state().get(env::Table::range, "flush").value_or("0")});
    REQUIRE(number >= durable);
    REQUIRE((rows_in(found) == history.at(number)));
  }

  void check_reads(size_t count) {
    const auto cursor = engine->state().cursor(data);
    const auto before = [&](Map::iterator at) { return at == rows.begin() ? rows.end() : std::prev(at); };
    while (count-- > 0) {
      const Bytes key = random.one_in(3) ? stored_key() : any_key();
      REQUIRE((engine->state().get(data, key) == (rows.contains(key) ? std::optional<BytesView>{rows[key]} : std::nullopt)));
      auto at = rows.lower_bound(key);
      const Bytes end = any_key();
      REQUIRE(engine->state().cursor(data, end)->seek(key) == (at != rows.end() && at->first < end));
      const uint64_t since = random.below(now + 1);
      const auto newer = std::find_if(at, rows.end(), [&](const auto& row) { return runs::timestamp_of(row.first) > since; });
      if (newer != rows.end()) REQUIRE((cursor->seek_newer(key, since) && cursor->key() >= key && cursor->key() <= newer->first));
      const uint64_t how = random.below(4);
      bool on = how == 0 ? cursor->seek(key) : how == 1 ? cursor->seek_before(key) : cursor->seek_version(key);
      if (how == 1) at = before(at);
      if (how > 1 && at != rows.end() && runs::stem_of(at->first) != runs::stem_of(key)) at = rows.end();
      for (bool goes_up = how != 1; on && at != rows.end(); goes_up ^= random.one_in(5)) {
        REQUIRE((cursor->key() == at->first && cursor->value() == at->second));
        if (random.one_in(6)) break;
        on = goes_up ? cursor->next() : cursor->prev();
        at = goes_up ? std::next(at) : before(at);
      }
      REQUIRE(on == (at != rows.end()));
    }
  }

  /// Stops the store. It has no damage, and no piece that its manifest does not need (LS5).
  void check_stopped() {
    engine.reset();
    const auto stopped = lmdb::StoppedStore::open(path, [](const std::string& what) { FAIL(what); }, true);
    REQUIRE(stopped);
    Map found;
    (*stopped)->scan(data, {}, [&](BytesView key, BytesView value) { return found.emplace(key, value).second; });
    (*stopped)->check_free_pages();
    REQUIRE((found == history[durable]));
    const auto state = lmdb::Environment::open(path + "/state", options.map_bytes);
    const auto txn = lmdb::ReadTxn::begin(**state);
    manifest = lmdb::read_manifest(*txn).value();
    pieces = txn->tree(lmdb::Environment::piece_table()).rows;
    tree_rows = txn->tree(lmdb::Environment::table(data)).rows;
    REQUIRE(pieces == runs::change_between(manifest, {}).freed_pieces.size());
  }

  uint64_t total(uint64_t runs::LayerFigures::* figure) const {
    uint64_t sum = 0;
    for (const auto& layer : engine->layers()) sum += layer.*figure;
    return sum;
  }

  Random random;
  lmdb::StoreOptions options;
  Scratch scratch;
  std::string path = scratch.path() + "/store", file = path + "/state/data.mdb";
  std::unique_ptr<lmdb::Engine> engine = open_at(path, options);
  std::function<void()> stepped = [] {};
  Map rows;
  std::vector<Map> history{{}};  // the rows at each cut
  size_t durable = 0;            // in history
  uint64_t now = 0;
  // As of check_stopped().
  runs::Manifest manifest;
  uint64_t pieces = 0;
  uint64_t tree_rows = 0;
};

/// Fills the tree, as an earlier release would, and lets runs begin.
void begin_with_tree(Store& store) {
  store.load(0, 600, 2);
  store.change(100);
  store.flush();
  REQUIRE(store.engine->layers().empty());
  store.engine->allow_runs();
}

Map rows_of_snapshot(lmdb::Snapshot& snapshot) {
  Map rows;
  for (std::vector<env::TableSpan> spans{{data, {}, "0003"}, {data, "0003", {}}}; !spans.empty();) {
    env::WriteBatch chunk;
    REQUIRE(snapshot.read(spans, 5000, chunk));
    for (const env::StateOp& op : chunk.ops()) REQUIRE(rows.emplace(op.key, *op.value).second);
  }
  return rows;
}

TEST_CASE("runs equal an ordered map through flushes, merges, conversion, shrinks and restarts (LS1, LS3, LS4, LS5, LS9)") {
  for (uint64_t seed = 1; seed <= seeds(3); ++seed) {
    CAPTURE(seed);
    Store store{seed};
    begin_with_tree(store);
    store.stepped = [&] {
      store.change(2);
      store.check_reads(6);
    };
    for (int round = 0; round < 50; ++round) {
      auto snapshot = store.random.one_in(5) ? store.engine->snapshot().value() : nullptr;
      store.change(store.random.below(store.random.one_in(8) ? 300 : 40));
      store.flush();
      if (store.random.one_in(25)) store.engine->shrink();
      for (uint64_t steps = 1 + store.random.below(5); steps > 0; --steps) store.maintain();
      REQUIRE((rows_in(*store.engine) == store.rows));
      REQUIRE_FALSE(store.engine->shrink_status().failure);
      if (snapshot) {
        REQUIRE((rows_of_snapshot(*snapshot) == store.history[store.durable - 1]));
      } else if (round == 0 || store.random.one_in(10)) {
        store.check_stopped();
        store.reopen();
        store.rows = store.history[store.durable];
      }
    }
    store.settle();
    store.check_stopped();
    CHECK(store.tree_rows == 0);
  }
}

TEST_CASE("spans are measured and erased without an entry for each row, and their pieces are freed by one flush (LS12)") {
  Store store;
  store.engine->allow_runs();
  for (const uint64_t first : {0, 1}) {
    store.load(first, 4000, 2);
    store.flush();
  }
  const Bytes end = key_of(3900, 0);
  uint64_t rows = 0, extents = 0;
  for (Bytes start = key_of(100, 0); start != end; ++extents) {
    const env::Extent extent = store.engine->state().first_extent(start, end).value();
    REQUIRE(extent.end > start);
    CHECK(extent.bytes < 3 * store.options.runs.sizes.run / 2);
    rows += extent.rows;
    store.erase_span({std::exchange(start, extent.end), extent.end});
  }
  CHECK(rows == doctest::Approx(3800).epsilon(0.1));
  CHECK(extents < 50);
  CHECK(store.engine->overlay_bytes() < 4000);
  const auto taken_back = store.cut();
  store.load(500, 510);
  store.erase_span({key_of(50, 0), key_of(505, 0)});
  store.engine->take_back(*taken_back);
  REQUIRE((rows_in(*store.engine) == store.rows));
  store.flush();
  CHECK(store.total(&runs::LayerFigures::tombstones) == 0);
  store.check_stopped();
  CHECK(store.pieces < 20);
}

uint64_t last_transaction(BytesView file) {
  constexpr size_t offset = lmdb::page_header_bytes + lmdb::head_bytes - 8;
  return std::max(lmdb::load<uint64_t>(file, offset), lmdb::load<uint64_t>(file, page + offset));
}

TEST_CASE("a kill or a power loss at each step of flushes, merges and a conversion leaves the rows of one flush (LS2)") {
  for (uint64_t seed = 1; seed <= seeds(1); ++seed) {
    CAPTURE(seed);
    Store store{seed};
    begin_with_tree(store);
    const std::string before = store.path + ".before", crashed = store.path + ".crashed", file = "/state/data.mdb";
    const auto recover = [&](const std::string& path) {
      const auto found = open_at(path);
      REQUIRE(found->maintain());
      found->follow();
      store.check_recovered(*found);
    };
    size_t power_losses = 0;
    copy_store(store.path, before);
    store.stepped = [&] {
      copy_store(store.path, crashed);
      recover(crashed);
      // The step's pages have reached the disk, but not the head that commits them.
      const Bytes written = read_file(store.file);
      if (last_transaction(written) == last_transaction(read_file(before + file)) + 1) {
        overwrite(before + file, 2 * page, BytesView{written}.substr(2 * page));
        recover(before);
        ++power_losses;
      }
      copy_store(store.path, before);
    };
    for (int round = 0; round < 14; ++round) {
      store.change(round % 5 == 0 ? 250 : 30);
      store.flush();
      for (int step = 0; step < 3; ++step) store.maintain();
    }
    CHECK(power_losses > 40);
    CHECK_FALSE(store.engine->layers().back().has_tree);
  }
}

TEST_CASE("a full disk at any step of flushes, merges and a conversion loses no row and leaks no piece (A9, LS2, LS11)") {
  for (uint64_t seed = 1; seed <= seeds(2); ++seed) {
    CAPTURE(seed);
    lmdb::StoreOptions options = tiny_runs();
    if (seed % 2 == 0) options.map_bytes = options.reserve_bytes = 8 << 20;  // so it is always short of space
    Store store{seed, options};
    begin_with_tree(store);
    const auto at_risk = [&](const auto& step) {
      std::optional<FullDisk> full;
      if (store.random.one_in(3)) full.emplace(page * (2 + store.random.below(30)));
      auto done = step();
      full.reset();
      if (!done && done.error().code != Code::store_full) throw done.error();
      return done.has_value();
    };
    size_t taken_back = 0;
    for (int round = 0; round < 40; ++round) {
      store.change(40);
      const auto job = store.cut();
      while (!job->done() && (at_risk([&] { return job->step(); }) || job->has_begun() || store.random.one_in(2)))
        store.change(2);
      if (job->done()) store.engine->finish(*job);
      else store.engine->take_back(*job), ++taken_back;
      for (int step = 0; step < 3; ++step) at_risk([&] { return store.engine->maintain(); });
      store.engine->follow();
      REQUIRE((rows_in(*store.engine) == store.rows));
    }
    CHECK(taken_back > 3);
    store.flush();
    store.reopen();
    store.settle();
    store.check_stopped();
    CHECK(store.tree_rows == 0);
  }
}

TEST_CASE("damage to any page of a store with runs is never read as rows, and mending names what is lost (LS7)") {
  Store store;
  begin_with_tree(store);
  for (int round = 0; round < 3; ++round) {
    store.change(120);
    store.flush();
    if (round == 0) store.maintain();
  }
  store.check_stopped();
  REQUIRE_FALSE(store.manifest.tree_spans().empty());
  const Bytes sound = read_file(store.file);
  const std::string path = store.path + ".damaged";
  size_t losses = 0;
  for (size_t offset = 2 * page; offset < sound.size(); offset += page * 2 / 3 / seeds(1)) {
    CAPTURE(offset);
    copy_store(store.path, path);
    overwrite(path + "/state/data.mdb", offset, Bytes(1, static_cast<char>(~sound[offset])));
    try {
      const auto found = open_at(path);
      REQUIRE((rows_in(*found) == store.rows));
      for (const auto& [key, value] : store.rows) REQUIRE((found->state().get(data, key) == value));
      continue;
    } catch (const Error& error) {
      REQUIRE(error.code == Code::bad_data);
    }
    auto mending = lmdb::Mending::copy(path);
    if (!mending) continue;  // the store's own record is gone
    REQUIRE(mending->damaged());
    const auto is_lost = [lost = mending->lost()](const Bytes& key) {
      return std::ranges::any_of(lost,
                                 [&](const env::TableSpan& span) { return env::Bounds{span.start, span.end}.contains(key); });
    };
    REQUIRE(mending->take_place());
    const Map left = rows_in(*open_at(path));
    REQUIRE(std::ranges::includes(store.rows, left));
    for (const auto& [key, value] : store.rows) REQUIRE((left.contains(key) || is_lost(key)));
    losses += left.size() < store.rows.size() && 2 * left.size() > store.rows.size() ? 1 : 0;
  }
  CHECK(losses > 4);
}

TEST_CASE("runs begin only in a large store whose cluster allows them, and then earlier releases refuse it (LS10)") {
  lmdb::StoreOptions options = tiny_runs(), earlier = tiny_runs();
  options.runs.from_bytes = 100 << 10;
  earlier.knows = lmdb::level_of_runs - 1;
  Store store{1, options};
  const auto has_runs_after = [&](uint64_t rows) {
    for (int round = 0; round < 2; ++round) {
      store.load(0, rows);
      store.flush();
      store.maintain();
    }
    const bool has_runs = !store.engine->layers().empty();
    store.engine.reset();
    CHECK(lmdb::Engine::open(store.path, earlier).has_value() == !has_runs);
    store.reopen();
    return has_runs;
  };
  store.engine->allow_runs();
  CHECK_FALSE(has_runs_after(50));
  CHECK_FALSE(has_runs_after(1000));
  store.engine->allow_runs();
  CHECK(has_runs_after(1));
  CHECK(has_runs_after(1));
  store.settle();
  store.check_stopped();
  CHECK(store.tree_rows == 0);
}

TEST_CASE("scattered new rows begin runs within memory, unless the store is small or mostly read (LS15)") {
  constexpr uint64_t end = 200'000, stride = 10, rows_per_flush = 500;
  lmdb::StoreOptions options = tiny_runs();
  options.slice_ops = 0;
  options.runs = {.scattered_from_bytes = 1 << 20};
  std::function<uint64_t(uint64_t, uint64_t)> row_of = [](uint64_t flush, uint64_t i) {
    return i * (end / rows_per_flush) + flush;
  };
  uint64_t reads = 0;
  bool begins_runs = false;
  SUBCASE("scattered") { begins_runs = true; }
  SUBCASE("small") { options.runs.scattered_from_bytes = 64 << 20; }
  SUBCASE("read") { reads = 5 * rows_per_flush; }
  SUBCASE("updated") {
    row_of = [](uint64_t flush, uint64_t i) { return i * (end / rows_per_flush) + flush * stride; };
  }
  SUBCASE("appended") {
    row_of = [](uint64_t flush, uint64_t i) { return end + flush * rows_per_flush + i; };
  }
  Store store{1, options};
  store.engine->allow_runs();
  store.load(0, end, stride);
  store.flush();
  for (uint64_t flush = 1; flush < stride; ++flush) {
    store.maintain();
    for (uint64_t i = 0; i < rows_per_flush; ++i) store.write(key_of(row_of(flush, i), ++store.now), "v");
    for (uint64_t i = 0; i < reads; ++i) (void)store.engine->state().cursor(data);
    store.flush();
    if (flush == 2) CHECK(store.engine->layers().empty());  // a short burst is not worth the conversion
  }
  CHECK(store.engine->layers().empty() == !begins_runs);
  store.check_recovered(*store.engine);
}

TEST_CASE("the flush of a deleted span writes no tombstones, and frees its pieces without a merge (LS9, A11)") {
  Store store;
  store.engine->allow_runs();
  for (uint64_t layer = 0; layer < 3; ++layer) {
    store.load(layer, 3000, 3);
    store.flush();
  }
  store.check_stopped();
  const uint64_t pieces = store.pieces;
  store.reopen();
  store.erase(key_of(100, 0), 2800);
  store.flush();
  CHECK(store.total(&runs::LayerFigures::tombstones) == 0);
  store.check_stopped();
  CHECK(store.pieces < pieces / 4);
}

TEST_CASE("the head of a queue never has many tombstones before it, however few rows each flush deletes (LS9)") {
  Store store;
  store.engine->allow_runs();
  store.load(0, 500);
  for (int round = 0; round < 40; ++round) {
    store.flush();
    CHECK(store.total(&runs::LayerFigures::tombstones) < 20);
    store.erase({}, 3);
  }
}

TEST_CASE("a merge keeps the runs that nothing overlaps, and a shrink frees the space of scattered deletions (A12)") {
  Store store;
  store.engine->allow_runs();
  for (uint64_t part = 0; part < 4; ++part) {
    store.load(part * 500, (part + 1) * 500);
    store.flush();
  }
  store.check_stopped();
  const uint64_t generation = store.manifest.generation;
  store.reopen();
  store.settle();
  store.check_stopped();
  REQUIRE(store.manifest.layers.size() == 1);
  const auto is_rewritten = [&](const runs::SlicePtr& slice) { return slice->run.id > generation; };
  CHECK(std::ranges::count_if(store.manifest.layers[0].within({}, {}), is_rewritten) <= 4);

  store.reopen();
  for (uint64_t row = 0; row < 2000; row += 20) store.erase(key_of(row, 0), 1);
  store.flush();
  store.engine->shrink();
  store.settle();
  CHECK(store.total(&runs::LayerFigures::entries) == store.rows.size());
  store.check_stopped();
  CHECK(fs::file_size(store.file) < (store.pieces + 25) * page);
}

TEST_CASE("flushes that leave merges no time take their steps, so layers stay few (LS8)") {
  Store store;
  store.engine->allow_runs();
  for (uint64_t round = 0; round < 60; ++round) {
    store.load(round, 1200, 60);
    store.flush();
    REQUIRE(store.engine->layers().size() <= 20);
  }
}

TEST_CASE("resolved locks bring a flush of runs nearer only beyond half of the memtable (LS13)") {
  Store store;
  const auto lock_and_resolve = [&](size_t bytes) {
    env::WriteBatch batch;
    batch.put(env::Table::lock, "key", Bytes(bytes, 'v'));
    batch.erase(env::Table::lock, "key");
    store.engine->state().apply(batch);
  };
  store.load(0, 100);
  lock_and_resolve(1000);
  CHECK(store.engine->flushable_bytes() == store.engine->overlay_bytes());  // of a tree
  store.engine->allow_runs();
  store.flush();
  store.load(0, 100);
  const size_t of_rows = store.engine->overlay_bytes();
  lock_and_resolve(of_rows / 2);
  CHECK(store.engine->flushable_bytes() == of_rows);
  lock_and_resolve(of_rows);
  CHECK(store.engine->flushable_bytes() == store.engine->overlay_bytes() / 2);
}

TEST_CASE("runs take the longest keys and rows of 32 MB") {
  lmdb::StoreOptions options = tiny_runs();
  options.runs.sizes = {};
  Store store{1, options};
  store.engine->allow_runs();
  for (uint64_t row = 0; row < 4; ++row) store.write(Bytes(env::table_key_bytes_max - 15, 'k') + key_of(row, 1), "long key");
  store.flush();
  store.write(key_of(2, 1), store.noise(1 << 20) + Bytes(31 << 20, 'v'));
  store.load(0, 5);
  store.erase("k", 1);
  store.flush();
  store.engine->shrink();
  store.settle();
  CHECK((rows_in(*store.engine) == store.rows));
}

TEST_CASE("samples of runs count the rows that reads see, during and after a conversion") {
  Store store;
  store.load(0, 2000);
  store.flush();
  store.engine->allow_runs();
  store.load(0, 3000, 2);
  store.flush();
  for (uint64_t row = 1; row < 2000; row += 4) store.erase(key_of(row, UINT64_MAX), 1);
  store.flush();
  const env::TableSpan span{data, "000100", "002900"};
  const auto versions = static_cast<double>(std::distance(store.rows.lower_bound(span.start), store.rows.lower_bound(span.end)));
  for (int round = 0; round < 3; ++round) {
    for (const size_t leaves : {32, 10'000}) {
      double all = 0, newest = 0;
      const auto sampled = store.engine->sample({.span = span, .leaves = leaves}, [&](const lmdb::SampledRow& row) {
        all += row.weight;
        newest += row.is_newest ? row.weight : 0;
      });
      CHECK((sampled == (leaves == 32 ? lmdb::Sampled::some : lmdb::Sampled::all)));
      CHECK(all == doctest::Approx(versions).epsilon(leaves == 32 ? 0.1 : 1e-9));
      CHECK(newest == doctest::Approx(1400 + 475).epsilon(leaves == 32 ? 0.1 : 0.02));  // a run may begin amid a row
    }
    for (int step = 0; step < 15; ++step) store.maintain();
  }
}

}  // namespace
}  // namespace ddb::test::with_runs

REGISTER_EXCEPTION_TRANSLATOR(const ddb::Error& error) { return ddb::to_string(error).c_str(); }
