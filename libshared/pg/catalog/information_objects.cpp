// information_schema: tables, views, their columns and what these are of.
#include <algorithm>
#include <iterator>

#include "pg/catalog/constraints.hpp"
#include "pg/catalog/domain_columns.hpp"
#include "pg/catalog/information_types.hpp"
#include "pg/catalog/values.hpp"
#include "pg/define/materialized.hpp"
#include "pg/translate/domain.hpp"
#include "pg/translate/view_changes.hpp"
#include "pg/translate/view_source.hpp"
#include "sql/parse/head.hpp"
#include "sql/schema_text/object_descriptor.hpp"
#include "sql/schema_text/table_descriptor.hpp"
#include "sql/schema_text/trigger_descriptor.hpp"

namespace ddb::pg {

namespace {

using namespace catalog;

bool is_changed_by_trigger(const Schema& schema, const sql::View& view, std::string_view event) {
  return std::ranges::any_of(schema.triggers_of(view.name),
                             [&](const sql::Trigger* trigger) { return descriptor_of(*trigger).event == event; });
}

void information_schemata(Rows& out, const Schema& schema) {
  const auto add = [&](std::string_view name) { out.add({out.environment.database, name, out.environment.user}); };
  for (const char* name : {"pg_catalog", "public", "information_schema"}) add(name);
  for (const auto& [stored, space] : sql::objects_of<sql::NamespaceDescriptor>(schema)) add(space.name);
}

void information_tables(Rows& out, const Schema& schema) {
  const auto add = [&](Place place, std::string_view type) {
    out.add("table_*, table_type, is_insertable_into, is_typed", {place, type, type != "VIEW", false});
  };
  for (const auto& [id, table] : schema.tables)
    if (!sql::Sequence::of(table) && find_query(schema, table.name) == nullptr)
      add(table.identity.place(), id >= temporary_ids ? "LOCAL TEMPORARY" : "BASE TABLE");
  for (const auto& [id, view] : schema.views) {
    if (!is_relation(view)) continue;
    add(view.identity.place(), "VIEW");
    out.set("is_insertable_into", {ViewChanges::of(view, schema).inserts});
  }
  for (const SystemRelation& one : system_relations()) add({one.schema, one.name}, one.view ? "VIEW" : "BASE TABLE");
}

void information_views(Rows& out, const Schema& schema) {
  for (const auto& [id, view] : schema.views) {
    if (!is_relation(view)) continue;
    const ViewChanges taken = ViewChanges::of(view, schema);
    const char* const check = std::array{"NONE", "LOCAL", "CASCADED"}.at(static_cast<size_t>(sql::query_of(view).options.check));
    out.add({view.identity.place(), view_query(view, schema, out.environment.settings->zone()), check,
             taken.updates && taken.deletes, taken.inserts, is_changed_by_trigger(schema, view, "UPDATE"),
             is_changed_by_trigger(schema, view, "DELETE"), is_changed_by_trigger(schema, view, "INSERT")});
  }
}

/// Of the catalogs' own columns, too.
std::vector<Attribute> all_attributes(const Schema& schema, Rows& rows) {
  std::vector<Attribute> out = attributes_in(schema, rows);
  std::ranges::move(system_attributes(rows), std::back_inserter(out));
  return out;
}

Place place_of_relation(const Schema& schema, const Attribute& a) {
  const SystemRelation* const system = a.relation < first_oid ? find_system_relation(a.relation) : nullptr;
  return system == nullptr ? place_of(schema, a.relation_name) : Place{system->schema, system->name};
}

/// By the table's oid and the column's position. A column of an earlier release is known by the constraint that it has from its domain.
std::map<std::pair<int64_t, int64_t>, std::string> domains_of_columns(const Schema& schema, const Rows& rows) {
  std::map<std::pair<int64_t, int64_t>, std::string> out;
  std::vector<Domain> domains;
  for (const auto& [id, view] : schema.types)
    if (auto domain = Domain::of(view)) domains.push_back(*std::move(domain));
  if (domains.empty()) return out;
  for (const auto& [id, table] : schema.tables)
    for (int64_t position = 0; const sql::TableDescriptor::Column& column : descriptor_of(table).columns)
      if (++position; !column.domain.empty()) out.emplace(std::pair{oid_of(id), position}, column.domain);
  const auto is_wanted = [&](const sql::Table& table) { return rows.wants(schema, table.id, table.name); };
  for (const ConstraintView& one : constraints_where(schema, Parentheses::all, is_wanted))
    for (const Domain& domain : domains)
      if (one.is_check() && one.columns.size() == 1 && one.name == domain.constraint())
        out.emplace(std::pair{oid_of(one.table->id), one.columns.front()}, domain.name);
  return out;
}

void describe_identity(Rows& out, const Schema& schema, const Attribute& a) {
  out.set("is_identity, identity_generation", {true, a.identity == sql::Identity::always ? "ALWAYS" : "BY DEFAULT"});
  for (const auto& [oid, name, one, table, position, type, identity] : sequences_of(schema, a.relation))
    if (static_cast<int64_t>(position) == a.position)
      out.set("identity_start, identity_increment, identity_maximum, identity_minimum, identity_cycle",
              {std::to_string(one.start), std::to_string(one.increment), std::to_string(one.max), std::to_string(one.min),
               one.cycle});
}

void information_columns(Rows& out, const Schema& schema) {
  const auto domains = domains_of_columns(schema, out);
  ViewChanges taken;
  for (const Attribute& a : all_attributes(schema, out)) {
    const sql::View* const view = a.of_view && a.relation >= first_oid ? schema.find_view(a.relation_name) : nullptr;
    if (a.position == 1) taken = view != nullptr ? ViewChanges::of(*view, schema) : ViewChanges{};
    out.add({place_of_relation(schema, a), a.name, a.position, or_null(a.default_sql), !a.not_null});
    out.identify(a);
    out.set("dtd_identifier, is_updatable",
            {std::to_string(a.position), !a.of_view || taken.is_updatable(static_cast<size_t>(a.position) - 1)});
    out.set("is_self_referencing, is_identity, identity_cycle", {false, false, false});
    out.set("is_generated, generation_expression", {a.generated.empty() ? "NEVER" : "ALWAYS", or_null(a.generated)});
    describe_type(out, schema, a.type);
    if (a.identity != sql::Identity::none) describe_identity(out, schema, a);
    if (const auto [domain, end] = domains.equal_range({a.relation, a.position});
        domain != end && !is_domain_array(declared_oid(schema, a.type)))
      out.set("domain_*", {place_of(schema, domain->second)});
  }
}

void column_udt_usage(Rows& out, const Schema& schema) {
  for (const Attribute& a : all_attributes(schema, out))
    out.add({user_type_of(schema, a.type.oid).place(), place_of_relation(schema, a), a.name});
}

void column_domain_usage(Rows& out, const Schema& schema) {
  for (const auto& [column, domain] : domains_of_columns(schema, out))
    for (const auto& [id, table] : schema.tables)
      if (oid_of(id) == column.first)
        out.add({place_of(schema, domain), table.identity.place(), table.columns[static_cast<size_t>(column.second) - 1].name});
}

/// Of arrays: a column's type is known here by its number, and what the array holds by "a" before that.
void element_types(Rows& out, const Schema& schema) {
  for (const Attribute& a : all_attributes(schema, out)) {
    const uint32_t element = type_of(a.type.oid).element;
    if (element == oid::unknown) continue;
    out.add({place_of_relation(schema, a), "TABLE", std::to_string(a.position), data_type_of(element)});
    out.set("udt_*, dtd_identifier", {user_type_of(schema, element).place(), "a" + std::to_string(a.position)});
  }
}

void information_domains(Rows& out, const Schema& schema) {
  for (const DomainView& domain : domains_in(schema)) {
    out.add("domain_*, domain_default, dtd_identifier", {place_of(schema, domain.name), or_null(domain.default_sql), "1"});
    describe_type(out, schema, domain.type);
  }
}

void information_sequences(Rows& out, const Schema& schema) {
  for (const auto& [oid, name, sequence, table, position, type, identity] : sequences_in(schema))
    if (identity == sql::Identity::none)
      out.add({place_of(schema, name), type_of(type).words, type_of(type).size * 8, 2, 0, std::to_string(sequence.start),
               std::to_string(sequence.min), std::to_string(sequence.max), std::to_string(sequence.increment), sequence.cycle});
}

void view_table_usage(Rows& out, const Schema& schema) {
  for (const auto& [id, view] : schema.views)
    if (is_relation(view))
      for (const auto& [oid, read] : relations_named_in(view, schema))
        if (schema.find_table(read) != nullptr || is_relation(*schema.find_object(read)))
          out.add({view.identity.place(), place_of(schema, read)});
}

void information_catalog(Rows& out, const Schema&) { out.add({out.environment.database}); }

}  // namespace

const Catalogs information_objects{
    {"information_schema_catalog_name", information_catalog},
    {"schemata", information_schemata},
    {"tables", information_tables},
    {"views", information_views},
    {"view_table_usage", view_table_usage},
    {"columns", information_columns, Catalog::cached, "table_name"},
    {"column_udt_usage", column_udt_usage},
    {"column_domain_usage", column_domain_usage},
    {"element_types", element_types},
    {"domains", information_domains},
    {"sequences", information_sequences},
};

}  // namespace ddb::pg
