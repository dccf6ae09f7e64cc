#include "runs/extent.hpp"

#include <algorithm>

#include "env/span.hpp"
#include "runs/draft.hpp"

namespace ddb::runs {

namespace {

/// Where the layer has about `bytes` of the span, or the span's end. It is above the span's start.
Result<Bytes> end_after(Reader& reader, const Layer& layer, const env::KeySpan& span, uint64_t bytes) {
  for (const SlicePtr& slice : layer.within(span.start, span.end)) {
    const auto part = narrow(reader, *slice, env::intersect(span, slice->keys));
    if (!part) return std::unexpected(part.error());
    const Run& run = part->run;
    if (const uint64_t share = part->share(run.raw_bytes); share < bytes) {
      bytes -= share;
      continue;
    }
    const auto block = part->first_block + 1 + static_cast<uint32_t>(bytes * run.blocks / run.raw_bytes);
    if (block >= part->end_block) return part->keys.end;
    const auto index = reader.index(run);
    if (!index) return std::unexpected(index.error());
    return Bytes{(*index)->separator(block)};
  }
  return span.end;
}

}  // namespace

Result<std::optional<env::Extent>> first_extent(Reader& reader, const Manifest& manifest, env::KeySpan span, uint64_t bytes_max) {
  if (std::ranges::any_of(manifest.tree_spans(), [&](const env::KeySpan& tree) { return env::overlap(tree, span); }))
    return std::nullopt;
  for (const Layer& layer : manifest.layers) {
    auto end = end_after(reader, layer, span, bytes_max);
    if (!end) return std::unexpected(end.error());
    span.end = *std::move(end);
  }
  uint64_t rows = 0, tombstones = 0, bytes = 0;
  for (const Layer& layer : manifest.layers) {
    for (const SlicePtr& slice : layer.within(span.start, span.end)) {
      const auto part = narrow(reader, *slice, env::intersect(span, slice->keys));
      if (!part) return std::unexpected(part.error());
      rows += part->share(part->run.entries - part->run.tombstones);
      tombstones += part->share(part->run.tombstones);
      bytes += part->share(part->run.raw_bytes);
    }
  }
  const uint64_t live_rows = rows - std::min(rows, tombstones);
  return env::Extent{.end = std::move(span.end), .rows = live_rows, .bytes = bytes * live_rows / std::max<uint64_t>(rows, 1)};
}

}  // namespace ddb::runs
