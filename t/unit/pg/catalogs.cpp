// What clients read in PostgreSQL's catalogs and in information_schema, each found by the questions of one.
#include <doctest/doctest.h>

#include "talk.hpp"
#include "wire.hpp"

using namespace ddb;
using namespace ddb::pg;
using namespace ddb::test;

namespace {

bool says_in(const std::string& text, std::string_view part) { return text.contains(part); }

}  // namespace

TEST_CASE("queries of catalogs have the types of their columns") {
  Talk talk;
  CHECK(does(talk, "CREATE TYPE mood AS ENUM ('sad', 'ok'); CREATE TABLE t (id serial PRIMARY KEY, a text UNIQUE)"));
  // Sequelize reads the labels itself, and has to be told that they are no text[].
  CHECK(says_in(talk.sql("SELECT array_agg(enumlabel) FROM pg_enum"), "T array_agg:1003\nD {sad,ok}\n"));
  CHECK(says_in(talk.sql("SELECT relname, relkind, oid, relacl, reltuples FROM pg_class WHERE relname = 't'"),
                "T relname:19,relkind:18,oid:26,relacl:1034,reltuples:700\n"));
  CHECK(rows(talk, "SELECT pg_typeof(indkey) FROM pg_index LIMIT 1") == "int2vector");
  // TypeORM takes unique indexes for others, and makes them anew.
  CHECK(rows(talk, "SELECT CASE indisprimary WHEN 't' THEN 1 ELSE 0 END FROM pg_index WHERE indisunique = 'true' ORDER BY 1") ==
        "0 1");
  CHECK(rows(talk, "SELECT count(*) FROM pg_index ix WHERE ix.indisprimary = 'f' AND 't' = indisunique") == "1");
  // MikroORM finds another type at each date.
  CHECK(says_in(talk.sql("SELECT coalesce(datetime_precision, character_maximum_length) FROM information_schema.columns LIMIT 1"),
                "T coalesce:23\n"));
  CHECK(rows(talk, "SELECT table_name FROM information_schema.tables WHERE table_name = '2024'").empty());
  CHECK(does(talk, "CREATE TABLE \"2024\" (a int)"));
  CHECK(rows(talk, "SELECT tablename FROM pg_tables WHERE tablename = '2024'") == "2024");
}

TEST_CASE("catalogs that only some clients ask for are there") {
  Talk talk;
  CHECK(does(talk, "CREATE TABLE t (id serial PRIMARY KEY, a text, n smallint, b bigserial); CREATE INDEX i ON t (a)"));
  CHECK(rows(talk, "SELECT usename, usesuper FROM pg_user") == "tester|t");
  CHECK(rows(talk, "SELECT s.nspname FROM pg_namespace s JOIN pg_user u ON u.usesysid = s.nspowner WHERE nspname LIKE 'pg_c%'") ==
        "pg_catalog");
  CHECK(rows(talk, "SELECT usename FROM pg_shadow") == "tester");
  CHECK(rows(talk, "SELECT rolname FROM pg_authid WHERE rolsuper") == "tester");
  CHECK(rows(talk, "SELECT groname, grolist FROM pg_group") == "pg_database_owner|{}");
  for (const char* empty : {"pg_policies", "pg_rules", "pg_locks", "pg_stats", "pg_prepared_xacts", "pg_replication_slots"})
    CHECK(rows(talk, std::string{"SELECT * FROM "} + empty).empty());
  CHECK(rows(talk, "SELECT relname, n_live_tup, last_vacuum FROM pg_stat_user_tables") == "t|0|NULL");
  CHECK(rows(talk, "SELECT relname, indexrelname, idx_scan FROM pg_stat_user_indexes ORDER BY 2") == "t|i|0 t|t_pkey|0");
  CHECK(rows(talk, "SELECT relname FROM pg_statio_all_tables WHERE schemaname = 'public'") == "t");
  CHECK(rows(talk, "SELECT numbackends > 0, deadlocks FROM pg_stat_database") == "t|0");
  CHECK(rows(talk, "SELECT name, installed_version FROM pg_available_extensions WHERE installed_version > ''") == "plpgsql|1.0");
  CHECK(rows(talk, "SELECT utc_offset, is_dst FROM pg_timezone_names WHERE name = 'Asia/Kolkata'") == "05:30:00|f");
  CHECK(rows(talk, "SELECT utc_offset, is_dst FROM pg_timezone_abbrevs WHERE abbrev = 'CEST'") == "02:00:00|t");
}

