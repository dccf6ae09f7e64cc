#include "pg/catalog/setting_table.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <cmath>
#include <cstdlib>
#include <vector>

#include "base/text.hpp"
#include "pg/type/array.hpp"
#include "pg/type/scan.hpp"
#include "pg/type/values.hpp"
#include "sql/parse/lexer.hpp"

namespace ddb::pg {

namespace {

struct SettingUnit {
  std::string_view name;
  double size;  // in bytes, or microseconds
};

/// Those that measure the same as `unit`, from the largest on.
std::span<const SettingUnit> units_beside(std::string_view unit) {
  static constexpr auto sizes =
      std::to_array<SettingUnit>({{"TB", 0x1p40}, {"GB", 0x1p30}, {"MB", 0x1p20}, {"kB", 1024}, {"B", 1}});
  static constexpr auto lengths =
      std::to_array<SettingUnit>({{"d", 864e8}, {"h", 36e8}, {"min", 6e7}, {"s", 1e6}, {"ms", 1e3}, {"us", 1}});
  if (unit.empty()) return {};
  return unit.ends_with('B') ? std::span<const SettingUnit>{sizes} : lengths;
}

double size_of_unit(std::string_view unit) {
  return unit == "8kB" ? 8192 : std::ranges::find(units_beside(unit), unit, &SettingUnit::name)->size;
}

std::vector<Setting> make_settings() {
  const auto whole = [](const char* min, const char* max, const char* unit = "") {
    return SettingType{"integer", min, max, unit};
  };
  const auto real = [](const char* min, const char* max, const char* unit = "") { return SettingType{"real", min, max, unit}; };
  const auto one_of = [](const char* values) { return SettingType{.name = "enum", .values = values}; };
  const char *const int_max = "2147483647", *const real_max = "1.79769e+308";
  const SettingType any_text, on_or_off{"bool"}, cost = real("0", real_max);
  const SettingType isolation_level = one_of(R"({serializable,"repeatable read","read committed","read uncommitted"})");

  std::vector<Setting> all;
  const auto add = [&](std::string_view category, std::initializer_list<Setting> settings) {
    for (const Setting& one : settings) all.emplace_back(one).category = category;
  };
  add("", {
              {.name = "autovacuum_naptime", .ignored_value = "1min"},
              {.name = "autovacuum_vacuum_scale_factor", .ignored_value = "0.2"},
              {.name = "autovacuum_vacuum_threshold", .ignored_value = "50"},
              {.name = "deadlock_timeout", .type = whole("1", int_max, "ms"), .ignored_value = "1s"},
              {.name = "default_with_oids",
               .type = on_or_off,
               .ignored_value = "off"},  // dumps before PostgreSQL 12 turn it off; it cannot be turned on
              {.name = "transaction_timeout",
               .type = whole("0", int_max, "ms"),
               .ignored_value = "0"},  // of PostgreSQL 17, whose dumps turn it off; it cannot be turned on
          });
  add("Client Connection Defaults / Locale and Formatting",
      {{"client_encoding", any_text, "Sets the client's character set encoding."},
       {"DateStyle", any_text, "Sets the display format for date and time values."},
       {"default_text_search_config", any_text, "Sets default text search configuration."},
       {"extra_float_digits", whole("-15", "3"), "Sets the number of digits displayed for floating-point values."},
       {"IntervalStyle", one_of("{postgres,postgres_verbose,sql_standard,iso_8601}"),
        "Sets the display format for interval values."},
       {"lc_messages", any_text, "Sets the language in which messages are displayed.", {}, "superuser"},
       {"lc_monetary", any_text, "Sets the locale for formatting monetary amounts."},
       {"lc_numeric", any_text, "Sets the locale for formatting numbers."},
       {"lc_time", any_text, "Sets the locale for formatting date and time values."},
       {"TimeZone", any_text, "Sets the time zone for displaying and interpreting time stamps."}});
  add("Client Connection Defaults / Other Defaults",
      {{"gin_fuzzy_search_limit", whole("0", int_max), "Sets the maximum allowed result for exact search by GIN.", "0"}});
  add("Client Connection Defaults / Statement Behavior",
      {{"bytea_output", one_of("{escape,hex}"), "Sets the output format for bytea."},
       {"check_function_bodies", on_or_off, "Check routine bodies during CREATE FUNCTION and CREATE PROCEDURE."},
       {"client_min_messages", one_of("{debug5,debug4,debug3,debug2,debug1,log,notice,warning,error}"),
        "Sets the message levels that are sent to the client."},
       {"default_table_access_method", any_text, "Sets the default table access method for new tables."},
       {"default_tablespace", any_text, "Sets the default tablespace to create tables and indexes in."},
       {"default_transaction_deferrable", on_or_off, "Sets the default deferrable status of new transactions."},
       {"default_transaction_isolation", isolation_level, "Sets the transaction isolation level of each new transaction."},
       {"default_transaction_read_only", on_or_off, "Sets the default read-only status of new transactions."},
       {"idle_in_transaction_session_timeout", whole("0", int_max, "ms"),
        "Sets the maximum allowed idle time between queries, when in a transaction."},
       {"lock_timeout", whole("0", int_max, "ms"), "Sets the maximum allowed duration of any wait for a lock."},
       {"row_security", on_or_off, "Enable row security."},
       {"search_path", any_text, "Sets the schema search order for names that are not schema-qualified."},
       {"session_replication_role",
        one_of("{origin,replica,local}"),
        "Sets the session's behavior for triggers and rewrite rules.",
        {},
        "superuser"},
       {"statement_timeout", whole("0", int_max, "ms"), "Sets the maximum allowed duration of any statement."},
       {"transaction_deferrable", on_or_off,
        "Whether to defer a read-only serializable transaction until it can be executed with no possible serialization "
        "failures."},
       {"transaction_isolation", isolation_level, "Sets the current transaction's isolation level."},
       {"transaction_read_only", on_or_off, "Sets the current transaction's read-only status."},
       {"xmloption", one_of("{content,document}"),
        "Sets whether XML data in implicit parsing and serialization operations is to be considered as documents or content "
        "fragments."}});
  add("Connections and Authentication / Authentication", {{"password_encryption", one_of("{md5,scram-sha-256}"),
                                                           "Chooses the algorithm for encrypting passwords.", "scram-sha-256"}});
  add("Connections and Authentication / Connection Settings",
      {{"tcp_keepalives_count", whole("0", int_max), "Maximum number of TCP keepalive retransmits.", "9"},
       {"tcp_keepalives_idle", whole("0", int_max, "s"), "Time between issuing TCP keepalives.", "7200"},
       {"tcp_keepalives_interval", whole("0", int_max, "s"), "Time between TCP keepalive retransmits.", "75"}});
  add("Developer Options", {{"jit_expressions", on_or_off, "Allow JIT compilation of expressions.", "on"},
                            {"jit_tuple_deforming", on_or_off, "Allow JIT compilation of tuple deforming.", "on"}});
  add("Preset Options",
      {{"block_size", whole("8192", "8192"), "Shows the size of a disk block.", {}, "internal"},
       {"data_checksums", on_or_off, "Shows whether data checksums are turned on for this cluster.", {}, "internal"},
       {"in_hot_standby", on_or_off, "Shows whether hot standby is currently active.", {}, "internal"},
       {"integer_datetimes", on_or_off, "Shows whether datetimes are integer based.", {}, "internal"},
       {"lc_collate", any_text, "Shows the collation order locale.", {}, "internal"},
       {"lc_ctype", any_text, "Shows the character classification and case conversion locale.", {}, "internal"},
       {"max_identifier_length", whole("63", "63"), "Shows the maximum identifier length.", {}, "internal"},
       {"max_index_keys", whole("32", "32"), "Shows the maximum number of index keys.", {}, "internal"},
       {"server_encoding", any_text, "Shows the server (database) character set encoding.", {}, "internal"},
       {"server_version", any_text, "Shows the server version.", {}, "internal"},
       {"server_version_num", whole("150020", "150020"), "Shows the server version as an integer.", {}, "internal"}});
  add("Query Tuning / Genetic Query Optimizer",
      {{"geqo", on_or_off, "Enables genetic query optimization.", "on"},
       {"geqo_effort", whole("1", "10"), "GEQO: effort is used to set the default for other GEQO parameters.", "5"},
       {"geqo_generations", whole("0", int_max), "GEQO: number of iterations of the algorithm.", "0"},
       {"geqo_pool_size", whole("0", int_max), "GEQO: number of individuals in the population.", "0"},
       {"geqo_seed", real("0", "1"), "GEQO: seed for random path selection.", "0"},
       {"geqo_selection_bias", real("1.5", "2"), "GEQO: selective pressure within the population.", "2"},
       {"geqo_threshold", whole("2", int_max), "Sets the threshold of FROM items beyond which GEQO is used.", "12"}});
  add("Query Tuning / Other Planner Options",
      {{"constraint_exclusion", one_of("{partition,on,off}"), "Enables the planner to use constraints to optimize queries.",
        "partition"},
       {"cursor_tuple_fraction", real("0", "1"),
        "Sets the planner's estimate of the fraction of a cursor's rows that will be retrieved.", "0.1"},
       {"default_statistics_target", whole("1", "10000"), "Sets the default statistics target.", "100"},
       {"from_collapse_limit", whole("1", int_max), "Sets the FROM-list size beyond which subqueries are not collapsed.", "8"},
       {"jit", on_or_off, "Allow JIT compilation."},
       {"join_collapse_limit", whole("1", int_max), "Sets the FROM-list size beyond which JOIN constructs are not flattened.",
        "8"},
       {"plan_cache_mode", one_of("{auto,force_generic_plan,force_custom_plan}"),
        "Controls the planner's selection of custom or generic plan.", "auto"}});
  add("Query Tuning / Planner Cost Constants",
      {{"cpu_index_tuple_cost", cost,
        "Sets the planner's estimate of the cost of processing each index entry during an index scan.", "0.005"},
       {"cpu_operator_cost", cost, "Sets the planner's estimate of the cost of processing each operator or function call.",
        "0.0025"},
       {"cpu_tuple_cost", cost, "Sets the planner's estimate of the cost of processing each tuple (row).", "0.01"},
       {"effective_cache_size", whole("1", int_max, "8kB"),
        "Sets the planner's assumption about the total size of the data caches.", "4GB"},
       {"jit_above_cost", real("-1", real_max), "Perform JIT compilation if query is more expensive.", "100000"},
       {"jit_inline_above_cost", real("-1", real_max), "Perform JIT inlining if query is more expensive.", "500000"},
       {"jit_optimize_above_cost", real("-1", real_max), "Optimize JIT-compiled functions if query is more expensive.", "500000"},
       {"min_parallel_index_scan_size", whole("0", "715827882", "8kB"),
        "Sets the minimum amount of index data for a parallel scan.", "512kB"},
       {"min_parallel_table_scan_size", whole("0", "715827882", "8kB"),
        "Sets the minimum amount of table data for a parallel scan.", "8MB"},
       {"parallel_setup_cost", cost,
        "Sets the planner's estimate of the cost of starting up worker processes for parallel query.", "1000"},
       {"parallel_tuple_cost", cost,
        "Sets the planner's estimate of the cost of passing each tuple (row) from worker to leader backend.", "0.1"},
       {"random_page_cost", cost, "Sets the planner's estimate of the cost of a nonsequentially fetched disk page.", "4"},
       {"seq_page_cost", cost, "Sets the planner's estimate of the cost of a sequentially fetched disk page.", "1"}});
  add("Query Tuning / Planner Method Configuration",
      {{"enable_async_append", on_or_off, "Enables the planner's use of async append plans.", "on"},
       {"enable_bitmapscan", on_or_off, "Enables the planner's use of bitmap-scan plans.", "on"},
       {"enable_gathermerge", on_or_off, "Enables the planner's use of gather merge plans.", "on"},
       {"enable_hashagg", on_or_off, "Enables the planner's use of hashed aggregation plans.", "on"},
       {"enable_hashjoin", on_or_off, "Enables the planner's use of hash join plans.", "on"},
       {"enable_incremental_sort", on_or_off, "Enables the planner's use of incremental sort steps.", "on"},
       {"enable_indexonlyscan", on_or_off, "Enables the planner's use of index-only-scan plans.", "on"},
       {"enable_indexscan", on_or_off, "Enables the planner's use of index-scan plans.", "on"},
       {"enable_material", on_or_off, "Enables the planner's use of materialization.", "on"},
       {"enable_memoize", on_or_off, "Enables the planner's use of memoization.", "on"},
       {"enable_mergejoin", on_or_off, "Enables the planner's use of merge join plans.", "on"},
       {"enable_nestloop", on_or_off, "Enables the planner's use of nested-loop join plans.", "on"},
       {"enable_parallel_append", on_or_off, "Enables the planner's use of parallel append plans.", "on"},
       {"enable_parallel_hash", on_or_off, "Enables the planner's use of parallel hash plans.", "on"},
       {"enable_partition_pruning", on_or_off, "Enables plan-time and execution-time partition pruning.", "on"},
       {"enable_partitionwise_aggregate", on_or_off, "Enables partitionwise aggregation and grouping.", "off"},
       {"enable_partitionwise_join", on_or_off, "Enables partitionwise join.", "off"},
       {"enable_seqscan", on_or_off, "Enables the planner's use of sequential-scan plans."},
       {"enable_sort", on_or_off, "Enables the planner's use of explicit sort steps.", "on"},
       {"enable_tidscan", on_or_off, "Enables the planner's use of TID scan plans.", "on"}});
  add("Reporting and Logging / What to Log",
      {{"application_name", any_text, "Sets the application name to be reported in statistics and logs."},
       {"debug_pretty_print", on_or_off, "Indents parse and plan tree displays.", "on"},
       {"debug_print_parse", on_or_off, "Logs each query's parse tree.", "off"},
       {"debug_print_plan", on_or_off, "Logs each query's execution plan.", "off"},
       {"debug_print_rewritten", on_or_off, "Logs each query's rewritten parse tree.", "off"}});
  add("Resource Usage / Asynchronous Behavior",
      {{"max_parallel_maintenance_workers", whole("0", "1024"),
        "Sets the maximum number of parallel processes per maintenance operation.", "2"},
       {"max_parallel_workers", whole("0", "1024"), "Sets the maximum number of parallel workers that can be active at one time.",
        "8"},
       {"max_parallel_workers_per_gather", whole("0", "1024"), "Sets the maximum number of parallel processes per executor node.",
        "2"},
       {"parallel_leader_participation", on_or_off, "Controls whether Gather and Gather Merge also run subplans.", "on"}});
  add("Resource Usage / Cost-Based Vacuum Delay",
      {{"vacuum_cost_delay", real("0", "100", "ms"), "Vacuum cost delay in milliseconds.", "0"},
       {"vacuum_cost_limit", whole("1", "10000"), "Vacuum cost amount available before napping.", "200"},
       {"vacuum_cost_page_dirty", whole("0", "10000"), "Vacuum cost for a page dirtied by vacuum.", "20"},
       {"vacuum_cost_page_hit", whole("0", "10000"), "Vacuum cost for a page found in the buffer cache.", "1"},
       {"vacuum_cost_page_miss", whole("0", "10000"), "Vacuum cost for a page not found in the buffer cache.", "2"}});
  add("Resource Usage / Memory",
      {{"hash_mem_multiplier", real("1", "1000"), "Multiple of work_mem to use for hash tables.", "2"},
       {"maintenance_work_mem", whole("1024", int_max, "kB"), "Sets the maximum memory to be used for maintenance operations."},
       {"max_prepared_transactions",
        whole("0", "262143"),
        "Sets the maximum number of simultaneously prepared transactions.",
        {},
        "postmaster"},
       {"temp_buffers", whole("100", "1073741823", "8kB"), "Sets the maximum number of temporary buffers used by each session.",
        "8MB"},
       {"work_mem", whole("64", int_max, "kB"), "Sets the maximum memory to be used for query workspaces."}});
  add("Version and Platform Compatibility / Other Platforms and Clients",
      {{"transform_null_equals", on_or_off, "Treats \"expr=NULL\" as \"expr IS NULL\".", "off"}});
  add("Version and Platform Compatibility / Previous PostgreSQL Versions",
      {{"array_nulls", on_or_off, "Enable input of NULL elements in arrays.", "on"},
       {"backslash_quote", one_of("{safe_encoding,on,off}"), "Sets whether \"\\'\" is allowed in string literals."},
       {"escape_string_warning", on_or_off, "Warn about backslash escapes in ordinary string literals."},
       {"quote_all_identifiers", on_or_off, "When generating SQL fragments, quote all identifiers."},
       {"standard_conforming_strings", on_or_off, "Causes '...' strings to treat backslashes literally."},
       {"synchronize_seqscans", on_or_off, "Enable synchronized sequential scans."}});
  add("Write-Ahead Log / Settings",
      {{"commit_siblings", whole("0", "1000"),
        "Sets the minimum number of concurrent open transactions required before performing commit_delay.", "5"},
       {"synchronous_commit", one_of("{local,remote_write,remote_apply,on,off}"),
        "Sets the current transaction's synchronization level."}});
  const char* const unused = "Has no effect in ddb.";
  add("Ungrouped",
      {{"autovacuum", on_or_off, unused, "on", "sighup"},
       {"backend_flush_after", whole("0", "256", "8kB"), unused, "0"},
       {"client_connection_check_interval", whole("0", int_max, "ms"), unused, "0"},
       {"cluster_name", any_text, unused, "", "postmaster"},
       {"commit_delay", whole("0", "100000"), unused, "0", "superuser"},
       {"compute_query_id", one_of("{auto,regress,on,off}"), unused, "auto", "superuser"},
       {"default_toast_compression", one_of("{pglz,lz4}"), unused, "pglz"},
       {"effective_io_concurrency", whole("0", "1000"), unused, "1"},
       {"force_parallel_mode", one_of("{off,on,regress}"), unused, "off"},
       {"fsync", on_or_off, unused, "on", "sighup"},
       {"gin_pending_list_limit", whole("64", int_max, "kB"), unused, "4MB"},
       {"idle_session_timeout", whole("0", int_max, "ms"), unused, "0"},
       {"lo_compat_privileges", on_or_off, unused, "off", "superuser"},
       {"local_preload_libraries", any_text, unused, ""},
       {"log_duration", on_or_off, unused, "off", "superuser"},
       {"log_error_verbosity", one_of("{terse,default,verbose}"), unused, "default", "superuser"},
       {"log_lock_waits", on_or_off, unused, "off", "superuser"},
       {"log_min_duration_sample", whole("-1", int_max, "ms"), unused, "-1", "superuser"},
       {"log_min_duration_statement", whole("-1", int_max, "ms"), unused, "-1", "superuser"},
       {"log_min_error_statement", one_of("{debug5,debug4,debug3,debug2,debug1,info,notice,warning,error,log,fatal,panic}"),
        unused, "error", "superuser"},
       {"log_min_messages", one_of("{debug5,debug4,debug3,debug2,debug1,info,notice,warning,error,log,fatal,panic}"), unused,
        "warning", "superuser"},
       {"log_parameter_max_length", whole("-1", "1073741823", "B"), unused, "-1", "superuser"},
       {"log_parameter_max_length_on_error", whole("-1", "1073741823", "B"), unused, "0"},
       {"log_statement", one_of("{none,ddl,mod,all}"), unused, "none", "superuser"},
       {"log_temp_files", whole("-1", int_max, "kB"), unused, "-1", "superuser"},
       {"logical_decoding_work_mem", whole("64", int_max, "kB"), unused, "64MB"},
       {"maintenance_io_concurrency", whole("0", "1000"), unused, "10"},
       {"max_function_args", whole("100", "100"), unused, "100", "internal"},
       {"max_locks_per_transaction", whole("10", int_max), unused, "64", "postmaster"},
       {"max_replication_slots", whole("0", "262143"), unused, "0", "postmaster"},
       {"max_stack_depth", whole("100", int_max, "kB"), unused, "2MB", "superuser"},
       {"max_wal_senders", whole("0", "262143"), unused, "0", "postmaster"},
       {"recursive_worktable_factor", real("0.001", "1e+06"), unused, "10"},
       {"shared_buffers", whole("16", "1073741823", "8kB"), unused, "128MB", "postmaster"},
       {"shared_preload_libraries", any_text, unused, "", "postmaster"},
       {"stats_fetch_consistency", one_of("{none,cache,snapshot}"), unused, "cache"},
       {"tcp_user_timeout", whole("0", int_max, "ms"), unused, "0"},
       {"temp_file_limit", whole("-1", int_max, "kB"), unused, "-1", "superuser"},
       {"temp_tablespaces", any_text, unused, ""},
       {"timezone_abbreviations", any_text, unused, "Default"},
       {"track_activities", on_or_off, unused, "on", "superuser"},
       {"track_commit_timestamp", on_or_off, unused, "off", "postmaster"},
       {"track_counts", on_or_off, unused, "on", "superuser"},
       {"track_functions", one_of("{none,pl,all}"), unused, "none", "superuser"},
       {"track_io_timing", on_or_off, unused, "off", "superuser"},
       {"vacuum_defer_cleanup_age", whole("0", "1000000"), unused, "0", "sighup"},
       {"vacuum_failsafe_age", whole("0", "2100000000"), unused, "1600000000"},
       {"vacuum_freeze_min_age", whole("0", "1000000000"), unused, "50000000"},
       {"vacuum_freeze_table_age", whole("0", "2000000000"), unused, "150000000"},
       {"vacuum_multixact_failsafe_age", whole("0", "2100000000"), unused, "1600000000"},
       {"vacuum_multixact_freeze_min_age", whole("0", "1000000000"), unused, "5000000"},
       {"vacuum_multixact_freeze_table_age", whole("0", "2000000000"), unused, "150000000"},
       {"wal_compression", one_of("{pglz,lz4,zstd,on,off}"), unused, "off", "superuser"},
       {"wal_level", one_of("{minimal,replica,logical}"), unused, "minimal", "postmaster"},
       {"wal_sender_timeout", whole("0", int_max, "ms"), unused, "1min"},
       {"xmlbinary", one_of("{base64,hex}"), unused, "base64"},
       {"max_connections", whole("1", "262143"), "The most clients of a gateway's thread.", "1000", "postmaster"}});
  std::ranges::sort(all, {}, [](const Setting& one) { return sql::to_lower(one.name); });
  return all;
}

}  // namespace

std::span<const Setting> described_settings() {
  static const std::vector<Setting> all = make_settings();
  return all;
}

std::optional<double> SettingType::number(std::string_view text) const {
  const std::string ended{text};
  char* end = nullptr;
  double amount = std::strtod(ended.c_str(), &end);
  if (end == ended.c_str() || !std::isfinite(amount)) return std::nullopt;
  if (const std::string_view written = trimmed(end); !written.empty()) {
    const auto all = units_beside(unit);
    const auto found = std::ranges::find(all, written, &SettingUnit::name);
    if (found == all.end()) return std::nullopt;
    const double step = found + 1 == all.end() ? 1 : found[1].size;  // a fraction is rounded to the next smaller unit
    amount = std::rint(amount * found->size / step) * step / size_of_unit(unit);
  }
  return name == "integer" ? std::rint(amount) + 0.0 : amount;
}

std::string SettingType::digits(double amount) const {
  return name == "integer" ? fmt::format("{:.0f}", amount) : fmt::format("{:g}", amount);
}

std::optional<std::string> SettingType::shown(std::string_view text) const {
  if (name == "string" || (name == "bool" && (text == "on" || text == "off"))) return std::string{text};
  if (name == "bool" || name == "enum") {
    const Array words = array_of(name == "bool" ? "{on,off}" : values);
    if (std::string word = sql::to_lower(text); std::ranges::count(words, word) > 0) return word;
    const auto truth = take_value(text, oid::boolean, Format::text);
    const std::string word = !truth ? "" : std::get<int64_t>(*truth) != 0 ? "on" : "off";
    return std::ranges::count(words, word) > 0 ? std::optional{word} : std::nullopt;
  }
  const auto amount = number(text);
  if (!amount || amount < number_in<double>(min) || amount > number_in<double>(max)) return std::nullopt;
  for (const auto& [word, size] : units_beside(*amount > 0 ? unit : "")) {
    const double count = *amount * size_of_unit(unit) / size;
    if (size == 1 || std::abs(std::rint(count) / count - 1) <= (name == "integer" ? 0 : 1e-8)) return digits(count).append(word);
  }
  return digits(*amount);
}

}  // namespace ddb::pg
