#include "pg/type/system_relations.hpp"

#include <algorithm>
#include <array>

#include "pg/type/scan.hpp"
#include "pg/type/types.hpp"

namespace ddb::pg {

namespace {

constexpr std::string_view information = "information_schema.";
constexpr int64_t first_view = 12'000;  // PostgreSQL numbers its views anew in each release

struct Declared {
  std::string_view name;
  int64_t oid;  // zero: of a view
  /// In "a, b int4, c text", a has the type of b. udt_* stands for udt_catalog, udt_schema and udt_name.
  std::string_view columns;
};

// Columns that several views have.
constexpr std::string_view user_columns =
    "usename name, usesysid oid, usecreatedb, usesuper, userepl, usebypassrls bool, passwd text, valuntil timestamptz, "
    "useconfig _text";
constexpr std::string_view index_statistics =
    "relid, indexrelid oid, schemaname, relname, indexrelname name, idx_scan, idx_tup_read, idx_tup_fetch int8";
constexpr std::string_view table_statistics =
    "relid oid, schemaname, relname name, seq_scan, seq_tup_read, idx_scan, idx_tup_fetch, n_tup_ins, n_tup_upd, n_tup_del, "
    "n_tup_hot_upd, n_live_tup, n_dead_tup, n_mod_since_analyze, n_ins_since_vacuum int8, last_vacuum, last_autovacuum, "
    "last_analyze, last_autoanalyze timestamptz, vacuum_count, autovacuum_count, analyze_count, autoanalyze_count int8";
constexpr std::string_view table_block_statistics =
    "relid oid, schemaname, relname name, heap_blks_read, heap_blks_hit, idx_blks_read, idx_blks_hit, toast_blks_read, "
    "toast_blks_hit, tidx_blks_read, tidx_blks_hit int8";
constexpr std::string_view index_block_statistics =
    "relid, indexrelid oid, schemaname, relname, indexrelname name, idx_blks_read, idx_blks_hit int8";
constexpr std::string_view column_grant_columns =
    "grantor, grantee, table_*, column_name name, privilege_type, is_grantable varchar";
constexpr std::string_view table_grant_columns =
    "grantor, grantee, table_* name, privilege_type, is_grantable, with_hierarchy varchar";

/// From PostgreSQL's pg_attribute. The domains of information_schema are the types below them, as clients are told.
constexpr auto declared_relations = std::to_array<Declared>({
    {"pg_aggregate", 2600,
     "aggfnoid regproc, aggkind char, aggnumdirectargs int2, aggtransfn, aggfinalfn, aggcombinefn, aggserialfn, aggdeserialfn, "
     "aggmtransfn, aggminvtransfn, aggmfinalfn regproc, aggfinalextra, aggmfinalextra bool, aggfinalmodify, "
     "aggmfinalmodify char, aggsortop, aggtranstype oid, aggtransspace int4, aggmtranstype oid, aggmtransspace int4, "
     "agginitval, aggminitval text"},
    {"pg_am", 2601, "oid oid, amname name, amhandler regproc, amtype char"},
    {"pg_amop", 2602,
     "oid, amopfamily, amoplefttype, amoprighttype oid, amopstrategy int2, amoppurpose char, amopopr, amopmethod, "
     "amopsortfamily oid"},
    {"pg_amproc", 2603, "oid, amprocfamily, amproclefttype, amprocrighttype oid, amprocnum int2, amproc regproc"},
    {"pg_attrdef", 2604, "oid, adrelid oid, adnum int2, adbin pg_node_tree"},
    {"pg_attribute", 1249,
     "attrelid oid, attname name, atttypid oid, attstattarget int4, attlen, attnum int2, attndims, attcacheoff, "
     "atttypmod int4, attbyval bool, attalign, attstorage, attcompression char, attnotnull, atthasdef, atthasmissing bool, "
     "attidentity, attgenerated char, attisdropped, attislocal bool, attinhcount int4, attcollation oid, attacl _aclitem, "
     "attoptions, attfdwoptions _text, attmissingval anyarray"},
    {"pg_auth_members", 1261, "roleid, member, grantor oid, admin_option bool"},
    {"pg_authid", 1260,
     "oid oid, rolname name, rolsuper, rolinherit, rolcreaterole, rolcreatedb, rolcanlogin, rolreplication, rolbypassrls bool, "
     "rolconnlimit int4, rolpassword text, rolvaliduntil timestamptz"},
    {"pg_available_extension_versions", 0,
     "name name, version text, installed, superuser, trusted, relocatable bool, schema name, requires _name, comment text"},
    {"pg_available_extensions", 0, "name name, default_version, installed_version, comment text"},
    {"pg_cast", 2605, "oid, castsource, casttarget, castfunc oid, castcontext, castmethod char"},
    {"pg_class", 1259,
     "oid oid, relname name, relnamespace, reltype, reloftype, relowner, relam, relfilenode, reltablespace oid, relpages int4, "
     "reltuples float4, relallvisible int4, reltoastrelid oid, relhasindex, relisshared bool, relpersistence, relkind char, "
     "relnatts, relchecks int2, relhasrules, relhastriggers, relhassubclass, relrowsecurity, relforcerowsecurity, "
     "relispopulated bool, relreplident char, relispartition bool, relrewrite oid, relfrozenxid, relminmxid xid, "
     "relacl _aclitem, reloptions _text, relpartbound pg_node_tree"},
    {"pg_collation", 3456,
     "oid oid, collname name, collnamespace, collowner oid, collprovider char, collisdeterministic bool, collencoding int4, "
     "collcollate, collctype, colliculocale, collversion text"},
    {"pg_constraint", 2606,
     "oid oid, conname name, connamespace oid, contype char, condeferrable, condeferred, convalidated bool, conrelid, "
     "contypid, conindid, conparentid, confrelid oid, confupdtype, confdeltype, confmatchtype char, conislocal bool, "
     "coninhcount int4, connoinherit bool, conkey, confkey _int2, conpfeqop, conppeqop, conffeqop _oid, confdelsetcols _int2, "
     "conexclop _oid, conbin pg_node_tree"},
    {"pg_conversion", 2607,
     "oid oid, conname name, connamespace, conowner oid, conforencoding, contoencoding int4, conproc regproc, condefault bool"},
    {"pg_cursors", 0, "name, statement text, is_holdable, is_binary, is_scrollable bool, creation_time timestamptz"},
    {"pg_database", 1262,
     "oid oid, datname name, datdba oid, encoding int4, datlocprovider char, datistemplate, datallowconn bool, "
     "datconnlimit int4, datfrozenxid, datminmxid xid, dattablespace oid, datcollate, datctype, daticulocale, "
     "datcollversion text, datacl _aclitem"},
    {"pg_db_role_setting", 2964, "setdatabase, setrole oid, setconfig _text"},
    {"pg_default_acl", 826, "oid, defaclrole, defaclnamespace oid, defaclobjtype char, defaclacl _aclitem"},
    {"pg_depend", 2608, "classid, objid oid, objsubid int4, refclassid, refobjid oid, refobjsubid int4, deptype char"},
    {"pg_description", 2609, "objoid, classoid oid, objsubid int4, description text"},
    {"pg_enum", 3501, "oid, enumtypid oid, enumsortorder float4, enumlabel name"},
    {"pg_event_trigger", 3466, "oid oid, evtname, evtevent name, evtowner, evtfoid oid, evtenabled char, evttags _text"},
    {"pg_extension", 3079,
     "oid oid, extname name, extowner, extnamespace oid, extrelocatable bool, extversion text, extconfig _oid, "
     "extcondition _text"},
    {"pg_foreign_data_wrapper", 2328,
     "oid oid, fdwname name, fdwowner, fdwhandler, fdwvalidator oid, fdwacl _aclitem, fdwoptions _text"},
    {"pg_foreign_server", 1417,
     "oid oid, srvname name, srvowner, srvfdw oid, srvtype, srvversion text, srvacl _aclitem, srvoptions _text"},
    {"pg_foreign_table", 3118, "ftrelid, ftserver oid, ftoptions _text"},
    {"pg_group", 0, "groname name, grosysid oid, grolist _oid"},
    {"pg_index", 2610,
     "indexrelid, indrelid oid, indnatts, indnkeyatts int2, indisunique, indnullsnotdistinct, indisprimary, indisexclusion, "
     "indimmediate, indisclustered, indisvalid, indcheckxmin, indisready, indislive, indisreplident bool, indkey int2vector, "
     "indcollation, indclass oidvector, indoption int2vector, indexprs, indpred pg_node_tree"},
    {"pg_indexes", 0, "schemaname, tablename, indexname, tablespace name, indexdef text"},
    {"pg_inherits", 2611, "inhrelid, inhparent oid, inhseqno int4, inhdetachpending bool"},
    {"pg_init_privs", 3394, "objoid, classoid oid, objsubid int4, privtype char, initprivs _aclitem"},
    {"pg_language", 2612,
     "oid oid, lanname name, lanowner oid, lanispl, lanpltrusted bool, lanplcallfoid, laninline, lanvalidator oid, "
     "lanacl _aclitem"},
    {"pg_largeobject", 2613, "loid oid, pageno int4, data bytea"},
    {"pg_largeobject_metadata", 2995, "oid, lomowner oid, lomacl _aclitem"},
    {"ddb_outdated_expressions", 0, "relation, kind, name, expression, remedy text"},
    {"ddb_row_locks", 0, "relation, key text, pid int4, mode text, granted bool, seconds float8, blocked_by _int4"},
    {"pg_locks", 0,
     "locktype text, database, relation oid, page int4, tuple int2, virtualxid text, transactionid xid, classid, objid oid, "
     "objsubid int2, virtualtransaction text, pid int4, mode text, granted, fastpath bool, waitstart timestamptz"},
    {"pg_matviews", 0, "schemaname, matviewname, matviewowner, tablespace name, hasindexes, ispopulated bool, definition text"},
    {"pg_namespace", 2615, "oid oid, nspname name, nspowner oid, nspacl _aclitem"},
    {"pg_opclass", 2616,
     "oid, opcmethod oid, opcname name, opcnamespace, opcowner, opcfamily, opcintype oid, opcdefault bool, opckeytype oid"},
    {"pg_operator", 2617,
     "oid oid, oprname name, oprnamespace, oprowner oid, oprkind char, oprcanmerge, oprcanhash bool, oprleft, oprright, "
     "oprresult, oprcom, oprnegate oid, oprcode, oprrest, oprjoin regproc"},
    {"pg_opfamily", 2753, "oid, opfmethod oid, opfname name, opfnamespace, opfowner oid"},
    {"pg_parameter_acl", 6243, "oid oid, parname text, paracl _aclitem"},
    {"pg_partitioned_table", 3350,
     "partrelid oid, partstrat char, partnatts int2, partdefid oid, partattrs int2vector, partclass, partcollation oidvector, "
     "partexprs pg_node_tree"},
    {"pg_policies", 0, "schemaname, tablename, policyname name, permissive text, roles _name, cmd, qual, with_check text"},
    {"pg_policy", 3256,
     "oid oid, polname name, polrelid oid, polcmd char, polpermissive bool, polroles _oid, polqual, polwithcheck pg_node_tree"},
    {"pg_prepared_statements", 0,
     "name, statement text, prepare_time timestamptz, parameter_types _regtype, from_sql bool, generic_plans, custom_plans int8"},
    {"pg_prepared_xacts", 0, "transaction xid, gid text, prepared timestamptz, owner, database name"},
    {"pg_proc", 1255,
     "oid oid, proname name, pronamespace, proowner, prolang oid, procost, prorows float4, provariadic oid, "
     "prosupport regproc, prokind char, prosecdef, proleakproof, proisstrict, proretset bool, provolatile, proparallel char, "
     "pronargs, pronargdefaults int2, prorettype oid, proargtypes oidvector, proallargtypes _oid, proargmodes _char, "
     "proargnames _text, proargdefaults pg_node_tree, protrftypes _oid, prosrc, probin text, prosqlbody pg_node_tree, "
     "proconfig _text, proacl _aclitem"},
    {"pg_publication", 6104,
     "oid oid, pubname name, pubowner oid, puballtables, pubinsert, pubupdate, pubdelete, pubtruncate, pubviaroot bool"},
    {"pg_publication_namespace", 6237, "oid, pnpubid, pnnspid oid"},
    {"pg_publication_rel", 6106, "oid, prpubid, prrelid oid, prqual pg_node_tree, prattrs int2vector"},
    {"pg_publication_tables", 0, "pubname, schemaname, tablename name, attnames _name, rowfilter text"},
    {"pg_range", 3541, "rngtypid, rngsubtype, rngmultitypid, rngcollation, rngsubopc oid, rngcanonical, rngsubdiff regproc"},
    {"pg_replication_origin", 6000, "roident oid, roname text"},
    {"pg_replication_slots", 0,
     "slot_name, plugin name, slot_type text, datoid oid, database name, temporary, active bool, active_pid int4, xmin, "
     "catalog_xmin xid, restart_lsn, confirmed_flush_lsn pg_lsn, wal_status text, safe_wal_size int8, two_phase bool"},
    {"pg_rewrite", 2618,
     "oid oid, rulename name, ev_class oid, ev_type, ev_enabled char, is_instead bool, ev_qual, ev_action pg_node_tree"},
    {"pg_roles", 0,
     "rolname name, rolsuper, rolinherit, rolcreaterole, rolcreatedb, rolcanlogin, rolreplication bool, rolconnlimit int4, "
     "rolpassword text, rolvaliduntil timestamptz, rolbypassrls bool, rolconfig _text, oid oid"},
    {"pg_rules", 0, "schemaname, tablename, rulename name, definition text"},
    {"pg_seclabel", 3596, "objoid, classoid oid, objsubid int4, provider, label text"},
    {"pg_seclabels", 0, "objoid, classoid oid, objsubid int4, objtype text, objnamespace oid, objname, provider, label text"},
    {"pg_sequence", 2224, "seqrelid, seqtypid oid, seqstart, seqincrement, seqmax, seqmin, seqcache int8, seqcycle bool"},
    {"pg_sequences", 0,
     "schemaname, sequencename, sequenceowner name, data_type regtype, start_value, min_value, max_value, increment_by int8, "
     "cycle bool, cache_size, last_value int8"},
    {"pg_settings", 0,
     "name, setting, unit, category, short_desc, extra_desc, context, vartype, source, min_val, max_val text, enumvals _text, "
     "boot_val, reset_val, sourcefile text, sourceline int4, pending_restart bool"},
    {"pg_shadow", 0, user_columns},
    {"pg_shdepend", 1214, "dbid, classid, objid oid, objsubid int4, refclassid, refobjid oid, deptype char"},
    {"pg_shdescription", 2396, "objoid, classoid oid, description text"},
    {"pg_shseclabel", 3592, "objoid, classoid oid, provider, label text"},
    {"pg_stat_activity", 0,
     "datid oid, datname name, pid, leader_pid int4, usesysid oid, usename name, application_name text, client_addr inet, "
     "client_hostname text, client_port int4, backend_start, xact_start, query_start, state_change timestamptz, "
     "wait_event_type, wait_event, state text, backend_xid, backend_xmin xid, query_id int8, query, backend_type text"},
    {"pg_stat_statements", 0,
     "userid, dbid oid, toplevel bool, queryid int8, query text, plans int8, total_plan_time, min_plan_time, max_plan_time, "
     "mean_plan_time, stddev_plan_time float8, calls int8, total_exec_time, min_exec_time, max_exec_time, mean_exec_time, "
     "stddev_exec_time float8, rows, shared_blks_hit, shared_blks_read, shared_blks_dirtied, shared_blks_written, "
     "local_blks_hit, local_blks_read, local_blks_dirtied, local_blks_written, temp_blks_read, temp_blks_written int8, "
     "blk_read_time, blk_write_time, temp_blk_read_time, temp_blk_write_time float8, wal_records, wal_fpi int8, "
     "wal_bytes numeric, jit_functions int8, jit_generation_time float8, jit_inlining_count int8, jit_inlining_time float8, "
     "jit_optimization_count int8, jit_optimization_time float8, jit_emission_count int8, jit_emission_time float8"},
    {"pg_stat_all_indexes", 0, index_statistics},
    {"pg_stat_all_tables", 0, table_statistics},
    {"pg_stat_database", 0,
     "datid oid, datname name, numbackends int4, xact_commit, xact_rollback, blks_read, blks_hit, tup_returned, tup_fetched, "
     "tup_inserted, tup_updated, tup_deleted, conflicts, temp_files, temp_bytes, deadlocks, checksum_failures int8, "
     "checksum_last_failure timestamptz, blk_read_time, blk_write_time, session_time, active_time, "
     "idle_in_transaction_time float8, sessions, sessions_abandoned, sessions_fatal, sessions_killed int8, "
     "stats_reset timestamptz"},
    {"pg_stat_database_conflicts", 0,
     "datid oid, datname name, confl_tablespace, confl_lock, confl_snapshot, confl_bufferpin, confl_deadlock int8"},
    {"pg_stat_archiver", 0,
     "archived_count int8, last_archived_wal text, last_archived_time timestamptz, failed_count int8, last_failed_wal text, "
     "last_failed_time, stats_reset timestamptz"},
    {"pg_stat_bgwriter", 0,
     "checkpoints_timed, checkpoints_req int8, checkpoint_write_time, checkpoint_sync_time float8, buffers_checkpoint, "
     "buffers_clean, maxwritten_clean, buffers_backend, buffers_backend_fsync, buffers_alloc int8, stats_reset timestamptz"},
    {"pg_stat_progress_vacuum", 0,
     "pid int4, datid oid, datname name, relid oid, phase text, heap_blks_total, heap_blks_scanned, heap_blks_vacuumed, "
     "index_vacuum_count, max_dead_tuples, num_dead_tuples int8"},
    {"pg_stat_wal_receiver", 0,
     "pid int4, status text, receive_start_lsn pg_lsn, receive_start_tli int4, written_lsn, flushed_lsn pg_lsn, "
     "received_tli int4, last_msg_send_time, last_msg_receipt_time timestamptz, latest_end_lsn pg_lsn, "
     "latest_end_time timestamptz, slot_name, sender_host text, sender_port int4, conninfo text"},
    {"pg_stat_replication", 0,
     "pid int4, usesysid oid, usename name, application_name text, client_addr inet, client_hostname text, client_port int4, "
     "backend_start timestamptz, backend_xmin xid, state text, sent_lsn, write_lsn, flush_lsn, replay_lsn pg_lsn, write_lag, "
     "flush_lag, replay_lag interval, sync_priority int4, sync_state text, reply_time timestamptz"},
    {"pg_stat_sys_indexes", 0, index_statistics},
    {"pg_stat_sys_tables", 0, table_statistics},
    {"pg_stat_user_functions", 0, "funcid oid, schemaname, funcname name, calls int8, total_time, self_time float8"},
    {"pg_stat_user_indexes", 0, index_statistics},
    {"pg_stat_user_tables", 0, table_statistics},
    {"pg_statio_all_tables", 0, table_block_statistics},
    {"pg_statio_sys_tables", 0, table_block_statistics},
    {"pg_statio_user_tables", 0, table_block_statistics},
    {"pg_statio_all_indexes", 0, index_block_statistics},
    {"pg_statio_user_indexes", 0, index_block_statistics},
    {"pg_statio_all_sequences", 0, "relid oid, schemaname, relname name, blks_read, blks_hit int8"},
    {"pg_statio_user_sequences", 0, "relid oid, schemaname, relname name, blks_read, blks_hit int8"},
    {"pg_statistic_ext", 3381,
     "oid, stxrelid oid, stxname name, stxnamespace, stxowner oid, stxstattarget int4, stxkeys int2vector, stxkind _char, "
     "stxexprs pg_node_tree"},
    {"pg_stats", 0,
     "schemaname, tablename, attname name, inherited bool, null_frac float4, avg_width int4, n_distinct float4, "
     "most_common_vals anyarray, most_common_freqs _float4, histogram_bounds anyarray, correlation float4, "
     "most_common_elems anyarray, most_common_elem_freqs, elem_count_histogram _float4"},
    {"pg_subscription", 6100,
     "oid, subdbid oid, subskiplsn pg_lsn, subname name, subowner oid, subenabled, subbinary, substream bool, "
     "subtwophasestate char, subdisableonerr bool, subconninfo text, subslotname name, subsynccommit text, "
     "subpublications _text"},
    {"pg_subscription_rel", 6102, "srsubid, srrelid oid, srsubstate char, srsublsn pg_lsn"},
    {"pg_tables", 0, "schemaname, tablename, tableowner, tablespace name, hasindexes, hasrules, hastriggers, rowsecurity bool"},
    {"pg_tablespace", 1213, "oid oid, spcname name, spcowner oid, spcacl _aclitem, spcoptions _text"},
    {"pg_timezone_abbrevs", 0, "abbrev text, utc_offset interval, is_dst bool"},
    {"pg_timezone_names", 0, "name, abbrev text, utc_offset interval, is_dst bool"},
    {"pg_transform", 3576, "oid, trftype, trflang oid, trffromsql, trftosql regproc"},
    {"pg_trigger", 2620,
     "oid, tgrelid, tgparentid oid, tgname name, tgfoid oid, tgtype int2, tgenabled char, tgisinternal bool, tgconstrrelid, "
     "tgconstrindid, tgconstraint oid, tgdeferrable, tginitdeferred bool, tgnargs int2, tgattr int2vector, tgargs bytea, "
     "tgqual pg_node_tree, tgoldtable, tgnewtable name"},
    {"pg_ts_config", 3602, "oid oid, cfgname name, cfgnamespace, cfgowner, cfgparser oid"},
    {"pg_ts_config_map", 3603, "mapcfg oid, maptokentype, mapseqno int4, mapdict oid"},
    {"pg_ts_dict", 3600, "oid oid, dictname name, dictnamespace, dictowner, dicttemplate oid, dictinitoption text"},
    {"pg_ts_parser", 3601,
     "oid oid, prsname name, prsnamespace oid, prsstart, prstoken, prsend, prsheadline, prslextype regproc"},
    {"pg_ts_template", 3764, "oid oid, tmplname name, tmplnamespace oid, tmplinit, tmpllexize regproc"},
    {"pg_type", 1247,
     "oid oid, typname name, typnamespace, typowner oid, typlen int2, typbyval bool, typtype, typcategory char, "
     "typispreferred, typisdefined bool, typdelim char, typrelid oid, typsubscript regproc, typelem, typarray oid, typinput, "
     "typoutput, typreceive, typsend, typmodin, typmodout, typanalyze regproc, typalign, typstorage char, typnotnull bool, "
     "typbasetype oid, typtypmod, typndims int4, typcollation oid, typdefaultbin pg_node_tree, typdefault text, typacl _aclitem"},
    {"pg_user", 0, user_columns},
    {"pg_user_mapping", 1418, "oid, umuser, umserver oid, umoptions _text"},
    {"pg_user_mappings", 0, "umid, srvid oid, srvname name, umuser oid, usename name, umoptions _text"},
    {"pg_views", 0, "schemaname, viewname, viewowner name, definition text"},
    {"information_schema.applicable_roles", 0, "grantee, role_name name, is_grantable varchar"},
    {"information_schema.attributes", 0,
     "udt_*, attribute_name name, ordinal_position int4, attribute_default, is_nullable, data_type varchar, "
     "character_maximum_length, character_octet_length int4, character_set_*, collation_* name, numeric_precision, "
     "numeric_precision_radix, numeric_scale, datetime_precision int4, interval_type varchar, interval_precision int4, "
     "attribute_udt_*, scope_* name, maximum_cardinality int4, dtd_identifier name, is_derived_reference_attribute varchar"},
    {"information_schema.check_constraints", 0, "constraint_* name, check_clause varchar"},
    {"information_schema.column_domain_usage", 0, "domain_*, table_*, column_name name"},
    {"information_schema.column_options", 0, "table_*, column_name, option_name name, option_value varchar"},
    {"information_schema.column_privileges", 0, column_grant_columns},
    {"information_schema.column_udt_usage", 0, "udt_*, table_*, column_name name"},
    {"information_schema.columns", 0,
     "table_*, column_name name, ordinal_position int4, column_default, is_nullable, data_type varchar, "
     "character_maximum_length, character_octet_length, numeric_precision, numeric_precision_radix, numeric_scale, "
     "datetime_precision int4, interval_type varchar, interval_precision int4, character_set_*, collation_*, domain_*, udt_*, "
     "scope_* name, maximum_cardinality int4, dtd_identifier name, is_self_referencing, is_identity, identity_generation, "
     "identity_start, identity_increment, identity_maximum, identity_minimum, identity_cycle, is_generated, "
     "generation_expression, is_updatable varchar"},
    {"information_schema.constraint_column_usage", 0, "table_*, column_name, constraint_* name"},
    {"information_schema.constraint_table_usage", 0, "table_*, constraint_* name"},
    {"information_schema.domain_constraints", 0, "constraint_*, domain_* name, is_deferrable, initially_deferred varchar"},
    {"information_schema.domains", 0,
     "domain_* name, data_type varchar, character_maximum_length, character_octet_length int4, character_set_*, "
     "collation_* name, numeric_precision, numeric_precision_radix, numeric_scale, datetime_precision int4, "
     "interval_type varchar, interval_precision int4, domain_default varchar, udt_*, scope_* name, maximum_cardinality int4, "
     "dtd_identifier name"},
    {"information_schema.element_types", 0,
     "object_* name, object_type varchar, collection_type_identifier name, data_type varchar, character_maximum_length, "
     "character_octet_length int4, character_set_*, collation_* name, numeric_precision, numeric_precision_radix, "
     "numeric_scale, datetime_precision int4, interval_type varchar, interval_precision int4, domain_default varchar, udt_*, "
     "scope_* name, maximum_cardinality int4, dtd_identifier name"},
    {"information_schema.enabled_roles", 0, "role_name name"},
    {"information_schema.foreign_data_wrappers", 0,
     "foreign_data_wrapper_catalog, foreign_data_wrapper_name, authorization_identifier name, library_name, "
     "foreign_data_wrapper_language varchar"},
    {"information_schema.foreign_servers", 0,
     "foreign_server_catalog, foreign_server_name, foreign_data_wrapper_catalog, foreign_data_wrapper_name name, "
     "foreign_server_type, foreign_server_version varchar, authorization_identifier name"},
    {"information_schema.foreign_tables", 0, "foreign_table_*, foreign_server_catalog, foreign_server_name name"},
    {"information_schema.information_schema_catalog_name", 0, "catalog_name name"},
    {"information_schema.key_column_usage", 0,
     "constraint_*, table_*, column_name name, ordinal_position, position_in_unique_constraint int4"},
    {"information_schema.parameters", 0,
     "specific_* name, ordinal_position int4, parameter_mode, is_result, as_locator varchar, parameter_name name, "
     "data_type varchar, character_maximum_length, character_octet_length int4, character_set_*, collation_* name, "
     "numeric_precision, numeric_precision_radix, numeric_scale, datetime_precision int4, interval_type varchar, "
     "interval_precision int4, udt_*, scope_* name, maximum_cardinality int4, dtd_identifier name, parameter_default varchar"},
    {"information_schema.referential_constraints", 0,
     "constraint_*, unique_constraint_* name, match_option, update_rule, delete_rule varchar"},
    {"information_schema.role_column_grants", 0, column_grant_columns},
    {"information_schema.role_table_grants", 0, table_grant_columns},
    {"information_schema.routines", 0,
     "specific_*, routine_* name, routine_type varchar, module_*, udt_* name, data_type varchar, character_maximum_length, "
     "character_octet_length int4, character_set_*, collation_* name, numeric_precision, numeric_precision_radix, "
     "numeric_scale, datetime_precision int4, interval_type varchar, interval_precision int4, type_udt_*, scope_* name, "
     "maximum_cardinality int4, dtd_identifier name, routine_body, routine_definition, external_name, external_language, "
     "parameter_style, is_deterministic, sql_data_access, is_null_call, sql_path, schema_level_routine varchar, "
     "max_dynamic_result_sets int4, is_user_defined_cast, is_implicitly_invocable, security_type varchar, "
     "to_sql_specific_* name, as_locator varchar, created, last_altered timestamptz, new_savepoint_level, is_udt_dependent, "
     "result_cast_from_data_type, result_cast_as_locator varchar, result_cast_char_max_length, "
     "result_cast_char_octet_length int4, result_cast_char_set_*, result_cast_collation_* name, result_cast_numeric_precision, "
     "result_cast_numeric_precision_radix, result_cast_numeric_scale, result_cast_datetime_precision int4, "
     "result_cast_interval_type varchar, result_cast_interval_precision int4, result_cast_type_udt_*, "
     "result_cast_scope_* name, result_cast_maximum_cardinality int4, result_cast_dtd_identifier name"},
    {"information_schema.schemata", 0, "catalog_name, schema_name, schema_owner, default_character_set_* name, sql_path varchar"},
    {"information_schema.sequences", 0,
     "sequence_* name, data_type varchar, numeric_precision, numeric_precision_radix, numeric_scale int4, start_value, "
     "minimum_value, maximum_value, increment, cycle_option varchar"},
    {"information_schema.table_constraints", 0,
     "constraint_*, table_* name, constraint_type, is_deferrable, initially_deferred, enforced, nulls_distinct varchar"},
    {"information_schema.table_privileges", 0, table_grant_columns},
    {"information_schema.tables", 0,
     "table_* name, table_type varchar, self_referencing_column_name name, reference_generation varchar, "
     "user_defined_type_* name, is_insertable_into, is_typed, commit_action varchar"},
    {"information_schema.transforms", 0, "udt_*, specific_*, group_name name, transform_type varchar"},
    {"information_schema.triggered_update_columns", 0,
     "trigger_*, event_object_catalog, event_object_schema, event_object_table, event_object_column name"},
    {"information_schema.triggers", 0,
     "trigger_* name, event_manipulation varchar, event_object_catalog, event_object_schema, event_object_table name, "
     "action_order int4, action_condition, action_statement, action_orientation, action_timing varchar, "
     "action_reference_old_table, action_reference_new_table, action_reference_old_row, action_reference_new_row name, "
     "created timestamptz"},
    {"information_schema.user_defined_types", 0,
     "user_defined_type_* name, user_defined_type_category, is_instantiable, is_final, ordering_form, "
     "ordering_category varchar, ordering_routine_* name, reference_type, data_type varchar, character_maximum_length, "
     "character_octet_length int4, character_set_*, collation_* name, numeric_precision, numeric_precision_radix, "
     "numeric_scale, datetime_precision int4, interval_type varchar, interval_precision int4, source_dtd_identifier, "
     "ref_dtd_identifier name"},
    {"information_schema.user_mappings", 0, "authorization_identifier, foreign_server_catalog, foreign_server_name name"},
    {"information_schema.view_table_usage", 0, "view_*, table_* name"},
    {"information_schema.views", 0,
     "table_* name, view_definition, check_option, is_updatable, is_insertable_into, is_trigger_updatable, "
     "is_trigger_deletable, is_trigger_insertable_into varchar"},
});

uint32_t type_named(std::string_view name) {
  if (name == "regtype") return oid::text;  // whose names the rows have
  if (name == "regproc") return regproc;
  const auto found = std::ranges::find(types(), name, &Type::name);
  if (found != types().end()) return found->oid;
  return name.starts_with('_') ? oid::text_array : oid::text;
}

std::vector<SystemRelation::Column> columns_of(std::string_view declared) {
  std::vector<SystemRelation::Column> out;
  size_t typed = 0;
  for (const std::string_view one : split_at(declared, ", ")) {
    const size_t space = one.find(' ');
    const std::string name{one.substr(0, space)};
    if (!name.ends_with('*')) out.push_back({name});
    else
      for (const char* const part : {"catalog", "schema", "name"}) out.push_back({name.substr(0, name.size() - 1) + part});
    while (space != one.npos && typed < out.size()) out[typed++].type = type_named(one.substr(space + 1));
  }
  return out;
}

std::string declaration_of(const std::vector<SystemRelation::Column>& columns) {
  std::string out;
  for (const auto& [name, type] : columns) {
    const bool number = is_integer(type) || is_real(type) || type == oid::boolean;
    out += (out.empty() ? "" : ", ") + sql::quote_name(name) + " " +
           (number ? std::string{type_of(type).name} : std::string{catalog_word} + "(" + std::to_string(type) + ")");
  }
  return out;
}

std::vector<SystemRelation> make() {
  std::vector<SystemRelation> out;
  for (const Declared& one : declared_relations) {
    const bool informs = one.name.starts_with(information);
    SystemRelation& made =
        out.emplace_back(SystemRelation{.oid = one.oid == 0 ? first_view + static_cast<int64_t>(out.size()) : one.oid,
                                        .schema = informs ? "information_schema" : "pg_catalog",
                                        .name = informs ? one.name.substr(information.size()) : one.name,
                                        .sql_name = one.name,
                                        .view = one.oid == 0,
                                        .columns = columns_of(one.columns),
                                        .declaration = {}});
    made.declaration = declaration_of(made.columns);
  }
  return out;
}

}  // namespace

const std::vector<SystemRelation>& system_relations() {
  static const std::vector<SystemRelation> all = make();
  return all;
}

const SystemRelation* find_system_relation(std::string_view name) {
  const auto found = std::ranges::find(system_relations(), name, &SystemRelation::sql_name);
  return found == system_relations().end() ? nullptr : &*found;
}

const SystemRelation* find_system_relation(int64_t oid) {
  const auto found = std::ranges::find(system_relations(), oid, &SystemRelation::oid);
  return found == system_relations().end() ? nullptr : &*found;
}

}  // namespace ddb::pg
