// pg_stat_ and pg_statio_ views. But for those of rows, their numbers are 0, as those of a PostgreSQL that has just begun.
#include <algorithm>

#include "keeper/space.hpp"
#include "pg/catalog/values.hpp"

namespace ddb::pg {

namespace {

using namespace catalog;

/// Its name tells which tables a view is about: all, user or sys.
void counted_tables(Rows& out, const Schema& schema) {
  const std::string_view view = out.relation.name;
  out.count_nothing();
  for (const auto& [id, table] : schema.tables) {
    if (view.contains("_sys_") || sql::Sequence::of(table)) continue;
    out.add({oid_of(id), table.identity.place()});
    if (view.starts_with("pg_statio")) continue;
    const keeper::Space rows = out.environment.space(out.environment.database).of(id, table.rows);
    out.set("n_live_tup, n_dead_tup", {rows.rows, rows.old_versions});
  }
  for (const SystemRelation& one : system_relations())
    if (!view.contains("_user_") && !one.view) out.add({one.oid, one.schema, one.name});
}

void counted_indexes(Rows& out, const Schema& schema) {
  out.count_nothing();
  for (const auto& [id, table] : schema.tables)
    for (const IndexView& index : indexes_of(table))
      out.add({oid_of(id), index.oid, table.identity.place(), place_of(schema, index.name).name});
}

void counted_sequences(Rows& out, const Schema& schema) {
  out.count_nothing();
  for (const SequenceView& one : sequences_in(schema)) out.add({one.oid, place_of(schema, one.name)});
}

void counted_conflicts(Rows& out, const Schema&) {
  out.count_nothing();
  out.add({open_database, out.environment.database});
}

/// Of the database that the client has open; how many clients it has is known.
void counted_database(Rows& out, const Schema& schema) {
  const auto clients = out.environment.activity ? out.environment.activity() : std::vector<Activity>{};
  const auto here = std::ranges::count(clients, out.environment.database, &Activity::database);
  counted_conflicts(out, schema);
  out.set("numbackends, checksum_failures", {std::max<int64_t>(here, 1), null});
}

/// One row about a process of PostgreSQL's that ddb does not have. Monitoring needs a time since which it counts.
void counted_process(Rows& out, const Schema&) {
  out.count_nothing();
  out.add("stats_reset", {"1970-01-01 00:00:00+00"});
}

}  // namespace

const Catalogs statistics_views{
    {"pg_stat_all_tables", counted_tables, Catalog::changes},
    {"pg_stat_user_tables", counted_tables, Catalog::changes},
    {"pg_stat_sys_tables", counted_tables},
    {"pg_statio_all_tables", counted_tables},
    {"pg_statio_user_tables", counted_tables},
    {"pg_statio_sys_tables", counted_tables},
    {"pg_stat_all_indexes", counted_indexes},
    {"pg_stat_user_indexes", counted_indexes},
    {"pg_statio_all_indexes", counted_indexes},
    {"pg_statio_user_indexes", counted_indexes},
    {"pg_statio_all_sequences", counted_sequences},
    {"pg_statio_user_sequences", counted_sequences},
    {"pg_stat_database", counted_database, Catalog::changes},
    {"pg_stat_database_conflicts", counted_conflicts},
    {"pg_stat_archiver", counted_process},
    {"pg_stat_bgwriter", counted_process},
};

}  // namespace ddb::pg
