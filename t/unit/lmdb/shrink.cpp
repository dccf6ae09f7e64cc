// A store that shrinks while it is written (A12), and the samples that say what that will bring.
#include <doctest/doctest.h>
#include <fmt/format.h>

#include <fstream>
#include <functional>
#include <map>

#include "env/random.hpp"
#include "lmdb/engine.hpp"
#include "unit/lmdb/scratch.hpp"
#include "wal/posix_fs.hpp"

using namespace ddb;

namespace {

namespace fs = std::filesystem;

using TableRows = std::map<std::pair<env::Table, Bytes>, Bytes>;

/// The real files. It tells of each change of a name, and keeps links to the files that the state's names are sure to have after a power loss.
class WatchedFiles final : public env::FileSystem {
 public:
  explicit WatchedFiles(std::string durable) : durable_{std::move(durable)} {}

  std::function<void()> changed = [] {};
  std::optional<uint64_t> free;
  std::string failing_name;  // renames to it fail

  Result<std::unique_ptr<env::File>> create(const std::string& path) override { return real_.create(path); }
  Result<std::unique_ptr<env::File>> open_existing(const std::string& path) override { return real_.open_existing(path); }
  Result<void> rename(const std::string& from, const std::string& to) override {
    return !failing_name.empty() && to.ends_with(failing_name) ? fail(Code::store_full, "no room") : told(real_.rename(from, to));
  }
  Result<void> remove(const std::string& path) override { return told(real_.remove(path)); }
  Result<std::vector<std::string>> list(const std::string& directory) override { return real_.list(directory); }
  Result<void> make_directory(const std::string& path) override { return real_.make_directory(path); }
  Result<void> sync_directory(const std::string& path) override {
    if (!path.ends_with("/state")) return {};
    fs::remove_all(durable_);
    std::filesystem::copy(path, durable_, fs::copy_options::recursive | fs::copy_options::create_hard_links);
    return told({});
  }
  Result<std::unique_ptr<env::DirectoryLock>> lock(const std::string& directory) override { return real_.lock(directory); }
  Result<void> reserve(const std::string& path, uint64_t bytes) override { return real_.reserve(path, bytes); }
  Result<uint64_t> free_bytes(const std::string& directory) override { return free ? *free : real_.free_bytes(directory); }

 private:
  Result<void> told(Result<void> done) const {
    changed();
    return done;
  }

  env::FileSystem& real_ = wal::posix_files();
  const std::string durable_;
};

lmdb::StoreOptions shrinking_options() {
  return {.log = {.segment_bytes = 4 * wal::block_bytes, .spares = 1},
          .map_bytes = 1 << 28,
          .slice_ops = 50,
          .slice_pages = 0,
          .reserve_bytes = 4096,
          .fatal = {},
          .shrink_step_bytes = 8 << 10};
}

TableRows all_rows_of(lmdb::Engine& store) {
  TableRows rows;
  for (int i = 0; i < env::table_count; ++i) {
    const auto cursor = store.state().cursor(static_cast<env::Table>(i));
    for (bool on = cursor->seek({}); on; on = cursor->next())
      rows[{static_cast<env::Table>(i), Bytes{cursor->key()}}] = cursor->value();
  }
  return rows;
}

/// Lower numbers are newer versions.
Bytes versioned_key(uint64_t row, uint64_t version, size_t padding = 0) {
  return fmt::format("{:07}{}.{:08}", row, Bytes(padding, 'k'), version);
}

struct ShrinkingStore {
  ShrinkingStore() { open(); }

  void open() {
    store.reset();
    auto opened = lmdb::Engine::open(directory, shrinking_options(), files);
    REQUIRE(opened);
    store = *std::move(opened);
    REQUIRE(store->maintain());
  }
  void write(env::Table table, const Bytes& key, const std::optional<Bytes>& value) {
    env::WriteBatch batch;
    if (value) batch.put(table, key, rows[{table, key}] = *value);
    else batch.erase(table, key), rows.erase({table, key});
    store->state().apply(batch);
  }
  /// With keys that are too long for LMDB, and values that have pages of their own.
  void write_some(Random& random, int count, uint64_t erased_percent) {
    for (int i = 0; i < count; ++i) {
      const uint64_t row = random.below(400);
      const auto table = static_cast<env::Table>(row % 7 < env::table_count ? row % 7 : 1);
      const Bytes key = versioned_key(row, 1, table != env::Table::range && row % 20 == 0 ? 600 : 0);
      const Bytes value(random.one_in(30) ? 5000 : random.below(300), static_cast<char>('a' + random.below(26)));
      write(table, key, random.below(100) < erased_percent ? std::nullopt : std::optional{value});
    }
  }
  void flush() {
    const auto job = store->cut({.synced = store->log().next_batch().prev(), .replicas = {}});
    for (Result<bool> done = false; done != true; done = job->step()) REQUIRE(done);
    store->finish(*job);
    flushed = rows;
  }
  /// False: the shrink has ended.
  bool step() {
    REQUIRE(store->maintain());
    store->follow();
    return store->shrink_status().is_running;
  }
  uint64_t file_bytes() const { return fs::file_size(directory + "/state/data.mdb"); }