TEST_CASE("pg_sequences tells the number that was drawn last, and the size of the column that has it") {
  Talk talk;
  CHECK(does(talk, "CREATE TABLE t (id serial PRIMARY KEY, b bigserial); CREATE SEQUENCE s START 5 INCREMENT 2"));
  const std::string_view all = "SELECT sequencename, data_type, start_value, max_value, last_value FROM pg_sequences ORDER BY 1";
  CHECK(rows(talk, all) ==
        "s|bigint|5|9223372036854775807|NULL t_b_seq|bigint|1|9223372036854775807|NULL t_id_seq|integer|1|2147483647|NULL");
  CHECK(rows(talk, "SELECT nextval('s')") == "5");
  CHECK(rows(talk, "SELECT last_value FROM pg_sequences WHERE sequencename = 's'") == "5");
  CHECK(rows(talk, "SELECT data_type, maximum_value FROM information_schema.sequences WHERE sequence_name = 't_id_seq'") ==
        "integer|2147483647");
}

TEST_CASE("pg_locks has the advisory locks of all clients") {
  Talk talk;
  Talk other{talk};
  CHECK(does(talk, "SELECT pg_advisory_lock(42)"));
  CHECK(does(other, "SELECT pg_advisory_lock(7, 8)"));
  CHECK(rows(talk, "SELECT classid, objid, objsubid, mode, granted, pid FROM pg_locks WHERE locktype = 'advisory' ORDER BY 2") ==
        "7|8|2|ExclusiveLock|t|8 0|42|1|ExclusiveLock|t|7");
  CHECK(does(talk, "SELECT pg_advisory_unlock(42)"));
  CHECK(rows(talk, "SELECT count(*) FROM pg_locks") == "1");
}

TEST_CASE("pg_settings counts in units, and knows what RESET returns to") {
  Talk talk;
  const std::string_view all =
      "SELECT setting, unit, vartype, source, boot_val FROM pg_settings WHERE name IN ('work_mem', 'statement_timeout') ORDER BY "
      "name DESC";
  CHECK(rows(talk, all) == "4096|kB|integer|default|4096 0|ms|integer|default|0");
  CHECK(does(talk, "SET statement_timeout = '2s'"));
  CHECK(rows(talk, all) == "4096|kB|integer|default|4096 2000|ms|integer|session|0");
  CHECK(rows(talk, "SELECT enumvals FROM pg_settings WHERE name = 'bytea_output'") == "{escape,hex}");
}

TEST_CASE("pg_prepared_statements has what the client has prepared") {
  Talk talk;
  CHECK(says_in(talk.ask(parse("p", "SELECT $1::int") + sync_point()), "Z I"));
  CHECK(rows(talk, "SELECT name, statement, parameter_types FROM pg_prepared_statements") == "p|SELECT $1::int|{integer}");
}

TEST_CASE("an index tells the order of its columns by operator classes, which count from 0 as its columns do") {
  Talk talk;
  CHECK(does(talk, "CREATE TABLE t (a text, b int, c varchar(9)); CREATE INDEX i ON t (a, b DESC, c)"));
  CHECK(rows(talk, "SELECT indkey, indclass, indoption, indcollation FROM pg_index") == "1 2 3|3126 1978 3126|0 3 0|100 0 100");
  CHECK(rows(talk, "SELECT array_lower(indkey, 1), array_upper(indkey, 1), indkey[0] FROM pg_index") == "0|2|1");
  CHECK(rows(talk, "SELECT array_lower(ARRAY[5, 6], 1), array_upper(ARRAY[5, 6], 1), array_upper('{}'::int[], 1)") == "1|2|NULL");
  CHECK(rows(talk, "SELECT opcname FROM pg_index JOIN pg_opclass o ON o.oid = ANY (indclass) ORDER BY 1") == "int4_ops text_ops");
  CHECK(rows(talk, "SELECT pg_get_indexdef(indexrelid, 2, false), pg_get_indexdef(indexrelid, 4, false) FROM pg_index") == "b|");
  CHECK(rows(talk, "SELECT 23 = ANY ('{int,int8,int2}'::regtype[]), 25 = ANY ('{int,int8}'::regtype[])") == "t|f");
}

