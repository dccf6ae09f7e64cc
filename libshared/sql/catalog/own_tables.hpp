// What a transaction reads: tables that others know in its snapshot, and those that it has made itself as they are now.
//
// Rows of its own tables need not wait for the commit: nobody can read them before. So a load of any size goes through the gateway
// in constant memory.
#pragma once

#include <algorithm>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <span>
#include <utility>
#include <vector>

#include "env/kv.hpp"
#include "sql/catalog/drafts.hpp"
#include "sql/row/sorting_load.hpp"

namespace ddb::sql {

/// Not thread-safe.
class OwnTables final : public env::KvTxn {
 public:
  /// `shared`: the snapshot. All must outlive it. `on_touch` hears of each table of others when it is first read.
  OwnTables(env::Kv& kv, env::KvTxn& shared, std::function<void(uint64_t table)> on_touch = {})
      : kv_{kv}, shared_{shared}, on_touch_{std::move(on_touch)} {}

  /// From now on there may be some; the ticket tells which.
  void use(const DraftTicket* ticket) { ticket_ = ticket; }
  bool owns(BytesView key) const;
  static uint64_t table_of(BytesView key);  // by its prefix; zero: it has none

  /// Writes of own tables, in order of keys. An error of exists has the key in detail; after any, the transaction cannot go on.
  Result<void> place(std::vector<env::Write> writes);
  /// Until all that was placed is durable.
  Result<void> finish();
  bool placed() const { return load_ != nullptr; }
  /// Somebody else has placed more.
  void look_again() { own_.reset(); }

  /// Ids of the others' tables that were read.
  const std::set<uint64_t>& touched() const { return touched_; }
  void touch(BytesView key) { touch(table_of(key)); }
  void touch(uint64_t table);
  /// SC15: those of them of which more than a sample was read, and when each was first scanned, if it was.
  std::set<uint64_t> used() const;
  const std::map<uint64_t, Timestamp>& scanned() const { return scanned_; }
  /// Another gateway has scanned the table for this transaction.
  void note_scan(uint64_t table) { touch(table), scanned_.try_emplace(table, shared_.read_ts()); }
  /// No scan so far counts as later than this.
  void backdate_scans(Timestamp latest) {
    for (auto& [table, at] : scanned_) at = std::min(at, latest);
  }
  /// Whether what is read from now on is a sample, from which no row is made.
  void sample(bool on) { samples_ = on; }

  Timestamp read_ts() const override { return shared_.read_ts(); }
  Result<std::vector<std::optional<Bytes>>> get(std::span<const Bytes> keys) override;
  Result<std::vector<std::optional<Bytes>>> get_columns(std::span<const Bytes> keys, const Bytes& select) override;
  Result<std::optional<Bytes>> get_for_update(const Bytes& key) override;
  Result<std::vector<std::optional<Bytes>>> lock(std::span<const Bytes> keys, env::Lock mode) override;
  void lock_timeout(std::optional<Duration> most) override { shared_.lock_timeout(most); }
  env::LockMark lock_mark() const override { return shared_.lock_mark(); }
  void unlock_since(env::LockMark mark) override { shared_.unlock_since(mark); }
  Result<std::optional<Bytes>> get_now(const Bytes& key) override;
  Result<env::ScanPage> scan(const env::ScanRequest& request) override;
  Result<env::BatchPage> read_batch(const env::BatchRequest& request) override;
  void note_read(env::KeySpan span) override;
  Result<bool> get_together(std::span<env::KeyGroup> groups) override;
  void read_cells(env::Cells cells) override { shared_.read_cells(cells); }
  void validate_reads(bool on) override { shared_.validate_reads(on); }
  void next_statement(bool again) override { shared_.next_statement(again); }
  void keep(std::span<const Bytes> keys, bool alone) override;
  void leave(const env::KeySpan& rest) override;
  void trace(std::vector<env::ReadTrace>* to) override { shared_.trace(to); }
  Result<Timestamp> commit(std::vector<env::Write> writes) override { return shared_.commit(std::move(writes)); }

 private:
  /// `with_held`: the read may meet entries that the load holds back.
  Result<env::KvTxn*> own(bool with_held = true);

  env::Kv& kv_;
  env::KvTxn& shared_;
  const std::function<void(uint64_t table)> on_touch_;
  const DraftTicket* ticket_ = nullptr;
  std::unique_ptr<SortingLoad> load_;
  std::unique_ptr<env::KvTxn> own_;  // begun after all that was placed
  std::set<uint64_t> touched_;
  uint64_t last_touched_ = 0;
  std::map<uint64_t, Timestamp> scanned_;
  std::set<uint64_t> only_sampled_;
  bool samples_ = false;
};

}  // namespace ddb::sql
