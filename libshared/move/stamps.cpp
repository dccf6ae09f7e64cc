#include "move/stamps.hpp"

#include <fmt/format.h>

#include "move/verify.hpp"

namespace ddb::move {

namespace {

/// `versions`: a condition on all rows of a table in `version`. Attributes that a composite type has lost count for each table that may use it.
Stamps stamps_where(Connection& postgres, const std::string& publication, const char* versions) {
  Stamps stamps;
  for (const auto& row : postgres.query(fmt::format(R"(
      WITH leaf AS (
        SELECT c.oid, coalesce(pg_partition_root(c.oid)::oid, c.oid) AS root, p.xmin AS published, r.xmin AS listed,
          r.oid IS NOT NULL AND pubinsert AND pubupdate AND pubdelete AND pubtruncate
            AND coalesce(to_json(r) ->> 'prqual', to_json(r) ->> 'prattrs') IS NULL AS is_whole
        FROM pg_publication p CROSS JOIN pg_class c LEFT JOIN pg_publication_rel r ON (prpubid, prrelid) = (p.oid, c.oid)
        WHERE pubname = {} AND relkind = 'r' AND c.oid >= 16384),
      dropped AS (SELECT a.xmin AS xid FROM pg_class c JOIN pg_attribute a ON attrelid = c.oid WHERE relkind = 'c' AND attisdropped),
      version AS (
        SELECT root, is_whole, unnest(ARRAY[published, listed, a.xmin] || CASE WHEN atttypid >= 16384 THEN ARRAY(TABLE dropped) END) AS xid
        FROM leaf JOIN pg_attribute a ON attrelid = leaf.oid WHERE attnum > 0 AND NOT attisdropped)
      SELECT format('%I.%I', nspname, relname), left(encode(sha256(convert_to(string_agg(xid::text, ' ' ORDER BY xid::text::bigint), 'UTF8')), 'hex'), 16)
      FROM version JOIN pg_class c ON c.oid = root JOIN pg_namespace n ON n.oid = relnamespace
      GROUP BY 1 HAVING bool_and(is_whole AND {}))",
                                                    quote_text(publication), versions)))
    stamps[row[0]] = row[1];
  return stamps;
}

/// Release 0.4.0 stored no stamps. A table is as it was copied if none of its versions is younger than the publication.
Stamps original_stamps(Move& move) {
  return stamps_where(move.postgres, move.state.name,
                      "age(xid) NOT BETWEEN 0 AND (SELECT max(greatest(age(published), age(listed))) - 1 FROM leaf)");
}

[[noreturn]] void stop_stale(const Table& table, const std::string& why) {
  stop(Code::refused, fmt::format("table {} {}", table.name, why), "ddb-move copy copies that table again");
}

}  // namespace

Stamps read_stamps(Connection& postgres, const std::string& publication) { return stamps_where(postgres, publication, "true"); }

void add_stamp_column(Connection& ddb) { ddb.run("ALTER TABLE ddb_move.copied ADD COLUMN IF NOT EXISTS stamp text"); }

std::vector<Table> altered_tables(Move& move) {
  constexpr size_t stamp_at = 4;
  Stamps now = read_stamps(move.postgres, move.state.name), copied;
  std::optional<Stamps> original;
  for (auto& row : move.ddb.query("SELECT * FROM ddb_move.copied WHERE complete")) {
    row.resize(stamp_at + 1);
    if (row[stamp_at].empty() && !original) original = original_stamps(move);
    copied[row[0]] = row[stamp_at].empty() ? (*original)[row[0]] : row[stamp_at];
  }
  std::vector<Table> altered;
  for (const Table& table : move.tables)
    if (!table.leaves.empty() && copied.contains(table.name) &&
        (now[table.name].empty() || now[table.name] != copied[table.name]))
      altered.push_back(table);
  return altered;
}

void expect_no_unseen_change(Move& move, Follower& follower) {
  const std::vector<Table> tables = move.flows_back() ? std::vector<Table>{} : altered_tables(move);
  if (tables.empty()) return;
  add_stamp_column(move.ddb);
  Connection postgres{move.job.postgres}, ddb{move.job.ddb};
  begin_equal_snapshots(move, follower, tables, postgres, ddb);
  follower.check_schema();
  const Stamps stamps = read_stamps(postgres, move.state.name);
  for (const Table& table : tables) {
    if (!stamps.contains(table.name)) stop_stale(table, "is no longer published in full, so ddb may lack its changes");
    move.job.note("comparing table " + table.name + ", which may have changed unseen in PostgreSQL");
    for (const auto& [row, how] : compare_sides(table, postgres, ddb, 1).differences)
      stop_stale(table,
                 fmt::format("has changes that PostgreSQL has not sent, as after ALTER COLUMN ... USING ({}: {})", row, how));
    run_fenced(move.ddb, move.state,
               fmt::format("UPDATE ddb_move.copied SET stamp = {} WHERE name = {}", quote_text(stamps.at(table.name)),
                           quote_text(table.name)));
  }
}

}  // namespace ddb::move
