#include "move/catalog.hpp"

#include <fmt/format.h>

#include <algorithm>

#include "pg/type/namespaces.hpp"

namespace ddb::move {

namespace {

/// Runs a query that may use these relations. `handling` has the numbers of Handling.
Answer query_catalog(Connection& postgres, const Selection& selection, std::string_view sql) {
  std::string selected = "('', 0)";
  for (const auto& [name, handling] : selection)
    selected += fmt::format(", ({}, {})", quote_text(name), static_cast<int>(handling));
  return postgres.query(fmt::format(R"(
    WITH RECURSIVE space AS (
      SELECT oid, nspname FROM pg_namespace WHERE nspname !~ '^pg_' AND nspname NOT IN ('information_schema', 'ddb_move')),
    any_relation AS (
      SELECT c.*, c.oid::regclass::text AS name, nspname, root, coalesce(handling, 0) AS handling
      FROM pg_class c JOIN space s ON s.oid = relnamespace CROSS JOIN coalesce(pg_partition_root(c.oid)::oid, c.oid) root
        LEFT JOIN (VALUES {}) selection (name, handling) ON selection.name = root::regclass::text
      WHERE NOT EXISTS (SELECT FROM pg_depend WHERE classid = 'pg_class'::regclass AND objid = c.oid AND deptype = 'e')),
    excluded AS (
      SELECT oid FROM any_relation WHERE handling = 3
      UNION SELECT objid FROM any_relation JOIN pg_depend ON refobjid = oid JOIN pg_sequence ON seqrelid = objid
      WHERE handling = 3 AND classid = 'pg_class'::regclass AND refclassid = classid),
    relation AS (
      SELECT * FROM any_relation
      WHERE oid NOT IN (TABLE excluded UNION SELECT indexrelid FROM pg_index WHERE indrelid IN (TABLE excluded))),
    attribute AS NOT MATERIALIZED (SELECT * FROM pg_attribute WHERE attnum > 0 AND NOT attisdropped),
    table_key AS (
      SELECT indrelid, (indkey::int2[])[0:indnkeyatts - 1] AS columns FROM pg_index JOIN relation r ON r.oid = indrelid
      WHERE CASE WHEN relreplident = 'i' AND relkind = 'r' THEN indisreplident ELSE indisprimary END AND indimmediate AND indisvalid
        AND NOT EXISTS (SELECT FROM attribute WHERE attrelid = r.oid AND attnum = ANY (indkey) AND attgenerated <> '')),
    key_names AS (
      SELECT indrelid, ARRAY(SELECT attname FROM attribute WHERE attrelid = indrelid AND attnum = ANY (columns)) AS names FROM table_key),
    base_type (type, base) AS (
      SELECT oid, oid FROM pg_type WHERE typtype <> 'd' AND oid < 10000
      UNION ALL SELECT oid, base FROM pg_type JOIN base_type ON type = typbasetype),
    unfollowable AS (
      SELECT name, root, problem, remedy FROM relation r, LATERAL (
        SELECT 'has no replica identity that the move can use, so its updates cannot be followed',
          'add a primary key, or ALTER TABLE ' || name || ' REPLICA IDENTITY FULL'
        WHERE relpersistence = 'p' AND relreplident <> 'f' AND (relreplident = 'n' OR NOT EXISTS (
          SELECT FROM key_names own, key_names whole WHERE own.indrelid = r.oid AND whole.indrelid = root AND own.names @> whole.names))
        UNION ALL SELECT 'has a virtual column in its replica identity, so its updates would fail',
          'give it a primary key and REPLICA IDENTITY DEFAULT'
        WHERE relreplident = 'f' AND EXISTS (SELECT FROM attribute WHERE attrelid = r.oid AND attgenerated = 'v')
        UNION ALL SELECT 'is unlogged, so its changes cannot be followed', 'ALTER TABLE ' || name || ' SET LOGGED' WHERE relpersistence = 'u'
        UNION ALL SELECT 'belongs to another role, so it cannot be published', 'connect as its owner or a superuser'
        WHERE NOT pg_has_role(relowner, 'USAGE')) why (problem, remedy)
      WHERE relkind = 'r' AND handling = 0)
    {})",
                                    selected, sql));
}

std::vector<std::string> first_column(const Answer& rows) {
  std::vector<std::string> values;
  for (const auto& row : rows) values.push_back(row[0]);
  return values;
}

std::vector<Finding> findings_of(const Answer& rows) {
  std::vector<Finding> findings;
  for (const auto& row : rows) findings.push_back({row[0], row[1], row[2], row[3]});
  return findings;
}

}  // namespace

