#include "backup/metadata_delta.hpp"

#include <utility>

namespace ddb::backup {

namespace {

/// Deleted keys leave no trace in the metadata, so this delta names the keys that stay.
KeyChanges changes_since(Revision revision, Metadata all, env::Meta& view) {
  KeyChanges changes{.unchanged = std::vector<Bytes>{}};
  for (env::KeyValue& pair : all) {
    const auto stored = view.range(pair.key, {});
    const bool is_old =
        !NumberMirror::has_key(pair.key) && stored && !stored->entries.empty() && stored->entries.front().mod_revision < revision;
    if (is_old) changes.unchanged->push_back(std::move(pair.key));
    else changes.written.push_back(std::move(pair));
  }
  return changes;
}

KeyChanges changes_of(std::vector<env::MetaOp> ops) {
  KeyChanges changes;
  for (env::MetaOp& op : ops) {
    if (op.value) changes.written.push_back({std::move(op.key), *std::move(op.value)});
    else changes.deleted.push_back(std::move(op.key));
  }
  return changes;
}

}  // namespace

bool add_metadata(Head& head, SavedMirror& mirror, const MetadataBase& base, uint32_t cluster_level) {
  MetadataChanges changed = base.is_mirrored ? mirror.changes() : MetadataChanges{};
  const bool has_definitions = !base.is_mirrored || !changed.definitions.empty();
  const bool has_any = has_definitions || !changed.numbers.empty();
  if (!base.revision || cluster_level < level_of_metadata_deltas) {
    if (has_definitions) head.definitions = mirror.definitions();
    head.numbers = mirror.numbers();
    return has_any;
  }
  head.format = delta_format;
  head.delta = base.is_mirrored
                   ? MetadataDelta{changes_of(std::move(changed.definitions)), changes_of(std::move(changed.numbers))}
                   : MetadataDelta{changes_since(base.revision, mirror.definitions(), mirror.view()),
                                   changes_since(base.revision, mirror.numbers(), mirror.view())};
  return has_any;
}

}  // namespace ddb::backup
