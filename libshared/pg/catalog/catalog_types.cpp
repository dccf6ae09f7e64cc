// Types as PostgreSQL's catalogs show them.
#include <algorithm>
#include <array>
#include <set>

#include "pg/catalog/catalog.hpp"
#include "pg/catalog/domains.hpp"
#include "pg/catalog/operator_classes.hpp"
#include "pg/catalog/values.hpp"
#include "pg/type/composite.hpp"
#include "pg/type/enumeration.hpp"
#include "pg/type/range_type.hpp"
#include "pg/type/types.hpp"
#include "sql/tsearch/config.hpp"

namespace ddb::pg {

namespace {

using namespace catalog;
using sql::Schema;
using Rows = std::vector<CatalogRow>;

/// Of the function that reads a type's text: the one that reads its bytes, or writes them.
std::string binary_function(std::string_view reader, std::string_view does) {
  if (reader == "aclitemin") return "-";
  return std::string{reader.substr(0, reader.size() - 2)} + std::string{does};  // int4in, date_in
}

/// What pg_type says of a type, in its order.
struct TypeRow {
  int64_t oid;
  std::string_view name;
  int64_t space = catalog_namespace;
  int64_t size = -1;
  std::string_view kind = "b";
  char category = 'U';
  int64_t element = 0;
  int64_t array = 0;
  std::string_view reader;  // the function that makes one of a text
  std::string_view writer;
  int64_t relation = 0;  // that has its attributes
};
CatalogRow type_row(const TypeRow& t) {
  const bool by_value = is_by_value(t.size);
  return {number(t.oid),
          text(t.name),
          number(t.space),
          number(owner),
          number(t.size),
          boolean(by_value),
          text(t.kind),
          text(std::string{t.category}),
          boolean(false),
          boolean(true),
          text(t.oid == oid::box || t.oid == oid::box_array ? ";" : ","),
          number(t.relation),
          text(t.element == 0 ? "-"
               : t.size < 0   ? "array_subscript_handler"
                              : "raw_array_subscript_handler"),
          number(t.element),
          number(t.array),
          text(t.reader),
          text(t.writer),
          text(binary_function(t.reader, "recv")),
          text(binary_function(t.reader, "send")),
          text("-"),
          text("-"),
          text("-"),
          text(t.size == 8   ? "d"
               : t.size == 2 ? "s"
               : t.size == 1 ? "c"
                             : "i"),
          text(storage_of(static_cast<uint32_t>(t.oid))),
          boolean(false),
          number(0),
          number(-1),
          number(0),
          number(collation_number_of({static_cast<uint32_t>(t.oid)})),
          null(),
          null(),
          null()};
}

/// What pg_type says of a kind of types that CREATE TYPE makes.
struct MadeKind {
  std::string_view kind;
  char category;
  int64_t size;
  std::string_view reader, writer;
};

MadeKind made_kind(uint32_t type) {
  if (is_composite(type)) return {"c", 'C', -1, "record_in", "record_out"};
  if (is_made_range(type)) return {"r", 'R', -1, "range_in", "range_out"};
  return {"e", 'E', 4, "enum_in", "enum_out"};
}

/// Those of CREATE TYPE, those of tables' rows, and the arrays of both.
void add_made_types(const Schema& schema, Rows& out) {
  const auto add = [&](uint64_t id, const std::string& name, uint32_t type) {
    const MadeKind its = made_kind(type);
    const Place place = pg::place_of(schema, name);
    const int64_t space = namespace_oid(schema, name);
    const std::string array = "_" + std::string{place.name};
    const int64_t array_oid = array_type_of(type).oid;
    out.push_back(type_row({.oid = type,
                            .name = place.name,
                            .space = space,
                            .size = its.size,
                            .kind = its.kind,
                            .category = its.category,
                            .array = array_oid,
                            .reader = its.reader,
                            .writer = its.writer,
                            .relation = is_composite(type) ? oid_of(id) : 0}));
    out.push_back(type_row({.oid = array_oid,
                            .name = array,
                            .space = space,
                            .category = 'A',
                            .element = type,
                            .reader = "array_in",
                            .writer = "array_out"}));
  };
  for (const auto& [id, view] : schema.views)
    if (const auto made = schema.tables.contains(id) ? std::nullopt : made_type(schema, view.name))
      add(id, view.name, made->type);
  for (const auto& [id, table] : schema.tables)
    if (!sql::Sequence::of(table)) add(id, table.name, type_of_composite(table.name));
}

/// A domain's row is that of the type below it, which `out` has, but for these columns.
void add_domains(const Schema& schema, Rows& out) {
  constexpr size_t typname = 1, typnamespace = 2, typtype = 6, typrelid = 11, typelem = 13, typarray = 14, typnotnull = 24,
                   typbasetype = 25, typtypmod = 26, typdefaultbin = 29, typdefault = 30;
  for (const DomainView& domain : domains_in(schema)) {
    const auto below = std::ranges::find(out, number(domain.type.oid), [](const CatalogRow& row) { return row.front(); });
    if (below == out.end()) continue;
    CatalogRow row = *below;
    row.front() = number(domain.oid), row[typtype] = text("d");
    row[typname] = own_name(schema, domain.name), row[typnamespace] = number(namespace_oid(schema, domain.name));
    row[typrelid] = row[typelem] = row[typarray] = number(0);
    row[typnotnull] = boolean(domain.not_null), row[typbasetype] = number(domain.base);
    row[typtypmod] = number(domain.base == domain.type.oid ? domain.type.modifier : -1);
    if (!domain.default_sql.empty()) row[typdefaultbin] = row[typdefault] = text(domain.default_sql);
    out.push_back(std::move(row));
  }
}

/// Of each range that is known, PostgreSQL's own and those of CREATE TYPE.
Rows pg_range(const Environment&, const Schema& schema, sqlite3*) {
  Rows out;
  const auto add = [&](uint32_t type) {
    const uint32_t element = element_of_range(type);
    out.push_back({number(type), number(element), null(), number(collation_number_of({element})),
                   number(operator_class_of(element)), text("-"), text("-")});
  };
  for (const Type& type : types())
    if (is_range(type.oid)) add(type.oid);
  for (const auto& [id, view] : schema.views)
    if (const auto made = RangeType::of(view)) add(made->type());
  return out;
}

/// date_in, but textin: what a type's functions are called tells its age.
bool is_underscored(uint32_t type) {
  return is_time(type) || is_renamed(type) || type == oid::json || type == oid::jsonb || type == oid::numeric ||
         type == oid::uuid || type == oid::inet || type == oid::cidr || type == oid::macaddr || type == oid::xml ||
         type == oid::record;
}

}  // namespace

bool is_by_value(int64_t size) { return size == 1 || size == 2 || size == 4 || size == 8; }

/// pg_dump compares a column's with its type's.
std::string_view storage_of(uint32_t type) {
  if (type == oid::numeric || type == oid::inet || type == oid::cidr) return "m";
  return type_of(type).size > 0 || type == oid::int2vector || type == oid::oidvector || type == oid::tsquery ? "p" : "x";
}

namespace {

Rows pg_enum(const Environment&, const Schema& schema, sqlite3*) {
  Rows out;
  for (const auto& [id, view] : schema.views) {
    const auto type = Enumeration::of(view);
    for (size_t i = 0; type && i < type->labels.size(); ++i)
      out.push_back({number(oid_of(id) * 1000 + static_cast<int64_t>(i)), number(type->type()),
                     number(static_cast<int64_t>(i) + 1), text(type->labels[i])});
  }
  return out;
}

Rows pg_ts_config(const Environment&, const Schema&, sqlite3*) {
  constexpr int64_t default_parser = 3722;
  Rows out;
  for (const sql::tsearch::Config& config : sql::tsearch::configs)
    out.push_back({number(config.oid), text(config.name), number(catalog_namespace), number(owner), number(default_parser)});
  return out;
}

Rows pg_type(const Environment&, const Schema& schema, sqlite3*) {
  Rows out;
  add_made_types(schema, out);
  for (const Type& type : types()) {
    const bool vector = type.oid == oid::int2vector || type.oid == oid::oidvector;
    const std::string name{type.name};
    const bool array = type.element != oid::unknown && !vector;
    const Type& own_array = array_type_of(type.oid);
    out.push_back(type_row({.oid = type.oid,
                            .name = type.name,
                            .size = type.size,
                            .kind = type.oid == oid::record ? "p"
                                    : is_range(type.oid)    ? "r"
                                                            : "b",
                            .category = type.category,
                            .element = type.oid == oid::name ? uint32_t{oid::character} : type.element,
                            .array = own_array.element == type.oid ? own_array.oid : 0,
                            .reader = array                ? "array_in"
                                      : is_range(type.oid) ? "range_in"
                                                           : name + (is_underscored(type.oid) ? "_in" : "in"),
                            .writer = array                ? "array_out"
                                      : is_range(type.oid) ? "range_out"
                                                           : name + (is_underscored(type.oid) ? "_out" : "out")}));
  }
  add_domains(schema, out);
  return out;
}

}  // namespace

std::vector<CatalogRow> type_dependencies(const Schema& schema) {
  constexpr int64_t oid_of_class = 1259, oid_of_type = 1247;
  Rows out;
  for (const DomainView& domain : domains_in(schema))
    out.push_back(
        {number(oid_of_type), number(domain.oid), number(0), number(oid_of_type), number(domain.base), number(0), text("n")});
  for (const auto& [id, view] : schema.views) {
    const auto type = Composite::of(view);
    if (!type) continue;
    out.push_back(
        {number(oid_of_class), number(oid_of(id)), number(0), number(oid_of_type), number(type->type()), number(0), text("i")});
    for (size_t i = 0; i < type->attributes.size(); ++i) {
      const uint32_t held = type_written(schema, type->attributes[i].type).oid;
      const uint32_t one = type_of(held).element == oid::unknown ? held : type_of(held).element;
      if (made_type(schema, one))
        out.push_back({number(oid_of_class), number(oid_of(id)), number(static_cast<int64_t>(i) + 1), number(oid_of_type),
                       number(one), number(0), text("n")});
    }
  }
  return out;
}

const std::vector<std::string>& type_functions() {
  static const std::vector<std::string> all = [] {
    constexpr size_t reader = 15, functions = 4;  // columns of pg_type
    std::set<std::string> out;
    Rows types = pg_type({}, {}, nullptr);
    for (const uint32_t made : {type_of_enumeration(""), type_of_made_range("", oid::text), type_of_composite("")})
      types.push_back(type_row({.oid = made, .name = {}, .reader = made_kind(made).reader, .writer = made_kind(made).writer}));
    for (const CatalogRow& type : types)
      for (size_t i = reader; i < reader + functions; ++i) out.insert(std::get<std::string>(type[i]));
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

std::span<const CatalogTable> type_catalogs() {
  static constexpr std::array tables{
      CatalogTable{"pg_type", pg_type},
      CatalogTable{"pg_enum", pg_enum},
      CatalogTable{"pg_range", pg_range},
      CatalogTable{"pg_ts_config", pg_ts_config},
  };
  return tables;
}

}  // namespace ddb::pg
