#include "lmdb/run_sampler.hpp"

#include <algorithm>

#include "env/random.hpp"
#include "env/span.hpp"
#include "runs/draft.hpp"

namespace ddb::lmdb {

RunSampler::RunSampler(RunView& view, const SampleRequest& request, std::function<void(const SampledRow&)> visit)
    : view_{view}, request_{request}, keys_{request.span.start, request.span.end}, visit_{std::move(visit)} {}

/// Returns whether it has succeeded.
bool RunSampler::note(const auto& result) {
  if (!result && status_) status_ = std::unexpected(result.error());
  return result.has_value();
}

std::optional<env::KeySpan> RunSampler::tree_span() const {
  const auto spans = view_.manifest().tree_spans();
  if (spans.empty()) return std::nullopt;
  env::KeySpan both = env::intersect(keys_, {spans.front().start, spans.back().end});
  if (env::is_empty(both)) return std::nullopt;
  return both;
}

void RunSampler::offer_of_tree(const SampledRow& row) {
  const auto& layers = view_.manifest().layers;
  const auto rest = layers.back().within(row.key, {});
  if (!rest.empty() && rest.front()->run.is_tree() && rest.front()->keys.start <= row.key) offer(row, layers.size() - 1);
}

std::vector<RunSampler::Part> RunSampler::find_parts() {
  std::vector<Part> parts;
  const auto& layers = view_.manifest().layers;
  for (size_t layer = 0; layer < layers.size() && !env::is_empty(keys_); ++layer) {
    for (const runs::SlicePtr& slice : layers[layer].within(keys_.start, keys_.end)) {
      auto part = runs::narrow(view_.reader(), *slice, env::intersect(keys_, slice->keys));
      if (note(part) && !part->run.is_tree()) parts.push_back({layer, *std::move(part)});
    }
  }
  return parts;
}

/// One block from each of some strata, about as many bytes as the requested leaves would have.
Result<Sampled> RunSampler::sample() {
  constexpr uint64_t leaf_bytes = 4096, strata_min = 2, long_rows_factor = 8;
  const std::vector<Part> parts = find_parts();
  if (!status_) return std::unexpected(status_.error());
  uint64_t blocks = 0, bytes = 1;
  for (const auto& [layer, slice] : parts) {
    blocks += slice.end_block - slice.first_block;
    bytes += slice.share(slice.run.raw_bytes);
  }
  const uint64_t affordable = request_.leaves * leaf_bytes * blocks / bytes;
  const uint64_t of_long_rows = std::min(long_rows_factor * affordable, request_.leaves / 2);
  const uint64_t strata = std::min(blocks, std::max({affordable, of_long_rows, strata_min}));
  Random random{request_.seed};
  auto part = parts.begin();
  for (uint64_t stratum = 0, passed = 0; stratum < strata; ++stratum) {
    const uint64_t first = stratum * blocks / strata, size = (stratum + 1) * blocks / strata - first;
    const uint64_t drawn = first + random.below(size);
    for (; part->slice.first_block + drawn - passed >= part->slice.end_block; ++part)
      passed += part->slice.end_block - part->slice.first_block;
    visit_block(*part, static_cast<uint32_t>(part->slice.first_block + drawn - passed), static_cast<double>(size));
  }
  if (!status_) return std::unexpected(status_.error());
  return strata < blocks ? Sampled::some : Sampled::all;
}

void RunSampler::visit_block(const Part& part, uint32_t number, double weight) {
  const runs::Run& run = part.slice.run;
  const auto index = view_.reader().index(run);
  if (!note(index)) return;
  const auto block = view_.reader().block(run, **index, number, true);
  if (!note(block)) return;
  newer_.reset();  // it may have failed at the block before
  const double packing = static_cast<double>(run.filter_offset(run.filter_parts)) / static_cast<double>(run.raw_bytes);
  for (size_t i = 0; i < (*block)->size(); ++i) {
    const runs::Entry entry = (**block)[i];
    if (entry.is_tombstone || !env::bounds(part.slice.keys).contains(entry.key)) continue;
    const BytesView stem = runs::stem_of(entry.key);
    // A separator reaches into the timestamp only between two versions of one row.
    const bool is_first = i == 0 ? (*index)->separator(number).size() <= stem.size()
                                 : (**block)[i - 1].is_tombstone || runs::stem_of((**block)[i - 1].key) != stem;
    offer({.key = entry.key,
           .value = entry.value,
           .bytes = entry.bytes(),
           .packed_bytes = packing * static_cast<double>(entry.bytes()),
           .is_newest = is_first,
           .weight = weight},
          part.layer);
  }
}

/// Rows mostly come in order, and newer layers are smaller, so their cursor seldom has to move.
void RunSampler::offer(SampledRow row, size_t layer) {
  const BytesView stem = runs::stem_of(row.key);
  const bool starts_over = !newer_ || layer != layer_ || row.key < sought_;
  if (starts_over) {
    newer_.emplace(runs::MergeCursor::Options{.end = keys_.end, .shows_tombstones = true});
    newer_->add(view_.reader(), std::span{view_.manifest().layers}.first(layer));
    layer_ = layer;
  }
  const auto is_before = [&](BytesView key) { return newer_->valid() && newer_->key() < key; };
  if (starts_over || is_before(stem)) newer_->seek(sought_ = stem);
  if (is_before(row.key)) {
    row.is_newest = row.is_newest && newer_->entry().is_tombstone;
    newer_->seek(sought_ = row.key);
  }
  if (note(newer_->status()) && (!newer_->valid() || newer_->key() != row.key)) visit_(row);
}

}  // namespace ddb::lmdb
