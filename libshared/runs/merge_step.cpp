#include "runs/merge_step.hpp"

#include <algorithm>

#include "base/rule.hpp"
#include "env/span.hpp"
#include "runs/layer_source.hpp"
#include "runs/merge_cursor.hpp"

namespace ddb::runs {

namespace {

constexpr size_t kept_slices_max = 64;  // of one step
constexpr size_t slices_ahead = 3;      // of each layer, among which one to keep is looked for

class MergeStep {
 public:
  MergeStep(Draft& draft, Merge& merge, Reader& reader, const Sizes& sizes)
      : draft_{draft}, merge_{merge}, reader_{reader}, sizes_{sizes} {}

  /// Leaves the merge's position empty if it has reached the end.
  Result<std::optional<BuiltRun>> take() {
    for (size_t count = 0; count < kept_slices_max; ++count) {
      const auto kept = next_to_keep();
      if (!kept) return std::unexpected(kept.error());
      if (!*kept) return rewrite({});
      const Slice& slice = **kept;
      if (slice.keys.start > merge_.position) {
        auto built = rewrite(slice.keys.start);
        if (!built || *built || passed_bytes_ >= sizes_.raw()) return built;
      }
      if (auto done = advance_to(slice.keys.end); !done) return std::unexpected(done.error());
      draft_.add(merge_.oldest, slice);
    }
    return std::nullopt;
  }

 private:
  std::span<const Layer> inputs() const {
    const auto& layers = draft_.manifest().layers;
    const auto is_input = [&](const Layer& layer) { return merge_.takes(layer.id); };
    const auto first = std::ranges::find_if(layers, is_input);
    return {first, std::find_if_not(first, layers.end(), is_input)};
  }

  /// Rows that are loaded in key order, and tables that nobody writes to, need no rewriting. Null: no slice nearby is such.
  Result<SlicePtr> next_to_keep() const {
    SlicePtr first;
    for (const Layer& layer : inputs()) {
      for (const SlicePtr& slice : layer.within(merge_.position, {}) | std::views::take(slices_ahead)) {
        if (first && first->keys.start <= slice->keys.start) break;
        const auto keeps = can_keep(*slice);
        if (!keeps) return std::unexpected(keeps.error());
        if (*keeps) first = slice;
      }
    }
    return first;
  }

  Result<bool> can_keep(const Slice& slice) const {
    const bool is_large = slice.bytes() >= sizes_.run / 2 || slice.share(slice.run.raw_bytes) >= sizes_.raw() / 2;
    if (!is_large || slice.run.tombstones > 0) return false;
    for (const Layer& layer : inputs()) {
      if (layer.id == slice.layer || !DDB_KEEPS("LS3.keep")) continue;
      LayerSource other{reader_, layer, slice.keys.end};
      other.seek(slice.keys.start);
      if (const auto error = other.take_error()) return std::unexpected(*error);
      if (other.valid() && other.entry().key < slice.keys.end) return false;
    }
    return true;
  }

  /// Merges entries below `limit` (empty: no bound) into at most one run.
  Result<std::optional<BuiltRun>> rewrite(const Bytes& limit) {
    RunBuilder builder{draft_.new_id(), sizes_};
    const auto end = fill(builder, limit);
    if (!end) return std::unexpected(end.error());
    if (auto done = advance_to(*end); !done) return std::unexpected(done.error());
    if (builder.empty()) return std::nullopt;
    BuiltRun built = std::move(builder).finish();
    draft_.add(merge_.oldest, built);
    return built;
  }

  /// Returns the key at which it has stopped, or `limit`.
  Result<Bytes> fill(RunBuilder& builder, const Bytes& limit) {
    MergeCursor cursor{{.end = limit, .shows_tombstones = true}};
    cursor.add(reader_, inputs());
    for (cursor.seek(merge_.position); cursor.valid() && !builder.is_full() && cursor.passed_bytes() < sizes_.raw();
         cursor.next()) {
      const Entry& entry = cursor.entry();
      if (!entry.is_tombstone || (draft_.manifest().may_hold(entry.key, merge_.oldest) && DDB_KEEPS("LS4"))) builder.add(entry);
    }
    if (!cursor.status()) return std::unexpected(cursor.status().error());
    passed_bytes_ += cursor.passed_bytes();
    return cursor.valid() ? Bytes{cursor.key()} : limit;
  }

  Result<void> advance_to(const Bytes& end) {
    const env::KeySpan done{std::exchange(merge_.position, end), end};
    return DDB_KEEPS("LS3") ? draft_.cut(reader_, done, merge_) : draft_.cut(reader_, done);
  }

  Draft& draft_;
  Merge& merge_;
  Reader& reader_;
  const Sizes& sizes_;
  uint64_t passed_bytes_ = 0;
};

}  // namespace

Result<std::optional<BuiltRun>> step_merge(Draft& draft, size_t which, Reader& reader, const Sizes& sizes) {
  const auto merge = draft.merges().begin() + static_cast<ptrdiff_t>(which);
  auto built = MergeStep{draft, *merge, reader, sizes}.take();
  if (merge->position.empty()) draft.merges().erase(merge);
  return built;
}

}  // namespace ddb::runs
