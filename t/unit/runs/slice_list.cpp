// Manifests with many slices. The time of a step: SLICES=75000 unit-runs --no-skip -tc='bench: a step*'
#include "runs/slice_list.hpp"

#include <doctest/doctest.h>
#include <fmt/format.h>

#include <algorithm>
#include <cstdio>
#include <cstdlib>
#include <ctime>

#include "env/random.hpp"
#include "runs/draft.hpp"
#include "runs/policy.hpp"

namespace ddb::runs {
namespace {

Bytes bound_at(uint64_t place) { return fmt::format("{:050}", place); }

/// A whole run of 16 pieces.
SlicePtr slice_at(uint64_t place, uint64_t run) {
  constexpr uint32_t blocks = 1000, bytes = 4'000'000;
  return std::make_shared<const Slice>(Slice{
      .id = run,
      .run = {.id = run, .piece_bytes = Sizes{}.piece, .blocks = blocks, .data_bytes = bytes, .filter_parts = 1, .entries = 7},
      .keys = {bound_at(place), bound_at(place + 1)},
      .end_block = blocks,
      .end_byte = bytes});
}

/// Four equal layers whose runs are in no order, and a merge of them that reads nothing.
struct LargeMerge final : Storage {
  static constexpr uint64_t layers = 4;

  explicit LargeMerge(uint64_t slices) : position{slices / layers / 2} {
    Random random{1};
    Manifest first;
    for (uint64_t layer = layers; layer > 0; --layer) {
      std::vector<SlicePtr> all;
      while (all.size() < slices / layers) all.push_back(slice_at(all.size(), 1 + random.below(last_id)));
      first.layers.emplace_back(Layer{.id = layer}).slices.replace(0, 0, all);
    }
    manifest = std::make_shared<const Manifest>(first);
  }
  Result<void> read(PieceId, size_t, size_t, Bytes&) override { return fail(Code::internal, "a run was read"); }
  void read_ahead(PieceId) override {}
  std::unique_ptr<Source> tree() override { return nullptr; }

  /// All that lmdb::RunMerger does with the manifest.
  void step() {
    Draft draft{*manifest, last_id};
    REQUIRE(manifest->tree_spans().empty());
    REQUIRE(figures_of(draft.manifest()).size() == layers);
    const SlicePtr merged = slice_at(position++, draft.new_id());
    REQUIRE(draft.cut(reader, merged->keys));
    draft.add(1, *merged);
    before = std::exchange(manifest, draft.next_generation());
    const ManifestChange change = change_between(*before, *manifest);
    REQUIRE(change.put_rows.size() == 2);
    REQUIRE(change.freed_pieces.size() == layers * 16);
  }

  uint64_t last_id = uint64_t{1} << 60;
  uint64_t position;
  std::shared_ptr<const Manifest> before, manifest;
  Reader reader{*this, 0};
};

std::vector<const Slice*> addresses_of(auto&& slices) {
  std::vector<const Slice*> all;
  for (const SlicePtr& slice : slices) all.push_back(slice.get());
  return all;
}

TEST_CASE("a list of slices equals a vector through any replacements, and its copies stay as they were") {
  constexpr uint64_t places = 2000, runs = 300;
  Random random{1};
  SliceList list;
  std::vector<SlicePtr> model;
  const auto count_below = [&](uint64_t place) {
    return std::ranges::lower_bound(model, bound_at(place), {}, [](const SlicePtr& slice) { return slice->keys.start; }) -
           model.begin();
  };
  for (int round = 1; round <= 400; ++round) {
    const bool takes_all = round % 50 == 0;
    const uint64_t from = takes_all ? 0 : random.below(places);
    const uint64_t to = takes_all ? 2 * places : from + random.below(random.one_in(2) ? 4 : 700);
    const auto first = count_below(from), end = count_below(to);
    REQUIRE(list.ending_by(bound_at(from), random.below(list.size() + 1)) == static_cast<size_t>(first));
    REQUIRE(list.starting_below(bound_at(to)) == static_cast<size_t>(end));

    std::vector<SlicePtr> added;
    for (uint64_t place = random.one_in(3) ? to : from; place < to; place += 1 + random.below(2))
      added.push_back(slice_at(place, 1 + random.below(runs)));
    const auto removed = addresses_of(std::span{model.begin() + first, model.begin() + end});
    const SliceList before = list;
    list.replace(first, end, added);
    REQUIRE(addresses_of(before.view(0, before.size())) == addresses_of(model));
    model.insert(model.erase(model.begin() + first, model.begin() + end), added.begin(), added.end());

    REQUIRE(list.missing_in(before) == addresses_of(added));
    REQUIRE(before.missing_in(list) == removed);
    REQUIRE(list.figures().entries == 7 * model.size());
    const std::array ids{random.below(runs), runs};
    auto expected = addresses_of(model);
    std::erase_if(expected, [&](const Slice* slice) { return slice->run.id != ids[0] && slice->run.id != ids[1]; });
    REQUIRE(list.of_runs(ids) == expected);
  }
}

TEST_CASE("a step of a merge copies and compares two chunks of a layer at most, however many it has (LS14)") {
  for (const uint64_t slices : {4'000, 40'000}) {
    LargeMerge merge{slices};
    for (int step = 0; step < 300; ++step) {
      merge.step();
      for (size_t i = 0; i < LargeMerge::layers; ++i)
        REQUIRE(merge.manifest->layers[i].slices.unshared_with(merge.before->layers[i].slices).size() <=
                2 * SliceList::chunk_max);
    }
  }
}

TEST_CASE("bench: a step of the manifest" * doctest::skip()) {
  const char* given = std::getenv("SLICES");
  const uint64_t slices = std::max<uint64_t>(given == nullptr ? 75'000 : std::strtoull(given, nullptr, 10), 16);
  const uint64_t steps = std::min<uint64_t>(slices / 10, 1000);
  LargeMerge merge{slices};
  const std::clock_t start = std::clock();
  for (uint64_t step = 0; step < steps; ++step) merge.step();
  std::printf("manifest step: %.3f ms\n",
              1e3 * static_cast<double>(std::clock() - start) / CLOCKS_PER_SEC / static_cast<double>(steps));
}

}  // namespace
}  // namespace ddb::runs
