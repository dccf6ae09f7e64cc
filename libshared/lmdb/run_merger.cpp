#include "lmdb/run_merger.hpp"

#include <algorithm>

#include "base/rule.hpp"
#include "lmdb/run_view.hpp"
#include "runs/merge_step.hpp"
#include "runs/policy.hpp"

namespace ddb::lmdb {

namespace {

/// The first keys of the tree outside `live`, whose rows have about `bytes_max`.
Result<std::vector<Bytes>> dead_keys(const Environment& env, const std::vector<env::KeySpan>& live, size_t bytes_max) {
  const auto txn = ReadTxn::begin(env);
  if (!txn) return std::unexpected(txn.error());
  std::vector<Bytes> keys;
  size_t bytes = 0;
  RowCursor at = txn->rows(env::Table::data);
  auto span = live.begin();
  for (bool on = at.seek({}); on && bytes < bytes_max;) {
    if (span != live.end() && at.key() >= span->start && DDB_KEEPS("LS11")) {
      on = !span->end.empty() && at.seek(span->end);
      ++span;
      continue;
    }
    bytes += keys.emplace_back(at.key()).size() + at.value().size();
    on = at.next();
  }
  if (at.damaged() != 0) return damaged_page(at.damaged());
  return keys;
}

Result<std::optional<runs::BuiltRun>> build_step(RunStore& store, const RunStore::ManifestPtr& manifest, runs::Draft& draft,
                                                 size_t which) {
  const auto txn = ReadTxn::begin(store.context().env);
  if (!txn) return std::unexpected(txn.error());
  RunView view{*txn, manifest};
  return runs::step_merge(draft, which, view.reader(), store.sizes());
}

}  // namespace

Result<void> RunMerger::step(bool is_short_of_space) {
  const auto taken = take_step(is_short_of_space);
  is_busy_ = taken.value_or(false);
  if (!taken && taken.error().code != Code::store_full) return std::unexpected(taken.error());
  return {};
}

Result<bool> RunMerger::take_step(bool is_short_of_space) {
  const auto manifest = store_.begin_change();
  if (!manifest) return std::unexpected(manifest.error());
  auto cleared = clear_tree(**manifest, is_short_of_space);
  // A conversion that is short of space frees the pages that it has read before it takes more.
  if (!cleared || (*cleared && is_short_of_space)) return cleared;
  auto merged = merge(*manifest, is_short_of_space);
  return merged.value_or(true) ? merged : cleared;
}

/// A merge may be given up at any position, because each of its steps leaves a valid manifest.
void RunMerger::plan(runs::Draft& draft, bool is_short_of_space) {
  const auto layers = runs::figures_of(draft.manifest());
  auto& merges = draft.merges();
  if (is_requested_.exchange(false) && !layers.empty()) {
    merges = {{.newest = layers.front().id, .oldest = layers.back().id}};
    full_merge_ = layers.front().id;
  }
  if (merges.empty() || merges.back().newest != full_merge_) full_merge_.reset();
  merges = runs::plan_merges(layers, std::move(merges), store_.sizes(), is_short_of_space);
}

Result<bool> RunMerger::merge(const RunStore::ManifestPtr& manifest, bool is_short_of_space) {
  runs::Draft draft = store_.draft_of(*manifest);
  plan(draft, is_short_of_space);
  if (draft.merges().empty()) return false;
  const auto built = build_step(store_, manifest, draft, turn_++ % draft.merges().size());
  if (!built) return std::unexpected(built.error());
  auto done = store_.store(*built ? &**built : nullptr, store_.prepare(manifest, draft));
  if (done && !manifest->tree_spans().empty() && draft.manifest().tree_spans().empty()) done = replace_tree(draft.manifest());
  if (!done) return std::unexpected(done.error());
  return true;
}

/// LS11: a shrink leaves the tree behind without reading it. Its copy must not bring the disk near the first mark (A7).
Result<void> RunMerger::replace_tree(const runs::Manifest& manifest) {
  const FlushContext& context = store_.context();
  const auto reach = context.space.reach();
  if (!reach) return std::unexpected(reach.error());
  uint64_t bytes = reach->reserve;
  for (const runs::LayerFigures& layer : runs::figures_of(manifest)) bytes += layer.bytes;
  if (context.files.free_bytes(context.directory).value_or(0) > 2 * bytes) context.shrinker.request();
  return {};
}

/// LS11. False: there is nothing to erase, or not now.
Result<bool> RunMerger::clear_tree(const runs::Manifest& manifest, bool is_short_of_space) {
  if (manifest.generation == 0 || store_.context().shrinker.status().is_running) return false;
  const auto live = manifest.tree_spans();
  if (!live.empty() && !is_short_of_space) return false;
  const auto keys = dead_keys(store_.context().env, live, store_.sizes().run);
  if (!keys) return std::unexpected(keys.error());
  if (keys->empty()) return false;
  const auto done = store_.commit([&](WriteTxn& txn) {
    Result<void> erased;
    for (auto key = keys->begin(); erased && key != keys->end(); ++key)
      erased = txn.erase(Environment::table(env::Table::data), *key);
    return erased;
  });
  if (!done) return std::unexpected(done.error());
  return true;
}

}  // namespace ddb::lmdb
