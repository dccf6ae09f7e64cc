#include "pg/query/bind/loose.hpp"

#include <fmt/format.h>

#include <algorithm>

#include "pg/query/bind/calls.hpp"
#include "pg/query/bind/conversions.hpp"
#include "pg/query/bind/operators.hpp"
#include "pg/query/bind/overloads.hpp"
#include "pg/query/bind/result_name.hpp"
#include "pg/query/bind/scope.hpp"
#include "pg/query/tree/build.hpp"
#include "pg/query/tree/refusal.hpp"
#include "pg/query/tree/signatures.hpp"
#include "pg/query/tree/sqlite_forms.hpp"
#include "pg/query/tree/walk.hpp"
#include "pg/type/bits.hpp"

namespace ddb::pg::queries {

namespace {

bool is_one_of(std::string_view word, std::initializer_list<std::string_view> words) {
  return std::ranges::count(words, word) > 0;
}

bool is_quoted_literal(const Value& value) {
  return value.form == Form::untyped || (value.form == Form::constant && is_text(value.type()));
}

/// SQLite's arithmetic takes it.
bool is_simple(const Value& value) {
  const uint32_t type = value.type();
  return type == oid::unknown || type == oid::boolean || type == oid::uuid || is_number(type) || is_text(type);
}

/// A value that has no type of PostgreSQL's counts as a text, which SQLite's operators take as it is.
uint32_t type_or_text(uint32_t type) { return type == oid::unknown || type == dynamic ? oid::text : type; }

Kind loose_result(Binder& binder, std::string_view name, const std::vector<Value>& given) try {
  return {.type = type_or_text(resolve(binder, name, given, std::string_view::npos).type())};
} catch (const Refusal&) {
  return {.type = oid::text};
}

/// RAISE() and the other calls that only SQLite's triggers have.
std::optional<Value> bind_trigger_call(Binder& binder, const Node& node, Scope& scope) {
  const std::string_view name = node["funcname"].back().text();
  const Node& given = node["args"];
  if (!is_one_of(name, {"raise", "raise_error", "set_new"})) return std::nullopt;
  (void)node["funcformat"];
  const uint32_t type = binder.context.is_loose() ? oid::text : dynamic;
  if (name == "raise") {
    std::vector arguments{keyword(given.at(0)["fields"].back().text(), type)};
    if (given.size() > 1) arguments.push_back(binder.expression(given.at(1), scope));
    return call("RAISE", type, std::move(arguments));
  }
  std::vector<Value> arguments = bind_arguments(binder, node, scope);
  if (name == "set_new" && given.size() == 2 && given.at(0)["sval"] && !binder.context.is_loose()) {
    const sql::Column target{.name = arguments[0].literal, .type = {}, .default_sql = {}, .missing = {}};
    if (const auto old = scope.column("new", target.name, node.offset()); old && old->type() != dynamic)
      arguments[1] = stored(binder, std::move(arguments[1]), old->kind, target);
  }
  return call(name, type, std::move(arguments));
}

/// = ANY (ARRAY[...]), as PostgreSQL's dumps spell IN.
std::optional<Value> bind_dumped_list(Binder& binder, const Node& node, Scope& scope) {
  const std::string_view kind = node["kind"].text(), symbol = node["name"].back().text();
  if (symbol != (kind == "AEXPR_OP_ANY" ? "=" : kind == "AEXPR_OP_ALL" ? "<>" : "")) return std::nullopt;
  const Node* array = &node["rexpr"];
  while (array->is("TypeCast")) array = &(*array)["arg"];
  const Node& items = (*array)["elements"];
  if (!items || items.at(0).is("A_ArrayExpr")) return std::nullopt;
  node["rexpr"].skip();
  Value left = binder.expression(node["lexpr"], scope);
  return among(binder, std::move(left), bind_list(binder, items, scope), symbol == "<>");
}

/// SQLite decides about a name that is not known here: it may be rowid, or a column that is added before the statement runs.
std::optional<Value> loose_column(const Node& node, Scope& scope) {
  const Node& names = node["fields"];
  if (names.back().is("A_Star")) return std::nullopt;
  const std::string_view name = names.back().text(), table = names.at(names.size() - 2).text();
  const Source* const source = scope.source(table.empty() ? name : table).second;
  auto found = scope.column(table, name, node.offset());
  if (!found && (source == nullptr) != table.empty()) return std::nullopt;
  if (!found) found = column_value(source == nullptr ? "" : source->id, std::string{name});
  found->kind.type = type_or_text(found->type());
  if (found->type() == oid::citext) found->kind.table = 0;  // its collation does the work
  return found;
}

/// SQLite's LIKE knows no case and no backslash, but its GLOB knows the case.
Value loose_like(std::string_view symbol, std::vector<Value> operands) {
  const bool negate = symbol.starts_with('!');
  const std::string escape = operands.size() > 2 ? operands[2].literal : "\\";
  if (!symbol.ends_with('*') && escape.size() == 1)
    if (auto glob = like_as_glob(operands[0], operands[1], negate, escape[0])) return *std::move(glob);
  if (operands.size() == 2 && operands[1].literal.contains('\\')) operands.push_back(text_constant(escape));
  return completed({.op = Op::infix,
                    .symbol = negate ? Operator::not_like : Operator::like,
                    .kind = {.type = oid::boolean},
                    .operands = std::move(operands)});
}

/// nullopt: SQLite has no such operator for these types.
std::optional<Value> loose_operator(Binder& binder, std::string_view symbol, const Value& left, const Value& right) {
  if (is_renamed(left.type()) || is_renamed(right.type())) return std::nullopt;
  if (is_one_of(symbol, {"~", "!~", "~*", "!~*"}))
    return regexp_match(left, right, symbol.starts_with('!'), symbol.ends_with('*'));
  const auto joins = [](const Value& one) {
    return !is_array(one.type()) && !is_json(one.type()) && !is_search(one.type()) && !one.is_row();
  };
  if (symbol == "->" || symbol == "->>" || (symbol == "||" && joins(left) && joins(right)))
    return infix(left, operator_named(symbol), right, symbol == "->" && is_json(left.type()) ? left.type() : oid::text);
  const bool counts = (left.type() == oid::timestamp || left.type() == oid::timestamptz) && is_number(right.type());
  if (!(counts || (is_simple(left) && is_simple(right))) || !is_one_of(symbol, {"+", "-", "*", "/", "%", "&", "|", "<<", ">>"}))
    return std::nullopt;
  return infix(left, operator_named(symbol), right, loose_result(binder, symbol, {left, right}).type);
}

std::optional<Value> loose_operation(Binder& binder, const Node& node, Scope& scope) {
  const std::string_view symbol = node["name"].back().text();
  if (!is_one_of(node["kind"].text(), {"AEXPR_OP", "AEXPR_LIKE", "AEXPR_ILIKE"}) || is_comparison(symbol)) return std::nullopt;
  const Node& second = node["rexpr"];
  if (!node["lexpr"]) {
    const Value value = binder.expression(second, scope);
    if (!is_simple(value) || !is_one_of(symbol, {"+", "-", "~"})) return resolve(binder, symbol, {value}, node.offset());
    return with_kind(prefixed(operator_named(symbol), value), loose_result(binder, symbol, {value}));
  }
  const bool escapes = second["funcname"].back().text() == "like_escape";
  std::vector operands{binder.expression(node["lexpr"], scope),
                       binder.expression(escapes ? second["args"].at(0) : second, scope)};
  if (escapes) operands.push_back(binder.expression(second["args"].at(1), scope)), second.skip();
  if (is_one_of(symbol, {"~~", "!~~", "~~*", "!~~*"})) return loose_like(symbol, std::move(operands));
  if (auto value = loose_operator(binder, symbol, operands[0], operands[1])) return value;
  return apply_operator(binder, symbol, std::move(operands[0]), std::move(operands[1]), node.offset());
}

std::optional<Value> loose_call(Binder& binder, const Node& node, Scope& scope) {
  const std::string_view name = function_name(node), like = sqlite_function_like(name);
  if (role_of(node) != Role::scalar || passes_array(node)) return std::nullopt;
  std::vector<Value> given = bind_arguments(binder, node, scope);
  if (takes_search_config(name) && !given.empty() && is_json(given.back().type()))
    return resolve(binder, name, std::move(given), node.offset());
  if (name == "left" && given.size() == 2 && is_text(given[0].type()) && node["args"].at(1)["ival"].number() > 0)
    return called("substr", given[0], oid::text, {1, given[1]});
  if (name == "date" && given.size() == 1 && given[0].type() == oid::timestamptz)  // SQLite does not read its +00
    return called("date", called("substr", given[0], oid::text, {1, 10}), oid::date);
  if (like == "json_type" && given.size() == 1) return json_type_name(given[0]);
  const bool has_own_meaning = std::ranges::any_of(given, [&](const Value& one) {
    const bool is_pattern = name == "substring" && &one != &given.front() && is_quoted_literal(one);
    return is_range(range_of_multirange(one.type())) || is_search(one.type()) || is_renamed(one.type()) || one.is_row() ||
           is_pattern;
  });
  if (like.empty() || has_own_meaning) {
    if (auto special = special_call(binder, name, given, node.offset())) return special;
    if (!signatures_of(name).empty()) return resolve(binder, name, std::move(given), node.offset());
  }
  return call(like.empty() ? name : like, loose_result(binder, name, given), given);
}

std::optional<Value> loose_cast(Binder& binder, const Node& node, Scope& scope) {
  const Kind kind = named_type(binder.context, node["typeName"]);
  const uint32_t type = kind.type;
  if (!is_number(type) && !is_string(type) && node["typeName"]["names"].back().text() != "blob") return std::nullopt;
  Value value = binder.expression(node["arg"], scope);
  const std::string_view affinity = is_real(type)        ? "REAL"
                                    : type == oid::bytea ? "BLOB"
                                    : type == oid::oid   ? "INTEGER"
                                                         : type_of(type).name;
  if (!is_string(type)) return with_kind(with_affinity(value, affinity, type), {.type = type});
  if (value.type() == oid::money) return cast(binder, std::move(value), kind);
  if (value.type() == oid::boolean) return case_of({.type = oid::text}, {value, 1, "true", 0, "false"});
  value = is_quoted_literal(value) ? text_constant(std::move(value.literal), type) : with_affinity(value, "text", type);
  if (kind.modifier < 4) return value;
  value = called("substr", value, oid::text, {1, kind.modifier - 4});
  return type == oid::bpchar ? called("rtrim", value, oid::text, {" "}) : value;
}

std::optional<Value> loose_clock(const Node& node, Scope& scope) {
  static constexpr std::pair<std::string_view, std::string_view> words[]{{"SVFOP_CURRENT_DATE", "CURRENT_DATE"},
                                                                         {"SVFOP_CURRENT_TIME", "CURRENT_TIME"},
                                                                         {"SVFOP_CURRENT_TIMESTAMP", "CURRENT_TIMESTAMP"}};
  const auto word = look_up(words, node["op"].text());
  if (!word || scope.column("", result_name(node), node.offset())) return std::nullopt;
  return node.skip(), keyword(*word, type_of_word(result_name(node)));
}

}  // namespace

std::optional<Value> bind_loose(Binder& binder, const Node& node, Scope& scope) {
  if (auto value = node.is("FuncCall") ? bind_trigger_call(binder, node, scope) : std::nullopt) return value;
  if (auto value = node.is("A_Expr") ? bind_dumped_list(binder, node, scope) : std::nullopt) return value;
  if (!binder.context.is_loose()) return std::nullopt;
  if (node.is("ColumnRef")) return loose_column(node, scope);
  if (node.is("A_Expr")) return loose_operation(binder, node, scope);
  if (node.is("FuncCall")) return loose_call(binder, node, scope);
  if (node.is("TypeCast")) return loose_cast(binder, node, scope);
  if (node.is("SQLValueFunction")) return loose_clock(node, scope);
  if (const std::string_view order = node["collname"].back().text();
      is_one_of(sql::to_lower(order), {"nocase", "rtrim", "binary", "decimal"}))
    return collated(binder.expression(node["arg"], scope), order);
  if (const auto bits = node["bsval"].text().starts_with('b') ? bits_of(node["bsval"].text()) : refuse("22P02", ""))
    return text_constant(*bits, oid::bit);
  if (const std::string_view digits = node["fval"].text(); digits.find_first_of(".eE") != digits.npos)
    return number_constant(std::string{digits}, oid::numeric);  // 1e3 is no integer
  return std::nullopt;
}

}  // namespace ddb::pg::queries
