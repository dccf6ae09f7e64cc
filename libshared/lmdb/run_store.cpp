#include "lmdb/run_store.hpp"

#include <algorithm>

#include "base/rule.hpp"
#include "lmdb/run_tables.hpp"

namespace ddb::lmdb {

Result<RunStore::ManifestPtr> RunStore::manifest_of(const ReadTxn& txn) {
  const auto generation = read_generation(txn);
  if (!generation) return std::unexpected(generation.error());
  {
    const std::lock_guard lock{mutex_};
    for (const ManifestPtr& known : known_)
      if (known && known->generation == *generation) return known;
  }
  auto read = read_manifest(txn);
  if (!read) return std::unexpected(read.error());
  auto manifest = std::make_shared<const runs::Manifest>(*std::move(read));
  const std::lock_guard lock{mutex_};
  if (!known_.front()) known_.front() = manifest;
  return manifest;
}

Result<RunStore::ManifestPtr> RunStore::begin_change() {
  const auto txn = ReadTxn::begin(context().env);
  if (!txn) return std::unexpected(txn.error());
  auto left = unpublished_pieces(*txn);
  if (!left) return std::unexpected(left.error());
  if (!left->empty()) {
    if (auto done = store(nullptr, {.freed_pieces = *std::move(left)}); !done) return std::unexpected(done.error());
  }
  return manifest_of(*txn);
}

runs::Draft RunStore::draft_of(const runs::Manifest& manifest) {
  last_id_ = std::max(last_id_, manifest.generation);
  return {manifest, last_id_};
}

runs::ManifestChange RunStore::prepare(ManifestPtr before, runs::Draft& draft) {
  std::array both{std::move(before), draft.next_generation()};
  runs::ManifestChange change = runs::change_between(*both[0], *both[1]);
  const std::lock_guard lock{mutex_};
  known_.swap(both);
  return change;
}

Result<void> RunStore::store(const runs::BuiltRun* built, const runs::ManifestChange& change) {
  constexpr uint64_t pages_to_undo = 64;  // erasing pieces takes new pages, too
  const size_t bytes = built != nullptr ? built->bytes.size() : 0;
  const auto reach = context().space.reach();
  if (!reach) return std::unexpected(reach.error());
  if (bytes > 0 && bytes + pages_to_undo * context().env.pages().page_bytes() > reach->state) {
    context().shrinker.make_way();
    return fail(Code::store_full, "the disk of " + context().directory + " has no room for more rows", "make space");
  }
  // A13: the entry that lists so many freed pages may be longer than a piece.
  if (constexpr size_t few_pieces = 256; change.freed_pieces.size() > few_pieces) {
    if (auto sound = context().env.pages().check_free(WriteSize::any); !sound) return std::unexpected(sound.error());
  }
  auto done = commit([&](WriteTxn& txn) {
    auto written = built != nullptr ? write_pieces(txn, *built) : Result<void>{};
    return written ? write_change(txn, change) : written;
  });
  if (done) context().shrinker.follow_pieces(bytes, change.freed_pieces);
  return done;
}

Result<void> RunStore::commit(const std::function<Result<void>(WriteTxn&)>& write) {
  auto done = try_commit(write);
  if (done || done.error().code != Code::store_full) return done;
  context().shrinker.make_way();
  done = context().space.make_way();
  return done ? try_commit(write) : done;
}

Result<void> RunStore::try_commit(const std::function<Result<void>(WriteTxn&)>& write) {
  const FlushContext& to = context();
  auto txn = WriteTxn::begin(to.env, WriteSize::step);
  if (!txn) return std::unexpected(txn.error());
  auto done = write(*txn);
  const auto note_level = [](StoreRecord& record) { need(record, DDB_KEEPS("LS10.needs") ? level_of_runs : 0); };
  if (done) done = to.record.commit(to.env, *txn, Durability::now, note_level);
  if (!done) return std::unexpected(explain_short_write(done.error(), to.files, to.directory));
  to.commits.fetch_add(1, std::memory_order_release);
  return {};
}

}  // namespace ddb::lmdb
