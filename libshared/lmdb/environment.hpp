// Guards over LMDB: environment, transactions, cursors. Errors are translated here, once.
#pragma once

#include <lmdb.h>

#include <array>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "base/advice.hpp"
#include "base/result.hpp"
#include "env/state.hpp"
#include "lmdb/branch_cache.hpp"
#include "lmdb/page_cursor.hpp"
#include "lmdb/pages.hpp"
#include "lmdb/row_cursor.hpp"

namespace ddb::lmdb {

/// What to do about a store that nothing can be made of.
inline constexpr const char* rebuild_hint = damaged_store_advice;

/// store_full: no page, no space, no quota: the transaction can be tried again once it is aborted (W4).
/// bad_data: the file is damaged. io: everything else.
std::unexpected<Error> lmdb_error(const std::string& what, int rc);

inline MDB_val to_val(BytesView bytes) { return {bytes.size(), const_cast<char*>(bytes.data())}; }
inline BytesView to_view(const MDB_val& value) { return {static_cast<const char*>(value.mv_data), value.mv_size}; }

/// The tables of env/state.hpp by their numbers, the one of the store's own record, those of long keys (lmdb/long_rows.hpp), and those
/// of runs (lmdb/run_tables.hpp). On disk: never reuse.
inline constexpr std::array table_names{"range", "data", "lock", "txn", "store", "long data", "long lock", "long txn", "manifest", "pieces"};
static_assert(table_names.size() == 2 * env::table_count + 2);
using Trees = std::array<Tree, table_names.size()>;

/// bad_data: what was read is not what was written.
std::unexpected<Error> damaged_page(uint64_t number);

/// An open environment with the tables of env/state.hpp, and one for the store's own record.
/// Full sync always: MDB_NOSYNC would let a power loss damage the file, and MDB_WRITEMAP writes more.
class Environment {
 public:
  /// Makes what is missing; `directory` exists. One per process and directory.
  static Result<std::unique_ptr<Environment>> open(const std::string& directory, uint64_t map_bytes);
  Environment(const Environment&) = delete;
  Environment& operator=(const Environment&) = delete;
  ~Environment();

  MDB_env* handle() const { return env_; }
  Pages& pages() const { return *pages_; }
  MDB_dbi handle_of(size_t table) const { return tables_[table]; }
  /// Of table_names.
  static constexpr size_t table(env::Table table) { return static_cast<size_t>(table); }
  static constexpr size_t store_table() { return env::table_count; }
  /// Of a table's rows with long keys. Table `range` has none.
  static constexpr size_t long_table(size_t table) { return table + env::table_count; }
  static constexpr size_t manifest_table() { return table_names.size() - 2; }
  static constexpr size_t piece_table() { return table_names.size() - 1; }

 private:
  Environment() = default;
  Result<void> open_tables();
  Result<void> check_length(const std::string& directory) const;

  MDB_env* env_ = nullptr;
  std::unique_ptr<Pages> pages_;
  std::array<MDB_dbi, table_names.size()> tables_{};
};

/// `late`: a crash of the machine may undo the transaction, until the next one that is durable has been committed. Half the syncs.
enum class Durability { now, late };

/// One write transaction; aborted unless commit() is reached.
/// LMDB has one writer per environment, bound to its thread. It believes the pages that it changes: so each is compared with its
/// checksum before.
class WriteTxn {
 public:
  static Result<WriteTxn> begin(const Environment& env, WriteSize size = WriteSize::any);
  WriteTxn(WriteTxn&& other) noexcept : env_{other.env_}, txn_{std::exchange(other.txn_, nullptr)}, wrote_{other.wrote_}, before_{std::move(other.before_)}, cursors_{other.cursors_}, leaf_{other.leaf_}, leaves_{other.leaves_}, bytes_{other.bytes_} {}
  WriteTxn& operator=(WriteTxn&&) = delete;
  ~WriteTxn() { if (txn_ != nullptr) mdb_txn_abort(txn_); }

  Result<void> put(size_t table, BytesView key, BytesView value);
  Result<void> erase(size_t table, BytesView key);  // a missing key writes nothing
  /// Where the last put() or erase() of a key that is not long has looked: at the first key at or above it, of those before the transaction.
  const PageCursor& old_place(size_t table) const { return before_[table]; }
  /// put() of a key that is not long, and has the same old place as one that was put before: those pages need no second check.
  Result<void> put_next(size_t table, BytesView key, BytesView value);
  /// put() of a key above all others of the table. It fills each page before it begins the next one.
  Result<void> append(size_t table, BytesView key, BytesView value);
  size_t pages() const;  // that it writes so far, about
  /// Of the table by now.
  MDB_stat stat(size_t table) const;

  /// What is there by now, key and value; valid until the next write.
  using Found = std::optional<std::pair<BytesView, BytesView>>;
  Result<Found> first_from(size_t table, BytesView key);   // first key >= `key`, which is not empty
  Result<Found> last_before(size_t table, BytesView key);  // last key < `key`

  /// All or nothing. Either way the transaction is over.
  Result<void> commit(Durability durability = Durability::now);

 private:
  WriteTxn(const Environment& env, MDB_txn* txn) : env_{env}, txn_{txn} {}
  void count(const PageCursor& at);
  Result<void> put_at_cursor(size_t table, BytesView key, BytesView value, unsigned flags);
  int cursor_of(size_t table, MDB_cursor*& cursor);  // as LMDB's calls
  Result<Found> find(size_t table, BytesView key, bool before);
  const Environment& env_;
  MDB_txn* txn_;
  bool wrote_ = false;
  std::vector<PageCursor> before_;  // a cursor for each table, over what was there
  // LMDB's, which end with the transaction. Keys come in order, so the next one is mostly on the page where its cursor stands.
  std::array<MDB_cursor*, table_names.size()> cursors_{};
  const char* leaf_ = nullptr;      // that the last operation was on
  size_t leaves_ = 0;               // that were written to
  size_t bytes_ = 0;                // put
};

/// One LMDB snapshot. May move between threads (MDB_NOTLS), one at a time. Pins pages while it lives.
class ReadTxn {
 public:
  static Result<ReadTxn> begin(const Environment& env);
  ReadTxn(ReadTxn&& other) noexcept
      : pages_{other.pages_}, txn_{std::exchange(other.txn_, nullptr)}, free_{other.free_}, trees_{other.trees_}, branches_{std::move(other.branches_)} {}
  ReadTxn& operator=(ReadTxn&&) = delete;
  ~ReadTxn() { if (txn_ != nullptr) mdb_txn_abort(txn_); }

  Result<void> renew();  // to the newest snapshot
  /// For a snapshot that serves many lookups, all on one thread.
  void cache_branches() { branches_ = std::make_unique<BranchCache>(); }
  PageCursor cursor(size_t table) const { return {pages_, trees_[table], branches_.get()}; }
  /// Of rows with keys of any length.
  RowCursor rows(env::Table table) const;
  PageCursor free_pages() const { return {pages_, free_}; }
  const Pages& pages() const { return pages_; }
  const Tree& tree(size_t table) const { return trees_[table]; }
  /// The value lives as long as the snapshot. bad_data: it cannot be told.
  Result<std::optional<BytesView>> get(size_t table, BytesView key) const;

 private:
  ReadTxn(const Pages& pages, MDB_txn* txn) : pages_{pages}, txn_{txn} {}
  Result<void> find_trees();
  const Pages& pages_;
  MDB_txn* txn_;
  Tree free_;
  Trees trees_;
  std::unique_ptr<BranchCache> branches_;  // may be null
};

}  // namespace ddb::lmdb
