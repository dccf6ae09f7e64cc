#include "lmdb/environment.hpp"

#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>
#include <cstdio>
#include <utility>

#include "base/assert.hpp"
#include "lmdb/long_rows.hpp"
#include "lmdb/map_size.hpp"
#include "lmdb/page_file.hpp"
#include "wal/posix_fs.hpp"
#include "wal/private_files.hpp"

namespace ddb::lmdb {

namespace {

constexpr unsigned readers_max = 126;
constexpr int io_exit_status = 74;

/// Of the tables, by their names. A table that is yet to be made is empty.
Result<Trees> trees_of(const Pages& pages, const Head& head) {
  Trees trees;
  PageCursor cursor{pages, head.tables};
  for (size_t i = 0; i < trees.size(); ++i) {
    const BytesView name = table_names[i];
    if (cursor.seek(name) && cursor.key() == name && cursor.value().size() == tree_bytes) trees[i] = read_tree(cursor.value());
    if (cursor.damaged() != 0) return damaged_page(cursor.damaged());
  }
  return trees;
}

/// LMDB has found something that cannot be, where no checksum has told: it would go on to abort().
void stop(MDB_env* env, const char* what) {
  const char* path = "";
  mdb_env_get_path(env, &path);
  std::fprintf(stderr, "ddb: %s/data.mdb cannot be used: %s: start again; if that does not help, %s\n", path, what, rebuild_hint);
  std::fflush(stderr);
  ::_exit(io_exit_status);
}

}  // namespace

std::unexpected<Error> lmdb_error(const std::string& what, int rc) {
  const std::string message = "cannot " + what + " the state: " + mdb_strerror(rc);
  switch (rc) {
    case MDB_MAP_FULL:
    case ENOSPC:
    case EDQUOT:
    case EFBIG: return fail(Code::store_full, message, "make space");
    // An earlier failure, perhaps of a full disk, has left LMDB not knowing what it wrote. The file is whole: it is opened anew.
    case MDB_PANIC: return fail(Code::io, "cannot " + what + " the state after an earlier failure", "start it again");
    case MDB_PAGE_NOTFOUND:
    case MDB_CORRUPTED:
    case MDB_VERSION_MISMATCH:
    case MDB_INVALID: return fail(Code::bad_data, message, rebuild_hint);
    case EIO: return fail(Code::io, message, "see the kernel's log, and replace the disk if it is failing");
    default: return fail(Code::io, message);
  }
}

std::unexpected<Error> damaged_page(uint64_t number) {
  return fail(Code::bad_data, "page " + std::to_string(number) + " of the state is not what was written there", rebuild_hint);
}

Result<std::unique_ptr<Environment>> Environment::open(const std::string& directory, uint64_t map_bytes) {
  std::unique_ptr<Environment> out{new Environment};
  if (const int rc = mdb_env_create(&out->env_); rc != 0) return lmdb_error("open", rc);
  map_bytes = fitting_map_bytes(directory + "/data.mdb", map_bytes);
  mdb_env_set_mapsize(out->env_, map_bytes);
  mdb_env_set_maxdbs(out->env_, table_names.size());
  mdb_env_set_maxreaders(out->env_, readers_max);
  mdb_env_set_assert(out->env_, stop);
  const mode_t mode = wal::private_file_mode(directory + "/data.mdb");
  // MDB_NOTLS: a snapshot is opened by the core and read by another thread. MDB_NORDAHEAD: see Pages::read_ahead().
  if (const int rc = mdb_env_open(out->env_, directory.c_str(), MDB_NOTLS | MDB_NORDAHEAD, mode); rc != 0) {
    auto error = lmdb_error("open", rc);
    error.error().message = directory + ": " + error.error().message;
    return error;
  }
  if (auto whole = out->check_length(directory); !whole) return std::unexpected(whole.error());
  auto pages = Pages::open(out->env_, directory, map_bytes);
  if (!pages) return std::unexpected(pages.error());
  out->pages_ = std::move(*pages);
  if (auto opened = out->open_tables(); !opened) return std::unexpected(opened.error());
  return out;
}

Environment::~Environment() {
  pages_.reset();
  mdb_env_close(env_);
}

/// A file cut short would end this process by SIGBUS at some read; better to name it now.
Result<void> Environment::check_length(const std::string& directory) const {
  MDB_envinfo info{};
  MDB_stat stat{};
  mdb_env_info(env_, &info);
  mdb_env_stat(env_, &stat);
  const std::string path = directory + "/data.mdb";
  struct stat status{};
  if (::stat(path.c_str(), &status) != 0) return lmdb_error("examine", errno);
  if (static_cast<uint64_t>(status.st_size) >= (info.me_last_pgno + 1) * stat.ms_psize) return {};
  auto file = wal::posix_files().open_existing(path);
  if (!file) return std::unexpected(file.error());
  const auto pages = PageFile::open(*std::move(file), [](const std::string&) {});  // knows which of them may be missing
  return pages ? Result<void>{} : fail(Code::bad_data, path + " " + pages.error().message, rebuild_hint);
}

Result<void> Environment::open_tables() {
  if (const auto sound = trees_of(*pages_, pages_->newest_head()); !sound) return std::unexpected(sound.error());
  MDB_txn* raw = nullptr;
  if (const int rc = mdb_txn_begin(env_, nullptr, 0, &raw); rc != 0) return lmdb_error("open", rc);
  for (size_t i = 0; i < table_names.size(); ++i) {
    if (const int rc = mdb_dbi_open(raw, table_names[i], MDB_CREATE, &tables_[i]); rc != 0) {
      mdb_txn_abort(raw);
      return lmdb_error("open a table of", rc);
    }
  }
  const int rc = mdb_txn_commit(raw);
  if (rc != 0) return lmdb_error("open the tables of", rc);
  return pages_->committed(true);
}

Result<WriteTxn> WriteTxn::begin(const Environment& env, WriteSize size) {
  if (auto sound = env.pages().check_free(size); !sound) return std::unexpected(sound.error());
  MDB_txn* raw = nullptr;
  if (const int rc = mdb_txn_begin(env.handle(), nullptr, 0, &raw); rc != 0) return lmdb_error("write", rc);
  WriteTxn txn{env, raw};
  const auto trees = trees_of(env.pages(), env.pages().newest_head());
  if (!trees) return std::unexpected(trees.error());
  for (const Tree& tree : *trees) txn.before_.emplace_back(env.pages(), tree);
  txn.before_[Environment::piece_table()].verify(LongValues::header);
  return txn;
}

void WriteTxn::count(const PageCursor& at) {
  if (std::exchange(leaf_, at.leaf()) != at.leaf()) ++leaves_;
}

size_t WriteTxn::pages() const { return leaves_ + bytes_ / env_.pages().page_bytes(); }

MDB_stat WriteTxn::stat(size_t table) const {
  MDB_stat stat{};
  mdb_stat(txn_, env_.handle_of(table), &stat);
  return stat;
}

int WriteTxn::cursor_of(size_t table, MDB_cursor*& cursor) {
  const int rc = cursors_[table] == nullptr ? mdb_cursor_open(txn_, env_.handle_of(table), &cursors_[table]) : 0;
  cursor = cursors_[table];
  return rc;
}

Result<WriteTxn::Found> WriteTxn::find(size_t table, BytesView key, bool before) {
  PageCursor& old = before_[table];
  old.seek(key);
  if (old.damaged() != 0 || !old.check_neighbours()) return damaged_page(old.damaged());
  MDB_cursor* at = nullptr;
  if (const int rc = mdb_cursor_open(txn_, env_.handle_of(table), &at); rc != 0) return lmdb_error("read", rc);
  MDB_val k = to_val(key), v{};
  int rc = mdb_cursor_get(at, &k, &v, MDB_SET_RANGE);
  if (before) rc = mdb_cursor_get(at, &k, &v, rc == 0 ? MDB_PREV : MDB_LAST);
  mdb_cursor_close(at);
  if (rc == MDB_NOTFOUND) return Found{};
  if (rc != 0) return lmdb_error("read", rc);
  return Found{{to_view(k), to_view(v)}};
}

Result<WriteTxn::Found> WriteTxn::first_from(size_t table, BytesView key) { return find(table, key, false); }

Result<WriteTxn::Found> WriteTxn::last_before(size_t table, BytesView key) { return find(table, key, true); }

Result<void> WriteTxn::put(size_t table, BytesView key, BytesView value) {
  if (is_long(key)) return put_long_row(*this, Environment::long_table(table), key, value);
  PageCursor& before = before_[table];
  before.seek(key);
  if (before.damaged() != 0) return damaged_page(before.damaged());
  count(before);
  return put_next(table, key, value);
}

Result<void> WriteTxn::put_next(size_t table, BytesView key, BytesView value) { return put_at_cursor(table, key, value, 0); }

Result<void> WriteTxn::append(size_t table, BytesView key, BytesView value) {
  if (is_long(key)) return put(table, key, value);
  PageCursor& before = before_[table];
  before.seek(key);
  if (before.damaged() != 0) return damaged_page(before.damaged());
  return put_at_cursor(table, key, value, MDB_APPEND);
}

Result<void> WriteTxn::put_at_cursor(size_t table, BytesView key, BytesView value, unsigned flags) {
  bytes_ += key.size() + value.size();
  MDB_val k = to_val(key);
  MDB_val v = to_val(value);
  MDB_cursor* at = nullptr;
  int rc = cursor_of(table, at);
  if (rc == 0) rc = mdb_cursor_put(at, &k, &v, flags);
  if (rc != 0) return lmdb_error("write", rc);
  wrote_ = true;
  return {};
}

Result<void> WriteTxn::erase(size_t table, BytesView key) {
  if (is_long(key)) return erase_long_row(*this, Environment::long_table(table), key);
  PageCursor& before = before_[table];
  before.seek(key);
  if (before.damaged() != 0 || !before.check_neighbours()) return damaged_page(before.damaged());
  count(before);
  MDB_val k = to_val(key);
  MDB_cursor* at = nullptr;
  int rc = cursor_of(table, at);
  if (rc == 0) rc = mdb_cursor_get(at, &k, nullptr, MDB_SET);
  if (rc == 0) rc = mdb_cursor_del(at, 0);
  if (rc != 0 && rc != MDB_NOTFOUND) return lmdb_error("write", rc);
  wrote_ = wrote_ || rc == 0;
  return {};
}

Result<void> WriteTxn::commit(Durability durability) {
  DDB_ASSERT(txn_ != nullptr);
  if (const int rc = wrote_ ? Pages::sign(txn_) : 0; rc != 0) {
    mdb_txn_abort(std::exchange(txn_, nullptr));
    return lmdb_error("write", rc);
  }
  const bool lasts = durability == Durability::now;
  mdb_env_set_flags(env_.handle(), MDB_NOMETASYNC, !lasts);
  const int rc = mdb_txn_commit(std::exchange(txn_, nullptr));  // frees txn even when it fails
  if (rc != 0) return lmdb_error("commit", rc);
  return env_.pages().committed(lasts);
}

Result<ReadTxn> ReadTxn::begin(const Environment& env) {
  MDB_txn* raw = nullptr;
  if (const int rc = mdb_txn_begin(env.handle(), nullptr, MDB_RDONLY, &raw); rc != 0) return lmdb_error("read", rc);
  ReadTxn txn{env.pages(), raw};
  if (auto found = txn.find_trees(); !found) return std::unexpected(found.error());
  return txn;
}

Result<void> ReadTxn::renew() {
  if (branches_) branches_->clear();
  mdb_txn_reset(txn_);
  if (const int rc = mdb_txn_renew(txn_); rc != 0) return lmdb_error("read", rc);
  return find_trees();
}

/// Two commits after the snapshot its head is gone, though not its pages: then a newer snapshot does as well.
Result<void> ReadTxn::find_trees() {
  const auto head = pages_.head(mdb_txn_id(txn_));
  if (!head) return renew();
  const auto trees = trees_of(pages_, *head);
  if (!trees) return std::unexpected(trees.error());
  free_ = head->free;
  trees_ = *trees;
  return {};
}

Result<std::optional<BytesView>> ReadTxn::get(size_t table, BytesView key) const {
  const auto find = [&](auto at) -> Result<std::optional<BytesView>> {
    if (at.seek(key) && at.key() == key) return at.value();
    if (at.damaged() != 0) return damaged_page(at.damaged());
    return std::nullopt;
  };
  return is_long(key) ? find(LongCursor{cursor(Environment::long_table(table))}) : find(cursor(table));
}

RowCursor ReadTxn::rows(env::Table table) const {
  const size_t at = Environment::table(table), beside = Environment::long_table(at);
  const bool has_long = table != env::Table::range && trees_[beside].root != no_page;
  return has_long ? RowCursor{cursor(at), LongCursor{cursor(beside)}} : RowCursor{cursor(at)};
}

}  // namespace ddb::lmdb
