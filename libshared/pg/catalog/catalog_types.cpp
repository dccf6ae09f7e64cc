// Types as PostgreSQL's catalogs show them.
#include <algorithm>
#include <set>

#include "pg/catalog/domain_columns.hpp"
#include "pg/catalog/operator_classes.hpp"
#include "pg/catalog/values.hpp"
#include "pg/type/composite.hpp"
#include "pg/type/enumeration.hpp"
#include "pg/type/range.hpp"
#include "pg/type/system_relations.hpp"
#include "sql/schema_text/object_descriptor.hpp"
#include "sql/tsearch/config.hpp"

namespace ddb::pg {

namespace {

using namespace catalog;

/// What pg_type says of a type.
struct TypeRow {
  uint32_t oid;
  std::string name;
  std::string stem;  // of its functions' names: int4 for int4in and int4send
  char kind = 'b';
  char category = 'U';
  int64_t size = -1;
  int64_t element = 0;
  int64_t array = 0;
  int64_t space = catalog_namespace;
  int64_t relation = 0;  // that has its attributes
  int64_t role = owner;

  /// `does`: in, out, recv or send.
  std::string function(std::string_view does) const {
    return stem == "aclitem" && does.size() > 3 ? "-" : stem + std::string{does};
  }
};

void add_type(Rows& out, const TypeRow& t) {
  const char align = t.size == 8 ? 'd' : t.size == 2 ? 's' : t.size == 1 ? 'c' : 'i';
  out.add({t.oid, t.name, t.space, t.role, t.size, is_by_value(t.size), t.kind, t.category});
  out.set("typisdefined, typdelim, typrelid", {true, t.oid == oid::box || t.oid == oid::box_array ? ";" : ",", t.relation});
  out.set("typsubscript", {t.element == 0 ? "-" : t.size < 0 ? "array_subscript_handler" : "raw_array_subscript_handler"});
  out.set("typinput, typoutput, typreceive, typsend",
          {t.function("in"), t.function("out"), t.function("recv"), t.function("send")});
  out.set("typelem, typarray, typmodin, typmodout, typanalyze", {t.element, t.array, "-", "-", "-"});
  out.set("typalign, typstorage, typtypmod, typcollation", {align, storage_of(t.oid), -1, collation_number_of({t.oid})});
}

/// date_in, but textin: what a type's functions are called tells its age.
bool is_underscored(uint32_t type) {
  return is_time(type) || is_renamed(type) || type == oid::json || type == oid::jsonb || type == oid::numeric ||
         type == oid::uuid || type == oid::inet || type == oid::cidr || type == oid::macaddr || type == oid::xml ||
         type == oid::record;
}

std::vector<TypeRow> built_in_types() {
  std::vector<TypeRow> out;
  for (const Type& type : types()) {
    TypeRow& row =
        out.emplace_back(type.oid, std::string{type.name}, std::string{type.name} + (is_underscored(type.oid) ? "_" : ""));
    if (is_range(type.oid)) row.stem = "range_", row.kind = 'r';
    if (is_multirange(type.oid)) row.stem = "multirange_", row.kind = 'm';
    if (type.oid == oid::record) row.kind = 'p';
    if (type.element != oid::unknown && type.oid != oid::int2vector && type.oid != oid::oidvector) row.stem = "array_";
    row.category = type.category, row.size = type.size, row.element = type.oid == oid::name ? oid::character : type.element;
    if (const Type& array = array_type_of(type.oid); array.element == type.oid) row.array = array.oid;
  }
  // pg_attribute and pg_proc name these too.
  out.push_back({24, "regproc", "regproc", 'b', 'N', 4});
  out.push_back({2205, "regclass", "regclass", 'b', 'N', 4});
  out.push_back({2278, "void", "void_", 'p', 'P', 4});
  return out;
}

/// Those of CREATE TYPE, those of the rows of tables and views, and the arrays of both.
std::vector<TypeRow> made_types(const Schema& schema) {
  std::vector<TypeRow> out;
  const auto add = [&](uint64_t id, const std::string& stored, uint32_t type) {
    const std::string name{place_of(schema, stored).name};
    TypeRow row = is_composite(type)    ? TypeRow{type, name, "record_", 'c', 'C'}
                  : is_made_range(type) ? TypeRow{type, name, "range_", 'r', 'R'}
                                        : TypeRow{type, name, "enum_", 'e', 'E', 4};
    row.array = array_type_of(type).oid, row.space = namespace_oid(schema, stored),
    row.relation = is_composite(type) ? oid_of(id) : 0;
    row.role = owner_oid(schema, id);
    out.push_back(row);
    out.push_back({array_type_of(type).oid, "_" + name, "array_", 'b', 'A', -1, type, 0, row.space, 0, row.role});
  };
  for (const auto& [id, view] : schema.types)
    if (const auto made = schema.tables.contains(id) ? std::nullopt : made_type(schema, view.name))
      add(id, view.name, made->type);
  for (const auto& [id, table] : schema.tables)
    if (!sql::Sequence::of(table)) add(id, table.name, type_of_composite(table.name));
  for (const auto& [id, view] : schema.views)
    if (is_relation(view)) add(id, view.name, type_of_composite(view.name));
  return out;
}

void pg_type(Rows& out, const Schema& schema) {
  std::vector<TypeRow> all = made_types(schema);
  std::ranges::move(built_in_types(), std::back_inserter(all));
  for (const SystemRelation& one : system_relations())
    all.push_back({row_type_number(one), std::string{one.name}, "record_", 'c', 'C', -1, 0, 0,
                   one.schema == "pg_catalog" ? catalog_namespace : information_namespace, one.oid});
  for (const TypeRow& one : all) add_type(out, one);
  for (const DomainView& domain : domains_in(schema)) {
    const auto below = std::ranges::find(all, domain.type.oid, &TypeRow::oid);
    if (below == all.end()) continue;
    add_type(out, *below);  // but for these columns
    out.set("oid, typname, typnamespace", {domain.oid, place_of(schema, domain.name).name, namespace_oid(schema, domain.name)});
    out.set("typowner", {owner_oid(schema, schema.find_type(domain.name)->id)});
    out.set("typtype, typrelid, typelem, typarray, typnotnull", {"d", 0, 0, domain.oid + domain_array_oids, domain.not_null});
    out.set("typcollation", {collation_number_of(domain.type, &schema)});
    out.set("typbasetype, typtypmod", {domain.base, domain.base == domain.type.oid ? domain.type.modifier : -1});
    out.set("typdefaultbin, typdefault", {or_null(domain.default_sql), or_null(domain.default_sql)});
    add_type(out, {oid::text_array, "_" + std::string{place_of(schema, domain.name).name}, "array_", 'b', 'A', -1});
    out.set("oid, typelem, typnamespace", {domain.oid + domain_array_oids, domain.oid, namespace_oid(schema, domain.name)});
    out.set("typsubscript, typowner", {"array_subscript_handler", owner_oid(schema, schema.find_type(domain.name)->id)});
  }
}

/// Of each range that is known, PostgreSQL's own and those of CREATE TYPE.
void pg_range(Rows& out, const Schema& schema) {
  const auto add = [&](uint32_t type) {
    const uint32_t element = element_of_range(type);
    out.add({type, element, is_made_range(type) ? std::nullopt : std::optional<int64_t>{multirange_of(type)},
             collation_number_of({element}), operator_class_of(element), "-", "-"});
  };
  for (const Type& type : types())
    if (is_range(type.oid)) add(type.oid);
  for (const auto& [id, view] : schema.types)
    if (const auto made = RangeType::of(view)) add(made->type());
}

void pg_enum(Rows& out, const Schema& schema) {
  for (const auto& [stored, type] : sql::objects_of<sql::EnumDescriptor>(schema))
    for (size_t i = 0; i < type.labels.size(); ++i)
      out.add({oid_of(stored.id) * 1000 + static_cast<int64_t>(i), type_of_enumeration(stored.name), i + 1, type.labels[i]});
}

void pg_ts_config(Rows& out, const Schema&) {
  constexpr int64_t default_parser = 3722;
  for (const sql::tsearch::Config& config : sql::tsearch::configs)
    out.add({config.oid, config.name, catalog_namespace, owner, default_parser});
}

}  // namespace

bool is_by_value(int64_t size) { return size == 1 || size == 2 || size == 4 || size == 8; }

/// pg_dump compares a column's with its type's.
std::string_view storage_of(uint32_t type) {
  if (type == oid::numeric || type == oid::inet || type == oid::cidr) return "m";
  return type_of(type).size > 0 || type == oid::int2vector || type == oid::oidvector || type == oid::tsquery ? "p" : "x";
}

void add_type_dependencies(Rows& out, const Schema& schema) {
  constexpr int64_t of_class = 1259, of_type = 1247;  // the oids of pg_class and pg_type
  for (const DomainView& domain : domains_in(schema)) {
    out.add({of_type, domain.oid, 0, of_type, domain.base, 0, "n"});
    out.add({of_type, domain.oid + domain_array_oids, 0, of_type, domain.oid, 0, "i"});
  }
  for (const auto& [id, view] : schema.types) {
    const auto type = Composite::of(view);
    if (!type) continue;
    out.add({of_class, oid_of(id), 0, of_type, type->type(), 0, "i"});
    for (size_t i = 0; i < type->attributes.size(); ++i) {
      const DeclaredType field = type_written(schema, type->attributes[i].type);
      if (!field.domain.empty())
        out.add({of_class, oid_of(id), i + 1, of_type, oid_of(schema.find_type(field.domain)->id), 0, "n"});
      const uint32_t held = field.oid;
      const uint32_t one = type_of(held).element == oid::unknown ? held : type_of(held).element;
      const auto made = made_type(schema, one);
      if (made) out.add({of_class, oid_of(id), i + 1, of_type, one, 0, "n"});
      if (const sql::Table* const table = made ? schema.find_table(made->name) : nullptr)  // which a dump has to create first
        out.add({of_class, oid_of(id), i + 1, of_class, oid_of(table->id), 0, "n"});
    }
  }
}

const std::vector<std::string>& type_functions() {
  static const std::vector<std::string> all = [] {
    std::vector<TypeRow> types = built_in_types();  // which have those of ranges and composites
    types.push_back({0, "", "enum_"});
    std::set<std::string> out;
    for (const TypeRow& type : types)
      for (const char* const does : {"in", "out", "recv", "send"}) out.insert(type.function(does));
    out.erase("-");
    return std::vector<std::string>{out.begin(), out.end()};
  }();
  return all;
}

int64_t type_function_number(std::string_view name) {
  constexpr int64_t first = 13'600;
  const auto found = std::ranges::lower_bound(type_functions(), name);
  return found == type_functions().end() || *found != name ? 0 : first + (found - type_functions().begin());
}

const Catalogs type_catalogs{
    {"pg_type", pg_type},
    {"pg_enum", pg_enum},
    {"pg_range", pg_range},
    {"pg_ts_config", pg_ts_config},
};

}  // namespace ddb::pg
