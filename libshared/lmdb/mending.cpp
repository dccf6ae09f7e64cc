#include "lmdb/mending.hpp"

#include <fcntl.h>
#include <stdio.h>

#include <cerrno>
#include <filesystem>
#include <optional>

#include "lmdb/record.hpp"
#include "lmdb/run_loader.hpp"
#include "lmdb/stopped_store.hpp"
#include "wal/posix_fs.hpp"

namespace ddb::lmdb {

namespace {

constexpr size_t bytes_at_once = 16 << 20;  // of one transaction

/// Rows of all tables, in as many transactions as that takes.
class Copier {
 public:
  explicit Copier(const Environment& to) : to_{to} {}

  Result<void> put(env::Table table, BytesView key, BytesView value) {
    if (!txn_) {
      auto begun = WriteTxn::begin(to_);
      if (!begun) return std::unexpected(begun.error());
      txn_.emplace(std::move(*begun));
    }
    auto done = txn_->put(Environment::table(table), key, value);
    bytes_ += key.size() + value.size();
    return done && bytes_ >= bytes_at_once ? flush() : done;
  }
  Result<void> flush() {
    bytes_ = 0;
    if (!txn_) return {};
    auto done = txn_->commit(Durability::late);
    txn_.reset();
    return done;
  }

 private:
  const Environment& to_;
  std::optional<WriteTxn> txn_;
  size_t bytes_ = 0;
};

}  // namespace

Result<Mending> Mending::copy(const std::string& directory) {
  Mending out{directory};
  out.discard();  // of a time before, cut short
  auto done = out.write();
  if (done) return out;
  out.discard();
  return std::unexpected(done.error());
}

void Mending::discard() {
  state_.reset();
  std::error_code ignored;
  std::filesystem::remove_all(draft(), ignored);
}

Result<void> Mending::write() {
  const auto old = StoppedStore::open(directory_, [damaged = damaged_.get()](const std::string&) { *damaged = true; }, true);
  if (!old) return std::unexpected(old.error());
  // Replicas' records, with their votes, and the store's own: without them it is another store.
  if (!(*old)->take_lost().empty()) return fail(Code::bad_data, directory_ + " has lost the records of its ranges", rebuild_hint);
  if (auto made = wal::posix_files().make_directory(draft()); !made) return made;
  auto state = Environment::open(draft(), uint64_t{1} << 40);
  if (!state) return std::unexpected(state.error());
  state_ = std::move(*state);

  Copier copier{*state_};
  Result<void> done;
  for (const auto& [key, value] : (*old)->range_rows())
    if (done) done = copier.put(env::Table::range, key, value);
  for (const env::Table table : {env::Table::data, env::Table::lock, env::Table::txn}) {
    std::optional<RunLoader> loader;  // a tree of the same rows might not fit on the disk
    if (table == env::Table::data && (*old)->has_runs()) loader.emplace(*state_);
    if (done && loader) done = copier.flush();
    (*old)->scan(table, {}, [&](BytesView key, BytesView value) {
      if (done) done = loader ? loader->put(key, value) : copier.put(table, key, value);
      return done.has_value();
    });
    if (done && loader) done = loader->finish();
    for (auto& span : (*old)->take_lost()) lost_.push_back({table, std::move(span.start), std::move(span.end)});
  }
  (*old)->check_free_pages();
  if (done) done = copier.flush();
  if (!done) return done;
  auto txn = WriteTxn::begin(*state_);
  if (!txn) return std::unexpected(txn.error());
  StoreRecord record = (*old)->record();
  record.image.reset();  // what it had is among the rows
  done = save(*state_, *txn, record);
  return done ? txn->commit() : done;
}

Result<void> Mending::take_place() {
  state_.reset();
  auto& files = wal::posix_files();
  auto done = files.sync_directory(draft());
  const std::string state = directory_ + "/state";
  if (done && ::renameat2(AT_FDCWD, draft().c_str(), AT_FDCWD, state.c_str(), RENAME_EXCHANGE) != 0)
    done = wal::file_error("exchange", state, errno);
  if (done) done = files.sync_directory(directory_);
  discard();
  return done;
}

}  // namespace ddb::lmdb
