#include "pg/query/portable.hpp"

#include "pg/query/comparisons.hpp"
#include "pg/query/writers.hpp"
#include "pg/type/bits.hpp"
#include "pg/type/enumeration.hpp"
#include "sql/parse/head.hpp"
#include "sql/schema_text/expression_text.hpp"

namespace ddb::pg::queries {

namespace {

bool is_listed(std::string_view list, std::string_view word) { return list.contains(fmt::format(" {} ", word)); }

/// Functions of function_table.cpp that every connection has under the same name.
constexpr std::string_view shared_functions =
    " abs ceil ceiling floor round trunc sign sqrt exp ln log log10 power pow mod pi random sin cos tan asin acos atan atan2 sinh"
    " cosh tanh asinh acosh atanh degrees radians length lower upper substr substring ltrim rtrim replace format date json_object"
    " json_array_length md5 digest sha224 sha256 sha384 sha512 count min max sum avg ";
/// The same, but their arguments are converted as in a query.
constexpr std::string_view shared_typed_functions =
    " nextval currval lastval setval to_tsvector to_tsquery plainto_tsquery phraseto_tsquery websearch_to_tsquery setweight strip"
    " numnode tsquery_phrase ";

/// Under another name; empty: under none.
std::string_view shared_name(std::string_view function) {
  static constexpr std::pair<std::string_view, std::string_view> others[]{{"btrim", "trim"},
                                                                          {"char_length", "length"},
                                                                          {"character_length", "length"},
                                                                          {"string_agg", "group_concat"},
                                                                          {"json_agg", "json_group_array"},
                                                                          {"json_object_agg", "json_group_object"},
                                                                          {"json_array_length", "json_array_length"},
                                                                          {"json_build_object", "json_object"},
                                                                          {"json_build_array", "json_array"},
                                                                          {"json_typeof", "json_type"}};
  const std::string name = function.starts_with("jsonb_") ? fmt::format("json{}", function.substr(5)) : std::string{function};
  return look_up(others, name).value_or(is_listed(shared_functions, function) ? function : "");
}

/// SQLite's operators and functions take it as PostgreSQL's do.
bool is_simple(const Value& value) {
  const uint32_t type = value.type();
  return type == oid::unknown || type == oid::boolean || type == oid::uuid || is_number(type) || is_text(type);
}

/// The type of a call, as far as the table tells it.
Kind result_kind(std::string_view name, const std::vector<Value>& given, Conversions& conversions) {
  try {
    const uint32_t type = resolve(name, given, conversions, std::string_view::npos).returned().type;
    return {.type = type == oid::unknown || type == dynamic ? oid::text : type};
  } catch (const Refusal&) {
    return {.type = oid::text};
  }
}

Value joined_by(const Value& left, std::string_view symbol, const Value& right, Level level, uint32_t type) {
  const auto above = static_cast<Level>(static_cast<uint8_t>(level) + 1);
  return {.sql = fmt::format("{} {} {}", operand(left, level == Level::equality ? Level::bits : level), symbol,
                             operand(right, level == Level::equality ? Level::bits : above)),
          .kind = {.type = type},
          .level = level};
}

/// There is no schema where it is evaluated, so state < 'done' becomes state IN ('new', 'running'). Only earlier labels are named: one that
/// is appended to the type is then on the right side.
Value by_labels(const Enumeration& type, const Value& column, std::string_view symbol, const Value& label) {
  const auto place = type.place(label.said);
  if (!place) stop("22P02", fmt::format("invalid input value for enum {}: \"{}\"", type.name, label.said), label.offset);
  std::string labels;
  for (size_t i = 0; i < *place + (symbol == "<=" || symbol == ">" ? 1 : 0); ++i) append(labels, sql::quote_text(type.labels[i]));
  const bool below = symbol.starts_with('<');
  return truth(labels.empty() ? fmt::format("{} {} {}", column.sql, below ? "=" : "<>", sql::ordered_labels("''"))
                              : fmt::format("{} {}IN ({})", column.sql, below ? "" : "NOT ", sql::ordered_labels(labels)),
               Level::equality);
}

/// SQLite's LIKE knows no case and no backslash, but its GLOB knows the case.
Value matching(const Value& text, std::string_view symbol, const Value& pattern, const std::optional<Value>& escape) {
  const std::string negation = symbol.starts_with('!') ? "NOT " : "";
  const bool written = pattern.form == Form::untyped || pattern.form == Form::constant;
  const std::string sign = escape ? escape->said : "\\";
  const auto glob = written && !symbol.ends_with('*') && sign.size() == 1 ? glob_pattern(pattern.said, sign[0]) : std::nullopt;
  Value out =
      joined_by(text, negation + (glob ? "GLOB" : "LIKE"), glob ? text_constant(*glob) : pattern, Level::equality, oid::boolean);
  if (!glob && (escape || pattern.said.contains('\\'))) out.sql += " ESCAPE " + (escape ? operand(*escape) : "'\\'");
  return out;
}

/// It is compared byte by byte, and has no padding.
bool is_plain_text(const Value& value) {
  return value.form == Form::untyped ||
         ((value.type() == oid::text || value.type() == oid::varchar) && value.kind.collation.empty());
}

/// SQLite's operator computes what PostgreSQL's does, although a query has a function in its place.
bool is_same_operator(std::string_view symbol, const Value& left, const Value& right) {
  if (symbol == "/" || symbol == "%")
    return is_integer(left.type()) && !left.unchecked && right.type() == oid::int4 && right.form == Form::constant &&
           right.said.find_first_of("-0") != 0;
  if (symbol == "~~" || symbol == "!~~")
    return is_plain_text(left) && is_plain_text(right) && (right.form == Form::untyped || right.form == Form::constant) &&
           glob_pattern(right.said);
  return is_listed(" ~ !~ ~* !~* ", symbol) && is_plain_text(left) && is_plain_text(right);
}

/// What the casts around it are of.
const Node& uncast(const Node& node) { return node.is("TypeCast") ? uncast(node["arg"]) : node; }

}  // namespace

std::string session_function(std::string_view sql) {
  const sql::ParsedStatement s = sql::parse_statement(sql);
  for (size_t i = 0; i < s.tokens.size(); ++i) {
    if (!s.is_identifier(i) || (!s.symbol(i + 1, "(") && !s.is(i - 1, "COLLATE"))) continue;
    if (s.is(i - 1, "INTO")) continue;  // a table
    std::string name = s.name(i);
    const bool shared = is_listed(shared_functions, name) || is_listed(shared_typed_functions, name);
    if (name.starts_with("pg_") || name.starts_with("current_") || is_listed(" session_user greatest least ", name) ||
        (!shared && !signatures_of(name).empty()))
      return name;
  }
  return {};
}

std::optional<std::string> glob_pattern(std::string_view like, char escape) {
  std::string out;
  for (size_t i = 0; i < like.size(); ++i) {
    const bool itself = like[i] == escape;
    if (itself && ++i == like.size()) return std::nullopt;
    const char c = like[i];
    if (!itself && (c == '%' || c == '_')) out += c == '%' ? '*' : '?';
    else if (c == '*' || c == '?' || c == '[') ((out += '[') += c) += ']';
    else out += c;
  }
  return out;
}

PortableWriter::PortableWriter(Writers& all)
    : context_{all.context},
      conversions_{all.conversions},
      expressions_{all.expressions},
      operators_{all.operators},
      calls_{all.calls},
      dialect_{all.dialect} {}

Value PortableWriter::exact(const Node& node, Scope& scope) {
  const bool is_binary = node.is("A_Expr") && node["lexpr"] && !node["lexpr"].is("RowExpr");
  if (is_binary && node["kind"].text() != "AEXPR_NULLIF") return portable_operation(node, scope);
  if (auto value = node.is("FuncCall") ? exact_call(node, scope) : std::nullopt) return *std::move(value);
  const bool is_hash = node.is("TypeCast") && node["arg"]["funcname"].back().text() == "md5";
  return is_hash && conversions_.named(node["typeName"]).type == oid::uuid ? portable_cast(node, scope)
                                                                           : expressions_.any_expression(node, scope);
}

/// Calls that SQLite's own functions can stand for, and those that only triggers have. nullopt: it is another.
std::optional<Value> PortableWriter::exact_call(const Node& node, Scope& scope) {
  const std::string_view name = node["funcname"].back().text();
  const Node& given = node["args"];
  if (name == "raise") {
    const std::string message = given.size() > 1 ? ", " + expressions_.expression(given.at(1), scope).sql : "";
    return formatted(dynamic, "RAISE({}{})", given.at(0)["fields"].back().text(), message);
  }
  if (name == "raise_error") return formatted(dynamic, "raise_error({})", listed(calls_.arguments(node, scope)));
  if (name == "set_new" && given.size() == 2 && given.at(0)["sval"]) {
    const std::string_view target = given.at(0)["sval"].text();
    const auto old = scope.column("new", target, node.offset());
    Value value = expressions_.expression(given.at(1), scope);
    if (old && old->type() != dynamic)
      value = conversions_.stored(std::move(value), old->kind,
                                  {.name = std::string{target}, .type = {}, .default_sql = {}, .missing = {}});
    return formatted(dynamic, "set_new({}, {})", sql::quote_text(target), value.sql);
  }
  const bool cuts = is_listed(" substr substring left ", name) && given.size() > 1 && given.size() <= (name == "left" ? 2 : 3) &&
                    std::all_of(given.begin() + 1, given.end(), [](const Node& one) { return one["ival"].number() > 0; });
  if (!uncast(given.at(0)).is("ColumnRef") || (!cuts && name != "jsonb_typeof")) return std::nullopt;
  const Value first = expressions_.expression(given.at(0), scope);
  return (cuts ? is_plain_text(first) : first.type() == oid::jsonb) ? std::optional{portable_call(node, scope)} : std::nullopt;
}

Value PortableWriter::portable(const Node& node, Scope& scope) {
  if (node.is("ColumnRef")) return portable_column(node, scope);
  if (node.is("A_Expr")) return portable_operation(node, scope);
  if (node.is("FuncCall")) return portable_call(node, scope);
  if (node.is("TypeCast")) return portable_cast(node, scope);
  if (node.is("SQLValueFunction"))  // SQLite lets a column be called user without quotes
    if (auto column = scope.column("", result_name(node), node.offset())) return *std::move(column);
  if (const std::string_view word = node.is("SQLValueFunction") ? node["op"].text() : "";
      is_listed(" SVFOP_CURRENT_DATE SVFOP_CURRENT_TIME SVFOP_CURRENT_TIMESTAMP ", word))
    return {.sql = std::string{word.substr(word.find('_') + 1)}, .kind = {.type = type_of_word(result_name(node))}};
  if (const std::string_view order = node["collname"].back().text();
      is_listed(" nocase rtrim binary decimal ", sql::to_lower(order)))
    return collated(expressions_.expression(node["arg"], scope), order);
  if (const auto bits = node["bsval"].text().starts_with('b') ? bits_of(node["bsval"].text()) : refuse("22P02", ""))
    return text_constant(*bits, oid::bit);
  Value value = expressions_.any_expression(node, scope);
  if (node["fval"]) value.sql = node["fval"].text();  // 1e3 is no integer
  return value;
}

/// SQLite decides about a name that is not known here: it may be rowid, or a column that is added before the statement runs.
Value PortableWriter::portable_column(const Node& node, Scope& scope) {
  const Node& names = node["fields"];
  const std::string_view name = names.back().text(), table = names.size() > 1 ? names.at(names.size() - 2).text() : "";
  const Source* const source = scope.source(table.empty() ? name : table).second;
  auto found = names.back().is("A_Star") ? std::nullopt : scope.column(table, name, node.offset());
  if (!found && (names.back().is("A_Star") || (source == nullptr) != table.empty())) return expressions_.column(node, scope);
  if (!found) found = Value{.sql = (source == nullptr ? "" : source->star.substr(0, source->star.size() - 1)) + sql_name(name)};
  if (found->type() == oid::unknown || found->type() == dynamic) found->kind.type = oid::text;
  if (found->type() == oid::citext) found->kind.table = 0;  // its collation does the work
  return *std::move(found);
}

Value PortableWriter::portable_operation(const Node& node, Scope& scope) {
  const std::string_view kind = node["kind"].text(), symbol = node["name"].back().text();
  const Node& second = node["rexpr"];
  if (auto match = kind.ends_with("BETWEEN") ? dialect_.sqlite_match(node, scope) : std::nullopt) return *std::move(match);
  const bool among_items = kind == (symbol == "=" ? "AEXPR_OP_ANY" : "AEXPR_OP_ALL") && (symbol == "=" || symbol == "<>");
  if (const Node& items = uncast(second)["elements"]; among_items && items) {  // as PostgreSQL shows IN
    second.skip();
    return operators_.among(expressions_.expression(node["lexpr"], scope), expressions_.expressions(items, scope),
                            symbol == "<>");
  }
  if (!is_listed(" AEXPR_OP AEXPR_LIKE AEXPR_ILIKE AEXPR_DISTINCT AEXPR_NOT_DISTINCT AEXPR_NULLIF AEXPR_NOT_BETWEEN ", kind))
    return operators_.operation(node, scope);
  if (!node["lexpr"]) {
    const Value value = expressions_.expression(second, scope);
    if (!is_simple(value) || !is_listed(" + - ~ ", symbol)) return resolve(symbol, {value}, conversions_, node.offset()).value();
    return {.sql = fmt::format("{}{}", symbol, operand(value)),
            .kind = result_kind(symbol, {value}, conversions_),
            .level = Level::sign};
  }
  Value left = expressions_.expression(node["lexpr"], scope);
  if (kind == "AEXPR_NOT_BETWEEN") {
    const std::vector<Value> bounds = expressions_.expressions(second, scope);
    return connected(
        std::array{operators_.apply("<", left, bounds[0], node.offset()), operators_.apply(">", left, bounds[1], node.offset())},
        Level::ors);
  }
  const bool escapes = second.is("FuncCall") && function_name(second) == "like_escape";
  Value right = expressions_.expression(escapes ? second["args"].at(0) : second, scope);
  if (is_listed(" ~~ !~~ ~~* !~~* ", symbol)) {
    if (!context_.is_loose() && (escapes || !is_same_operator(symbol, left, right))) return operators_.like(node, scope);
    return matching(left, symbol, right,
                    escapes ? std::optional{expressions_.expression(second["args"].at(1), scope)} : std::nullopt);
  }
  if (kind == "AEXPR_OP") return portable_operator(symbol, std::move(left), std::move(right), node.offset());
  Comparisons{conversions_}.compare(left, right, true);
  if (kind == "AEXPR_NULLIF")
    return {.sql = fmt::format("nullif({}, {})", left.sql, right.sql), .kind = conversions_.resolved(left).kind};
  return joined_by(left, kind == "AEXPR_DISTINCT" ? "IS DISTINCT FROM" : "IS NOT DISTINCT FROM", right, Level::equality,
                   oid::boolean);
}

Value PortableWriter::portable_operator(std::string_view symbol, Value left, Value right, size_t offset) {
  const bool is_label = right.form == Form::untyped || right.form == Form::constant;
  if (is_enumeration(left.type()) && left.form == Form::column && is_label && is_listed(" < <= > >= ", symbol))
    if (const auto type = Enumeration::find(context_.schema, left.type())) return by_labels(*type, left, symbol, right);
  if (is_renamed(left.type()) || is_renamed(right.type()) || (!context_.is_loose() && !is_same_operator(symbol, left, right)))
    return operators_.apply(symbol, std::move(left), std::move(right), offset);
  if (symbol == "->" || symbol == "->>")
    return joined_by(left, symbol, right, Level::concatenation, symbol == "->" && is_json(left.type()) ? left.type() : oid::text);
  const auto is_joined = [](const Value& one) {
    return !is_array(one.type()) && !is_json(one.type()) && !is_search(one.type()) && !one.is_row();
  };
  if (symbol == "||" && is_joined(left) && is_joined(right))
    return joined_by(left, symbol, right, Level::concatenation, oid::text);
  if (is_listed(" ~ !~ ~* !~* ", symbol)) {
    if (symbol.ends_with('*')) right = joined_by(text_constant("(?i)"), "||", right, Level::concatenation, oid::text);
    return joined_by(left, symbol.starts_with('!') ? "NOT REGEXP" : "REGEXP", right, Level::equality, oid::boolean);
  }
  const auto counts = [](const Value& moment, const Value& number) {  // only SQLite has such a sum
    return (moment.type() == oid::timestamp || moment.type() == oid::timestamptz) && is_number(number.type());
  };
  if (!((is_simple(left) && is_simple(right)) || counts(left, right)) || !is_listed(" + - * / % & | << >> ", symbol))
    return operators_.apply(symbol, std::move(left), std::move(right), offset);
  const Level level = is_listed(" + - ", symbol) ? Level::sums : is_listed(" * / % ", symbol) ? Level::products : Level::bits;
  return joined_by(left, symbol, right, level, result_kind(symbol, {left, right}, conversions_).type);
}

Value PortableWriter::portable_call(const Node& node, Scope& scope) {
  const std::string_view name = function_name(node);
  const auto known = signatures_of(name);
  const std::string_view shared = shared_name(name);
  const bool of_several = (name == "min" || name == "max") && node["args"].size() > 1;  // SQLite's least() and greatest()
  const bool of_rows = !known.empty() && known.front().role != Role::scalar && !of_several;
  if (name == "raise") return {.sql = exact_call(node, scope)->sql, .kind = {.type = oid::text}};
  if (of_rows && (shared.empty() || node["over"] || node["agg_order"] || node["agg_filter"] || scope.groups))
    return calls_.call(node, scope);
  std::vector<Value> given = calls_.arguments(node, scope);
  if (takes_search_config(name) && !given.empty() && is_json(given.back().type()))
    unsupported(fmt::format("{}() of JSON", name), node.offset(), "pass its texts, such as data->>'title'");
  const bool has_own_meaning = std::ranges::any_of(given, [&](const Value& one) {
    const bool is_pattern = name == "substring" && &one != &given.front() &&
                            (one.form == Form::untyped || one.form == Form::constant) && !is_number(one.type());
    return is_range(one.type()) || is_search(one.type()) || is_renamed(one.type()) || one.is_row() || is_pattern;
  });
  if (name == "left" && given.size() == 2 && is_text(given[0].type()) &&
      given[1].sql.find_first_not_of("0123456789") == std::string::npos)
    return called("substr", given[0], oid::text, ", 1, " + given[1].sql);
  if (name == "date" && given.size() == 1 && given[0].type() == oid::timestamptz)  // SQLite does not read its +00
    return called("date", called("substr", given[0], oid::text, ", 1, 10"), oid::date);
  if (shared.empty() || has_own_meaning) {
    if (auto special = calls_.special_call(name, given, node.offset())) return *std::move(special);
    if (!known.empty()) return resolve(name, std::move(given), conversions_, node.offset()).value();
  }
  scope.aggregates += of_rows ? 1 : 0;
  const std::string sql = fmt::format("{}({}{}{})", shared.empty() ? name : shared, node["agg_star"] ? "*" : "",
                                      node["agg_distinct"] ? "DISTINCT " : "", listed(given));
  return {.sql = shared == "json_type" ? fmt::format("{}{}{}", json_kind_open, sql, json_kind_close) : sql,
          .kind = result_kind(name, given, conversions_)};
}

Value PortableWriter::portable_cast(const Node& node, Scope& scope) {
  const Node& written = node["typeName"];
  const Kind type = conversions_.named(written);
  if (type.type == oid::uuid && node["arg"]["funcname"].back().text() == "md5")  // the short key of a long text
    return formatted(oid::uuid,
                     "(substr({0}, 1, 8) || '-' || substr({0}, 9, 4) || '-' || substr({0}, 13, 4) || '-' || "
                     "substr({0}, 17, 4) || '-' || substr({0}, 21))",
                     expressions_.expression(node["arg"], scope).sql);
  if (!is_number(type.type) && !is_string(type.type) && written["names"].back().text() != "blob")
    return expressions_.cast(node, scope);
  Value value = expressions_.expression(node["arg"], scope);
  const bool is_literal = value.form == Form::untyped || (value.form == Form::constant && is_text(value.type()));
  const std::string_view affinity = is_real(type.type)        ? "REAL"
                                    : type.type == oid::bytea ? "BLOB"
                                    : type.type == oid::oid   ? "INTEGER"
                                                              : type_of(type.type).name;
  if (!is_string(type.type)) return formatted(type.type, "CAST({} AS {})", value.sql, affinity);
  if (value.type() == oid::money) return conversions_.cast(std::move(value), type);
  if (value.type() == oid::boolean) return formatted(oid::text, "CASE {} WHEN 1 THEN 'true' WHEN 0 THEN 'false' END", value.sql);
  value = is_literal ? text_constant(std::move(value.said), type.type) : called("CAST", value, type.type, " AS text");
  if (type.modifier >= 4) value = called("substr", value, oid::text, fmt::format(", 1, {}", type.modifier - 4));
  return type.modifier >= 4 && type.type == oid::bpchar ? called("rtrim", value, oid::text, ", ' '") : value;
}

}  // namespace ddb::pg::queries
