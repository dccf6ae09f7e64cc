#include "move/catalog.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>

#include "pg/type/namespaces.hpp"

namespace ddb::move {

namespace {

/// Runs a query that may use these relations.
Answer query_catalog(Connection& postgres, std::string_view sql) {
  return postgres.query(std::string{R"(
    WITH RECURSIVE space AS (
      SELECT oid, nspname FROM pg_namespace WHERE nspname !~ '^pg_' AND nspname NOT IN ('information_schema', 'ddb_move')),
    relation AS (
      SELECT c.*, c.oid::regclass::text AS name, nspname, coalesce(pg_partition_root(c.oid)::oid, c.oid) AS root
      FROM pg_class c JOIN space s ON s.oid = relnamespace
      WHERE NOT EXISTS (SELECT FROM pg_depend WHERE classid = 'pg_class'::regclass AND objid = c.oid AND deptype = 'e')),
    attribute AS NOT MATERIALIZED (SELECT * FROM pg_attribute WHERE attnum > 0 AND NOT attisdropped),
    table_key AS (
      SELECT indrelid, (indkey::int2[])[0:indnkeyatts - 1] AS columns FROM pg_index JOIN relation r ON r.oid = indrelid
      WHERE CASE WHEN relreplident = 'i' AND relkind = 'r' THEN indisreplident ELSE indisprimary END AND indimmediate AND indisvalid
        AND NOT EXISTS (SELECT FROM attribute WHERE attrelid = r.oid AND attnum = ANY (indkey) AND attgenerated <> '')),
    key_names AS (
      SELECT indrelid, ARRAY(SELECT attname FROM attribute WHERE attrelid = indrelid AND attnum = ANY (columns)) AS names FROM table_key),
    base_type (type, base) AS (
      SELECT oid, oid FROM pg_type WHERE typtype <> 'd' AND oid < 10000
      UNION ALL SELECT oid, base FROM pg_type JOIN base_type ON type = typbasetype)
  )"}
                            .append(sql));
}

}  // namespace

std::vector<Table> read_tables(Connection& postgres) {
  std::vector<Table> tables;
  std::map<std::string, size_t> by_name;
  for (const auto& row : query_catalog(postgres, R"(
      SELECT name, nspname, relname, attname, format_type(atttypid, atttypmod), atttypid, coalesce(base, 25), attgenerated,
        attnum = ANY (columns)
      FROM relation r JOIN (SELECT root, sum(relpages) AS pages FROM relation GROUP BY root) size ON size.root = r.oid
        JOIN attribute ON attrelid = r.oid LEFT JOIN table_key ON indrelid = r.oid LEFT JOIN base_type ON type = atttypid
      WHERE relkind IN ('r', 'p') ORDER BY pages DESC, name, array_position(columns, attnum), attnum)")) {
    if (by_name.emplace(row[0], tables.size()).second) tables.push_back({row[0], sql::plain_stored_name({row[1], row[2]})});
    Table& table = tables.back();
    if (!row[7].empty()) table.generated.push_back(row[3]);
    else table.columns.push_back({row[3], row[4], uint32_t(to_number(row[5])), uint32_t(to_number(row[6]))});
    if (row[8] == "t") ++table.key_size;
  }
  std::map<std::string_view, const Table*> by_feed_name;
  for (const Table& table : tables)
    if (const auto [other, is_new] = by_feed_name.emplace(table.feed_name, &table); !is_new)
      stop(Code::refused, "tables " + other->second->name + " and " + table.name + " have one name in a feed",
           "rename one of them");
  for (const auto& row : query_catalog(postgres, "SELECT root::regclass, oid, name FROM relation WHERE relkind = 'r'")) {
    if (const auto root = by_name.find(row[0]); root != by_name.end())
      tables[root->second].leaves.push_back({uint32_t(to_number(row[1])), row[2]});
  }
  return tables;
}

std::vector<std::string> read_sequences(Connection& postgres) {
  std::vector<std::string> names;
  for (const auto& row : query_catalog(postgres, "SELECT name FROM relation WHERE relkind = 'S'")) names.push_back(row[0]);
  return names;
}

std::vector<std::string> read_derived_tables(Connection& postgres) {
  std::vector<std::string> names;
  for (const auto& row : query_catalog(postgres, "SELECT nspname, relname FROM relation WHERE relkind IN ('S', 'm')"))
    names.push_back(sql::plain_stored_name({row[0], row[1]}));
  return names;
}

/// Of stored trees, because pg_get_indexdef() and its like wait for the locks of tables.
Fingerprint read_fingerprint(Connection& postgres) {
  Fingerprint fingerprint;
  for (const auto& row : query_catalog(postgres, R"(
      SELECT name, left(encode(sha256(convert_to(string_agg(facts, ' ' ORDER BY facts COLLATE "C"), 'UTF8')), 'hex'), 16) FROM (
        SELECT 'table ' || name, (r.oid, root, relpartbound, attnum, attname, atttypid, atttypmod, attgenerated, columns)::text
        FROM relation r LEFT JOIN attribute ON attrelid = r.oid LEFT JOIN table_key ON indrelid = r.oid WHERE relkind IN ('r', 'p')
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
        FROM pg_constraint JOIN space s ON s.oid = connamespace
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

std::vector<Finding> read_findings(Connection& postgres) {
  std::vector<Finding> findings;
  for (const auto& row : query_catalog(postgres, R"(
      SELECT 'fails', 'wal_level', 'is not logical', 'ALTER SYSTEM SET wal_level = logical, and restart PostgreSQL'
      WHERE current_setting('wal_level') <> 'logical'
      UNION ALL SELECT 'fails', 'the server', 'is a standby', 'connect to the primary' WHERE pg_is_in_recovery()
      UNION ALL SELECT 'fails', 'max_replication_slots', 'leaves fewer than two slots', 'raise it, and restart PostgreSQL'
      WHERE current_setting('max_replication_slots')::int < 2 + (
        SELECT count(*) FROM pg_replication_slots WHERE slot_name !~ '^ddb_move_' OR database <> current_database())
      UNION ALL SELECT 'fails', 'synchronous_standby_names', 'has *, so commits would wait for the move', 'list the standbys by name'
      WHERE current_setting('synchronous_standby_names') ~ '[*]'
      UNION ALL SELECT 'fails', 'table ' || name, 'has no replica identity that the move can use, so its updates cannot be followed',
        'add a primary key, or ALTER TABLE ' || name || ' REPLICA IDENTITY FULL'
      FROM relation r WHERE relkind = 'r' AND relpersistence = 'p' AND relreplident <> 'f' AND (relreplident = 'n' OR NOT EXISTS (
        SELECT FROM key_names own, key_names whole WHERE own.indrelid = r.oid AND whole.indrelid = root AND own.names @> whole.names))
      UNION ALL SELECT 'fails', 'table ' || name, 'is a foreign partition, so its changes cannot be followed', 'detach it'
      FROM relation WHERE relkind = 'f' AND relispartition
      UNION ALL SELECT 'fails', 'table ' || name, 'has a virtual column in its replica identity, so its updates would fail',
        'give it a primary key and REPLICA IDENTITY DEFAULT'
      FROM relation WHERE relreplident = 'f' AND EXISTS (SELECT FROM attribute WHERE attrelid = oid AND attgenerated = 'v')
      UNION ALL SELECT 'fails', 'table ' || name, 'is unlogged, so its changes cannot be followed', 'ALTER TABLE ' || name || ' SET LOGGED'
      FROM relation WHERE relkind = 'r' AND relpersistence = 'u'
      UNION ALL SELECT 'fails', 'table ' || name, 'has no column to copy', 'add one, or drop the table'
      FROM relation WHERE relkind = 'r' AND NOT EXISTS (SELECT FROM attribute WHERE attrelid = oid AND attgenerated = '')
      UNION ALL SELECT 'fails', 'table ' || name, 'belongs to another role, so it cannot be published', 'connect as its owner or a superuser'
      FROM relation WHERE relkind = 'r' AND NOT pg_has_role(relowner, 'USAGE')
      UNION ALL SELECT 'fails', 'large objects', 'do not exist in ddb', 'store them in bytea columns, and remove them by lo_unlink()'
      WHERE EXISTS (SELECT FROM pg_largeobject_metadata)
      UNION ALL SELECT 'differs', 'locale ' || locale, 'orders texts by language, and ddb by bytes',
        'give columns whose order matters a collation such as COLLATE "en-x-icu"'
      FROM pg_database d, coalesce(to_json(d) ->> 'datlocale', to_json(d) ->> 'daticulocale', datcollate::text) locale
      WHERE datname = current_database() AND locale !~* '^(C|POSIX|C[.]UTF-?8|PG_UNICODE_FAST)$'
      UNION ALL SELECT 'differs', 'materialized view ' || name, 'is computed by copy, and not followed', 'REFRESH it after finish'
      FROM relation WHERE relkind = 'm'
      UNION ALL SELECT 'differs', 'passwords', 'are hidden from this role, and are not copied', 'connect as a superuser, or set them in ddb'
      WHERE NOT has_table_privilege('pg_authid', 'SELECT')
      UNION ALL SELECT 'note', 'max_slot_wal_keep_size', 'is unlimited, so an abandoned move would fill the disk',
        'set it, or end such a move by ddb-move clean' WHERE current_setting('max_slot_wal_keep_size') = '-1'
      UNION ALL SELECT 'note', 'slot ' || slot_name, 'belongs to a move, and keeps WAL', 'end it by ddb-move finish or clean'
      FROM pg_replication_slots WHERE slot_name ~ '^ddb_move_' AND database = current_database())"))
    findings.push_back({row[0], row[1], row[2], row[3]});
  std::ranges::move(read_way_back_findings(postgres), std::back_inserter(findings));
  return findings;
}

std::vector<Finding> read_way_back_findings(Connection& postgres) {
  std::vector<Finding> findings;
  for (const auto& row : postgres.query(R"(
      SELECT quote_ident(pubname) FROM pg_publication WHERE (pubinsert <> pubupdate OR pubdelete <> pubupdate)
        AND pubname IN (SELECT pubname FROM pg_publication_tables) AND pubname !~ '^ddb_move_')"))
    findings.push_back(
        {"note", "publication " + row[0],
         "has only some kinds of changes, and the way back would send its subscribers updates as deletes and inserts",
         "have it publish insert, update and delete, or finish without --back"});
  return findings;
}

void expect_none(const std::vector<Finding>& findings, std::string_view level) {
  for (const Finding& finding : findings)
    if (finding.level == level) stop(Code::refused, finding.object + ' ' + finding.problem, finding.remedy);
}

std::vector<std::string> read_materialized_views(Connection& postgres) {
  std::vector<std::string> names;
  for (const auto& row : query_catalog(postgres, "SELECT name FROM relation WHERE relkind = 'm' AND relispopulated ORDER BY oid"))
    names.push_back(row[0]);
  return names;
}

std::vector<Step> read_roles_and_settings(Connection& postgres, Connection& ddb) {
  std::vector<std::string> present;
  for (const auto& row : ddb.query("SELECT rolname FROM pg_roles UNION SELECT current_user"))
    present.push_back(quote_text(row[0]));
  const std::string database = quote_text(ddb.value("SELECT current_database()"));
  const bool sees_passwords = postgres.value("SELECT pg_catalog.has_table_privilege('pg_authid', 'SELECT')") == "t";
  std::vector<Step> steps;
  for (const auto& row :
       postgres.query(fmt::format(R"(
      WITH role AS (SELECT * FROM {0} WHERE rolname !~ '^pg_' AND rolname NOT IN ({1})),
      here AS (SELECT oid, datdba FROM pg_database WHERE datname = current_database())
      SELECT 1, concat_ws(' ', 'CREATE ROLE', quote_ident(rolname), CASE WHEN rolsuper THEN 'SUPERUSER' END,
        CASE WHEN NOT rolinherit THEN 'NOINHERIT' END, CASE WHEN rolcreaterole THEN 'CREATEROLE' END,
        CASE WHEN rolcreatedb THEN 'CREATEDB' END, CASE WHEN rolcanlogin THEN 'LOGIN' END, CASE WHEN rolbypassrls THEN 'BYPASSRLS' END,
        'CONNECTION LIMIT ' || nullif(rolconnlimit, -1), 'VALID UNTIL ' || quote_literal(nullif(rolvaliduntil, 'infinity')),
        'PASSWORD ' || quote_literal(nullif(rolpassword, '********'))) FROM role
      UNION ALL SELECT 2, format('GRANT %s TO %I%s', roleid::regrole, rolname, CASE WHEN admin_option THEN ' WITH ADMIN OPTION' END)
      FROM pg_auth_members JOIN role r ON r.oid = member
      UNION ALL SELECT 2, format('ALTER DATABASE %I OWNER TO %s', {2}, datdba::regrole) FROM here
      UNION ALL SELECT 2, format('ALTER DATABASE %I SET ddb.strict = on', {2})
      UNION ALL SELECT 2, format('ALTER DATABASE %I SET %s = %L', {2}, name, reset_val)
      FROM pg_settings WHERE name IN ('default_transaction_isolation', 'TimeZone')
      UNION ALL SELECT 3, format('ALTER %s SET %s = %s',
        concat_ws(' IN ', 'ROLE ' || quote_ident(rolname), CASE WHEN setdatabase <> 0 THEN 'DATABASE ' || quote_ident({2}) END),
        quote_ident(name), CASE WHEN name = 'search_path' THEN replace(value, '""', '''''') ELSE quote_literal(value) END)
      FROM here, pg_db_role_setting LEFT JOIN role r ON r.oid = setrole, pg_options_to_table(setconfig) setting (name, value)
      WHERE setdatabase = here.oid AND setrole = 0 OR setdatabase IN (0, here.oid) AND r.oid IS NOT NULL
      ORDER BY 1, 2)",
                                  sees_passwords ? "pg_authid" : "pg_roles", fmt::join(present, ", "), database)))
    steps.push_back({row[0] == "1" ? Stage::tables : Stage::settings, row[1]});
  return steps;
}

}  // namespace ddb::move
