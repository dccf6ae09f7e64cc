// A statement of PostgreSQL reads one snapshot. In SQLite a change may see its own rows, and cascades run between them.
//
//   SN1. The queries within a change read the transaction's writes as they were before it. Only the stage, unique keys and foreign keys see the
//        present. Otherwise UPDATE ... WHERE (SELECT sum(due) ...) > 100 would skip rows after it has changed the first one.
//   SN2. Foreign keys act when the statement has written all rows. Otherwise a cascade would delete rows before RETURNING has shown them.
//   SN3. The parts of a WITH that changes rows run as statements of their own, but share the snapshot of the first one, and their foreign keys
//        wait for the last change. Otherwise a part that archives the lines of deleted orders would find none. A part fails if it would change a row
//        that an earlier one has changed, because it has read the old version. At read committed the parts share one timestamp too; only
//        a row that another transaction has changed meanwhile moves it (K6).
//
// The bodies of rules, and of triggers in SQLite's dialect, must see the present, and run within the same step as the change's own queries. So a
// change of a view follows SQLite's rules, and so does one that fires such a body, if that may read rows (schema_text/firing_triggers.hpp).
#pragma once

#include "sql/read/read_table.hpp"
#include "sql/row/write_buffer.hpp"

namespace ddb::sql {

/// While it lives, read tables see the transaction's writes as of `snapshot`; nullptr: as of now. None of their cursors may be open when it
/// begins or ends.
class SnapshotReads {
 public:
  SnapshotReads(ReadTables& tables, const WriteBuffer::Past* snapshot) : tables_{tables}, before_{tables.read_as_of(snapshot)} {}
  ~SnapshotReads() { tables_.read_as_of(before_); }
  SnapshotReads(const SnapshotReads&) = delete;
  SnapshotReads& operator=(const SnapshotReads&) = delete;

 private:
  ReadTables& tables_;
  const WriteBuffer::Past* const before_;
};

}  // namespace ddb::sql