std::vector<Table> read_tables(Connection& postgres, const Selection& selection) {
  std::vector<Table> tables;
  std::map<std::string, size_t> by_name;
  for (const auto& row : query_catalog(postgres, selection, R"(
      SELECT name, nspname, relname, attname, format_type(atttypid, atttypmod), atttypid, coalesce(base, 25), attgenerated,
        attnum = ANY (columns), handling
      FROM relation r JOIN (SELECT root, sum(relpages) AS pages FROM relation GROUP BY root) size ON size.root = r.oid
        JOIN attribute ON attrelid = r.oid LEFT JOIN table_key ON indrelid = r.oid LEFT JOIN base_type ON type = atttypid
      WHERE relkind IN ('r', 'p') AND handling < 2 ORDER BY pages DESC, name, array_position(columns, attnum), attnum)")) {
    if (by_name.emplace(row[0], tables.size()).second) tables.push_back({row[0], sql::plain_stored_name({row[1], row[2]})});
    Table& table = tables.back();
    if (!row[7].empty()) table.generated.push_back(row[3]);
    else table.columns.push_back({row[3], row[4], uint32_t(to_number(row[5])), uint32_t(to_number(row[6]))});
    table.handling = static_cast<Handling>(to_number(row[9]));
    if (row[8] == "t") ++table.key_size;
  }
  std::map<std::string_view, const Table*> by_feed_name;
  for (const Table& table : tables)
    if (const auto [other, is_new] = by_feed_name.emplace(table.feed_name, &table); !is_new)
      stop(Code::refused, "tables " + other->second->name + " and " + table.name + " have one name in a feed",
           "rename one of them");
  for (const auto& row :
       query_catalog(postgres, selection, "SELECT root::regclass, oid, name FROM relation WHERE relkind = 'r'")) {
    if (const auto root = by_name.find(row[0]); root != by_name.end())
      tables[root->second].leaves.push_back({uint32_t(to_number(row[1])), row[2]});
  }
  return tables;
}

std::vector<std::string> read_sequences(Connection& postgres, const Selection& selection) {
  return first_column(query_catalog(postgres, selection, "SELECT name FROM relation WHERE relkind = 'S'"));
}

std::vector<std::string> read_unmoved_tables(Connection& postgres, const Selection& selection) {
  std::vector<std::string> names;
  for (const auto& row : query_catalog(postgres, selection,
                                       "SELECT nspname, relname FROM any_relation WHERE relkind IN ('S', 'm') OR handling >= 2"))
    names.push_back(sql::plain_stored_name({row[0], row[1]}));
  return names;
}

