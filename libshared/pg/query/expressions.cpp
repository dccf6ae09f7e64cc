#include "pg/query/expressions.hpp"

#include <charconv>

#include "pg/query/comparisons.hpp"
#include "pg/query/records.hpp"
#include "pg/query/resolutions.hpp"
#include "pg/query/writers.hpp"
#include "pg/type/collation.hpp"
#include "pg/type/composite.hpp"
#include "pg/type/decimal.hpp"
#include "pg/type/name_resolver.hpp"
#include "pg/type/values.hpp"

namespace ddb::pg::queries {

namespace {

/// CURRENT_DATE and its like, by the end of their node's `op`.
std::string session_word(const Node& node) {
  std::string name = sql::to_lower(node["op"].text().substr(std::string_view{"SVFOP_"}.size()));
  if (name.ends_with("_n")) name.resize(name.size() - 2);
  return name;
}

/// A name, and whether it is only that of a type or of CASE, which one from outside replaces.
std::pair<std::string, bool> name_of(const Node& node) {
  if (node.is("ColumnRef") || node.is("A_Indirection")) {
    const Node& path = node[node.is("ColumnRef") ? "fields" : "indirection"];
    for (size_t i = path.size(); i-- > 0;)
      if (path.at(i).is("String")) return {std::string{path.at(i).text()}, false};
    return name_of(node["arg"]);
  }
  if (node.is("FuncCall")) {  // a stored text has "shop.f"
    const std::string_view function = node["funcname"].back().text();
    return {std::string{function.substr(function.rfind('.') + 1)}, false};
  }
  if (node.is("CollateClause")) return name_of(node["arg"]);
  if (node.is("TypeCast") || node.is("CaseExpr")) {
    auto inner = name_of(node[node.is("TypeCast") ? "arg" : "defresult"]);
    if (!inner.second) return inner;
    const std::string_view type = node["typeName"]["names"].back().text();
    return {std::string{type.empty() ? "case" : type.substr(type.rfind('.') + 1)}, true};
  }
  if (node.is("SubLink") && node["subLinkType"].text() == "EXPR_SUBLINK") {
    const Node* select = &node["subselect"];
    while ((*select)["larg"]) select = &(*select)["larg"];
    const Node& first = (*select)["targetList"].at(0);
    if (!first) return {"column1", false};
    return {first["name"] ? std::string{first["name"].text()} : name_of(first["val"]).first, false};
  }
  if (node.is("SQLValueFunction")) return {session_word(node), false};
  if (node.is("MinMaxExpr")) return {node["op"].text() == "IS_LEAST" ? "least" : "greatest", false};
  const std::string_view what = node.is("SubLink")  ? node["subLinkType"].text()
                                : node.is("A_Expr") ? node["kind"].text()
                                                    : node.type();
  static constexpr std::pair<std::string_view, const char*> words[]{
      {"EXISTS_SUBLINK", "exists"}, {"ARRAY_SUBLINK", "array"}, {"A_ArrayExpr", "array"},    {"RowExpr", "row"},
      {"CoalesceExpr", "coalesce"}, {"AEXPR_NULLIF", "nullif"}, {"GroupingFunc", "grouping"}};
  const auto word = look_up(words, what);
  return {word.value_or("?column?"), !word};
}

}  // namespace

std::string result_name(const Node& expression) { return name_of(expression).first; }

ExpressionWriter::ExpressionWriter(Writers& all)
    : context_{all.context},
      conversions_{all.conversions},
      limits_{all.limits},
      groups_{all.groups},
      returning_{all.returning},
      operators_{all.operators},
      subqueries_{all.subqueries},
      calls_{all.calls},
      user_calls_{all.user_calls},
      call_plan_{all.call_plan},
      volatility_{all.volatility},
      dialect_{all.dialect},
      portable_{all.portable} {}

Value ExpressionWriter::expression(const Node& node, Scope& scope) {
  const Descent descent{limits_};
  if (const auto key = scope.groups && !scope.in_aggregate ? groups_.key_of(node, scope) : std::nullopt) {
    if (context_.resolutions != nullptr) {  // the key is another node, whose names stand elsewhere
      scope.in_aggregate = true;
      expression(node, scope);
      scope.in_aggregate = false;
    }
    return node.skip(), ++scope.references, scope.groups->column(*key);
  }
  const bool returns_query = returning_.is_active() && &scope == &returning_.clause().scope &&
                             (node.is("SubLink") || (node["lexpr"].is("RowExpr") && node["rexpr"].is("SubLink")));
  auto own = user_calls_.users_expression(node, scope);
  Value value = own                    ? *std::move(own)
                : returns_query        ? returning_.returned_subquery(node, scope)
                : context_.is_loose()  ? portable_.portable(node, scope)
                : context_.is_stored() ? portable_.exact(node, scope)
                                       : any_expression(node, scope);
  if (scope.grouping) scope.grouping->note_expression(node, value.sql);
  if (call_plan_.runs_ahead(node) && !node.is("FuncCall")) value = call_plan_.ahead(std::move(value));
  value.kind.fields = record_fields(context_.schema, value.kind);  // they decide which records are equal
  if (context_.resolutions != nullptr) context_.resolutions->types.insert(value.type());
  limits_.check_size(value.sql);
  if (const size_t offset = node.offset(); offset != std::string_view::npos && !node.is("TypeCast")) value.offset = offset;
  return value;
}

Value ExpressionWriter::any_expression(const Node& node, Scope& scope) {
  if (node.is("ColumnRef")) return column(node, scope);
  if (node.is("A_Const")) return constant(node);
  if (node.is("A_ArrayExpr")) return array(node, scope, nullptr);
  if (node.is("ParamRef") && node["number"].number() > 0)
    return conversions_.parameter(static_cast<size_t>(node["number"].number()));
  if (node.is("CurrentOfExpr")) unsupported("WHERE CURRENT OF", node.offset(), "fetch the key of the row, and compare with it");
  if (node.is("A_Expr")) return operators_.operation(node, scope);
  if (node.is("BoolExpr")) return operators_.logic(node, scope);
  if (node.is("FuncCall")) return calls_.call(node, scope);
  if (node.is("TypeCast")) return cast(node, scope);
  if (node.is("NullTest")) return operators_.null_test(node, scope);
  if (node.is("BooleanTest")) return operators_.truth_test(node, scope);
  if (node.is("SubLink")) return subqueries_.subquery(node, scope);
  if (node.is("CaseExpr")) return cases(node, scope);
  if (node.is("CoalesceExpr")) return coalesce(node, scope);
  if (node.is("MinMaxExpr")) return extreme(node, scope);
  if (node.is("RowExpr")) return row(node, scope);
  if (node.is("A_Indirection")) return indirection(node, scope);
  if (node.is("CollateClause")) return collation(node, scope);
  if (node.is("SQLValueFunction")) return session_value(node, scope);
  if (node.is("GroupingFunc")) return groups_.grouping(node, scope);
  stop("0A000", fmt::format("this kind of expression is not supported here: {}", node.type()), node.offset());
}

std::vector<Value> ExpressionWriter::expressions(const Node& list, Scope& scope) {
  std::vector<Value> out;
  out.reserve(list.size());
  for (const Node& node : list) out.push_back(expression(node, scope));
  return out;
}

Value ExpressionWriter::condition(const Node& node, Scope& scope) {
  tested_ = &node;
  return volatility_.for_each_row(conversions_.condition(expression(node, scope)), node, scope);
}

Value ExpressionWriter::constant(const Node& node) {
  if (const Node& whole = node["ival"]) return number_constant(std::string{whole.text()}, oid::int4);
  if (const Node& text = node["sval"]) {
    Value out = text_constant(std::string{text.text()}, oid::unknown);
    return out.form = Form::untyped, out;
  }
  if (const Node& truth = node["boolval"]) return number_constant(truth.text().empty() ? "FALSE" : "TRUE", oid::boolean);
  if (node["isnull"]) return {.sql = "NULL", .form = Form::null};
  if (const std::string_view bits = node["bsval"].text(); !bits.empty()) {
    // x'00ff' is SQLite's blob, unless it is cast to bits or a number.
    const auto bytes = bits.front() == 'x' ? bytea_of(fmt::format("\\{}", bits)) : refuse("22P02", "");
    if (bytes)
      return {
          .sql = fmt::format("x'{}'", bits.substr(1)), .kind = {.type = oid::bytea, .nullable = false}, .form = Form::constant};
    return called("pg_bits", text_constant(std::string{bits}), oid::bit);
  }
  const std::string_view digits = node["fval"].text();
  int64_t whole = 0;
  const auto [end, failed] = std::from_chars(digits.begin(), digits.end(), whole);
  if (failed == std::errc{} && end == digits.end())
    return number_constant(std::to_string(whole), whole == INT32_MIN ? oid::int4 : oid::int8);
  const auto number = Decimal::of(digits);
  if (!number) stop("22003", "value overflows numeric format", node.offset());
  return number_constant(number->text(), oid::numeric);
}

Value ExpressionWriter::column(const Node& node, Scope& scope) {
  const Node& names = node["fields"];
  const std::string_view name = names.back().text(), table = names.size() > 1 ? names.at(names.size() - 2).text() : "";
  auto found = names.back().is("A_Star") ? scope.row(table) : scope.column(table, name, node.offset());
  if (found && context_.strict && !names.back().is("A_Star") && !scope.note_exact(node, table, name))
    stop("42703", fmt::format("column \"{}\" does not exist", name), node.offset());
  const Source* const named = found || !table.empty() ? nullptr : scope.source(name).second;
  if (named != nullptr && (named->alias.empty() || named->table != 0 || !context_.schema.find_table(name)))
    found = scope.row(name);
  if (!found && !names.back().is("A_Star")) found = dialect_.sqlite_column(table, name, scope);
  if (!found && !table.empty() && scope.source(table).second == nullptr)
    stop("42P01", fmt::format("missing FROM-clause entry for table \"{}\"", table), node.offset());
  if (!found && !scope.sources.empty() && (name == "xmin" || name == "xmax" || name == "cmin" || name == "cmax")) {
    if (name == "xmax" && returning_.is_active() && returning_.clause().statement.is("InsertStmt"))
      return returning_.clause().was_updated();
    unsupported(fmt::format("the system column {}", name), node.offset(),
                "only RETURNING of an INSERT has xmax; keep a version in a column");
  }
  if (!found && table.empty()) stop("42703", fmt::format("column \"{}\" does not exist", name), node.offset());
  if (!found) stop("42703", fmt::format("column {}.{} does not exist", table, name), node.offset());
  if (context_.resolutions != nullptr) context_.resolutions->add_column(node, scope);
  return *std::move(found);
}

Value ExpressionWriter::cast(const Node& node, Scope& scope) {
  const Node& given = node["arg"];
  if (const Node& scale = node["typeName"]["typmods"].at(1)["ival"]; scale.number() < 0 && !node["typeName"]["arrayBounds"]) {
    node["typeName"].skip();  // only a numeric has such a scale
    return called("pg_numeric_round", as_digits(expression_as(oid::numeric, given, scope)), oid::numeric,
                  fmt::format(", {}", scale.number()));
  }
  const Kind type = conversions_.named(node["typeName"]);
  if (given.is("A_ArrayExpr") && is_array(type.type) && type.type != oid::regtype_array) return array(given, scope, &type);
  const bool of_bits = given["bsval"] && (is_bits(type.type) || is_integer(type.type));
  Value value =
      of_bits ? called("pg_bits", text_constant(std::string{given["bsval"].text()}), oid::bit) : expression(given, scope);
  if (type.type == regclass && value.form == Form::untyped) value = text_constant(context_.stored_text(value.said));
  if (type.type == oid::regtype && value.form == Form::untyped &&
      made_type(context_.schema, NameResolver{context_.schema, context_.path}.type("", value.said)))
    value = text_constant(context_.stored_name("", value.said));
  return conversions_.cast(std::move(value), type);
}

/// `wanted`: the type that it is cast to, which its elements get at once.
Value ExpressionWriter::array(const Node& node, Scope& scope, const Kind* wanted) {
  constexpr size_t part_size = 100;  // SQLite's functions take 127 arguments
  std::vector<Value> items;
  for (const Node& item : node["elements"]) {
    const Descent descent{limits_};
    items.push_back(item.is("A_ArrayExpr") ? array(item, scope, wanted) : expression(item, scope));
  }
  if (items.empty() && wanted == nullptr) return {.sql = "'{}'", .form = Form::untyped, .said = "{}"};
  const bool nested = std::ranges::any_of(items, [](const Value& item) { return is_array(item.type()); });
  const Kind kind = wanted == nullptr ? Comparisons{conversions_}.common(items)
                    : nested          ? *wanted
                                      : Kind{.type = type_of(wanted->type).element, .modifier = wanted->modifier};
  for (Value& item : items)
    item = as_element(wanted == nullptr ? conversions_.convert(std::move(item), kind.type)
                                        : conversions_.cast(std::move(item), kind));
  std::vector<std::string> parts;
  for (size_t first = 0; first < items.size(); first += part_size)
    parts.push_back(fmt::format("pg_array{}({})", nested ? "s" : "",
                                listed(std::span{items}.subspan(first, std::min(part_size, items.size() - first)))));
  for (size_t step = 1; step < parts.size(); step *= 2)
    for (size_t i = 0; i + step < parts.size(); i += 2 * step)
      parts[i] = fmt::format("pg_array_join({}, {})", parts[i], parts[i + step]);
  Value out{.sql = parts.empty() ? "'{}'" : std::move(parts.front()), .kind = array_kind(kind)};
  out.kind.nullable = false;
  return wanted == nullptr ? out : conversions_.convert(std::move(out), wanted->type);
}

std::vector<Value> ExpressionWriter::expanded_items(const Node& list, Scope& scope) {
  std::vector<Value> out;
  for (const Node& item : list) {
    Value value = expression(item, scope);
    const auto fields =
        item["fields"].back().is("A_Star") && is_record(value.type()) ? record_fields(context_.schema, value.kind) : nullptr;
    for (size_t i = 0; fields && i < fields->size(); ++i) out.push_back(record_field(context_.schema, value, i));
    if (!fields) out.push_back(std::move(value));
  }
  return out;
}

Value ExpressionWriter::row(const Node& node, Scope& scope) {
  std::vector<Value> parts = expanded_items(node["args"], scope);
  std::vector<NamedKind> fields;
  for (const Value& part : parts) {
    fields.push_back({fmt::format("f{}", fields.size() + 1), part.kind});
    if (part.type() == oid::unknown) fields.back().kind.type = oid::text;
  }
  return {.sql = "", .kind = record_kind(std::move(fields), false), .form = Form::row, .parts = std::move(parts)};
}

/// A star at the end leaves the record as it is.
Value ExpressionWriter::indirection(const Node& node, Scope& scope) {
  Value value = expression(node["arg"], scope);
  const Node& steps = node["indirection"];
  for (size_t i = 0; i < steps.size(); ++i) {
    if (steps.at(i).is("String") && context_.resolutions != nullptr) context_.resolutions->fields[&steps.at(i)] = value.type();
    if (steps.at(i).is("String")) value = record_field(context_.schema, value, steps.at(i).text());
    if (steps.at(i).is("A_Indices")) value = subscript(std::move(value), steps.at(i), scope, !steps.at(i + 1).is("A_Indices"));
    if (steps.at(i)["is_slice"] && steps.size() > 1 && (steps.at(i + 1).is("A_Indices") || steps.at(i - 1).is("A_Indices")))
      unsupported("a slice in several dimensions", node["arg"].offset());
  }
  return value;
}

std::string ExpressionWriter::bound(const Node& node, Scope& scope, const char* absent) {
  return node ? checked(expression_as(oid::int4, node, scope)).sql : absent;
}

Value ExpressionWriter::subscript(Value value, const Node& indices, Scope& scope, bool last) {
  const Node& index = indices["uidx"];
  if (value.type() == oid::jsonb && !indices["is_slice"])
    return formatted(oid::jsonb, "pg_json_at({}, pg_array({}))", value.sql, conversions_.resolved(expression(index, scope)).sql);
  if (value.type() == oid::hstore && !indices["is_slice"])
    return operators_.apply("->", std::move(value), expression_as(oid::text, index, scope), indices.offset());
  if (value.type() == oid::point && !indices["is_slice"])
    return formatted(oid::float8, "pg_coordinate({}, {})", value.sql, expression_as(oid::int4, index, scope).sql);
  if (value.type() == oid::name && !indices["is_slice"])  // its characters count from 0
    return called("substr", value, oid::character, fmt::format(", {} + 1, 1", operand(expression_as(oid::int4, index, scope))));
  if (value.type() == dynamic || is_string(value.type())) value = conversions_.convert(std::move(value), oid::text_array);
  if (!is_array(value.type())) stop("42804", fmt::format("cannot subscript type {}", words_of(value.type())), value.offset);
  Kind kind{.type = value.type(), .fields = value.kind.fields};
  if (indices["is_slice"]) {
    const std::string first = bound(indices["lidx"], scope, "-2147483648"), end = bound(index, scope, "2147483647");
    return {.sql = fmt::format("pg_array_slice({}, {}, {})", value.sql, first, end), .kind = kind};
  }
  std::string sql = fmt::format("pg_array_item({}, {}, {:d})", value.sql, bound(index, scope, ""), last);
  return last ? of_element(std::move(sql), element_kind(kind)) : Value{.sql = std::move(sql), .kind = kind};
}

Value ExpressionWriter::collation(const Node& node, Scope& scope) {
  Value value = expression(node["arg"], scope);
  if (value.type() == oid::unknown) value = conversions_.convert(std::move(value), oid::text);
  const std::string_view name = node["collname"].back().text();
  if (name == "nocase" || name == "rtrim" || name == "binary" || name == "decimal")  // SQLite's
    return collated(conversions_.convert(std::move(value), dynamic), name);
  value.kind.collation = language_collation(name);
  const bool by_bytes = name == "default" || name == "C" || name == "POSIX" || name == "ucs_basic" || name == "C.utf8";
  if (!by_bytes && (value.kind.collation.empty() || !LanguageOrder::open(value.kind.collation)))
    stop("42704", fmt::format("collation \"{}\" for encoding \"UTF8\" does not exist", name), node.offset());
  return by_bytes && value.kind.table == 0 && value.form == Form::column ? collated(std::move(value), "BINARY") : value;
}

Value ExpressionWriter::cases(const Node& node, Scope& scope) {
  const std::optional<Value> subject =
      node["arg"] ? std::optional{conversions_.resolved(expression(node["arg"], scope))} : std::nullopt;
  std::vector<Value> tests, results;
  for (const Node& branch : node["args"]) {
    tests.push_back(subject ? expression(branch["expr"], scope) : condition(branch["expr"], scope));
    results.push_back(expression(branch["result"], scope));
  }
  // ELSE comes first in PostgreSQL's choice of a type.
  results.insert(results.begin(),
                 node["defresult"] ? expression(node["defresult"], scope) : Value{.sql = "NULL", .form = Form::null});
  const auto shared = subject ? operators_.compare_each(*subject, tests, true) : std::nullopt;
  Value out{.sql = shared ? "CASE " + shared->sql : "CASE", .kind = Comparisons{conversions_}.unify(results)};
  for (size_t i = 0; i < tests.size(); ++i)
    out.sql += fmt::format(" WHEN {} THEN {}",
                           subject && !shared ? operators_.apply("=", *subject, tests[i], node.offset()).sql : tests[i].sql,
                           results[i + 1].sql);
  out.sql += node["defresult"] ? fmt::format(" ELSE {} END", results.front().sql) : " END";
  return out;
}

Value ExpressionWriter::coalesce(const Node& node, Scope& scope) {
  std::vector<Value> given = expressions(node["args"], scope);
  Value out{.sql = "", .kind = Comparisons{conversions_}.unify(given, true)};
  if (given.size() == 1) return given.front();
  out.sql = fmt::format("coalesce({})", listed(given));
  out.kind.nullable = std::ranges::all_of(given, [](const Value& value) { return value.kind.nullable; });
  return out;
}

Value ExpressionWriter::extreme(const Node& node, Scope& scope) {
  const std::string name = result_name(node);
  std::vector<Value> given = expressions(node["args"], scope);
  Value out{.sql = "", .kind = Comparisons{conversions_}.unify(given, true)};
  out.kind.fields = record_fields(context_.schema, out.kind);
  if (is_record(out.type()) && !out.kind.fields) unsupported(name + "() of records whose fields are not known", node.offset());
  if (out.type() == oid::jsonb)
    for (Value& value : given) value = ordered(std::move(value));
  const std::string order = order_of(out.kind);
  out.sql = out.kind.exact  ? fmt::format("pg_numeric_{}({})", name, listed(given))
            : order.empty() ? fmt::format("{}({})", name, listed(given))
                            : fmt::format("pg_{}({}, {})", name, sql::quote_text(sql::unquote(order)), listed(given));
  return out;
}

Value ExpressionWriter::session_value(const Node& node, Scope& scope) {
  const std::string word = session_word(node);
  const uint32_t type = type_of_word(word);
  // SQLite lets a column have such a name without quotes.
  if (auto column = scope.column("", word, node.offset())) return *std::move(column);
  const char* const prefix = type != oid::name ? "pg_" : word == "user" ? "current_" : "";
  Value out{.sql = fmt::format("{}{}()", prefix, word), .kind = {.type = type, .nullable = type == oid::name}};
  if (node["op"].text().ends_with("_N")) out = called("pg_places", out, type, fmt::format(", {}", node["typmod"].number()));
  return out;
}

Value ExpressionWriter::expression_as(uint32_t type, const Node& node, Scope& scope) {
  return conversions_.convert(expression(node, scope), type);
}

}  // namespace ddb::pg::queries
