// The format of runs, what their lookups read, and the merge policy. t/unit/lmdb/runs.cpp tests whole stores.
#include <doctest/doctest.h>
#include <fmt/format.h>

#include <map>

#include "env/random.hpp"
#include "runs/draft.hpp"
#include "runs/merge_cursor.hpp"
#include "runs/policy.hpp"

namespace ddb::runs {
namespace {

Bytes key_of(uint64_t row, uint64_t timestamp) {
  const uint64_t inverted = std::byteswap(~timestamp);
  return fmt::format("{:06}.", row).append(reinterpret_cast<const char*>(&inverted), sizeof inverted);
}

/// Layers in memory, and a count of the reads of their blocks.
struct Table final : Storage {
  Result<void> read(PieceId piece, size_t offset, size_t size, Bytes& out) override {
    const BuiltRun& one = built.at(piece.run);
    offset += size_t{piece.number} * one.run.piece_bytes;
    block_reads += offset < one.run.data_bytes ? 1 : 0;
    if (is_cold) return ++misses, fail(Code::try_again, "not in memory");
    out.append(one.bytes, offset, size);
    return {};
  }
  void read_ahead(PieceId) override { ++pieces_ahead; }
  std::unique_ptr<Source> tree() override { return nullptr; }

  /// A version of each even row below `rows`, or its tombstone.
  const BuiltRun& add_layer(uint64_t rows, uint64_t timestamp, bool are_tombstones = false) {
    const uint64_t id = draft.new_id();
    RunBuilder builder{id, {}};
    for (uint64_t row = 0; row < rows; row += 2) builder.add({key_of(row, timestamp), "value", are_tombstones});
    draft.add(id, built[id] = std::move(builder).finish());
    return built[id];
  }
  std::unique_ptr<MergeCursor> cursor() {
    auto made = std::make_unique<MergeCursor>(MergeCursor::Options{});
    made->add(reader, draft.manifest().layers);
    return made;
  }

