// The rowids of tables whose rows are stored by another primary key. No key tells whether one is in use, so a statement that gives its own
// has the table scanned; a session remembers what it has seen, or a dump with rowids would take quadratic time.
#pragma once

#include <cstdint>
#include <map>
#include <optional>

#include "sql/catalog/rowid_floors.hpp"
#include "sql/numbering/row_ids.hpp"
#include "sql/parse/schema.hpp"
#include "sql/row/reader.hpp"

namespace ddb::sql {

class Transaction;

/// Of one session. Memory: about a bit for each row where rowids are dense, for the few tables that were last asked about. Not thread-safe.
class UsedRowids {
 public:
  UsedRowids(RowIds& row_ids, RowidFloors& floors) : row_ids_{row_ids}, floors_{floors} {}

  /// The row that has an explicit rowid, as the transaction sees it; nullopt: none.
  /// Errors: of Reader::scan(); bad_data.
  Result<std::optional<env::KeyValue>> holder(Reader& reader, const Table& table, int64_t rowid);
  /// To be told of each rowid that the session writes to such a table.
  void add(const Table& table, int64_t rowid);
  /// RowIds::observe(), for all tables of the session.
  Result<void> observe(const Table& table, int64_t rowid);
  /// Before a statement's first draw for such a table: drops a revoked block. Errors: of RowidFloors.
  Result<void> before_drawing(const Table& table);
  /// To be told of each rowid that is drawn for such a table.
  void drew(const Table& table, int64_t rowid);
  /// Just before the commit: makes sure that no other row has one of the transaction's rowids, or gets it (SC20, SC21).
  /// Errors: conflict; of RowidFloors and env::KvTxn.
  Result<void> certify(Transaction& txn, const Schema& schema, env::Kv& kv);
  /// Others may have written since the last call of holder().
  void end_transaction();

 private:
  /// All rowids in use, and maybe more.
  struct Known {
    std::map<int64_t, uint64_t> words;  // a bit for each rowid, by its upper 58 bits
    Timestamp at;                       // of the last read
    bool is_current = true;             // that was in this transaction
    std::optional<bool> is_sole;        // no other session has written rowids from 1 on; nullopt: not asked in this transaction
    uint64_t observed = 0;              // calls of observe() since the table was scanned
    std::optional<uint64_t> undos;      // of the buffer, if rows that the transaction has deleted are left out

    void add(int64_t rowid) { words[rowid >> 6] |= uint64_t{1} << (rowid & 63); }
    bool has(int64_t rowid) const;
  };

  /// The rowids that the open transaction has given to rows of one table.
  struct Given {
    uint64_t lowest_drawn = UINT64_MAX;
    int64_t lowest = INT64_MAX;  // of the explicit ones
    int64_t highest = INT64_MIN;
    std::optional<Timestamp> checked_at;  // no row had an explicit one then; nullopt: there is none
  };

  Result<std::optional<env::KeyValue>> find_holder(Reader& reader, const Table& table, int64_t rowid);
  Result<bool> certify_table(Transaction& txn, const Table& table, const Given& given, env::Kv& kv);
  Result<void> check_floors();
  static Result<void> check_newest(env::Kv& kv, const WriteBuffer& own, const Table& table, Timestamp since);
  Result<void> catch_up(Reader& reader, const Table& table, int64_t rowid, Known& known);
  static Result<void> add_changes(Reader& reader, const Table& table, Known& known);

  RowIds& row_ids_;
  RowidFloors& floors_;
  std::map<uint64_t, Given> given_;  // by table id
  std::map<Bytes, Known> tables_;    // by the prefix of their rows
};

}  // namespace ddb::sql
