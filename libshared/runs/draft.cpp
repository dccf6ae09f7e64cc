#include "runs/draft.hpp"

#include <algorithm>
#include <array>

#include "base/assert.hpp"
#include "env/span.hpp"

namespace ddb::runs {

Result<Slice> narrow(Reader& reader, Slice slice, env::KeySpan keys) {
  if (keys == slice.keys) return slice;
  slice.keys = std::move(keys);
  if (slice.run.is_tree()) return slice;
  const auto index = reader.index(slice.run);
  if (!index) return std::unexpected(index.error());
  slice.first_block = (*index)->block_of(slice.keys.start);
  slice.end_block = (*index)->blocks_below(slice.keys.end);
  DDB_ASSERT(slice.first_block < slice.end_block);
  slice.first_byte = (*index)->offset(slice.first_block);
  slice.end_byte = (*index)->offset(slice.end_block);
  return slice;
}

void Draft::add(uint64_t layer, Slice slice) {
  auto& layers = manifest_.layers;
  auto at = std::ranges::lower_bound(layers, layer, std::greater{}, &Layer::id);
  if (at == layers.end() || at->id != layer) at = layers.insert(at, {.id = layer});
  DDB_ASSERT(at->within(slice.keys.start, slice.keys.end).empty());
  slice.id = new_id();
  slice.layer = layer;
  const size_t place = at->slices.ending_by(slice.keys.start);
  at->slices.replace(place, place, std::array{std::make_shared<const Slice>(std::move(slice))});
}

void Draft::add(uint64_t layer, const BuiltRun& built) {
  add(layer, Slice{.run = built.run, .keys = built.keys, .end_block = built.run.blocks, .end_byte = built.run.data_bytes});
}

Result<void> Draft::cut(Reader& reader, const env::KeySpan& span, const Merge& among) {
  DDB_ASSERT(!env::is_empty(span));
  for (Layer& layer : manifest_.layers) {
    if (!among.takes(layer.id)) continue;
    if (auto done = cut_layer(reader, span, layer); !done) return done;
  }
  std::erase_if(manifest_.layers, [](const Layer& layer) { return layer.slices.empty(); });
  return {};
}

Result<void> Draft::cut_layer(Reader& reader, const env::KeySpan& span, Layer& layer) {
  const auto touched = layer.within(span.start, span.end);
  std::vector<SlicePtr> rests;
  for (const SlicePtr& slice : touched) {
    for (env::KeySpan& keys : env::subtract(slice->keys, span)) {
      auto rest = narrow(reader, *slice, std::move(keys));
      if (!rest) return std::unexpected(rest.error());
      rest->id = new_id();
      rests.push_back(std::make_shared<const Slice>(*std::move(rest)));
    }
  }
  const size_t first = layer.slices.ending_by(span.start);
  layer.slices.replace(first, first + touched.size(), rests);
  return {};
}

std::shared_ptr<const Manifest> Draft::next_generation() {
  manifest_.generation = new_id();
  return std::make_shared<const Manifest>(manifest_);
}

}  // namespace ddb::runs
