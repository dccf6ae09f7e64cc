// UNIQUE that is looked at when the transaction commits, so that rows may change places. It is an index like any other, with a mark in its
// text: no entry claims a key, for two rows may hold it until then.
//   DU1. Whoever writes a row that brings a key K puts K on the list. What leaves a key does no harm.
//   DU2. Before the commit each K on the list has one row at most, in a transaction that proves what it has read (P4).
// An exclusion constraint (exclusion.hpp) is kept in the same way, with rows on the list in place of keys.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "sql/parse/schema.hpp"
#include "sql/row/rows.hpp"
#include "sql/schema_text/index_descriptor.hpp"

struct sqlite3;

namespace ddb::sql {

/// The keys of one transaction. Not thread-safe.
class DeferredUnique {
 public:
  explicit DeferredUnique(sqlite3* db) : db_{db} {}

  void tell_by(MayTell may_tell) { may_tell_ = std::move(may_tell); }
  /// The schema must outlive its use.
  void use_schema(const Schema& schema);
  /// One row of `table` changed; no `before`: inserted; no `after`: deleted.
  void on_change(uint64_t table, const RowView* before, const RowView* after);
  /// exists: "UNIQUE constraint failed: t.a"; failed: "EXCLUDE constraint failed: name". Looking changes nothing.
  Result<void> check();
  /// What SET CONSTRAINTS has said in the transaction.
  struct Said {
    std::map<uint64_t, bool> of_one{};  // by the index's id: it is deferred
    std::optional<bool> of_all{};
  };
  const Said& said() const { return said_; }
  void say(Said said) { said_ = std::move(said); }
  /// SET CONSTRAINTS index DEFERRED or IMMEDIATE, until the transaction ends: check_immediate() looks at the latter. False: there is none
  /// of that name.
  bool defer(std::string_view index, bool deferred);
  /// SET CONSTRAINTS ALL, which forgets what was said of one.
  void defer_all(bool deferred) { said_ = {.of_all = deferred}; }
  /// Rows got keys that check_immediate() has to look at.
  bool has_immediate() const;
  /// Behind a statement: the keys of those that are IMMEDIATE which rows got since it last looked. check() looks at each once more, for a
  /// savepoint may bring rows back.
  Result<void> check_immediate();
  void end_transaction() { unseen_.clear(), keys_.clear(), said_ = {}; }

 private:
  struct Known {
    const Table* table = nullptr;
    const Index* index = nullptr;
    std::vector<size_t> columns;  // positions in Table::columns
    bool immediate = false;       // if nobody says otherwise
    std::optional<Exclusion> exclusion = {};
    std::vector<uint32_t> reads = {};  // columns_read_by()
  };
  struct Constraints {
    explicit Constraints(const Schema& schema);
    std::map<uint64_t, Known> by_index;
    std::multimap<uint64_t, uint64_t> by_table;
  };
  using Keys = std::map<std::pair<uint64_t, Bytes>, std::vector<Value>>;  // by the index's id and the values as a row

  bool is_immediate(uint64_t index) const;
  Result<void> check_key(const Keys::value_type& key);
  Result<void> check_one(const Known& known, const std::vector<Value>& values);
  Result<void> check_excluded(const Known& known, const std::vector<Value>& identity);

  sqlite3* db_;
  MayTell may_tell_;
  std::shared_ptr<const Constraints> constraints_ = Schema{}.derived<Constraints>();
  Keys keys_;
  std::vector<const Keys::value_type*> unseen_;  // of keys_, by check_immediate()
  Said said_;
};

}  // namespace ddb::sql