TEST_CASE("definitions are shown in PostgreSQL's form") {
  Talk talk;
  CHECK(does(talk,
             "CREATE TABLE t (a text, b int, c varchar(9), d int GENERATED ALWAYS AS (b*2) STORED, CHECK (a<>'' and b between 1 "
             "and 5 or c is null), CHECK (not b=7), "
             "CHECK (b+1*2>3), CHECK (\"c\"='x'))"));
  CHECK(rows(talk, "SELECT pg_get_constraintdef(oid) FROM pg_constraint ORDER BY 1") ==
        "CHECK ((((a <> ''::text) AND ((b >= 1) AND (b <= 5))) OR (c IS NULL))) CHECK (((b + (1 * 2)) > 3)) "
        "CHECK (((c)::text = 'x'::text)) CHECK ((NOT (b = 7)))");
  CHECK(rows(talk, "SELECT pg_get_constraintdef(oid, true) FROM pg_constraint ORDER BY 1") ==
        "CHECK ((b + 1 * 2) > 3) CHECK (NOT b = 7) CHECK (a <> ''::text AND b >= 1 AND b <= 5 OR c IS NULL) "
        "CHECK (c::text = 'x'::text)");
  CHECK(rows(talk, "SELECT pg_get_expr(conbin, conrelid) FROM pg_constraint ORDER BY 1 LIMIT 1") ==
        "(((a <> ''::text) AND ((b >= 1) AND (b <= 5))) OR (c IS NULL))");
  CHECK(rows(talk, "SELECT generation_expression FROM information_schema.columns WHERE column_name = 'd'") == "(b * 2)");
  CHECK(does(talk, "CREATE INDEX i ON t (b) WHERE `a` = 'admin'"));
  CHECK(rows(talk, "SELECT pg_get_expr(indpred, indrelid) FROM pg_index") == "(a = 'admin'::text)");
  CHECK(rows(talk, "SELECT indexdef FROM pg_indexes") == "CREATE INDEX i ON public.t USING btree (b) WHERE (a = 'admin'::text)");
}

TEST_CASE("information_schema knows views, functions, triggers, domains and who may do what") {
  Talk talk;
  CHECK(does(talk,
             "CREATE DOMAIN pos AS int CHECK (VALUE > 0); CREATE TABLE t (id int PRIMARY KEY, p pos, a int[], v varchar(7)); "
             "CREATE TABLE c (t int REFERENCES t (id)); CREATE VIEW w AS SELECT id FROM t"));
  CHECK(does(talk, "CREATE FUNCTION f(a int, b text) RETURNS int LANGUAGE sql AS 'SELECT 1'"));
  CHECK(does(talk, "CREATE FUNCTION g() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN RETURN NEW; END'"));
  CHECK(does(talk,
             "CREATE TRIGGER tr BEFORE insert OR update of p ON t FOR EACH ROW WHEN (new.id is null) EXECUTE FUNCTION g('x')"));
  CHECK(rows(talk, "SELECT table_name, is_updatable FROM information_schema.views") == "w|YES");
  CHECK(rows(talk, "SELECT table_name FROM information_schema.view_table_usage") == "t");
  CHECK(rows(talk, "SELECT routine_name, data_type, external_language FROM information_schema.routines ORDER BY 1") ==
        "f|integer|SQL g|trigger|PLPGSQL");
  CHECK(rows(talk, "SELECT ordinal_position, parameter_name, udt_name FROM information_schema.parameters ORDER BY 1") ==
        "1|a|int4 2|b|text");
  CHECK(rows(talk,
             "SELECT event_manipulation, action_timing, action_condition, action_statement FROM information_schema.triggers "
             "ORDER BY 1") ==
        "INSERT|BEFORE|(new.id IS NULL)|EXECUTE FUNCTION g('x') "
        "UPDATE|BEFORE|(new.id IS NULL)|EXECUTE FUNCTION g('x')");
  CHECK(rows(talk, "SELECT event_object_column FROM information_schema.triggered_update_columns") == "p");
  CHECK(rows(talk, "SELECT domain_name, data_type FROM information_schema.domains") == "pos|integer");
  CHECK(rows(talk, "SELECT column_name FROM information_schema.column_domain_usage") == "p");
  CHECK(rows(talk, "SELECT data_type, udt_name FROM information_schema.element_types WHERE object_name = 't'") == "integer|int4");
  CHECK(rows(talk, "SELECT table_name, constraint_name FROM information_schema.constraint_table_usage ORDER BY 2") ==
        "t|c_t_fkey t|t_pkey");
  CHECK(
      rows(talk,
           "SELECT column_name, position_in_unique_constraint FROM information_schema.key_column_usage ORDER BY 2 NULLS LAST") ==
      "t|1 id|NULL");
  CHECK(rows(talk, "SELECT check_clause FROM information_schema.check_constraints ORDER BY 1") == "((p > 0)) id IS NOT NULL");
  CHECK(rows(talk, "SELECT count(*) FROM information_schema.role_table_grants WHERE table_name = 't' AND grantee = 'tester'") ==
        "7");
  CHECK(rows(talk, "SELECT count(*) FROM information_schema.table_privileges WHERE privilege_type = 'SELECT'") == "3");
  CHECK(rows(talk, "SELECT role_name FROM information_schema.enabled_roles WHERE role_name NOT LIKE 'pg%'") == "tester");
  CHECK(rows(talk,
             "SELECT character_octet_length, dtd_identifier, is_self_referencing, identity_cycle, udt_catalog FROM "
             "information_schema.columns WHERE column_name = 'v'") == "28|4|NO|NO|ddb");
}

