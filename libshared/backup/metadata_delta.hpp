// Decides what a segment stores of the metadata: all of it, or only what has changed (J33).
#pragma once

#include "backup/saved_metadata.hpp"

namespace ddb::backup {

/// The level of the cluster from which increments store a MetadataDelta, which earlier releases refuse to read (UP3).
constexpr uint32_t level_of_metadata_deltas = 9;

/// What the writer of an increment knows of the metadata at its beginning.
struct MetadataBase {
  Revision revision{};       // zero: nothing
  bool is_mirrored = false;  // SavedMirror::changes() leads on from every segment that the increment may follow
};

/// Sets `head.delta`, or `head.definitions` and `head.numbers`. Returns false if nothing has changed for sure.
bool add_metadata(Head& head, SavedMirror& mirror, const MetadataBase& base, uint32_t cluster_level);

}  // namespace ddb::backup