/// Of stored trees, because pg_get_indexdef() and its like wait for the locks of tables. It includes the selection, so
/// release 0.4.0, which would not copy a table at finish, refuses such a move.
Fingerprint read_fingerprint(Connection& postgres, const Selection& selection) {
  Fingerprint fingerprint;
  for (const auto& row : query_catalog(postgres, selection, R"(
      SELECT name, left(encode(sha256(convert_to(string_agg(facts, ' ' ORDER BY facts COLLATE "C"), 'UTF8')), 'hex'), 16) FROM (
        SELECT 'table ' || name, (r.oid, root, relpartbound, attnum, attname, atttypid, atttypmod, attgenerated, columns)::text
        FROM relation r LEFT JOIN attribute ON attrelid = r.oid LEFT JOIN table_key ON indrelid = r.oid WHERE relkind IN ('r', 'p')
        UNION ALL SELECT 'table ' || name, handling::text FROM relation WHERE handling <> 0
        UNION ALL SELECT 'column ' || name || '.' || attname, (attnotnull, attidentity, attcollation, attacl, adbin)::text
        FROM relation r JOIN attribute ON attrelid = r.oid LEFT JOIN pg_attrdef ON (adrelid, adnum) = (r.oid, attnum)
        WHERE relkind IN ('r', 'p')
        UNION ALL SELECT 'access to ' || name, (relowner, relacl, relrowsecurity, relforcerowsecurity)::text
        FROM relation WHERE relkind NOT IN ('i', 'I')
        UNION ALL SELECT 'index ' || name, (indrelid, indkey, indisunique, indexprs, indpred)::text
        FROM relation JOIN pg_index ON indexrelid = oid WHERE indisvalid AND relname !~ '_cc(new|old)[0-9]*$'
        UNION ALL SELECT 'sequence ' || name, s::text FROM relation JOIN pg_sequence s ON seqrelid = oid
        UNION ALL SELECT 'view or rule ' || name, ev_action::text FROM relation r JOIN pg_rewrite ON ev_class = r.oid
        UNION ALL SELECT 'constraint ' || conname, (conrelid, contype, conkey, confrelid, confupdtype, confdeltype, conbin)::text
        FROM pg_constraint JOIN space s ON s.oid = connamespace WHERE conrelid NOT IN (TABLE excluded)
        UNION ALL SELECT 'trigger ' || tgname || ' on ' || name, (tgfoid, tgtype, tgenabled, tgargs, tgqual)::text
        FROM relation r JOIN pg_trigger ON tgrelid = r.oid WHERE NOT tgisinternal
        UNION ALL SELECT 'policy ' || polname || ' on ' || name, p::text FROM relation r JOIN pg_policy p ON polrelid = r.oid
        UNION ALL SELECT 'function ' || nspname || '.' || proname, p::text FROM pg_proc p JOIN space s ON s.oid = pronamespace
        UNION ALL SELECT 'type ' || enumtypid::regtype, (enumsortorder, enumlabel)::text FROM pg_enum
        UNION ALL SELECT 'type ' || name, (attname, atttypid)::text FROM relation JOIN attribute ON attrelid = oid WHERE relkind = 'c'
        UNION ALL SELECT 'table of large objects', '' WHERE EXISTS (SELECT FROM pg_largeobject_metadata)
      ) definition (name, facts) GROUP BY name)"))
    fingerprint[row[0]] = row[1];
  return fingerprint;
}

std::vector<Finding> read_findings(Connection& postgres, const Selection& selection) {
  return findings_of(query_catalog(postgres, selection, R"(
      SELECT 'fails', 'wal_level', 'is not logical', 'ALTER SYSTEM SET wal_level = logical, and restart PostgreSQL'
      WHERE current_setting('wal_level') <> 'logical'
      UNION ALL SELECT 'fails', 'the server', 'is a standby', 'connect to the primary' WHERE pg_is_in_recovery()
      UNION ALL SELECT 'fails', 'max_replication_slots', 'leaves fewer than two slots', 'raise it, and restart PostgreSQL'
      WHERE current_setting('max_replication_slots')::int < 2 + (
        SELECT count(*) FROM pg_replication_slots WHERE slot_name !~ '^ddb_move_' OR database <> current_database())
      UNION ALL SELECT 'fails', 'synchronous_standby_names', 'has *, so commits would wait for the move', 'list the standbys by name'
      WHERE current_setting('synchronous_standby_names') ~ '[*]'
      UNION ALL SELECT 'fails', 'table ' || name, problem, format('use --at-finish %s or --rest-at-finish, or %s', root::regclass, remedy)
      FROM unfollowable
      UNION ALL SELECT 'fails', 'table ' || name, 'is a foreign partition, so its changes cannot be followed', 'detach it'
      FROM relation WHERE relkind = 'f' AND relispartition
      UNION ALL SELECT 'fails', 'table ' || name, 'has no column to copy', 'add one, or use --exclude'
      FROM relation WHERE relkind = 'r' AND handling < 2 AND NOT EXISTS (SELECT FROM attribute WHERE attrelid = oid AND attgenerated = '')
      UNION ALL SELECT 'fails', 'relation ' || name, 'cannot be read in full by this role', 'grant it SELECT and BYPASSRLS, or use --exclude'
      FROM relation WHERE relkind IN ('r', 'p', 'S') AND oid = root AND handling < 2
        AND (NOT has_table_privilege(oid, 'SELECT') OR row_security_active(oid))
      UNION ALL SELECT 'fails', 'table ' || child.name, format('has a foreign key to %s, which is left out', parent.name),
        format('leave out both, or drop constraint %I', conname)
      FROM pg_constraint JOIN any_relation child ON child.oid = conrelid JOIN any_relation parent ON parent.oid = confrelid
      WHERE conparentid = 0 AND parent.handling > greatest(child.handling, 1)
      UNION ALL SELECT 'fails', 'the database', 'does not let this role create a publication', 'grant it CREATE on the database'
      WHERE NOT has_database_privilege(current_database(), 'CREATE')
      UNION ALL SELECT 'fails', 'large objects', 'do not exist in ddb', 'store them in bytea columns, and remove them by lo_unlink()'
      WHERE EXISTS (SELECT FROM pg_largeobject_metadata)
      UNION ALL SELECT 'differs', 'encoding ' || getdatabaseencoding(), 'becomes UTF8, so ddb accepts characters that cannot flow back',
        'the way back waits until such a row is changed or deleted' WHERE getdatabaseencoding() NOT IN ('UTF8', 'SQL_ASCII')
      UNION ALL SELECT 'differs', 'encoding SQL_ASCII', 'becomes UTF8, so functions count characters instead of bytes',
        'all texts must be valid UTF-8' WHERE getdatabaseencoding() = 'SQL_ASCII'
      UNION ALL SELECT 'differs', 'publication ' || quote_ident(pubname), 'does not move', 'feed its subscribers by ddb-changes, or by the way back'
      FROM pg_publication WHERE pubname !~ '^ddb_move_'
      UNION ALL SELECT 'differs', 'subscription ' || quote_ident(subname), 'does not move', 'have its source write to ddb'
      FROM pg_subscription JOIN pg_database d ON d.oid = subdbid WHERE datname = current_database()
      UNION ALL SELECT 'note', 'table ' || root::regclass, format('has %s, which finish copies', pg_size_pretty(sum(pg_table_size(oid)))),
        'allow for that time without writers' FROM relation WHERE handling = 1 GROUP BY root
      UNION ALL SELECT 'differs', 'materialized view ' || name, 'is computed by copy, and not followed', 'REFRESH it after finish'
      FROM relation WHERE relkind = 'm'
      UNION ALL SELECT 'differs', 'passwords', 'are hidden from this role, and are not copied', 'connect as a superuser, or set them in ddb'
      WHERE NOT has_table_privilege('pg_authid', 'SELECT')
      UNION ALL SELECT 'note', 'max_slot_wal_keep_size', 'is unlimited, so an abandoned move would fill the disk',
        'set it, or end such a move by ddb-move clean' WHERE current_setting('max_slot_wal_keep_size') = '-1'
      UNION ALL SELECT 'note', 'slot ' || slot_name, 'belongs to a move, and keeps WAL', 'end it by ddb-move finish or clean'
      FROM pg_replication_slots WHERE slot_name ~ '^ddb_move_' AND database = current_database())"));
}

std::vector<Finding> read_way_back_findings(Connection& postgres, const Selection& selection) {
  std::vector<Finding> findings = findings_of(query_catalog(postgres, selection, R"(
      SELECT 'note', 'publication ' || quote_ident(pubname),
        'has only some kinds of changes, and the way back would send its subscribers updates as deletes and inserts',
        'have it publish insert, update and delete, or finish without --back'
      FROM pg_publication WHERE (pubinsert <> pubupdate OR pubdelete <> pubupdate)
        AND pubname IN (SELECT pubname FROM pg_publication_tables) AND pubname !~ '^ddb_move_'
      UNION ALL SELECT 'note', format('%s %I on %s', kind, own_name, name), 'fires in a replica, so the way back would run it',
        'enable it without ALWAYS or REPLICA, or finish without --back'
      FROM relation JOIN (SELECT 'trigger', tgname, tgrelid, tgenabled FROM pg_trigger
        UNION ALL SELECT 'rule', rulename, ev_class, ev_enabled FROM pg_rewrite) fired (kind, own_name, relid, enabled) ON relid = oid
      WHERE enabled IN ('A', 'R') AND handling < 2
      UNION ALL SELECT 'note', 'relation ' || name, 'cannot be written by this role, as the way back must',
        format('GRANT %s ON %s TO %I', string_agg(needed, ', '), name, current_user)
      FROM relation, unnest(CASE relkind WHEN 'S' THEN ARRAY['UPDATE'] ELSE ARRAY['INSERT', 'DELETE'] END) needed
      WHERE relkind IN ('r', 'p', 'S') AND oid = root AND handling < 2 AND NOT has_table_privilege(oid, needed) GROUP BY name)"));
  if (refusal_of([&] { postgres.run("SET session_replication_role = replica; RESET session_replication_role"); }))
    findings.push_back({"note", "session_replication_role", "cannot be set by this role, as the way back must",
                        "GRANT SET ON PARAMETER session_replication_role, or connect as a superuser"});
  return findings;
}

void expect_none(const std::vector<Finding>& findings, std::string_view level) {
  for (const Finding& finding : findings)
    if (finding.level == level) stop(Code::refused, finding.object + ' ' + finding.problem, finding.remedy);
}

std::vector<std::string> read_materialized_views(Connection& postgres, const Selection& selection) {
  return first_column(
      query_catalog(postgres, selection, "SELECT name FROM relation WHERE relkind = 'm' AND relispopulated ORDER BY oid"));
}

std::vector<std::string> read_unfollowable(Connection& postgres, const Selection& selection) {
  return first_column(query_catalog(postgres, selection, "SELECT DISTINCT root::regclass FROM unfollowable"));
}

std::vector<std::string> read_excluded(Connection& postgres, const Selection& selection) {
  return first_column(query_catalog(postgres, selection, "SELECT oid::regclass FROM excluded"));
}

RelationNames read_late_relations(Connection& postgres, const Selection& selection) {
  const Answer names = query_catalog(postgres, selection, "SELECT nspname, relname FROM relation WHERE handling = 1");
  return {names.begin(), names.end()};
}

}  // namespace ddb::move
