// Parameters of PostgreSQL's planner, its memory and its upkeep: clients set them and ask for them, and nothing here goes by them.
#include "pg/catalog/idle_settings.hpp"

#include <algorithm>
#include <array>

#include "sql/parse/lexer.hpp"

namespace ddb::pg {

namespace {

struct Idle {
  std::string_view name;
  std::string_view value;  // as PostgreSQL 15 begins with
};
constexpr std::array idle_settings{
    Idle{"array_nulls", "on"},
    Idle{"autovacuum_naptime", "1min"},
    Idle{"autovacuum_vacuum_scale_factor", "0.2"},
    Idle{"autovacuum_vacuum_threshold", "50"},
    Idle{"commit_siblings", "5"},
    Idle{"constraint_exclusion", "partition"},
    Idle{"cpu_index_tuple_cost", "0.005"},
    Idle{"cpu_operator_cost", "0.0025"},
    Idle{"cpu_tuple_cost", "0.01"},
    Idle{"cursor_tuple_fraction", "0.1"},
    Idle{"deadlock_timeout", "1s"},
    Idle{"debug_pretty_print", "on"},
    Idle{"debug_print_parse", "off"},
    Idle{"debug_print_plan", "off"},
    Idle{"debug_print_rewritten", "off"},
    Idle{"default_statistics_target", "100"},
    Idle{"default_with_oids", "off"},  // dumps before PostgreSQL 12 turn it off; it cannot be turned on
    Idle{"effective_cache_size", "4GB"},
    Idle{"enable_async_append", "on"},
    Idle{"enable_bitmapscan", "on"},
    Idle{"enable_gathermerge", "on"},
    Idle{"enable_hashagg", "on"},
    Idle{"enable_hashjoin", "on"},
    Idle{"enable_incremental_sort", "on"},
    Idle{"enable_indexonlyscan", "on"},
    Idle{"enable_indexscan", "on"},
    Idle{"enable_material", "on"},
    Idle{"enable_memoize", "on"},
    Idle{"enable_mergejoin", "on"},
    Idle{"enable_nestloop", "on"},
    Idle{"enable_parallel_append", "on"},
    Idle{"enable_parallel_hash", "on"},
    Idle{"enable_partition_pruning", "on"},
    Idle{"enable_partitionwise_aggregate", "off"},
    Idle{"enable_partitionwise_join", "off"},
    Idle{"enable_sort", "on"},
    Idle{"enable_tidscan", "on"},
    Idle{"from_collapse_limit", "8"},
    Idle{"geqo", "on"},
    Idle{"geqo_effort", "5"},
    Idle{"geqo_generations", "0"},
    Idle{"geqo_pool_size", "0"},
    Idle{"geqo_seed", "0"},
    Idle{"geqo_selection_bias", "2"},
    Idle{"geqo_threshold", "12"},
    Idle{"gin_fuzzy_search_limit", "0"},
    Idle{"hash_mem_multiplier", "2"},
    Idle{"jit_above_cost", "100000"},
    Idle{"jit_expressions", "on"},
    Idle{"jit_inline_above_cost", "500000"},
    Idle{"jit_optimize_above_cost", "500000"},
    Idle{"jit_tuple_deforming", "on"},
    Idle{"join_collapse_limit", "8"},
    Idle{"max_parallel_maintenance_workers", "2"},
    Idle{"max_parallel_workers", "8"},
    Idle{"max_parallel_workers_per_gather", "2"},
    Idle{"min_parallel_index_scan_size", "512kB"},
    Idle{"min_parallel_table_scan_size", "8MB"},
    Idle{"parallel_leader_participation", "on"},
    Idle{"parallel_setup_cost", "1000"},
    Idle{"parallel_tuple_cost", "0.1"},
    Idle{"password_encryption", "scram-sha-256"},
    Idle{"plan_cache_mode", "auto"},
    Idle{"random_page_cost", "4"},
    Idle{"seq_page_cost", "1"},
    Idle{"tcp_keepalives_count", "9"},
    Idle{"tcp_keepalives_idle", "7200"},
    Idle{"tcp_keepalives_interval", "75"},
    Idle{"temp_buffers", "8MB"},
    Idle{"transaction_timeout", "0"},  // of PostgreSQL 17, whose dumps turn it off; it cannot be turned on
    Idle{"transform_null_equals", "off"},
    Idle{"vacuum_cost_delay", "0"},
    Idle{"vacuum_cost_limit", "200"},
    Idle{"vacuum_cost_page_dirty", "20"},
    Idle{"vacuum_cost_page_hit", "1"},
    Idle{"vacuum_cost_page_miss", "2"},
};

}  // namespace

std::optional<std::string_view> idle_setting(std::string_view name) {
  const auto* const found =
      std::ranges::find_if(idle_settings, [&](const Idle& one) { return sql::equal_nocase(one.name, name); });
  return found == idle_settings.end() ? std::nullopt : std::optional{found->value};
}

}  // namespace ddb::pg