  uint64_t last_id = 0;
  Draft draft{{}, last_id};
  std::map<uint64_t, BuiltRun> built;
  Reader reader{*this, 0};
  bool is_cold = false;
  size_t block_reads = 0, misses = 0, pieces_ahead = 0;
};

TEST_CASE("the stored form of a run and its manifest never changes") {
  Table table;
  const BuiltRun& built = table.add_layer(3, 0x0102030405060708);
  const auto hex_of = [&](size_t offset, size_t size) { return to_hex(BytesView{built.bytes}.substr(offset, size)); };
  CHECK(to_hex(open_frame(built.bytes.substr(0, built.run.data_bytes), {built.run.id, 0}).value()) ==
        "000f063030303030302efefdfcfbfaf9f8f776616c7565050a06322efefdfcfbfaf9f8f776616c7565");
  CHECK(hex_of(built.run.data_bytes, built.run.index_bytes + built.run.filter_bytes) ==
        "2e000000000000000034ae3bbe800000100000000008000000000802200000001000000000000001000000000000000040000000000000"
        "00001000200000000400000000000000011000000000000ad8a88c");
  std::string rows;
  for (const env::KeyValue& row : change_between({}, *table.draft.next_generation()).put_rows)
    rows += to_hex(row.key + row.value);
  CHECK(rows ==
        "00000000000000009303019000d5748c6400000000000000029802019c01ce0003fff0012e0d0145020028cf0102030405060708cf0102"
        "03040506070892c40f3030303030302efefdfcfbfaf9f8f7c4103030303030322efefdfcfbfaf9f8f7000001002e006efa4dec");
  CHECK(to_hex(piece_key({0x0102, 3})) == "000000000000010200000003");
  std::vector<uint64_t> hashes;
  for (uint64_t row = 0; row < 6000; ++row) hashes.push_back(hash_stem(std::to_string(row)));
  CHECK(hash_stem(Filter::build(hashes).at(1)) == 2165055704575397800U);
}

TEST_CASE("a frame is refused at any other address, and with any byte changed (LS6)") {
  for (const Encoding encoding : {Encoding::plain, Encoding::zstd}) {
    const Bytes payload(100, 'p');
    Bytes frame;
    append_frame(frame, {7, 64}, payload, encoding);
    CHECK((frame.size() < payload.size()) == (encoding == Encoding::zstd));
    CHECK(open_frame(frame, {7, 64}) == payload);
    CHECK_FALSE(open_frame(frame, {8, 64}));
    CHECK_FALSE(open_frame(frame, {7, 0}));
    for (char& byte : frame) {
      byte ^= 1;
      CHECK_FALSE(open_frame(frame, {7, 64}));
      byte ^= 1;
    }
  }
}

TEST_CASE("a lookup reads one block however many layers have the row, and hardly any if none has") {
  Table table;
  for (uint64_t timestamp = 1; timestamp <= 4; ++timestamp) table.add_layer(8000, timestamp);
  for (const uint64_t timestamp : {9, 2}) {
    CHECK(table.cursor()->seek_version(key_of(5000, timestamp)));
    CHECK(std::exchange(table.block_reads, 0) == 1);
  }
  for (uint64_t row = 1; row < 2000; row += 2) CHECK_FALSE(table.cursor()->seek_version(key_of(row, 9)));
  CHECK(table.block_reads < 25);
  CHECK(table.pieces_ahead == 0);
}

TEST_CASE("a lookup finds the version below one that a tombstone hides (LS1)") {
  Table table;
  table.add_layer(1, 1);
  table.add_layer(1, 2);
  table.add_layer(1, 2, true);
  const auto cursor = table.cursor();
  REQUIRE(cursor->seek_version(key_of(0, 9)));
  CHECK(cursor->key() == key_of(0, 1));
}

TEST_CASE("a search for changes reads only the runs that have later timestamps, up to the first change") {
  Table table;
  table.add_layer(8000, 1);
  table.add_layer(10, 5);
  const auto cursor = table.cursor();
  CHECK_FALSE(cursor->seek_newer({}, 5));
  CHECK_FALSE(cursor->seek_newer(key_of(9, 0), 4));
  CHECK(table.block_reads == 0);
  REQUIRE(cursor->seek_newer(key_of(3, 0), 4));
  CHECK(cursor->key() == key_of(4, 5));
  CHECK((cursor->next() && cursor->key() == key_of(4, 1)));
}

TEST_CASE("a cold seek asks for the bytes of all layers at once, and can be repeated; a scan reads ahead") {
  Table table;
  for (uint64_t timestamp = 1; timestamp <= 3; ++timestamp) table.add_layer(4000, timestamp);
  const auto cursor = table.cursor();
  table.is_cold = true;
  CHECK_FALSE(cursor->seek({}));
  CHECK(cursor->status().error().code == Code::try_again);
  CHECK(table.misses == 3);
  table.is_cold = false;
  size_t versions = 0;
  for (bool on = cursor->seek({}); on; on = cursor->next()) ++versions;
  CHECK(versions == 6000);
  CHECK(table.pieces_ahead == 3);
}

TEST_CASE("a cache of 16 GB holds 12 GB, in shards of at most one") {
  constexpr size_t gigabyte = 1 << 30;
  constexpr uint64_t blocks = 12 << 10;
  ShardedBlockCache cache{16 * gigabyte};
  const auto address_of = [](uint64_t block) { return Address{block / 100 * 4, block % 100 * 4096}; };
  const auto value = std::make_shared<int>();
  for (uint64_t i = 0; i < blocks; ++i) cache.shard_of(address_of(i)).insert(address_of(i), value, 1 << 20, false);
  for (uint64_t i = 0; i < blocks; ++i) {
    BlockCache& shard = cache.shard_of(address_of(i));
    REQUIRE((shard.find(address_of(i)) && shard.bytes() <= gigabyte));
  }
}

TEST_CASE("the block cache stays within its size and the budget's count, and a scan does not displace what lookups use") {
  BlockCache cache{100'000};
  const auto value = std::make_shared<int>();
  for (uint64_t offset = 0; offset < 1000; ++offset) cache.insert({1, offset}, value, 1000, offset >= 200);
  CHECK(cache.bytes() <= 100'000);
  CHECK(MemoryBudget::of_process().used(MemoryUse::cache) == cache.bytes());
  CHECK((cache.find({1, 150}) && !cache.find({1, 0}) && !cache.find({1, 900})));
}

TEST_CASE("the block cache finds exactly the values that it keeps alive, through growth and evictions") {
  BlockCache cache{200'000};
  Random random{1};
  std::map<Address, std::weak_ptr<const void>> inserted;
  for (int i = 0; i < 50'000; ++i) {
    const Address address{random.below(30), 4037 * random.below(30)};
    REQUIRE((cache.find(address) == inserted[address].lock()));
    if (!inserted[address].expired()) continue;
    const auto value = std::make_shared<int>();
    inserted[address] = value;
    cache.insert(address, value, random.below(400), random.one_in(3));
  }
}

TEST_CASE("a full block cache keeps what a repeated scan needs, and what scans use again and again") {
  BlockCache cache{100'000};
  const auto read = [&, value = std::make_shared<int>()](Address address, bool is_scanned) {
    const bool is_hit = cache.find(address) != nullptr;
    if (!is_hit) cache.insert(address, value, 1000, is_scanned);
    return is_hit;
  };
  for (uint64_t offset = 0; offset < 200; ++offset) read({1, offset}, false);
  for (int pass = 0; pass < 5; ++pass) {
    for (uint64_t offset = 0; offset < 15; ++offset) CHECK(read({2, offset}, true) == (pass > 0));
  }
  for (uint64_t offset = 0; offset < 1000; ++offset) read({3, offset}, true);
  CHECK(read({2, 0}, true));
  CHECK_FALSE(read({3, 0}, true));
}

TEST_CASE("lookups in key order read ahead if they need many of the blocks, also while they miss") {
  constexpr uint64_t rows = 400'000;
  for (const uint64_t stride : {3, 20}) {
    Table table;
    const uint64_t step = stride * rows / table.add_layer(rows, 1).run.blocks / 2 * 2;
    const auto cursor = table.cursor();
    for (uint64_t row = 0; row < rows; row += step) REQUIRE(cursor->seek_version(key_of(row, 9)));
    CHECK((table.pieces_ahead > 0) == (stride == 3));
  }
  Table table;
  table.add_layer(rows, 1);
  const auto cursor = table.cursor();
  REQUIRE(cursor->seek(key_of(0, 9)));
  table.is_cold = true;
  for (uint64_t row = 2'000; row < 12'000; row += 100) CHECK_FALSE(cursor->seek(key_of(row, 9)));
  CHECK(table.pieces_ahead > 0);
}

TEST_CASE("the merge policy keeps layers few, and rewrites a row a logarithmic number of times") {
  for (const bool are_equal : {true, false}) {
    Random random{1};
    std::vector<LayerFigures> layers;
    uint64_t flushed = 0, merged = 0;
    size_t most = 0;
    for (uint64_t id = 1; id <= 4096; ++id) {
      flushed +=
          layers.insert(layers.begin(), {.id = id, .bytes = uint64_t{1} << (are_equal ? 24 : 10 + random.below(15))})->bytes;
      for (std::vector<Merge> merges; !(merges = plan_merges(layers, {}, {}, false)).empty();) {
        const auto first = std::ranges::find(layers, merges[0].newest, &LayerFigures::id);
        const auto last = std::ranges::find(layers, merges[0].oldest, &LayerFigures::id);
        for (auto layer = first; layer != last; ++layer) last->bytes += layer->bytes;
        merged += layers.erase(first, last)->bytes;
      }
      most = std::max(most, layers.size());
    }
    CHECK(most <= 12);
    CHECK(merged < 8 * flushed);
  }
}

TEST_CASE("small merges begin beside a large one, and tombstones cause one of all layers if they are many or space is short") {
  std::vector<LayerFigures> layers{{.id = 6}, {.id = 5}, {.id = 4},
                                   {.id = 3}, {.id = 2}, {.id = 1, .bytes = 1 << 30, .entries = 800}};
  CHECK(plan_merges(layers, {{2, 1, "key"}}, {}, false) == std::vector<Merge>{{6, 3}, {2, 1, "key"}});
  layers[0].tombstones = 1;
  CHECK(plan_merges(layers, {}, {}, false) == std::vector<Merge>{{6, 2}});
  CHECK(plan_merges(layers, {{6, 2, "key"}}, {}, true) == std::vector<Merge>{{6, 1}});
  layers[0].tombstones = 101;
  CHECK(plan_merges(layers, {}, {}, false) == std::vector<Merge>{{6, 1}});
}

}  // namespace
}  // namespace ddb::runs