  test::Scratch scratch;
  const std::string directory = scratch.path() + "/store";
  const std::string durable = scratch.path() + "/durable";
  WatchedFiles files{durable};
  std::unique_ptr<lmdb::Engine> store;
  TableRows rows;
  TableRows flushed;
};

/// What a stop at this moment leaves. Bit i of `lost`: the i-th of the state's names is as it was when their directory was last synced.
void check_stopped_now(const ShrinkingStore& live, unsigned lost) {
  CAPTURE(lost);
  const std::string image = live.scratch.path() + "/image";
  fs::remove_all(image);
  std::filesystem::copy(live.directory, image, fs::copy_options::recursive);
  const std::string state = image + "/state";
  unsigned bit = 1;
  for (const std::string name : {"/data.mdb", "/sums", "/lock.mdb"}) {
    if ((lost & std::exchange(bit, bit * 2)) == 0) continue;
    fs::remove(state + name);
    if (fs::exists(live.durable + name)) std::filesystem::copy(live.durable + name, state + name);
  }
  if (lost != 0 && fs::exists(image + "/shrink")) std::ofstream{image + "/shrink/data.mdb"} << "torn";
  auto opened = lmdb::Engine::open(image, shrinking_options());
  REQUIRE_MESSAGE(opened, to_string(opened.error()));
  CHECK(all_rows_of(**opened) == live.flushed);
  CHECK((*opened)->identity().store == live.store->identity().store);
  CHECK((*opened)->identity().incarnation == live.store->identity().incarnation.next());
  CHECK(!fs::exists(image + "/shrink"));
}

struct Estimate {
  double newest = 0;
  double older = 0;
  double packed_bytes = 0;
  size_t visited = 0;
  lmdb::Sampled how = lmdb::Sampled::later;
};

Estimate estimate_of(lmdb::Engine& store, const Bytes& start, const Bytes& end, size_t leaves, uint64_t seed = 0) {
  Estimate sum;
  const auto how = store.sample({{env::Table::data, start, end}, leaves, seed}, [&](const lmdb::SampledRow& row) {
    (row.is_newest ? sum.newest : sum.older) += row.weight;
    sum.packed_bytes += row.weight * row.packed_bytes;
    ++sum.visited;
  });
  REQUIRE(how);
  sum.how = *how;
  return sum;
}

}  // namespace

TEST_CASE("a shrink keeps every row while flushes go on, and a reader of the old state keeps that (A12)") {
  for (uint64_t seed = 1; seed <= 5; ++seed) {
    CAPTURE(seed);
    Random random{seed};
    ShrinkingStore live;
    live.write_some(random, 800, 0);
    live.flush();
    auto snapshot = live.store->snapshot().value();
    const TableRows::value_type first = *live.rows.begin();
    live.store->shrink();
    for (int steps = 0; steps < 40; ++steps) {
      REQUIRE(live.step());
      live.write_some(random, static_cast<int>(random.below(120)), 40);
      if (random.one_in(3)) live.flush();
      if (steps == 2) REQUIRE(live.store->need(1));
      REQUIRE(all_rows_of(*live.store) == live.rows);
    }
    CHECK(!fs::exists(live.directory + "/shrink"));
    CHECK(snapshot->get(first.first.first, first.first.second).value() == first.second);
    snapshot.reset();
    CHECK(!live.step());
    CHECK(live.store->shrink_status().failure == std::nullopt);
    live.open();
    CHECK(all_rows_of(*live.store) == live.flushed);
  }
}

TEST_CASE("a kill or a power loss at any step of a shrink leaves all that was flushed (A12)") {
  Random random{7};
  ShrinkingStore live;
  live.write_some(random, 500, 0);
  live.flush();
  size_t moments = 0;
  const auto check = [&] {
    ++moments;
    for (unsigned lost = 0; lost < 8; ++lost) check_stopped_now(live, lost);
  };
  live.store->shrink();
  for (bool is_running = true; is_running;) {
    live.files.changed = check;
    is_running = live.step();
    live.files.changed = [] {};
    check();
    live.write_some(random, 8, 50);
    live.flush();
  }
  CHECK(live.store->shrink_status().failure == std::nullopt);
  CHECK(moments >= 7 + 5);  // the changes of names, and steps
}

