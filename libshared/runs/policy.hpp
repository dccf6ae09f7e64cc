// Decides which layers are merged, and how much merging a flush has to wait for. Pure functions.
#pragma once

#include <span>
#include <vector>

#include "runs/layer_figures.hpp"
#include "runs/manifest.hpp"

namespace ddb::runs {

/// Newest first.
std::vector<LayerFigures> figures_of(const Manifest& manifest);

/// Returns `merges`, which are under way, with those that should begin; newest first. It returns none after a finite number of
/// merges without a flush. `wants_space`: any tombstone is worth a merge of all layers.
std::vector<Merge> plan_merges(std::span<const LayerFigures> layers, std::vector<Merge> merges, const Sizes& sizes,
                               bool wants_space);

/// The steps of merges that a flush takes before each of its runs (LS8).
size_t merge_steps_per_run(size_t layers);

}  // namespace ddb::runs
