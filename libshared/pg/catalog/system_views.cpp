// PostgreSQL's views of its catalogs and of the session: what there is in words, without numbers of other rows.
#include <algorithm>
#include <array>

#include "pg/catalog/setting_table.hpp"
#include "pg/catalog/values.hpp"
#include "pg/define/materialized.hpp"
#include "pg/define/names.hpp"
#include "pg/define/partition.hpp"
#include "pg/define/retranslation.hpp"
#include "pg/define/rule_text.hpp"
#include "pg/depend/change_planner.hpp"
#include "pg/depend/earlier_definitions.hpp"
#include "pg/translate/qualified_names.hpp"
#include "pg/translate/view_source.hpp"
#include "pg/type/extensions.hpp"
#include "sql/parse/lexer.hpp"
#include "sql/row/query.hpp"
#include "sql/schema_text/object_descriptor.hpp"
#include "sql/schema_text/row_security.hpp"

namespace ddb::pg {

namespace {

using namespace catalog;

std::string owner_of(const Environment& environment, const Schema& schema, uint64_t object) {
  return schema.access ? role_name(environment, owner_oid(schema, object)) : environment.user;
}

void pg_tables(Rows& out, const Schema& schema) {
  for (const auto& [id, table] : schema.tables)
    if (!sql::Sequence::of(table) && find_query(schema, table.name) == nullptr)
      out.add({table.identity.place(), owner_of(out.environment, schema, id), null, !indexes_of(table).empty(),
               !schema.rules_of(table.name).empty(), !schema.triggers_of(table.name).empty(),
               sql::RowSecurity::of(schema, table.name).enabled});
}

void pg_views(Rows& out, const Schema& schema) {
  for (const auto& [id, view] : schema.views)
    if (is_relation(view))
      out.add({view.identity.place(), owner_of(out.environment, schema, id),
               view_query(view, schema, out.environment.settings->zone())});
}

void pg_rules(Rows& out, const Schema& schema) {
  for (const auto& [id, rule] : schema.triggers)
    if (rule.is_rule())
      out.add({place_of(schema, rule.table), rule.identity.name,
               define::shown_rule(rule, schema, out.environment.settings->zone(), {"public"})});
}

void pg_matviews(Rows& out, const Schema& schema) {
  for (const auto& [id, table] : schema.tables)
    if (const sql::View* const query = find_query(schema, table.name))
      out.add({table.identity.place(), role_name(out.environment, owner_oid(schema, id)), null, !indexes_of(table).empty(),
               descriptor_of(table).is_populated, view_query(*query, schema, out.environment.settings->zone())});
}

void pg_indexes(Rows& out, const Schema& schema) {
  for (const auto& [id, table] : schema.tables)
    for (IndexView& index : indexes_of(table)) {
      index.schema = &schema;
      out.add({table.identity.place(), sql::name_within(table, index.name), null, shown_definition(index_text(index), schema)});
    }
}

void pg_sequences(Rows& out, const Schema& schema) {
  const std::vector<SequenceView> sequences = sequences_in(schema);
  std::string names;
  for (const SequenceView& one : sequences) names += (names.empty() ? "(" : "), (") + sql::quote_text(sql::quote_name(one.name));
  const auto last = sql::Query::prepare(
      out.db,
      "SELECT iif(sequence_uncalled_value(column1) IS NULL, sequence_last_value(column1), NULL) FROM (VALUES " + names + "))");
  for (bool has_last = last.has_value(); const SequenceView& one : sequences) {
    const sql::Table* const own = one.oid > sequence_oids ? one.table : schema.find_table(one.name);
    const auto& [start, increment, min, max, cycle, owned, cache, bytes] = one.sequence;
    out.add({place_of(schema, one.name), owner_of(out.environment, schema, own == nullptr ? 0 : own->id), type_of(one.type).words,
             start, min, max, increment, cycle, std::max<int64_t>(cache, 1)});
    has_last = has_last && last->next().value_or(false);
    if (has_last && !last->text(0).empty()) out.set("last_value", {last->integer(0)});
  }
}

void pg_cursors(Rows& out, const Schema&) {
  for (const Cursor& one : out.environment.cursors()) out.add({one.name, one.statement, one.hold, one.binary, one.scrolls});
}

void pg_prepared_statements(Rows& out, const Schema&) {
  for (const Prepared& one : out.environment.prepared ? out.environment.prepared() : std::vector<Prepared>{}) {
    Array types;
    for (const uint32_t type : one.parameter_types) types.emplace_back(std::to_string(type));
    out.add({one.name, one.statement, null, types, one.by_sql, 0, 0});
  }
}

/// "4MB" and "30s" in the unit that PostgreSQL counts them by; another value as it is.
std::string in_unit(const std::string& value, const SettingType& type) {
  const auto amount = type.unit.empty() ? std::nullopt : type.number(value);
  return amount ? type.digits(*amount) : value;
}

void pg_settings(Rows& out, const Schema&) {
  const Settings& settings = *out.environment.settings;
  const auto add = [&](const Setting& one) {
    const SettingType& type = one.type;
    const std::string value = in_unit(settings.get(one.name).value_or(""), type);
    const std::string initial = in_unit(settings.initial(one.name).value_or(""), type);
    out.add("name, setting, category, short_desc, context", {one.name, value, one.category, one.description, one.context});
    out.set("vartype, unit, enumvals", {type.name, or_null(type.unit), or_null(type.values)});
    out.set("min_val, max_val, boot_val, reset_val", {or_null(type.min), or_null(type.max), initial, initial});
    out.set("source, pending_restart", {value == initial ? "default" : "session", false});
  };
  for (const Setting& one : described_settings())
    if (!one.description.empty()) add(one);
  for (const auto& [name, value] : settings.all())
    if (name.contains('.')) add({.name = name, .category = "Customized Options"});  // which clients make, and ddb's own
}

void pg_available_extensions(Rows& out, const Schema& schema) {
  for (const Extension& one : extensions())
    out.add({one.name, one.version, only_if(one.is_installed(schema), one.version), one.comment});
}

void pg_available_extension_versions(Rows& out, const Schema& schema) {
  for (const Extension& one : extensions())
    out.add({one.name, one.version, one.is_installed(schema), true, true, !one.is_language(),
             only_if(one.is_language(), "pg_catalog"), null, one.comment});
}

/// What a change by an earlier release has damaged. Only its author knows what it meant, so the remedy is a comment.
void add_damaged(Rows& out, const Schema& schema) {
  depend::Dependencies dependencies{schema, {.text = "", .schema = schema, .zone = out.environment.settings->zone()}};
  const auto add = [&](const auto& objects) {
    for (const auto& [id, object] : objects) {
      for (const depend::Dependent& one : dependencies.parts_of(id)) {
        const Place place = place_of(schema, one.owner);
        if (!one.damage.empty())
          out.add({shown_place(place, place.schema != "public"), "damaged", described(one), one.damage,
                   "-- define it again, with the present names"});
      }
    }
  };
  add(schema.tables), add(schema.objects()), add(schema.triggers), add(schema.policies);
}

/// What upkeep has left unbound, because only the owner can tell what it should mean.
void add_unbound(Rows& out, const Schema& schema) {
  const depend::EarlierDefinitions earlier = depend::find_earlier_definitions(schema);
  for (const auto& [owner, definition, function] : earlier.ambiguous_calls) {
    const Place place = place_of(schema, owner);
    out.add({shown_place(place, place.schema != "public"), "damaged", definition, "several schemas have a function " + function,
             "-- define it again, with the function's schema"});
  }
  for (const uint64_t id : earlier.outdated_views) {
    const sql::SchemaObject& view = schema.objects().at(id);
    if (!is_relation(view)) continue;
    const Place place = view.identity.place();
    out.add({shown_place(place, place.schema != "public"), "view", place.name, sql::query_of(view).query.source,
             "CREATE OR REPLACE VIEW " + shown_place(place, true) + " AS" +
                 view_query(view, schema, out.environment.settings->zone())});
  }
}

void ddb_outdated_expressions(Rows& out, const Schema& schema) {
  add_damaged(out, schema);
  add_unbound(out, schema);
  for (const auto& [id, table] : schema.tables) {
    // A partition's constraints are stored with its root, which the role may not see (SE9).
    if (const auto partition = Partition::find(schema, table.name); partition && !schema.find_table(partition->root)) continue;
    const Place place = table.identity.place();
    const std::string relation = shown_place(place, place.schema != "public");
    for (const Retranslation& one : outdated_expressions(schema, table))
      if (!one.words.empty())
        out.add({relation, one.kind, one.name, one.words, "ALTER TABLE " + relation + " UPDATE EXPRESSIONS"});
  }
}

}  // namespace

const Catalogs system_views{
    {"pg_tables", pg_tables},
    {"pg_views", pg_views},
    {"pg_rules", pg_rules},
    {"pg_matviews", pg_matviews},
    {"pg_indexes", pg_indexes},
    {"pg_sequences", pg_sequences, Catalog::changes},
    {"pg_cursors", pg_cursors, Catalog::changes},
    {"pg_prepared_statements", pg_prepared_statements, Catalog::changes},
    {"ddb_outdated_expressions", ddb_outdated_expressions},
    {"pg_settings", pg_settings, Catalog::changes},
    {"pg_available_extensions", pg_available_extensions},
    {"pg_available_extension_versions", pg_available_extension_versions},
};

}  // namespace ddb::pg
