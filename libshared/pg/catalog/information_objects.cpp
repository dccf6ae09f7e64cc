// information_schema: tables, views, their columns and what these are of.
#include <algorithm>
#include <array>
#include <iterator>
#include <set>

#include "pg/catalog/attributes.hpp"
#include "pg/catalog/catalog.hpp"
#include "pg/catalog/constraints.hpp"
#include "pg/catalog/domains.hpp"
#include "pg/catalog/information_types.hpp"
#include "pg/catalog/named_rows.hpp"
#include "pg/catalog/values.hpp"
#include "pg/query/type_rules.hpp"
#include "pg/translate/domain.hpp"
#include "pg/translate/materialized.hpp"
#include "pg/translate/view_source.hpp"
#include "sql/parse/head.hpp"

namespace ddb::pg {

namespace {

using codec::Value;
using namespace catalog;
using sql::Schema;
using Rows = std::vector<CatalogRow>;

/// Views take changes by INSTEAD OF triggers alone.
bool is_changed_by_trigger(const Schema& schema, const sql::View& view, std::string_view event) {
  return std::ranges::any_of(schema.triggers_of(view.name), [&](const sql::Trigger* trigger) {
    const sql::ParsedStatement s = sql::parse_statement(trigger->sql);
    const size_t on = sql::find_word(s, {0, s.tokens.size()}, "ON");
    return sql::find_word(s, {0, on}, event) < on;
  });
}

Rows information_schemata(const Environment& environment, const Schema& schema, sqlite3*) {
  Rows out;
  const auto add = [&](std::string_view name) {
    out.push_back({text(environment.database), text(name), text(environment.user)});
  };
  for (const char* name : {"pg_catalog", "public", "information_schema"}) add(name);
  for (const auto& [id, view] : schema.views)
    if (const auto name = namespace_of(view); !name.empty()) add(name);
  return out;
}

Rows information_tables(const Environment& environment, const Schema& schema, sqlite3*) {
  NamedRows out{"information_schema.tables"};
  const auto add = [&](std::string_view in, std::string_view name, std::string_view type, bool changes) {
    out.add({{"table_catalog", text(environment.database)},
             {"table_schema", text(in)},
             {"table_name", text(name)},
             {"table_type", text(type)},
             {"is_insertable_into", yes_or_no(changes)},
             {"is_typed", yes_or_no(false)}});
  };
  const auto add_own = [&](std::string_view stored, std::string_view type, bool changes) {
    const Place place = pg::place_of(schema, stored);
    add(place.schema, place.name, type, changes);
  };
  for (const auto& [id, table] : schema.tables)
    if (!sql::Sequence::of(table) && find_query(schema, table.name) == nullptr)
      add_own(table.name, id >= temporary_ids ? "LOCAL TEMPORARY" : "BASE TABLE", true);
  for (const auto& [id, view] : schema.views)
    if (is_relation(view)) add_own(view.name, "VIEW", false);
  for (const SystemRelation& one : system_relations()) add(one.schema, one.name, one.view ? "VIEW" : "BASE TABLE", !one.view);
  return out.take();
}

Rows information_views(const Environment& environment, const Schema& schema, sqlite3*) {
  NamedRows out{"information_schema.views"};
  for (const auto& [id, view] : schema.views) {
    if (!is_relation(view)) continue;
    out.add({{"table_catalog", text(environment.database)},
             {"table_schema", space(schema, view.name)},
             {"table_name", own_name(schema, view.name)},
             {"view_definition", text(view_query(view, schema, environment.settings->zone()))},
             {"check_option", text("NONE")},
             {"is_updatable", yes_or_no(false)},
             {"is_insertable_into", yes_or_no(false)},
             {"is_trigger_updatable", yes_or_no(is_changed_by_trigger(schema, view, "UPDATE"))},
             {"is_trigger_deletable", yes_or_no(is_changed_by_trigger(schema, view, "DELETE"))},
             {"is_trigger_insertable_into", yes_or_no(is_changed_by_trigger(schema, view, "INSERT"))}});
  }
  return out.take();
}

/// Of the catalogs' own columns, too.
std::vector<Attribute> all_attributes(const Schema& schema, sqlite3* db) {
  std::vector<Attribute> out = attributes_in(schema, db);
  std::ranges::move(system_attributes(), std::back_inserter(out));
  return out;
}

Place place_of_relation(const Schema& schema, const Attribute& a) {
  const SystemRelation* const system = a.relation < first_oid ? find_system_relation(a.relation) : nullptr;
  return system == nullptr ? pg::place_of(schema, a.relation_name) : Place{system->schema, system->name};
}

/// The domain that a column was declared with is known by its constraint, which the column has.
struct DomainOfColumn {
  int64_t relation;
  int64_t position;
  std::string name;
};
std::vector<DomainOfColumn> domains_of_columns(const Schema& schema) {
  std::vector<DomainOfColumn> out;
  std::vector<Domain> domains;
  for (const auto& [id, view] : schema.views)
    if (auto domain = Domain::of(view)) domains.push_back(*std::move(domain));
  if (domains.empty()) return out;
  for (const ConstraintView& one : constraints_of(schema))
    for (const Domain& domain : domains)
      if (one.is_check() && one.columns.size() == 1 && one.name == domain.constraint())
        out.push_back({oid_of(one.table->id), static_cast<int64_t>(one.columns.front()), domain.name});
  return out;
}

void describe_identity(NamedRows& out, const Attribute& a, const std::vector<SequenceView>& sequences) {
  out.set("identity_generation", text(a.identity == sql::Identity::always ? "ALWAYS" : "BY DEFAULT"));
  for (const SequenceView& one : sequences) {
    if (one.table == nullptr || oid_of(one.table->id) != a.relation || static_cast<int64_t>(one.position) != a.position) continue;
    out.set("identity_start", text(std::to_string(one.sequence.start)));
    out.set("identity_increment", text(std::to_string(one.sequence.increment)));
    out.set("identity_maximum", text(std::to_string(one.sequence.max)));
    out.set("identity_minimum", text(std::to_string(one.sequence.min)));
    out.set("identity_cycle", yes_or_no(one.sequence.cycle));
  }
}

Rows information_columns(const Environment& environment, const Schema& schema, sqlite3* db) {
  NamedRows out{"information_schema.columns"};
  const auto domains = domains_of_columns(schema);
  const auto sequences = sequences_in(schema);
  for (const Attribute& a : all_attributes(schema, db)) {
    const Place place = place_of_relation(schema, a);
    out.add({{"table_catalog", text(environment.database)},
             {"table_schema", text(place.schema)},
             {"table_name", text(place.name)},
             {"column_name", text(a.name)},
             {"ordinal_position", number(a.position)},
             {"column_default", a.default_sql.empty() ? null() : text(a.default_sql)},
             {"is_nullable", yes_or_no(!a.not_null)},
             {"dtd_identifier", text(std::to_string(a.position))},
             {"is_self_referencing", yes_or_no(false)},
             {"is_identity", yes_or_no(a.identity != sql::Identity::none)},
             {"identity_cycle", yes_or_no(false)},
             {"is_generated", text(a.generated.empty() ? "NEVER" : "ALWAYS")},
             {"generation_expression", a.generated.empty() ? null() : text(a.generated)},
             {"is_updatable", yes_or_no(!a.of_view)}});
    describe_type(out, environment, schema, a.type);
    if (a.identity != sql::Identity::none) describe_identity(out, a, sequences);
    const auto domain = std::ranges::find_if(
        domains, [&](const DomainOfColumn& one) { return one.relation == a.relation && one.position == a.position; });
    if (domain == domains.end()) continue;
    out.set("domain_catalog", text(environment.database));
    out.set("domain_schema", space(schema, domain->name));
    out.set("domain_name", own_name(schema, domain->name));
  }
  return out.take();
}

Rows information_udt_usage(const Environment& environment, const Schema& schema, sqlite3* db) {
  Rows out;
  for (const Attribute& a : all_attributes(schema, db)) {
    const Place place = place_of_relation(schema, a);
    const UserType type = user_type_of(schema, a.type.oid);
    out.push_back({text(environment.database), text(type.schema), text(type.name), text(environment.database), text(place.schema),
                   text(place.name), text(a.name)});
  }
  return out;
}

Rows information_domain_usage(const Environment& environment, const Schema& schema, sqlite3*) {
  Rows out;
  for (const auto& [relation, position, name] : domains_of_columns(schema)) {
    const auto table = std::ranges::find_if(schema.tables, [&](const auto& one) { return oid_of(one.first) == relation; });
    if (table == schema.tables.end()) continue;
    out.push_back({text(environment.database), space(schema, name), own_name(schema, name), text(environment.database),
                   space(schema, table->second.name), own_name(schema, table->second.name),
                   text(table->second.columns[static_cast<size_t>(position) - 1].name)});
  }
  return out;
}

/// Of arrays: a column's type is known here by its number, and what the array holds by "a" before that.
Rows information_element_types(const Environment& environment, const Schema& schema, sqlite3* db) {
  NamedRows out{"information_schema.element_types"};
  for (const Attribute& a : all_attributes(schema, db)) {
    const uint32_t element = type_of(a.type.oid).element;
    if (element == oid::unknown) continue;
    const Place place = place_of_relation(schema, a);
    const UserType made = user_type_of(schema, element);
    out.add({{"object_catalog", text(environment.database)},
             {"object_schema", text(place.schema)},
             {"object_name", text(place.name)},
             {"object_type", text("TABLE")},
             {"collection_type_identifier", text(std::to_string(a.position))},
             {"data_type", text(data_type_of(element))},
             {"udt_catalog", text(environment.database)},
             {"udt_schema", text(made.schema)},
             {"udt_name", text(made.name)},
             {"dtd_identifier", text("a" + std::to_string(a.position))}});
  }
  return out.take();
}

Rows information_domains(const Environment& environment, const Schema& schema, sqlite3*) {
  NamedRows out{"information_schema.domains"};
  for (const DomainView& domain : domains_in(schema)) {
    out.add({{"domain_catalog", text(environment.database)},
             {"domain_schema", space(schema, domain.name)},
             {"domain_name", own_name(schema, domain.name)},
             {"domain_default", domain.default_sql.empty() ? null() : text(domain.default_sql)},
             {"dtd_identifier", text("1")}});
    describe_type(out, environment, schema, domain.type);
  }
  return out.take();
}

Rows information_sequences(const Environment& environment, const Schema& schema, sqlite3*) {
  Rows out;
  for (const auto& [oid, name, sequence, table, position, type, identity] : sequences_in(schema)) {
    if (identity != sql::Identity::none) continue;
    const int64_t bits = type_of(type).size * int64_t{8};
    out.push_back({text(environment.database), space(schema, name), own_name(schema, name), text(type_of(type).words),
                   number(bits), number(2), number(0), text(std::to_string(sequence.start)), text(std::to_string(sequence.min)),
                   text(std::to_string(sequence.max)), text(std::to_string(sequence.increment)), yes_or_no(sequence.cycle)});
  }
  return out;
}

/// Tables and views whose names stand in a view.
Rows information_view_tables(const Environment& environment, const Schema& schema, sqlite3*) {
  Rows out;
  for (const auto& [id, view] : schema.views) {
    if (!is_relation(view)) continue;
    const sql::ParsedStatement s = sql::parse_statement(view.sql);
    std::set<std::string> read;
    for (size_t i = 0; i < s.tokens.size(); ++i) {
      if (!s.is_name(i)) continue;
      const std::string name = s.name(i);
      const sql::Table* const table = schema.find_table(name);
      const sql::View* const other = schema.find_view(name);
      if (table != nullptr) read.insert(table->name);
      if (other != nullptr && other->id < id && is_relation(*other)) read.insert(other->name);
    }
    for (const std::string& one : read)
      out.push_back({text(environment.database), space(schema, view.name), own_name(schema, view.name),
                     text(environment.database), space(schema, one), own_name(schema, one)});
  }
  return out;
}

Rows information_catalog(const Environment& environment, const Schema&, sqlite3*) { return {{text(environment.database)}}; }

}  // namespace

std::span<const CatalogTable> information_objects() {
  static constexpr std::array tables{
      CatalogTable{"information_schema.information_schema_catalog_name", information_catalog},
      CatalogTable{"information_schema.schemata", information_schemata},
      CatalogTable{"information_schema.tables", information_tables},
      CatalogTable{"information_schema.views", information_views},
      CatalogTable{"information_schema.view_table_usage", information_view_tables},
      CatalogTable{"information_schema.columns", information_columns},
      CatalogTable{"information_schema.column_udt_usage", information_udt_usage},
      CatalogTable{"information_schema.column_domain_usage", information_domain_usage},
      CatalogTable{"information_schema.element_types", information_element_types},
      CatalogTable{"information_schema.domains", information_domains},
      CatalogTable{"information_schema.sequences", information_sequences},
  };
  return tables;
}

}  // namespace ddb::pg
