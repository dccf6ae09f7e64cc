#include "runs/policy.hpp"

#include <algorithm>
#include <optional>

#include "base/rule.hpp"

namespace ddb::runs {

namespace {

using Figures = std::span<const LayerFigures>;

constexpr size_t merge_width_min = 4;
constexpr uint64_t merge_growth_min = 3;  // of a merge's result over its largest layer: it bounds how often a row is rewritten
constexpr uint64_t entries_per_tombstone_min = 8;
constexpr size_t idle_layers_max = 12;  // in a row
constexpr size_t unhurried_layers_max = 12;

uint64_t total(Figures layers, uint64_t LayerFigures::* figure) {
  uint64_t sum = 0;
  for (const LayerFigures& layer : layers) sum += layer.*figure;
  return sum;
}

Merge merge_of(Figures layers) { return {.newest = layers.front().id, .oldest = layers.back().id}; }

/// `layers` end with the oldest one. Only a merge into that frees the space of all deleted rows.
bool wants_base_merge(Figures layers) {
  if (layers.back().has_tree) return true;
  if (total(layers, &LayerFigures::tombstones) * entries_per_tombstone_min > total(layers, &LayerFigures::entries)) return true;
  return layers.size() >= merge_width_min && 2 * total(layers, &LayerFigures::bytes) >= 3 * layers.back().bytes;
}

/// The newest and then widest sequence in which no layer dominates. Layers of less than a piece count as equal.
Figures find_tier(Figures layers, const Sizes& sizes) {
  for (; layers.size() >= merge_width_min; layers = layers.subspan(1)) {
    Figures tier;
    uint64_t sum = 0, largest = 0;
    for (size_t width = 1; width <= layers.size(); ++width) {
      const uint64_t bytes = std::max<uint64_t>(layers[width - 1].bytes, sizes.piece);
      sum += bytes;
      largest = std::max(largest, bytes);
      if (width >= merge_width_min && sum >= merge_growth_min * largest) tier = layers.first(width);
    }
    if (!tier.empty()) return tier;
  }
  return {};
}

Figures find_cheapest(Figures layers) {
  Figures best = layers.first(merge_width_min);
  for (; layers.size() >= merge_width_min; layers = layers.subspan(1)) {
    const Figures other = layers.first(merge_width_min);
    if (total(other, &LayerFigures::bytes) < total(best, &LayerFigures::bytes)) best = other;
  }
  return best;
}

/// Among neighbours that no merge takes (LS3).
std::optional<Merge> choose(Figures idle, bool has_base, const Sizes& sizes) {
  if (has_base && wants_base_merge(idle)) return merge_of(idle);
  if (const Figures tier = find_tier(idle, sizes); !tier.empty()) return merge_of(tier);
  if (idle.size() > idle_layers_max) return merge_of(find_cheapest(idle));
  return std::nullopt;
}

}  // namespace

std::vector<LayerFigures> figures_of(const Manifest& manifest) {
  std::vector<LayerFigures> all;
  for (const Layer& layer : manifest.layers) all.emplace_back(layer.slices.figures()).id = layer.id;
  return all;
}

std::vector<Merge> plan_merges(Figures layers, std::vector<Merge> merges, const Sizes& sizes, bool wants_space) {
  // A cut may have removed all layers of a merge.
  std::erase_if(merges, [&](const Merge& merge) {
    return std::ranges::none_of(layers, [&](const LayerFigures& layer) { return merge.takes(layer.id); });
  });
  const auto is_taken = [&](const LayerFigures& layer) {
    return std::ranges::any_of(merges, [&](const Merge& merge) { return merge.takes(layer.id); });
  };
  if (wants_space && total(layers, &LayerFigures::tombstones) > 0 && !is_taken(layers.back())) return {merge_of(layers)};
  for (auto first = std::ranges::find_if_not(layers, is_taken); first != layers.end();) {
    const auto end = std::find_if(first, layers.end(), is_taken);
    if (auto merge = choose({first, end}, end == layers.end(), sizes)) merges.push_back(*std::move(merge));
    first = std::find_if_not(end, layers.end(), is_taken);
  }
  std::ranges::sort(merges, std::greater{}, &Merge::newest);
  return merges;
}

size_t merge_steps_per_run(size_t layers) {
  return layers > unhurried_layers_max && DDB_KEEPS("LS8") ? layers - unhurried_layers_max : 0;
}

}  // namespace ddb::runs
