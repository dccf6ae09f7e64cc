#include "lmdb/state_copy.hpp"

#include <algorithm>
#include <filesystem>

#include "lmdb/ordered_writer.hpp"
#include "lmdb/residency.hpp"
#include "lmdb/run_tables.hpp"
#include "wal/posix_fs.hpp"

namespace ddb::lmdb {

namespace {

constexpr size_t followed_pages_max = 500;  // of one transaction: the pages that it replaces stay in the file
constexpr size_t pieces_position = env::table_count;
constexpr size_t data_tree = Environment::table(env::Table::data);

std::string copy_path(const std::string& directory) { return directory + "/shrink"; }

}  // namespace

Result<std::unique_ptr<StateCopy>> StateCopy::begin(const std::string& directory, uint64_t map_bytes) {
  discard(directory);
  std::unique_ptr<StateCopy> copy{new StateCopy{directory}};
  if (auto made = wal::posix_files().make_directory(copy_path(directory)); !made) return std::unexpected(made.error());
  auto env = Environment::open(copy_path(directory), map_bytes);
  if (!env) return std::unexpected(env.error());
  copy->env_ = *std::move(env);
  return copy;
}

void StateCopy::discard(const std::string& directory) {
  std::error_code ignored;  // the next shrink or start tries again
  std::filesystem::remove_all(copy_path(directory), ignored);
}

StateCopy::~StateCopy() {
  env_.reset();
  discard(directory_);
}

bool StateCopy::omits(size_t table) const {
  return omits_tree_ && (table == data_tree || table == Environment::long_table(data_tree));
}

/// The work of copying all tables, in rows.
uint64_t StateCopy::weigh(const auto& rows_of) const {
  constexpr uint64_t rows_per_piece = 1000;
  uint64_t rows = 0;
  for (size_t table = 0; table < table_names.size(); ++table)
    if (!omits(table)) rows += rows_of(table) * (table == Environment::piece_table() ? rows_per_piece : 1);
  return rows;
}

Result<bool> StateCopy::extend(const Environment& state, size_t bytes) {
  const auto source = ReadTxn::begin(state);
  if (!source) return std::unexpected(source.error());
  auto txn = WriteTxn::begin(*env_);
  if (!txn) return std::unexpected(txn.error());
  for (size_t copied = 0; copied < bytes && table_ <= pieces_position;) {
    const auto more = extend_table(*source, *txn, bytes - copied);
    if (!more) return std::unexpected(more.error());
    copied += *more;
  }
  const uint64_t rows = weigh([&](size_t table) { return txn->stat(table).ms_entries; });
  const uint64_t all = weigh([&](size_t table) { return source->tree(table).rows; });
  percent_ = static_cast<uint32_t>(100 * rows / std::max<uint64_t>(all, 1));
  if (auto done = txn->commit(); !done) return std::unexpected(done.error());
  return table_ > pieces_position;
}

/// Returns how many bytes it has copied.
Result<size_t> StateCopy::extend_table(const ReadTxn& state, WriteTxn& txn, size_t bytes) {
  if (table_ == data_tree && key_.empty()) {
    const auto manifest = read_manifest(state);
    if (!manifest) return std::unexpected(manifest.error());
    omits_tree_ = manifest->generation != 0 && manifest->tree_spans().empty();
    if (omits_tree_) ++table_;
  }
  if (table_ < pieces_position) return copy_rows(state.rows(static_cast<env::Table>(table_)), table_, txn, bytes);
  // The checksums of frames go with them. Those of whole pieces would also object to damage in bytes that nobody reads.
  PageCursor pieces = state.cursor(Environment::piece_table());
  pieces.verify(LongValues::nothing);
  return copy_rows(pieces, Environment::piece_table(), txn, bytes);
}

/// From the position on. Returns how many bytes it has copied.
Result<size_t> StateCopy::copy_rows(auto at, size_t table, WriteTxn& txn, size_t bytes) {
  size_t copied = 0;
  for (bool on = at.seek(key_); on; on = at.next()) {
    if (copied >= bytes) {
      key_ = at.key();
      return copied;
    }
    if (table == Environment::piece_table()) prefetch(at.value());
    if (auto done = txn.append(table, at.key(), at.value()); !done) return std::unexpected(done.error());
    copied += at.key().size() + at.value().size();
  }
  if (at.damaged() != 0) return damaged_page(at.damaged());
  ++table_;
  key_.clear();
  return copied;
}

Result<void> StateCopy::follow(const Memtable& flushed) {
  for (size_t table = 0; table < env::table_count && table <= table_; ++table)
    if (auto done = follow_table(flushed.table(static_cast<env::Table>(table)), table); !done) return done;
  return {};
}

Result<void> StateCopy::follow_pieces(std::span<const Bytes> erased) {
  if (table_ < pieces_position || erased.empty()) return {};
  auto txn = WriteTxn::begin(*env_);
  if (!txn) return std::unexpected(txn.error());
  auto done = erase_pieces(*txn, erased);
  return done ? txn->commit() : done;
}

Result<void> StateCopy::follow_table(const Memtable::Entries& entries, size_t table) {
  const auto end = table < table_ ? entries.end() : entries.lower_bound(Memtable::Probe{key_});
  for (auto at = entries.begin(); at != end;) {
    auto txn = WriteTxn::begin(*env_);
    if (!txn) return std::unexpected(txn.error());
    OrderedWriter writer{*txn, table};
    Result<void> done;
    for (; done && at != end && txn->pages() < followed_pages_max; ++at)
      done = writer.write(at->key(), at->erased() ? std::nullopt : std::optional{at->value()});
    if (done) done = writer.finish();
    if (done) done = txn->commit();
    if (!done) return done;
  }
  return {};
}

Result<void> StateCopy::seal(const Environment& state, const StoreRecord& record) {
  {
    const auto source = ReadTxn::begin(state);
    if (!source) return std::unexpected(source.error());
    auto txn = WriteTxn::begin(*env_);
    if (!txn) return std::unexpected(txn.error());
    if (auto saved = save(*env_, *txn, record); !saved) return saved;
    const auto copied = copy_rows(source->cursor(Environment::manifest_table()), Environment::manifest_table(), *txn, SIZE_MAX);
    if (!copied) return std::unexpected(copied.error());
    for (size_t table = 0; table < table_names.size(); ++table) {
      if (omits(table) || txn->stat(table).ms_entries == source->tree(table).rows) continue;
      return fail(Code::failed,
                  std::string{"the copy of table "} + table_names[table] + " of the state has another number of rows",
                  "stop the node, and run ddb-node check");
    }
    if (auto done = txn->commit(); !done) return done;
  }
  env_.reset();
  return {};
}

/// The checksums of one file must never be taken for those of the other. A start that finds none learns them anew.
Result<void> StateCopy::replace_state(env::FileSystem& files) const {
  const std::string from = copy_path(directory_), to = directory_ + "/state";
  auto done = files.remove(to + "/sums");
  if (done) done = files.sync_directory(to);
  if (done) done = files.rename(from + "/data.mdb", to + "/data.mdb");
  if (done) done = files.sync_directory(to);
  if (done) done = files.rename(from + "/sums", to + "/sums");
  if (done) done = files.rename(from + "/lock.mdb", to + "/lock.mdb");  // the old state is still open, with its own
  if (done) done = files.sync_directory(to);
  return done;
}

}  // namespace ddb::lmdb
