#include "pg/query/declared_types.hpp"

#include "pg/parse/scan.hpp"
#include "pg/query/records.hpp"
#include "pg/query/resolutions.hpp"
#include "pg/query/writers.hpp"
#include "pg/type/composite.hpp"
#include "pg/type/definitions.hpp"
#include "sql/schema_text/table_descriptor.hpp"

namespace ddb::pg::queries {

TypeResolver::TypeResolver(Writers& all)
    : context_{all.context},
      conversions_{all.conversions},
      limits_{all.limits},
      expressions_{all.expressions},
      variables_{all.variables},
      in_definition_{all.in_definition} {}

std::string TypeResolver::domain_named(const Node& type) const {
  const Node& names = type["names"];
  if (!context_.domain || type["arrayBounds"] || names.at(0).text() == "pg_catalog") return {};
  std::string name = context_.stored_name(names.at(names.size() - 2).text(), names.back().text());
  return context_.domain(name).empty() ? std::string{} : name;
}

std::string TypeResolver::domain_in(const Node& node, Scope& scope) {
  if (node.is("TypeCast")) return domain_named(node["typeName"]);
  if (node.is("CoalesceExpr")) {
    std::string first = domain_in(node["args"].at(0), scope);
    return std::ranges::all_of(node["args"], [&](const Node& one) { return domain_in(one, scope) == first; }) ? first : "";
  }
  const Kind kind = node.is("ColumnRef") ? expressions_.expression(node, scope).kind : Kind{};
  const auto table = context_.schema.tables.find(kind.table);
  if (table == context_.schema.tables.end() || kind.place < 1) return {};
  return descriptor_of(table->second).column(table->second.columns.at(static_cast<size_t>(kind.place) - 1).name).domain;
}

Declared TypeResolver::declared(const Node& type) {
  const Descent descent{limits_};
  if (std::string domain = domain_named(type); !domain.empty()) {
    const auto tree = kept_tree("CREATE DOMAIN d AS " + context_.domain(domain));
    if (tree == nullptr) unsupported("domain " + domain + " here", type.offset());
    return {declared(tree->root()["typeName"]).kind, std::move(domain)};
  }
  const Node& names = type["names"];
  const std::string_view name = names.back().text();
  const std::string stored = context_.stored_name(names.at(names.size() - 2).text(), name);
  if (name == "record") return {{.type = oid::record}};
  if (name == "void" || name == "refcursor" || name == "cstring")
    return {{.type = type["arrayBounds"] ? oid::text_array : oid::text}};
  const sql::View* const view =
      context_.columns_of_view && !made_type(context_.schema, stored) ? context_.schema.find_view(stored) : nullptr;
  if (view != nullptr && !type["arrayBounds"] && type_of_cast(name) == oid::unknown) {
    std::vector<NamedKind> fields = context_.columns_of_view(*view);
    for (NamedKind& field : fields) field.kind = variable_kind(field.kind), field.kind.exact = field.kind.type == oid::numeric;
    return {record_kind(std::move(fields))};
  }
  Kind kind = conversions_.named(type);
  kind.exact = kind.type == oid::numeric;
  return {std::move(kind)};
}

Declared TypeResolver::declared(std::string_view words) {
  const Tokens tokens = scan(words);
  if (const size_t count = tokens.last(); count > 2 && tokens.is(count - 2, "%")) {
    if (!tokens.is(count - 1, "TYPE")) return declared(words.substr(0, tokens[count - 2].offset));
    if (count < 5) stop("42601", fmt::format("invalid type name \"{}\"", words));
    const Kind row = declared(words.substr(0, tokens[count - 4].offset)).kind;
    return {variable_kind(record_field(context_.schema, {.sql = "", .kind = row}, tokens.name(count - 3)).kind)};
  }
  const auto tree = kept_tree(fmt::format("SELECT NULL::{}", words));
  const Node* const type = tree == nullptr ? nullptr : &tree->root()["targetList"].at(0)["val"]["typeName"];
  if (type == nullptr || !*type) stop("42601", fmt::format("invalid type name \"{}\"", words));
  return placed_at_call(std::string_view::npos, [&] { return declared(*type); });
}

Value TypeResolver::in_domain(Value value, const std::string& domain, size_t offset) {
  const Descent descent{limits_};
  const auto tree = kept_tree("CREATE DOMAIN d AS " + context_.domain(domain));
  if (context_.resolutions != nullptr) context_.resolutions->objects.insert(domain);
  if (const std::string below = domain_named(tree->root()["typeName"]); !below.empty())
    value = in_domain(std::move(value), below, offset);
  value = conversions_.resolved(std::move(value));
  const bool once = draws(value.sql) && !in_definition_;
  const Value one = once ? Value{.sql = "one.given", .kind = value.kind} : value;
  GivenValues values{"", {{"value", one}}};
  std::vector<Value> checks;
  bool filled = false;
  for (const Node& constraint : tree->root()["constraints"]) {
    filled = filled || constraint["contype"].text() == "CONSTR_NOTNULL";
    if (constraint["contype"].text() == "CONSTR_CHECK")
      checks.push_back(conversions_.condition(variables_.with_values(constraint["raw_expr"], values, offset)));
  }
  if (checks.empty() && !filled) return value;
  Value out{.sql = fmt::format("pg_domain({}, {}, {}{})", one.sql, connected(checks, Level::ands).sql, sql::quote_text(domain),
                               filled ? ", 1" : ""),
            .kind = variable_kind(value.kind)};
  if (once) out.sql = fmt::format("(WITH one AS MATERIALIZED (SELECT {} AS given) SELECT {} FROM one)", value.sql, out.sql);
  return out;
}

Value TypeResolver::assigned(Value value, const Declared& type) {
  const uint32_t from = value.type(), to = type.kind.type;
  if (to == dynamic) return as_number(conversions_.resolved(std::move(value)));
  const bool by_cast =
      is_assignable(from, to) || from == dynamic || is_implicit(from, to) || (is_integer(from) && is_object_number(to));
  if (!by_cast && !is_string(from)) value = called("CAST", as_shown(std::move(value)), oid::text, " AS text");
  if (from == dynamic || !by_cast || is_record(from) || is_object_number(to) || (is_string(from) && is_enumeration(to)))
    value = conversions_.convert(std::move(value), to);
  const bool keeps =
      value.type() == to && (is_record(to) || is_object_number(to) || (to == oid::bpchar && type.kind.modifier < 0));
  value = keeps
              ? checked(with_spaces(std::move(value)))
              : conversions_.stored(std::move(value), type.kind, {.name = "value", .type = {}, .default_sql = {}, .missing = {}});
  value.kind = type.kind;
  return type.domain.empty() ? value : in_domain(std::move(value), type.domain, std::string_view::npos);
}

Declared TypeResolver::instantiated(const std::string& type, const Polymorphs& polymorphs) {
  if (!is_polymorphic(type)) {
    Declared out = declared(type);
    if (out.domain.empty()) out.kind.modifier = -1;  // PostgreSQL ignores it in a function's signature
    return out;
  }
  Kind element = polymorphs[polymorph_of(type, type.ends_with("range"))];
  if (element.type == oid::unknown && type.starts_with("anycompatible") && !type.ends_with("range")) element.type = oid::text;
  if (element.type == oid::unknown) stop("42804", "could not determine polymorphic type because input has type unknown");
  return {is_polymorphic_array(type) ? array_kind(element) : element};
}

Declared TypeResolver::result_of(const Callee& callee, const Polymorphs& polymorphs) {
  if (callee.columns.empty()) return instantiated(callee.returns, polymorphs);
  if (callee.columns.size() == 1 && !callee.procedure) return instantiated(callee.columns.front().type, polymorphs);
  std::vector<NamedKind> fields;
  for (const Callee::Column& column : callee.columns)
    fields.push_back({column.name.empty() ? fmt::format("column{}", fields.size() + 1) : column.name,
                      instantiated(column.type, polymorphs).kind});
  return {record_kind(std::move(fields))};
}

}  // namespace ddb::pg::queries
