#include "pg/type/system_relations.hpp"

#include <algorithm>
#include <array>

#include "pg/type/types.hpp"
#include "sql/parse/lexer.hpp"

namespace ddb::pg {

namespace {

constexpr std::string_view information = "information_schema.";
constexpr int64_t first_view = 12'000;  // PostgreSQL numbers its views anew in each release

struct Declared {
  std::string_view name;
  int64_t oid;  // zero: of a view
  std::string_view columns;
};

// Columns that several views have.
constexpr std::string_view user_columns =
    "usename name, usesysid oid, usecreatedb bool, usesuper bool, userepl bool, usebypassrls bool, passwd text, "
    "valuntil timestamptz, useconfig _text";
constexpr std::string_view index_statistics =
    "relid oid, indexrelid oid, schemaname name, relname name, indexrelname name, idx_scan int8, idx_tup_read int8, "
    "idx_tup_fetch int8";
constexpr std::string_view table_statistics =
    "relid oid, schemaname name, relname name, seq_scan int8, seq_tup_read int8, idx_scan int8, idx_tup_fetch int8, "
    "n_tup_ins int8, n_tup_upd int8, n_tup_del int8, n_tup_hot_upd int8, n_live_tup int8, n_dead_tup int8, "
    "n_mod_since_analyze int8, n_ins_since_vacuum int8, last_vacuum timestamptz, last_autovacuum timestamptz, "
    "last_analyze timestamptz, last_autoanalyze timestamptz, vacuum_count int8, autovacuum_count int8, analyze_count "
    "int8, autoanalyze_count int8";
constexpr std::string_view table_block_statistics =
    "relid oid, schemaname name, relname name, heap_blks_read int8, heap_blks_hit int8, idx_blks_read int8, "
    "idx_blks_hit int8, toast_blks_read int8, toast_blks_hit int8, tidx_blks_read int8, tidx_blks_hit int8";
constexpr std::string_view index_block_statistics =
    "relid oid, indexrelid oid, schemaname name, relname name, indexrelname name, idx_blks_read int8, idx_blks_hit int8";
constexpr std::string_view column_grant_columns =
    "grantor name, grantee name, table_catalog name, table_schema name, table_name name, column_name name, "
    "privilege_type varchar, is_grantable varchar";
constexpr std::string_view table_grant_columns =
    "grantor name, grantee name, table_catalog name, table_schema name, table_name name, privilege_type varchar, "
    "is_grantable varchar, with_hierarchy varchar";

/// From PostgreSQL's pg_attribute. The domains of information_schema are the types below them, as clients are told.
constexpr std::array declared_relations{
    Declared{"pg_aggregate", 2600,
             "aggfnoid regproc, aggkind char, aggnumdirectargs int2, aggtransfn regproc, aggfinalfn regproc, aggcombinefn "
             "regproc, aggserialfn regproc, aggdeserialfn regproc, aggmtransfn regproc, aggminvtransfn regproc, aggmfinalfn "
             "regproc, aggfinalextra bool, aggmfinalextra bool, aggfinalmodify char, aggmfinalmodify char, aggsortop oid, "
             "aggtranstype oid, aggtransspace int4, aggmtranstype oid, aggmtransspace int4, agginitval text, aggminitval text"},
    Declared{"pg_am", 2601, "oid oid, amname name, amhandler regproc, amtype char"},
    Declared{"pg_amop", 2602,
             "oid oid, amopfamily oid, amoplefttype oid, amoprighttype oid, amopstrategy int2, amoppurpose char, amopopr oid, "
             "amopmethod oid, amopsortfamily oid"},
    Declared{"pg_amproc", 2603,
             "oid oid, amprocfamily oid, amproclefttype oid, amprocrighttype oid, amprocnum int2, amproc regproc"},
    Declared{"pg_attrdef", 2604, "oid oid, adrelid oid, adnum int2, adbin pg_node_tree"},
    Declared{
        "pg_attribute", 1249,
        "attrelid oid, attname name, atttypid oid, attstattarget int4, attlen int2, attnum int2, attndims int4, attcacheoff "
        "int4, atttypmod int4, attbyval bool, attalign char, attstorage char, attcompression char, attnotnull bool, atthasdef "
        "bool, atthasmissing bool, attidentity char, attgenerated char, attisdropped bool, attislocal bool, attinhcount int4, "
        "attcollation oid, attacl _aclitem, attoptions _text, attfdwoptions _text, attmissingval anyarray"},
    Declared{"pg_auth_members", 1261, "roleid oid, member oid, grantor oid, admin_option bool"},
    Declared{"pg_authid", 1260,
             "oid oid, rolname name, rolsuper bool, rolinherit bool, rolcreaterole bool, rolcreatedb bool, rolcanlogin bool, "
             "rolreplication bool, rolbypassrls bool, rolconnlimit int4, rolpassword text, rolvaliduntil timestamptz"},
    Declared{"pg_available_extension_versions", 0,
             "name name, version text, installed bool, superuser bool, trusted bool, relocatable bool, schema name, requires "
             "_name, comment text"},
    Declared{"pg_available_extensions", 0, "name name, default_version text, installed_version text, comment text"},
    Declared{"pg_cast", 2605, "oid oid, castsource oid, casttarget oid, castfunc oid, castcontext char, castmethod char"},
    Declared{"pg_class", 1259,
             "oid oid, relname name, relnamespace oid, reltype oid, reloftype oid, relowner oid, relam oid, relfilenode oid, "
             "reltablespace oid, relpages int4, reltuples float4, relallvisible int4, reltoastrelid oid, relhasindex bool, "
             "relisshared bool, relpersistence char, relkind char, relnatts int2, relchecks int2, relhasrules bool, "
             "relhastriggers bool, relhassubclass bool, relrowsecurity bool, relforcerowsecurity bool, relispopulated bool, "
             "relreplident char, relispartition bool, relrewrite oid, relfrozenxid xid, relminmxid xid, relacl _aclitem, "
             "reloptions _text, relpartbound pg_node_tree"},
    Declared{"pg_collation", 3456,
             "oid oid, collname name, collnamespace oid, collowner oid, collprovider char, collisdeterministic bool, "
             "collencoding int4, collcollate text, collctype text, colliculocale text, collversion text"},
    Declared{"pg_constraint", 2606,
             "oid oid, conname name, connamespace oid, contype char, condeferrable bool, condeferred bool, convalidated bool, "
             "conrelid oid, contypid oid, conindid oid, conparentid oid, confrelid oid, confupdtype char, confdeltype char, "
             "confmatchtype char, conislocal bool, coninhcount int4, connoinherit bool, conkey _int2, confkey _int2, conpfeqop "
             "_oid, conppeqop _oid, conffeqop _oid, confdelsetcols _int2, conexclop _oid, conbin pg_node_tree"},
    Declared{"pg_conversion", 2607,
             "oid oid, conname name, connamespace oid, conowner oid, conforencoding int4, contoencoding int4, conproc regproc, "
             "condefault bool"},
    Declared{"pg_cursors", 0,
             "name text, statement text, is_holdable bool, is_binary bool, is_scrollable bool, creation_time timestamptz"},
    Declared{"pg_database", 1262,
             "oid oid, datname name, datdba oid, encoding int4, datlocprovider char, datistemplate bool, datallowconn bool, "
             "datconnlimit int4, datfrozenxid xid, datminmxid xid, dattablespace oid, datcollate text, datctype text, "
             "daticulocale text, datcollversion text, datacl _aclitem"},
    Declared{"pg_db_role_setting", 2964, "setdatabase oid, setrole oid, setconfig _text"},
    Declared{"pg_default_acl", 826, "oid oid, defaclrole oid, defaclnamespace oid, defaclobjtype char, defaclacl _aclitem"},
    Declared{"pg_depend", 2608,
             "classid oid, objid oid, objsubid int4, refclassid oid, refobjid oid, refobjsubid int4, deptype char"},
    Declared{"pg_description", 2609, "objoid oid, classoid oid, objsubid int4, description text"},
    Declared{"pg_enum", 3501, "oid oid, enumtypid oid, enumsortorder float4, enumlabel name"},
    Declared{"pg_event_trigger", 3466,
             "oid oid, evtname name, evtevent name, evtowner oid, evtfoid oid, evtenabled char, evttags _text"},
    Declared{"pg_extension", 3079,
             "oid oid, extname name, extowner oid, extnamespace oid, extrelocatable bool, extversion text, extconfig _oid, "
             "extcondition _text"},
    Declared{"pg_foreign_data_wrapper", 2328,
             "oid oid, fdwname name, fdwowner oid, fdwhandler oid, fdwvalidator oid, fdwacl _aclitem, fdwoptions _text"},
    Declared{"pg_foreign_server", 1417,
             "oid oid, srvname name, srvowner oid, srvfdw oid, srvtype text, srvversion text, srvacl _aclitem, srvoptions _text"},
    Declared{"pg_foreign_table", 3118, "ftrelid oid, ftserver oid, ftoptions _text"},
    Declared{"pg_group", 0, "groname name, grosysid oid, grolist _oid"},
    Declared{"pg_index", 2610,
             "indexrelid oid, indrelid oid, indnatts int2, indnkeyatts int2, indisunique bool, indnullsnotdistinct bool, "
             "indisprimary bool, indisexclusion bool, indimmediate bool, indisclustered bool, indisvalid bool, indcheckxmin "
             "bool, indisready bool, indislive bool, indisreplident bool, indkey int2vector, indcollation oidvector, indclass "
             "oidvector, indoption int2vector, indexprs pg_node_tree, indpred pg_node_tree"},
    Declared{"pg_indexes", 0, "schemaname name, tablename name, indexname name, tablespace name, indexdef text"},
    Declared{"pg_inherits", 2611, "inhrelid oid, inhparent oid, inhseqno int4, inhdetachpending bool"},
    Declared{"pg_init_privs", 3394, "objoid oid, classoid oid, objsubid int4, privtype char, initprivs _aclitem"},
    Declared{"pg_language", 2612,
             "oid oid, lanname name, lanowner oid, lanispl bool, lanpltrusted bool, lanplcallfoid oid, laninline oid, "
             "lanvalidator oid, lanacl _aclitem"},
    Declared{"pg_largeobject", 2613, "loid oid, pageno int4, data bytea"},
    Declared{"pg_largeobject_metadata", 2995, "oid oid, lomowner oid, lomacl _aclitem"},
    Declared{"ddb_outdated_expressions", 0, "relation text, kind text, name text, expression text, remedy text"},
    Declared{"ddb_row_locks", 0, "relation text, key text, pid int4, mode text, granted bool, seconds float8, blocked_by _int4"},
    Declared{"pg_locks", 0,
             "locktype text, database oid, relation oid, page int4, tuple int2, virtualxid text, transactionid xid, classid oid, "
             "objid oid, objsubid int2, virtualtransaction text, pid int4, mode text, granted bool, fastpath bool, waitstart "
             "timestamptz"},
    Declared{"pg_matviews", 0,
             "schemaname name, matviewname name, matviewowner name, tablespace name, hasindexes bool, ispopulated bool, "
             "definition text"},
    Declared{"pg_namespace", 2615, "oid oid, nspname name, nspowner oid, nspacl _aclitem"},
    Declared{"pg_opclass", 2616,
             "oid oid, opcmethod oid, opcname name, opcnamespace oid, opcowner oid, opcfamily oid, opcintype oid, opcdefault "
             "bool, opckeytype oid"},
    Declared{"pg_operator", 2617,
             "oid oid, oprname name, oprnamespace oid, oprowner oid, oprkind char, oprcanmerge bool, oprcanhash bool, oprleft "
             "oid, oprright oid, oprresult oid, oprcom oid, oprnegate oid, oprcode regproc, oprrest regproc, oprjoin regproc"},
    Declared{"pg_opfamily", 2753, "oid oid, opfmethod oid, opfname name, opfnamespace oid, opfowner oid"},
    Declared{"pg_parameter_acl", 6243, "oid oid, parname text, paracl _aclitem"},
    Declared{"pg_partitioned_table", 3350,
             "partrelid oid, partstrat char, partnatts int2, partdefid oid, partattrs int2vector, partclass oidvector, "
             "partcollation oidvector, partexprs pg_node_tree"},
    Declared{
        "pg_policies", 0,
        "schemaname name, tablename name, policyname name, permissive text, roles _name, cmd text, qual text, with_check text"},
    Declared{"pg_policy", 3256,
             "oid oid, polname name, polrelid oid, polcmd char, polpermissive bool, polroles _oid, polqual pg_node_tree, "
             "polwithcheck pg_node_tree"},
    Declared{"pg_prepared_statements", 0,
             "name text, statement text, prepare_time timestamptz, parameter_types _regtype, from_sql bool, generic_plans int8, "
             "custom_plans int8"},
    Declared{"pg_prepared_xacts", 0, "transaction xid, gid text, prepared timestamptz, owner name, database name"},
    Declared{"pg_proc", 1255,
             "oid oid, proname name, pronamespace oid, proowner oid, prolang oid, procost float4, prorows float4, provariadic "
             "oid, prosupport regproc, prokind char, prosecdef bool, proleakproof bool, proisstrict bool, proretset bool, "
             "provolatile char, proparallel char, pronargs int2, pronargdefaults int2, prorettype oid, proargtypes oidvector, "
             "proallargtypes _oid, proargmodes _char, proargnames _text, proargdefaults pg_node_tree, protrftypes _oid, prosrc "
             "text, probin text, prosqlbody pg_node_tree, proconfig _text, proacl _aclitem"},
    Declared{"pg_publication", 6104,
             "oid oid, pubname name, pubowner oid, puballtables bool, pubinsert bool, pubupdate bool, pubdelete bool, "
             "pubtruncate bool, pubviaroot bool"},
    Declared{"pg_publication_namespace", 6237, "oid oid, pnpubid oid, pnnspid oid"},
    Declared{"pg_publication_rel", 6106, "oid oid, prpubid oid, prrelid oid, prqual pg_node_tree, prattrs int2vector"},
    Declared{"pg_publication_tables", 0, "pubname name, schemaname name, tablename name, attnames _name, rowfilter text"},
    Declared{"pg_range", 3541,
             "rngtypid oid, rngsubtype oid, rngmultitypid oid, rngcollation oid, rngsubopc oid, rngcanonical regproc, rngsubdiff "
             "regproc"},
    Declared{"pg_replication_origin", 6000, "roident oid, roname text"},
    Declared{"pg_replication_slots", 0,
             "slot_name name, plugin name, slot_type text, datoid oid, database name, temporary bool, active bool, active_pid "
             "int4, xmin xid, catalog_xmin xid, restart_lsn pg_lsn, confirmed_flush_lsn pg_lsn, wal_status text, safe_wal_size "
             "int8, two_phase bool"},
    Declared{"pg_rewrite", 2618,
             "oid oid, rulename name, ev_class oid, ev_type char, ev_enabled char, is_instead bool, ev_qual pg_node_tree, "
             "ev_action pg_node_tree"},
    Declared{
        "pg_roles", 0,
        "rolname name, rolsuper bool, rolinherit bool, rolcreaterole bool, rolcreatedb bool, rolcanlogin bool, rolreplication "
        "bool, rolconnlimit int4, rolpassword text, rolvaliduntil timestamptz, rolbypassrls bool, rolconfig _text, oid oid"},
    Declared{"pg_rules", 0, "schemaname name, tablename name, rulename name, definition text"},
    Declared{"pg_seclabel", 3596, "objoid oid, classoid oid, objsubid int4, provider text, label text"},
    Declared{"pg_seclabels", 0,
             "objoid oid, classoid oid, objsubid int4, objtype text, objnamespace oid, objname text, provider text, label text"},
    Declared{
        "pg_sequence", 2224,
        "seqrelid oid, seqtypid oid, seqstart int8, seqincrement int8, seqmax int8, seqmin int8, seqcache int8, seqcycle bool"},
    Declared{"pg_sequences", 0,
             "schemaname name, sequencename name, sequenceowner name, data_type regtype, start_value int8, min_value int8, "
             "max_value int8, increment_by int8, cycle bool, cache_size int8, last_value int8"},
    Declared{"pg_settings", 0,
             "name text, setting text, unit text, category text, short_desc text, extra_desc text, context text, vartype text, "
             "source text, min_val text, max_val text, enumvals _text, boot_val text, reset_val text, sourcefile text, "
             "sourceline int4, pending_restart bool"},
    Declared{"pg_shadow", 0, user_columns},
    Declared{"pg_shdepend", 1214, "dbid oid, classid oid, objid oid, objsubid int4, refclassid oid, refobjid oid, deptype char"},
    Declared{"pg_shdescription", 2396, "objoid oid, classoid oid, description text"},
    Declared{"pg_shseclabel", 3592, "objoid oid, classoid oid, provider text, label text"},
    Declared{"pg_stat_activity", 0,
             "datid oid, datname name, pid int4, leader_pid int4, usesysid oid, usename name, application_name text, client_addr "
             "inet, client_hostname text, client_port int4, backend_start timestamptz, xact_start timestamptz, query_start "
             "timestamptz, state_change timestamptz, wait_event_type text, wait_event text, state text, backend_xid xid, "
             "backend_xmin xid, query_id int8, query text, backend_type text"},
    Declared{"pg_stat_statements", 0,
             "userid oid, dbid oid, toplevel bool, queryid int8, query text, plans int8, total_plan_time float8, min_plan_time "
             "float8, max_plan_time float8, mean_plan_time float8, stddev_plan_time float8, calls int8, total_exec_time float8, "
             "min_exec_time float8, max_exec_time float8, mean_exec_time float8, stddev_exec_time float8, rows int8, "
             "shared_blks_hit int8, shared_blks_read int8, shared_blks_dirtied int8, shared_blks_written int8, local_blks_hit "
             "int8, local_blks_read int8, local_blks_dirtied int8, local_blks_written int8, temp_blks_read int8, "
             "temp_blks_written int8, blk_read_time float8, blk_write_time float8, temp_blk_read_time float8, "
             "temp_blk_write_time float8, wal_records int8, wal_fpi int8, wal_bytes numeric, jit_functions int8, "
             "jit_generation_time float8, jit_inlining_count int8, jit_inlining_time float8, jit_optimization_count int8, "
             "jit_optimization_time float8, jit_emission_count int8, jit_emission_time float8"},
    Declared{"pg_stat_all_indexes", 0, index_statistics},
    Declared{"pg_stat_all_tables", 0, table_statistics},
    Declared{
        "pg_stat_database", 0,
        "datid oid, datname name, numbackends int4, xact_commit int8, xact_rollback int8, blks_read int8, blks_hit int8, "
        "tup_returned int8, tup_fetched int8, tup_inserted int8, tup_updated int8, tup_deleted int8, conflicts int8, temp_files "
        "int8, temp_bytes int8, deadlocks int8, checksum_failures int8, checksum_last_failure timestamptz, blk_read_time float8, "
        "blk_write_time float8, session_time float8, active_time float8, idle_in_transaction_time float8, sessions int8, "
        "sessions_abandoned int8, sessions_fatal int8, sessions_killed int8, stats_reset timestamptz"},
    Declared{"pg_stat_database_conflicts", 0,
             "datid oid, datname name, confl_tablespace int8, confl_lock int8, confl_snapshot int8, confl_bufferpin int8, "
             "confl_deadlock int8"},
    Declared{
        "pg_stat_archiver", 0,
        "archived_count int8, last_archived_wal text, last_archived_time timestamptz, failed_count int8, last_failed_wal text, "
        "last_failed_time timestamptz, stats_reset timestamptz"},
    Declared{
        "pg_stat_bgwriter", 0,
        "checkpoints_timed int8, checkpoints_req int8, checkpoint_write_time float8, checkpoint_sync_time float8, "
        "buffers_checkpoint int8, buffers_clean int8, maxwritten_clean int8, buffers_backend int8, buffers_backend_fsync int8, "
        "buffers_alloc int8, stats_reset timestamptz"},
    Declared{"pg_stat_progress_vacuum", 0,
             "pid int4, datid oid, datname name, relid oid, phase text, heap_blks_total int8, heap_blks_scanned int8, "
             "heap_blks_vacuumed int8, index_vacuum_count int8, max_dead_tuples int8, num_dead_tuples int8"},
    Declared{"pg_stat_wal_receiver", 0,
             "pid int4, status text, receive_start_lsn pg_lsn, receive_start_tli int4, written_lsn pg_lsn, flushed_lsn pg_lsn, "
             "received_tli int4, last_msg_send_time timestamptz, last_msg_receipt_time timestamptz, latest_end_lsn pg_lsn, "
             "latest_end_time timestamptz, slot_name text, sender_host text, sender_port int4, conninfo text"},
    Declared{"pg_stat_replication", 0,
             "pid int4, usesysid oid, usename name, application_name text, client_addr inet, client_hostname text, client_port "
             "int4, backend_start timestamptz, backend_xmin xid, state text, sent_lsn pg_lsn, write_lsn pg_lsn, flush_lsn "
             "pg_lsn, replay_lsn pg_lsn, write_lag interval, flush_lag interval, replay_lag interval, sync_priority int4, "
             "sync_state text, reply_time timestamptz"},
    Declared{"pg_stat_sys_indexes", 0, index_statistics},
    Declared{"pg_stat_sys_tables", 0, table_statistics},
    Declared{"pg_stat_user_functions", 0,
             "funcid oid, schemaname name, funcname name, calls int8, total_time float8, self_time float8"},
    Declared{"pg_stat_user_indexes", 0, index_statistics},
    Declared{"pg_stat_user_tables", 0, table_statistics},
    Declared{"pg_statio_all_tables", 0, table_block_statistics},
    Declared{"pg_statio_sys_tables", 0, table_block_statistics},
    Declared{"pg_statio_user_tables", 0, table_block_statistics},
    Declared{"pg_statio_all_indexes", 0, index_block_statistics},
    Declared{"pg_statio_user_indexes", 0, index_block_statistics},
    Declared{"pg_statio_all_sequences", 0, "relid oid, schemaname name, relname name, blks_read int8, blks_hit int8"},
    Declared{"pg_statio_user_sequences", 0, "relid oid, schemaname name, relname name, blks_read int8, blks_hit int8"},
    Declared{"pg_statistic_ext", 3381,
             "oid oid, stxrelid oid, stxname name, stxnamespace oid, stxowner oid, stxstattarget int4, stxkeys int2vector, "
             "stxkind _char, stxexprs pg_node_tree"},
    Declared{"pg_stats", 0,
             "schemaname name, tablename name, attname name, inherited bool, null_frac float4, avg_width int4, n_distinct "
             "float4, most_common_vals anyarray, most_common_freqs _float4, histogram_bounds anyarray, correlation float4, "
             "most_common_elems anyarray, most_common_elem_freqs _float4, elem_count_histogram _float4"},
    Declared{"pg_subscription", 6100,
             "oid oid, subdbid oid, subskiplsn pg_lsn, subname name, subowner oid, subenabled bool, subbinary bool, substream "
             "bool, subtwophasestate char, subdisableonerr bool, subconninfo text, subslotname name, subsynccommit text, "
             "subpublications _text"},
    Declared{"pg_subscription_rel", 6102, "srsubid oid, srrelid oid, srsubstate char, srsublsn pg_lsn"},
    Declared{"pg_tables", 0,
             "schemaname name, tablename name, tableowner name, tablespace name, hasindexes bool, hasrules bool, hastriggers "
             "bool, rowsecurity bool"},
    Declared{"pg_tablespace", 1213, "oid oid, spcname name, spcowner oid, spcacl _aclitem, spcoptions _text"},
    Declared{"pg_timezone_abbrevs", 0, "abbrev text, utc_offset interval, is_dst bool"},
    Declared{"pg_timezone_names", 0, "name text, abbrev text, utc_offset interval, is_dst bool"},
    Declared{"pg_transform", 3576, "oid oid, trftype oid, trflang oid, trffromsql regproc, trftosql regproc"},
    Declared{"pg_trigger", 2620,
             "oid oid, tgrelid oid, tgparentid oid, tgname name, tgfoid oid, tgtype int2, tgenabled char, tgisinternal bool, "
             "tgconstrrelid oid, tgconstrindid oid, tgconstraint oid, tgdeferrable bool, tginitdeferred bool, tgnargs int2, "
             "tgattr int2vector, tgargs bytea, tgqual pg_node_tree, tgoldtable name, tgnewtable name"},
    Declared{"pg_ts_config", 3602, "oid oid, cfgname name, cfgnamespace oid, cfgowner oid, cfgparser oid"},
    Declared{"pg_ts_config_map", 3603, "mapcfg oid, maptokentype int4, mapseqno int4, mapdict oid"},
    Declared{"pg_ts_dict", 3600,
             "oid oid, dictname name, dictnamespace oid, dictowner oid, dicttemplate oid, dictinitoption text"},
    Declared{"pg_ts_parser", 3601,
             "oid oid, prsname name, prsnamespace oid, prsstart regproc, prstoken regproc, prsend regproc, prsheadline regproc, "
             "prslextype regproc"},
    Declared{"pg_ts_template", 3764, "oid oid, tmplname name, tmplnamespace oid, tmplinit regproc, tmpllexize regproc"},
    Declared{"pg_type", 1247,
             "oid oid, typname name, typnamespace oid, typowner oid, typlen int2, typbyval bool, typtype char, typcategory char, "
             "typispreferred bool, typisdefined bool, typdelim char, typrelid oid, typsubscript regproc, typelem oid, typarray "
             "oid, typinput regproc, typoutput regproc, typreceive regproc, typsend regproc, typmodin regproc, typmodout "
             "regproc, typanalyze regproc, typalign char, typstorage char, typnotnull bool, typbasetype oid, typtypmod int4, "
             "typndims int4, typcollation oid, typdefaultbin pg_node_tree, typdefault text, typacl _aclitem"},
    Declared{"pg_user", 0, user_columns},
    Declared{"pg_user_mapping", 1418, "oid oid, umuser oid, umserver oid, umoptions _text"},
    Declared{"pg_user_mappings", 0, "umid oid, srvid oid, srvname name, umuser oid, usename name, umoptions _text"},
    Declared{"pg_views", 0, "schemaname name, viewname name, viewowner name, definition text"},
    Declared{"information_schema.applicable_roles", 0, "grantee name, role_name name, is_grantable varchar"},
    Declared{"information_schema.attributes", 0,
             "udt_catalog name, udt_schema name, udt_name name, attribute_name name, ordinal_position int4, attribute_default "
             "varchar, is_nullable varchar, data_type varchar, character_maximum_length int4, character_octet_length int4, "
             "character_set_catalog name, character_set_schema name, character_set_name name, collation_catalog name, "
             "collation_schema name, collation_name name, numeric_precision int4, numeric_precision_radix int4, numeric_scale "
             "int4, datetime_precision int4, interval_type varchar, interval_precision int4, attribute_udt_catalog name, "
             "attribute_udt_schema name, attribute_udt_name name, scope_catalog name, scope_schema name, scope_name name, "
             "maximum_cardinality int4, dtd_identifier name, is_derived_reference_attribute varchar"},
    Declared{"information_schema.check_constraints", 0,
             "constraint_catalog name, constraint_schema name, constraint_name name, check_clause varchar"},
    Declared{"information_schema.column_domain_usage", 0,
             "domain_catalog name, domain_schema name, domain_name name, table_catalog name, table_schema name, table_name name, "
             "column_name name"},
    Declared{"information_schema.column_options", 0,
             "table_catalog name, table_schema name, table_name name, column_name name, option_name name, option_value varchar"},
    Declared{"information_schema.column_privileges", 0, column_grant_columns},
    Declared{"information_schema.column_udt_usage", 0,
             "udt_catalog name, udt_schema name, udt_name name, table_catalog name, table_schema name, table_name name, "
             "column_name name"},
    Declared{"information_schema.columns", 0,
             "table_catalog name, table_schema name, table_name name, column_name name, ordinal_position int4, column_default "
             "varchar, is_nullable varchar, data_type varchar, character_maximum_length int4, character_octet_length int4, "
             "numeric_precision int4, numeric_precision_radix int4, numeric_scale int4, datetime_precision int4, interval_type "
             "varchar, interval_precision int4, character_set_catalog name, character_set_schema name, character_set_name name, "
             "collation_catalog name, collation_schema name, collation_name name, domain_catalog name, domain_schema name, "
             "domain_name name, udt_catalog name, udt_schema name, udt_name name, scope_catalog name, scope_schema name, "
             "scope_name name, maximum_cardinality int4, dtd_identifier name, is_self_referencing varchar, is_identity varchar, "
             "identity_generation varchar, identity_start varchar, identity_increment varchar, identity_maximum varchar, "
             "identity_minimum varchar, identity_cycle varchar, is_generated varchar, generation_expression varchar, "
             "is_updatable varchar"},
    Declared{"information_schema.constraint_column_usage", 0,
             "table_catalog name, table_schema name, table_name name, column_name name, constraint_catalog name, "
             "constraint_schema name, constraint_name name"},
    Declared{"information_schema.constraint_table_usage", 0,
             "table_catalog name, table_schema name, table_name name, constraint_catalog name, constraint_schema name, "
             "constraint_name name"},
    Declared{"information_schema.domain_constraints", 0,
             "constraint_catalog name, constraint_schema name, constraint_name name, domain_catalog name, domain_schema name, "
             "domain_name name, is_deferrable varchar, initially_deferred varchar"},
    Declared{"information_schema.domains", 0,
             "domain_catalog name, domain_schema name, domain_name name, data_type varchar, character_maximum_length int4, "
             "character_octet_length int4, character_set_catalog name, character_set_schema name, character_set_name name, "
             "collation_catalog name, collation_schema name, collation_name name, numeric_precision int4, "
             "numeric_precision_radix int4, numeric_scale int4, datetime_precision int4, interval_type varchar, "
             "interval_precision int4, domain_default varchar, udt_catalog name, udt_schema name, udt_name name, scope_catalog "
             "name, scope_schema name, scope_name name, maximum_cardinality int4, dtd_identifier name"},
    Declared{
        "information_schema.element_types", 0,
        "object_catalog name, object_schema name, object_name name, object_type varchar, collection_type_identifier name, "
        "data_type varchar, character_maximum_length int4, character_octet_length int4, character_set_catalog name, "
        "character_set_schema name, character_set_name name, collation_catalog name, collation_schema name, collation_name name, "
        "numeric_precision int4, numeric_precision_radix int4, numeric_scale int4, datetime_precision int4, interval_type "
        "varchar, interval_precision int4, domain_default varchar, udt_catalog name, udt_schema name, udt_name name, "
        "scope_catalog name, scope_schema name, scope_name name, maximum_cardinality int4, dtd_identifier name"},
    Declared{"information_schema.enabled_roles", 0, "role_name name"},
    Declared{"information_schema.foreign_data_wrappers", 0,
             "foreign_data_wrapper_catalog name, foreign_data_wrapper_name name, authorization_identifier name, library_name "
             "varchar, foreign_data_wrapper_language varchar"},
    Declared{
        "information_schema.foreign_servers", 0,
        "foreign_server_catalog name, foreign_server_name name, foreign_data_wrapper_catalog name, foreign_data_wrapper_name "
        "name, foreign_server_type varchar, foreign_server_version varchar, authorization_identifier name"},
    Declared{"information_schema.foreign_tables", 0,
             "foreign_table_catalog name, foreign_table_schema name, foreign_table_name name, foreign_server_catalog name, "
             "foreign_server_name name"},
    Declared{"information_schema.information_schema_catalog_name", 0, "catalog_name name"},
    Declared{"information_schema.key_column_usage", 0,
             "constraint_catalog name, constraint_schema name, constraint_name name, table_catalog name, table_schema name, "
             "table_name name, column_name name, ordinal_position int4, position_in_unique_constraint int4"},
    Declared{"information_schema.parameters", 0,
             "specific_catalog name, specific_schema name, specific_name name, ordinal_position int4, parameter_mode varchar, "
             "is_result varchar, as_locator varchar, parameter_name name, data_type varchar, character_maximum_length int4, "
             "character_octet_length int4, character_set_catalog name, character_set_schema name, character_set_name name, "
             "collation_catalog name, collation_schema name, collation_name name, numeric_precision int4, "
             "numeric_precision_radix int4, numeric_scale int4, datetime_precision int4, interval_type varchar, "
             "interval_precision int4, udt_catalog name, udt_schema name, udt_name name, scope_catalog name, scope_schema name, "
             "scope_name name, maximum_cardinality int4, dtd_identifier name, parameter_default varchar"},
    Declared{"information_schema.referential_constraints", 0,
             "constraint_catalog name, constraint_schema name, constraint_name name, unique_constraint_catalog name, "
             "unique_constraint_schema name, unique_constraint_name name, match_option varchar, update_rule varchar, delete_rule "
             "varchar"},
    Declared{"information_schema.role_column_grants", 0, column_grant_columns},
    Declared{"information_schema.role_table_grants", 0, table_grant_columns},
    Declared{
        "information_schema.routines", 0,
        "specific_catalog name, specific_schema name, specific_name name, routine_catalog name, routine_schema name, "
        "routine_name name, routine_type varchar, module_catalog name, module_schema name, module_name name, udt_catalog name, "
        "udt_schema name, udt_name name, data_type varchar, character_maximum_length int4, character_octet_length int4, "
        "character_set_catalog name, character_set_schema name, character_set_name name, collation_catalog name, "
        "collation_schema name, collation_name name, numeric_precision int4, numeric_precision_radix int4, numeric_scale int4, "
        "datetime_precision int4, interval_type varchar, interval_precision int4, type_udt_catalog name, type_udt_schema name, "
        "type_udt_name name, scope_catalog name, scope_schema name, scope_name name, maximum_cardinality int4, dtd_identifier "
        "name, routine_body varchar, routine_definition varchar, external_name varchar, external_language varchar, "
        "parameter_style varchar, is_deterministic varchar, sql_data_access varchar, is_null_call varchar, sql_path varchar, "
        "schema_level_routine varchar, max_dynamic_result_sets int4, is_user_defined_cast varchar, is_implicitly_invocable "
        "varchar, security_type varchar, to_sql_specific_catalog name, to_sql_specific_schema name, to_sql_specific_name name, "
        "as_locator varchar, created timestamptz, last_altered timestamptz, new_savepoint_level varchar, is_udt_dependent "
        "varchar, result_cast_from_data_type varchar, result_cast_as_locator varchar, result_cast_char_max_length int4, "
        "result_cast_char_octet_length int4, result_cast_char_set_catalog name, result_cast_char_set_schema name, "
        "result_cast_char_set_name name, result_cast_collation_catalog name, result_cast_collation_schema name, "
        "result_cast_collation_name name, result_cast_numeric_precision int4, result_cast_numeric_precision_radix int4, "
        "result_cast_numeric_scale int4, result_cast_datetime_precision int4, result_cast_interval_type varchar, "
        "result_cast_interval_precision int4, result_cast_type_udt_catalog name, result_cast_type_udt_schema name, "
        "result_cast_type_udt_name name, result_cast_scope_catalog name, result_cast_scope_schema name, result_cast_scope_name "
        "name, result_cast_maximum_cardinality int4, result_cast_dtd_identifier name"},
    Declared{"information_schema.schemata", 0,
             "catalog_name name, schema_name name, schema_owner name, default_character_set_catalog name, "
             "default_character_set_schema name, default_character_set_name name, sql_path varchar"},
    Declared{"information_schema.sequences", 0,
             "sequence_catalog name, sequence_schema name, sequence_name name, data_type varchar, numeric_precision int4, "
             "numeric_precision_radix int4, numeric_scale int4, start_value varchar, minimum_value varchar, maximum_value "
             "varchar, increment varchar, cycle_option varchar"},
    Declared{"information_schema.table_constraints", 0,
             "constraint_catalog name, constraint_schema name, constraint_name name, table_catalog name, table_schema name, "
             "table_name name, constraint_type varchar, is_deferrable varchar, initially_deferred varchar, enforced varchar, "
             "nulls_distinct varchar"},
    Declared{"information_schema.table_privileges", 0, table_grant_columns},
    Declared{"information_schema.tables", 0,
             "table_catalog name, table_schema name, table_name name, table_type varchar, self_referencing_column_name name, "
             "reference_generation varchar, user_defined_type_catalog name, user_defined_type_schema name, "
             "user_defined_type_name name, is_insertable_into varchar, is_typed varchar, commit_action varchar"},
    Declared{"information_schema.transforms", 0,
             "udt_catalog name, udt_schema name, udt_name name, specific_catalog name, specific_schema name, specific_name name, "
             "group_name name, transform_type varchar"},
    Declared{"information_schema.triggered_update_columns", 0,
             "trigger_catalog name, trigger_schema name, trigger_name name, event_object_catalog name, event_object_schema name, "
             "event_object_table name, event_object_column name"},
    Declared{
        "information_schema.triggers", 0,
        "trigger_catalog name, trigger_schema name, trigger_name name, event_manipulation varchar, event_object_catalog name, "
        "event_object_schema name, event_object_table name, action_order int4, action_condition varchar, action_statement "
        "varchar, action_orientation varchar, action_timing varchar, action_reference_old_table name, action_reference_new_table "
        "name, action_reference_old_row name, action_reference_new_row name, created timestamptz"},
    Declared{
        "information_schema.user_defined_types", 0,
        "user_defined_type_catalog name, user_defined_type_schema name, user_defined_type_name name, user_defined_type_category "
        "varchar, is_instantiable varchar, is_final varchar, ordering_form varchar, ordering_category varchar, "
        "ordering_routine_catalog name, ordering_routine_schema name, ordering_routine_name name, reference_type varchar, "
        "data_type varchar, character_maximum_length int4, character_octet_length int4, character_set_catalog name, "
        "character_set_schema name, character_set_name name, collation_catalog name, collation_schema name, collation_name name, "
        "numeric_precision int4, numeric_precision_radix int4, numeric_scale int4, datetime_precision int4, interval_type "
        "varchar, interval_precision int4, source_dtd_identifier name, ref_dtd_identifier name"},
    Declared{"information_schema.user_mappings", 0,
             "authorization_identifier name, foreign_server_catalog name, foreign_server_name name"},
    Declared{"information_schema.view_table_usage", 0,
             "view_catalog name, view_schema name, view_name name, table_catalog name, table_schema name, table_name name"},
    Declared{"information_schema.views", 0,
             "table_catalog name, table_schema name, table_name name, view_definition varchar, check_option varchar, "
             "is_updatable varchar, is_insertable_into varchar, is_trigger_updatable varchar, is_trigger_deletable varchar, "
             "is_trigger_insertable_into varchar"},
};

uint32_t type_named(std::string_view name) {
  if (name == "regtype") return oid::text;  // whose names the rows have
  if (name == "regproc") return regproc;
  const auto found = std::ranges::find(types(), name, &Type::name);
  if (found != types().end()) return found->oid;
  return name.starts_with('_') ? oid::text_array : oid::text;
}

std::vector<SystemRelation::Column> columns_of(std::string_view declared) {
  std::vector<SystemRelation::Column> out;
  while (!declared.empty()) {
    const std::string_view one = declared.substr(0, declared.find(", "));
    declared.remove_prefix(std::min(declared.size(), one.size() + 2));
    const size_t space = one.find(' ');
    out.push_back({one.substr(0, space), type_named(one.substr(space + 1))});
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
