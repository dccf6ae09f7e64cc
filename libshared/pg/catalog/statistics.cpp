// pg_stat_ and pg_statio_ views. But for those of rows, their numbers are 0, as those of a PostgreSQL that has just begun.
#include <algorithm>
#include <array>
#include <initializer_list>

#include "keeper/space.hpp"
#include "pg/catalog/catalog.hpp"
#include "pg/catalog/named_rows.hpp"
#include "pg/catalog/values.hpp"
#include "pg/translate/materialized.hpp"

namespace ddb::pg {

namespace {

using namespace catalog;
using sql::Schema;
using Rows = std::vector<CatalogRow>;

/// Which relations a view is about: PostgreSQL has one for each.
enum class Of : uint8_t { all, user, system };

/// Whatever is a number and not said yet is 0.
void count_nothing(NamedRows& rows, std::string_view relation) {
  for (const auto& [name, type] : find_system_relation(relation)->columns)
    if (type == oid::int8 || type == oid::float8) rows.set(name, number(0));
}

void add_counted(NamedRows& out, std::string_view relation, std::initializer_list<NamedRows::Cell> cells) {
  out.add(cells);
  count_nothing(out, relation);
}

constexpr std::string_view name_of(Of of, std::string_view all, std::string_view user, std::string_view system) {
  return of == Of::all ? all : of == Of::user ? user : system;
}

template <Of of, bool io>
Rows counted_tables(const Environment& environment, const Schema& schema, sqlite3*) {
  constexpr std::string_view relation = io ? name_of(of, "pg_statio_all_tables", "pg_statio_user_tables", "pg_statio_sys_tables")
                                           : name_of(of, "pg_stat_all_tables", "pg_stat_user_tables", "pg_stat_sys_tables");
  NamedRows out{relation};
  for (const auto& [id, table] : schema.tables) {
    if (of == Of::system || sql::Sequence::of(table)) continue;
    add_counted(
        out, relation,
        {{"relid", number(oid_of(id))}, {"schemaname", space(schema, table.name)}, {"relname", own_name(schema, table.name)}});
    const keeper::Space rows = io ? keeper::Space{} : environment.space(environment.database).of(id, table.rows);
    out.set("n_live_tup", number(static_cast<int64_t>(rows.rows)));
    out.set("n_dead_tup", number(static_cast<int64_t>(rows.old_versions)));
  }
  for (const SystemRelation& one : system_relations())
    if (of != Of::user && !one.view)
      add_counted(out, relation, {{"relid", number(one.oid)}, {"schemaname", text(one.schema)}, {"relname", text(one.name)}});
  return out.take();
}

template <Of of, bool io>
Rows counted_indexes(const Environment&, const Schema& schema, sqlite3*) {
  constexpr std::string_view relation = io ? name_of(of, "pg_statio_all_indexes", "pg_statio_user_indexes", "")
                                           : name_of(of, "pg_stat_all_indexes", "pg_stat_user_indexes", "pg_stat_sys_indexes");
  NamedRows out{relation};
  for (const auto& [id, table] : schema.tables)
    for (const IndexView& index : indexes_of(table))
      add_counted(out, relation,
                  {{"relid", number(oid_of(id))},
                   {"indexrelid", number(index.oid)},
                   {"schemaname", space(schema, table.name)},
                   {"relname", own_name(schema, table.name)},
                   {"indexrelname", own_name(schema, index.name)}});
  return out.take();
}

template <Of of>
Rows counted_sequences(const Environment&, const Schema& schema, sqlite3*) {
  constexpr std::string_view relation = name_of(of, "pg_statio_all_sequences", "pg_statio_user_sequences", "");
  NamedRows out{relation};
  for (const SequenceView& one : sequences_in(schema))
    add_counted(out, relation,
                {{"relid", number(one.oid)}, {"schemaname", space(schema, one.name)}, {"relname", own_name(schema, one.name)}});
  return out.take();
}

/// Of the database that the client has open; how many clients it has is known.
Rows counted_database(const Environment& environment, const Schema&, sqlite3*) {
  constexpr std::string_view relation = "pg_stat_database";
  NamedRows out{relation};
  const auto clients = environment.activity ? environment.activity() : std::vector<Activity>{};
  const auto here = std::ranges::count(clients, environment.database, &Activity::database);
  add_counted(out, relation,
              {{"datid", number(open_database)},
               {"datname", text(environment.database)},
               {"numbackends", number(std::max<int64_t>(here, 1))}});
  out.set("checksum_failures", null());
  return out.take();
}

Rows counted_conflicts(const Environment& environment, const Schema&, sqlite3*) {
  constexpr std::string_view relation = "pg_stat_database_conflicts";
  NamedRows out{relation};
  add_counted(out, relation, {{"datid", number(open_database)}, {"datname", text(environment.database)}});
  return out.take();
}

/// One row about a process of PostgreSQL's that ddb does not have. Monitoring needs a time since which it counts.
template <bool archiver>
Rows counted_process(const Environment&, const Schema&, sqlite3*) {
  constexpr std::string_view relation = archiver ? "pg_stat_archiver" : "pg_stat_bgwriter";
  NamedRows out{relation};
  add_counted(out, relation, {{"stats_reset", text("1970-01-01 00:00:00+00")}});
  return out.take();
}

}  // namespace

std::span<const CatalogTable> statistics_views() {
  static constexpr std::array views{
      CatalogTable{"pg_stat_all_tables", counted_tables<Of::all, false>, true},
      CatalogTable{"pg_stat_user_tables", counted_tables<Of::user, false>, true},
      CatalogTable{"pg_stat_sys_tables", counted_tables<Of::system, false>},
      CatalogTable{"pg_statio_all_tables", counted_tables<Of::all, true>},
      CatalogTable{"pg_statio_user_tables", counted_tables<Of::user, true>},
      CatalogTable{"pg_statio_sys_tables", counted_tables<Of::system, true>},
      CatalogTable{"pg_stat_all_indexes", counted_indexes<Of::all, false>},
      CatalogTable{"pg_stat_user_indexes", counted_indexes<Of::user, false>},
      CatalogTable{"pg_statio_all_indexes", counted_indexes<Of::all, true>},
      CatalogTable{"pg_statio_user_indexes", counted_indexes<Of::user, true>},
      CatalogTable{"pg_statio_all_sequences", counted_sequences<Of::all>},
      CatalogTable{"pg_statio_user_sequences", counted_sequences<Of::user>},
      CatalogTable{"pg_stat_database", counted_database, true},
      CatalogTable{"pg_stat_database_conflicts", counted_conflicts},
      CatalogTable{"pg_stat_archiver", counted_process<true>},
      CatalogTable{"pg_stat_bgwriter", counted_process<false>},
  };
  return views;
}

}  // namespace ddb::pg