TEST_CASE("a session may name itself in SET ROLE, and is itself again behind RESET ROLE") {
  Talk talk;
  CHECK(does(talk, "SET ROLE \"tester\""));
  CHECK(rows(talk, "SELECT current_user") == "tester");
  CHECK(rows(talk, "SET ROLE nobody").starts_with("E 22023"));
  CHECK(does(talk, "CREATE USER app; SET ROLE app"));
  CHECK(rows(talk, "SELECT current_user, session_user") == "app|tester");
  CHECK(does(talk, "RESET ROLE"));
  CHECK(rows(talk, "SELECT current_user, session_user") == "tester|tester");
}

TEST_CASE("sizes are numbers, and a session without temporary tables has no schema for them") {
  Talk talk;
  CHECK(does(talk, "CREATE TABLE t (a int)"));
  CHECK(rows(talk, "SELECT pg_relation_size('t'), pg_total_relation_size('t'), pg_table_size('t'), pg_indexes_size('t')") ==
        "0|0|0|0");
  CHECK(rows(talk, "SELECT pg_size_pretty(pg_database_size(current_database()))") == "0 bytes");
  CHECK(rows(talk, "SELECT nspname FROM pg_namespace n WHERE n.oid = pg_my_temp_schema()").empty());
  CHECK(does(talk, "CREATE TEMP TABLE mine (a int)"));
  CHECK(rows(talk, "SELECT nspname FROM pg_namespace n WHERE n.oid = pg_my_temp_schema()") == "pg_temp_1");
  CHECK(rows(talk, "SELECT inet_server_port() IS NULL") == "t");
}

TEST_CASE("rows of an array whose elements have an order of their own") {
  Talk talk;
  CHECK(does(talk, "CREATE TABLE t (a interval[]); INSERT INTO t VALUES ('{1 day,2 hours}')"));
  CHECK(rows(talk, "SELECT unnest(a) FROM t ORDER BY 1") == "02:00:00 1 day");
}

TEST_CASE("a catalog is searched by what leaves the fewest rows") {
  Talk talk;
  CHECK(does(talk, "CREATE TABLE t (a int, b int); CREATE TABLE u (a int, b int)"));
  const std::string plan = rows(talk, "EXPLAIN SELECT 1 FROM pg_attribute WHERE attnum = 1 AND attrelid = 't'::regclass");
  CHECK_MESSAGE(plan.contains("INDEX 1:"), plan);  // attrelid
}
