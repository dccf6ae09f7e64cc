// PostgreSQL's views of its catalogs and of the session: what there is in words, without numbers of other rows.
#include <algorithm>
#include <array>
#include <string>

#include "pg/catalog/catalog.hpp"
#include "pg/catalog/locks_view.hpp"
#include "pg/catalog/named_rows.hpp"
#include "pg/catalog/row_locks.hpp"
#include "pg/catalog/setting_words.hpp"
#include "pg/catalog/values.hpp"
#include "pg/define/retranslation.hpp"
#include "pg/translate/materialized.hpp"
#include "pg/translate/view_source.hpp"
#include "pg/type/array.hpp"
#include "pg/type/extensions.hpp"
#include "pg/type/namespaces.hpp"
#include "pg/type/types.hpp"
#include "sql/catalog/row_security.hpp"
#include "sql/parse/lexer.hpp"
#include "sql/row/query.hpp"

namespace ddb::pg {

namespace {

using codec::Value;
using namespace catalog;
using sql::Schema;
using Rows = std::vector<CatalogRow>;

std::string owner_of(const Environment& environment, const Schema& schema, uint64_t object) {
  return schema.access ? role_name(environment, owner_oid(schema, object)) : environment.user;
}

Rows pg_tables(const Environment& environment, const Schema& schema, sqlite3*) {
  Rows out;
  for (const auto& [id, table] : schema.tables) {
    if (sql::Sequence::of(table) || find_query(schema, table.name) != nullptr) continue;
    out.push_back({space(schema, table.name), own_name(schema, table.name), text(owner_of(environment, schema, id)), null(),
                   boolean(!indexes_of(table).empty()), boolean(false), boolean(!schema.triggers_of(table.name).empty()),
                   boolean(sql::RowSecurity::of(schema, table.name).enabled)});
  }
  return out;
}

Rows pg_views(const Environment& environment, const Schema& schema, sqlite3*) {
  Rows out;
  for (const auto& [id, view] : schema.views)
    if (is_relation(view))
      out.push_back({space(schema, view.name), own_name(schema, view.name), text(owner_of(environment, schema, id)),
                     text(view_query(view, schema, environment.settings->zone()))});
  return out;
}

Rows pg_matviews(const Environment& environment, const Schema& schema, sqlite3*) {
  Rows out;
  for (const auto& [id, table] : schema.tables)
    if (const sql::View* const query = find_query(schema, table.name))
      out.push_back({space(schema, table.name), own_name(schema, table.name), text(role_name(environment, owner_oid(schema, id))),
                     null(), boolean(!indexes_of(table).empty()), boolean(true),
                     text(view_query(*query, schema, environment.settings->zone()))});
  return out;
}

Rows pg_indexes(const Environment&, const Schema& schema, sqlite3*) {
  Rows out;
  for (const auto& [id, table] : schema.tables)
    for (const IndexView& index : indexes_of(table))
      out.push_back({space(schema, table.name), own_name(schema, table.name), own_name(schema, index.name), null(),
                     text(index_text(index))});
  return out;
}

/// Of each the number that was drawn last; NULL: none was. One query asks for all.
std::vector<Value> last_values(const std::vector<SequenceView>& sequences, sqlite3* db) {
  std::vector<Value> out;
  std::string names;
  for (const SequenceView& one : sequences) names += (names.empty() ? "(" : "), (") + sql::quote_text(sql::quote_name(one.name));
  const auto query = sql::Query::prepare(db, "SELECT sequence_last_value(column1) FROM (VALUES " + names + "))");
  while (!names.empty() && query && query->step() == 100)  // SQLITE_ROW
    out.push_back(query->text(0).empty() ? null() : number(query->integer(0)));
  out.resize(sequences.size());
  return out;
}

Rows pg_sequences(const Environment& environment, const Schema& schema, sqlite3* db) {
  Rows out;
  const std::vector<SequenceView> sequences = sequences_in(schema);
  const std::vector<Value> drawn = last_values(sequences, db);
  for (size_t i = 0; i < sequences.size(); ++i) {
    const SequenceView& one = sequences[i];
    const sql::Table* const own = one.oid > sequence_oids ? one.table : schema.find_table(one.name);
    const auto& [start, increment, min, max, cycle, owned, cache, bytes] = one.sequence;
    out.push_back({space(schema, one.name), own_name(schema, one.name),
                   text(owner_of(environment, schema, own == nullptr ? 0 : own->id)), text(type_of(one.type).words),
                   number(start), number(min), number(max), number(increment), boolean(cycle), number(cache), drawn[i]});
  }
  return out;
}

Rows pg_cursors(const Environment& environment, const Schema&, sqlite3*) {
  Rows out;
  for (const Cursor& one : environment.cursors())
    out.push_back({text(one.name), text(one.statement), boolean(one.hold), boolean(false), boolean(false), null()});
  return out;
}

Rows pg_prepared_statements(const Environment& environment, const Schema&, sqlite3*) {
  Rows out;
  for (const Prepared& one : environment.prepared ? environment.prepared() : std::vector<Prepared>{}) {
    Array types;
    for (const uint32_t type : one.parameter_types) types.emplace_back(std::string{type_of(type).words});
    out.push_back(
        {text(one.name), text(one.statement), null(), text(array_text(types)), boolean(one.by_sql), number(0), number(0)});
  }
  return out;
}

/// "4MB" and "30s" in the unit that PostgreSQL counts them by; another value as it is.
std::string in_unit(const std::string& value, std::string_view unit) {
  struct Size {
    std::string_view name;
    double of;  // kilobytes, or milliseconds
  };
  static constexpr std::array sizes{Size{"kB", 1},        Size{"8kB", 8},       Size{"MB", 1024}, Size{"GB", 1 << 20},
                                    Size{"TB", 1 << 30},  Size{"ms", 1},        Size{"s", 1000},  Size{"min", 60'000},
                                    Size{"h", 3'600'000}, Size{"d", 86'400'000}};
  const size_t digits = value.find_first_not_of("0123456789.");
  const auto find = [](std::string_view name) { return std::ranges::find(sizes, name, &Size::name); };
  const auto* const written = digits == std::string::npos ? sizes.end() : find(std::string_view{value}.substr(digits));
  const auto* const wanted = find(unit);
  if (digits == 0 || written == sizes.end() || wanted == sizes.end()) return value;
  return std::to_string(static_cast<int64_t>(std::strtod(value.c_str(), nullptr) * written->of / wanted->of));
}

Value or_null(std::string_view words) { return words.empty() ? null() : text(words); }

Rows pg_settings(const Environment& environment, const Schema&, sqlite3*) {
  const Settings& settings = *environment.settings;
  NamedRows out{"pg_settings"};
  const auto add = [&](const SettingWords& one) {
    const std::string value = in_unit(settings.get(one.name).value_or(""), one.unit);
    const std::string initial = in_unit(settings.initial(one.name).value_or(""), one.unit);
    out.add({{"name", text(one.name)},
             {"setting", text(value)},
             {"unit", or_null(one.unit)},
             {"category", text(one.category)},
             {"short_desc", text(one.description)},
             {"context", text(one.context)},
             {"vartype", text(one.type)},
             {"source", text(value == initial ? "default" : "session")},
             {"min_val", or_null(one.min)},
             {"max_val", or_null(one.max)},
             {"enumvals", or_null(one.values)},
             {"boot_val", text(initial)},
             {"reset_val", text(initial)},
             {"pending_restart", boolean(false)}});
  };
  for (const SettingWords& one : setting_words()) add(one);
  for (const auto& [name, value] : settings.all())
    if (name.contains('.'))  // which clients make, and ddb's own
      add({.name = name,
           .unit = {},
           .category = "Customized Options",
           .description = {},
           .context = "user",
           .type = "string",
           .min = {},
           .max = {},
           .values = {}});
  return out.take();
}

Rows pg_available_extensions(const Environment&, const Schema& schema, sqlite3*) {
  Rows out;
  for (const Extension& one : extensions())
    out.push_back({text(one.name), text(one.version), one.is_installed(schema) ? text(one.version) : null(), text(one.comment)});
  return out;
}
Rows pg_available_extension_versions(const Environment&, const Schema& schema, sqlite3*) {
  Rows out;
  for (const Extension& one : extensions())
    out.push_back({text(one.name), text(one.version), boolean(one.is_installed(schema)), boolean(true), boolean(true),
                   boolean(!one.is_language()), one.is_language() ? text("pg_catalog") : null(), null(), text(one.comment)});
  return out;
}

Rows ddb_outdated_expressions(const Environment&, const Schema& schema, sqlite3*) {
  Rows out;
  for (const auto& [id, table] : schema.tables) {
    const Place place = place_of(schema, table.name);
    const std::string relation = shown_place(place, place.schema != "public");
    for (const Retranslation& one : outdated_expressions(schema, table))
      if (!one.words.empty())
        out.push_back({text(relation), text(one.kind), text(one.name), text(one.words),
                       text("ALTER TABLE " + relation + " UPDATE EXPRESSIONS")});
  }
  return out;
}

}  // namespace

std::span<const CatalogTable> system_views() {
  static constexpr std::array tables{
      CatalogTable{"pg_tables", pg_tables},
      CatalogTable{"pg_views", pg_views},
      CatalogTable{"pg_matviews", pg_matviews},
      CatalogTable{"pg_indexes", pg_indexes},
      CatalogTable{"pg_sequences", pg_sequences, true},
      CatalogTable{"pg_cursors", pg_cursors, true},
      CatalogTable{"pg_prepared_statements", pg_prepared_statements, true},
      CatalogTable{"pg_locks", pg_locks, true},
      CatalogTable{"ddb_row_locks", ddb_row_locks, true},
      CatalogTable{"ddb_outdated_expressions", ddb_outdated_expressions},
      CatalogTable{"pg_settings", pg_settings, true},
      CatalogTable{"pg_stat_activity", pg_stat_activity, true},
      CatalogTable{"pg_stat_statements", pg_stat_statements, true},
      CatalogTable{"pg_available_extensions", pg_available_extensions},
      CatalogTable{"pg_available_extension_versions", pg_available_extension_versions},
  };
  return tables;
}

}  // namespace ddb::pg
