// The next manifest, while a flush or a step of a merge changes it.
#pragma once

#include <utility>

#include "runs/reader.hpp"
#include "runs/run_builder.hpp"

namespace ddb::runs {

/// Each change ends the cursors over its manifest. After an error it must not be published.
class Draft {
 public:
  /// `last_id` is the highest id given out so far. It outlives the draft, so that even a discarded one uses up its ids (LS6).
  Draft(Manifest manifest, uint64_t& last_id) : manifest_{std::move(manifest)}, last_id_{last_id} {}

  const Manifest& manifest() const { return manifest_; }
  std::vector<Merge>& merges() { return manifest_.merges; }
  /// For a run or a layer; above all earlier ones.
  uint64_t new_id() { return ++last_id_; }

  /// Adds a slice to `layer`, which has none in its span, and is created if necessary.
  void add(uint64_t layer, Slice slice);
  void add(uint64_t layer, const BuiltRun& built);
  /// Removes all entries in `span` from the layers that `among` takes. Reads only the indexes of the slices that it divides.
  Result<void> cut(Reader& reader, const env::KeySpan& span, const Merge& among = {.newest = UINT64_MAX});

  /// Returns the manifest under a new generation.
  std::shared_ptr<const Manifest> next_generation();

 private:
  Result<void> cut_layer(Reader& reader, const env::KeySpan& span, Layer& layer);

  Manifest manifest_;
  uint64_t& last_id_;
};

/// The part of `slice` in `keys`, which lie within its own and are not empty. Errors: as Reader's.
Result<Slice> narrow(Reader& reader, Slice slice, env::KeySpan keys);

}  // namespace ddb::runs