TEST_CASE("a shrink fills the pages, and the sample has said how many it takes (A12)") {
  for (const size_t value_bytes : {20, 1100, 6000}) {
    CAPTURE(value_bytes);
    ShrinkingStore live;
    const uint64_t count = 8'000'000 / (value_bytes + 200);
    for (uint64_t row = 0; row < count; ++row) live.write(env::Table::data, versioned_key(row, 1), Bytes(value_bytes, 'v'));
    live.flush();
    for (uint64_t row = 0; row < count; ++row)
      if (row % 10 != 0) live.write(env::Table::data, versioned_key(row, 1), std::nullopt);
    live.flush();
    const double promised = estimate_of(*live.store, {}, {}, 1000).packed_bytes;
    const uint64_t before = live.file_bytes();
    for (live.store->shrink(); live.step();) continue;
    CHECK(live.file_bytes() < before / 5);
    CHECK(live.file_bytes() >= promised);
    CHECK(live.file_bytes() <= 1.05 * promised + (120 << 10));  // an empty state, and the last transactions
    CHECK(all_rows_of(*live.store) == live.rows);
  }
}

TEST_CASE("a shrink gives up when the disk fills or the log needs its room, and leaves nothing (A12)") {
  Random random{3};
  ShrinkingStore live;
  live.write_some(random, 500, 0);
  live.flush();
  live.store->shrink();
  REQUIRE(live.step());
  REQUIRE(fs::exists(live.directory + "/shrink"));
  SUBCASE("the disk") { live.files.free = 100; }
  SUBCASE("the log") { REQUIRE(live.store->make_way()); }
  CHECK(!live.step());
  CHECK(live.store->shrink_status().failure.value().code == Code::store_full);
  CHECK(!fs::exists(live.directory + "/shrink"));
  live.files.free.reset();
  for (live.store->shrink(); live.step();) continue;
  CHECK(live.store->shrink_status().failure == std::nullopt);
  CHECK(all_rows_of(*live.store) == live.rows);
}

TEST_CASE("a store stops if it cannot rename the copy, and the next start has all rows (A12)") {
  for (const char* name : {"/data.mdb", "/sums", "/lock.mdb"}) {
    Random random{4};
    ShrinkingStore live;
    live.write_some(random, 100, 0);
    live.flush();
    live.files.failing_name = name;
    Result<lmdb::SpaceState> space;
    for (live.store->shrink(); space && live.store->shrink_status().is_running;) space = live.store->maintain();
    REQUIRE(!space);
    CHECK(space.error().code == Code::io);
    live.open();
    CHECK(all_rows_of(*live.store) == live.rows);
  }
}

TEST_CASE("a sample of all leaves counts each version once, wherever it is") {
  ShrinkingStore live;
  const auto version = [&](uint64_t row, uint64_t number, bool is_there = true) {
    live.write(env::Table::data, versioned_key(row, number, row % 50 == 0 ? 600 : 0),
               is_there ? std::optional{Bytes(200, 'v')} : std::nullopt);
  };
  for (uint64_t row = 0; row < 300; ++row) version(row, 1000);
  for (uint64_t number = 1; number <= 3000; ++number) version(123, 1000 + number);  // over many leaves
  live.flush();
  for (uint64_t row = 0; row < 100; ++row) version(row, 999);
  const auto flushing = live.store->cut({.synced = live.store->log().next_batch().prev(), .replicas = {}});
  for (uint64_t row = 0; row < 50; ++row) version(row, 998), version(row, 1000, false);
  for (int slices = 0; slices < 3; ++slices) {
    const Estimate all = estimate_of(*live.store, {}, {}, 1000);
    CHECK(all.how == lmdb::Sampled::all);
    CHECK(all.newest == 300);
    CHECK(all.older == 3100);
    CHECK(estimate_of(*live.store, "0000090", "0000120", 1000).newest == 30);
    REQUIRE(flushing->step());
    live.store->follow();
  }
}

TEST_CASE("a sample of a few leaves is within a tenth, also of rows that come in a pattern") {
  ShrinkingStore live;
  for (uint64_t row = 0; row < 30'000; ++row)
    live.write(env::Table::data, versioned_key(row, 2), Bytes(row < 10'000 ? 20 : 300, 'v'));
  live.flush();
  for (uint64_t row = 20'000; row < 40'000; ++row) live.write(env::Table::data, versioned_key(row, 1), "");
  for (uint64_t row = 30'000; row < 40'000; ++row) live.write(env::Table::data, versioned_key(row, 0), "");
  for (uint64_t seed = 0; seed < 10; ++seed) {
    const Estimate some = estimate_of(*live.store, "0005000", {}, 128, seed);
    CHECK(some.how == lmdb::Sampled::some);
    CHECK(some.visited < 6000);
    CHECK(some.newest == doctest::Approx(35'000).epsilon(0.1));
    CHECK(some.older == doctest::Approx(20'000).epsilon(0.1));
  }
}
