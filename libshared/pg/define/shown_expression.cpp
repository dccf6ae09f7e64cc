#include "pg/define/shown_expression.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <optional>
#include <vector>

#include "pg/parse/respelling.hpp"
#include "pg/parse/scan.hpp"
#include "pg/parse/source_text.hpp"
#include "pg/query/tree/signatures.hpp"
#include "pg/query/tree/type_rules.hpp"
#include "pg/translate/expression_words.hpp"
#include "pg/type/datetime.hpp"
#include "pg/type/identifier.hpp"
#include "pg/type/namespaces.hpp"
#include "pg/type/types.hpp"

namespace ddb::pg {

namespace {

/// An expression's last operation, by its strength.
enum class Strength : uint8_t { either, both, negation, comparison, sum, product, sign, none };

struct Shown {
  std::string text;
  Strength strength = Strength::none;
  uint32_t type = oid::unknown;  // where it tells that of a text beside it
  bool is_text = false;          // a literal
  std::string made = {};         // the name of an enumeration
};

class ShownExpression {
 public:
  /// `query`: SELECT and the expression.
  ShownExpression(std::string_view query, const sql::Table& table, Parentheses parentheses, bool kept)
      : query_{query}, table_{table}, all_{parentheses == Parentheses::all}, kept_{kept} {}

  /// nullopt: there is something in it that is not known here.
  std::optional<std::string> read(const Node& expression) {
    const Shown whole = shown(expression);
    return ok_ ? std::optional{all_ ? closed(whole) : whole.text} : std::nullopt;
  }

 private:
  Shown unknown() { return ok_ = false, Shown{}; }
  /// In lower case: the word with which a node begins, which its members may not tell.
  std::string word_of(const Node& node) const {
    const std::string_view rest = query_.substr(std::min(node.offset(), query_.size()));
    return sql::to_lower(sql::unquote(rest.substr(0, first_token(rest).size)));
  }

  Shown shown(const Node& node) {
    constexpr int depth_max = 100;
    if (depth_ == depth_max) return unknown();
    ++depth_;
    Shown out = node.is("A_Const")     ? constant(node)
                : node.is("ColumnRef") ? named(node["fields"])
                : node.is("A_Expr")    ? operation(node)
                : node.is("BoolExpr")  ? logical(node)
                : node.is("NullTest")  ? tested(node)
                : node.is("TypeCast")  ? cast(node)
                                       : call(node);
    --depth_;
    return out;
  }

  static std::string closed(const Shown& part) { return part.strength == Strength::none ? part.text : "(" + part.text + ")"; }
  /// As an operand of an operation.
  std::string operand(const Shown& part, Strength of) const {
    const bool weaker =
        (of < Strength::comparison && part.strength >= of) || (of == Strength::sum && part.strength == Strength::product);
    return !all_ && weaker ? part.text : closed(part);
  }

  Shown logical(const Node& node) {
    const std::string_view kind = node["boolop"].text();
    Shown out{.text = "",
              .strength = kind == "NOT_EXPR"  ? Strength::negation
                          : kind == "OR_EXPR" ? Strength::either
                                              : Strength::both};
    for (const Node& one : node["args"]) {
      out.text += out.strength == Strength::negation ? "NOT " : out.text.empty() ? "" : kind == "OR_EXPR" ? " OR " : " AND ";
      out.text += operand(shown(one), out.strength);
    }
    return out;
  }

  /// As PostgreSQL reads a value that is stored otherwise.
  static void as_literal(Shown& value, uint32_t type) {
    if (value.is_text && is_moment(type)) value.text = sql::quote_text(without_rank(sql::unquote(value.text)));
    if (type == oid::money && value.text.find_first_not_of("-.0123456789") == value.text.npos)
      value.text = "'" + value.text + "'::money";
  }
  /// Texts beside a column are of its type, and varchar is compared as text.
  void agree(Shown& left, Shown& right) const {
    for (auto [one, other] : {std::pair{&left, &right}, std::pair{&right, &left}}) {
      const uint32_t type = other->type;
      const bool named = type == oid::text || type == oid::varchar || type == oid::bpchar || type == oid::date ||
                         type == oid::uuid || type == oid::timestamp || type == oid::timestamptz;
      as_literal(*one, type);
      if (one->is_text && !other->made.empty()) one->text += "::" + other->made;
      if (one->is_text && named)
        one->text +=
            "::" + std::string{type == oid::bpchar ? "bpchar" : type_of(type == oid::varchar ? uint32_t{oid::text} : type).words};
    }
    for (Shown* const one : {&left, &right})
      if (one->type == oid::varchar) as_text(*one);
  }
  void as_text(Shown& part) const {
    part.text = (all_ || part.strength != Strength::none ? "(" + part.text + ")" : part.text) + "::text";
    part.strength = Strength::none;
    part.type = oid::text;
  }

  Shown compared(Shown left, std::string_view op, Shown right) const {
    agree(left, right);
    return {.text = operand(left, Strength::comparison) + " " + std::string{op} + " " + operand(right, Strength::comparison),
            .strength = Strength::comparison};
  }

  Shown operation(const Node& node) {
    const std::string_view kind = node["kind"].text(), op = node["name"].at(0).text();
    const Node& right = node["rexpr"];
    if (kind == "AEXPR_NULLIF") return called("nullif", {shown(node["lexpr"]), shown(right)});
    if (!node["lexpr"]) return op == "-" ? Shown{.text = "- " + closed(shown(right)), .strength = Strength::sign} : unknown();
    Shown left = shown(node["lexpr"]);
    if (kind == "AEXPR_IN") return listed(left, right, op == "<>");
    if (kind == "AEXPR_BETWEEN" || kind == "AEXPR_NOT_BETWEEN") return between(left, right, kind == "AEXPR_NOT_BETWEEN");
    if (kind == "AEXPR_LIKE" || kind == "AEXPR_ILIKE") return compared(left, op, shown(right));
    if (kind != "AEXPR_OP") return unknown();
    if (std::ranges::count(std::array{"=", "<>", "<=", ">=", "<", ">", "~", "!~"}, op) > 0)
      return compared(left, op, shown(right));
    const bool joins = op == (kept_ ? "||" : sqlite_concatenation), adds = op == "+" || op == "-";
    if (!joins && !adds && op != "*" && op != "/" && op != "%") return unknown();
    Shown other = shown(right);
    if (joins) agree(left, other);
    const Strength strength = joins && kept_ ? Strength::sign : joins || adds ? Strength::sum : Strength::product;
    return {.text = fmt::format("{} {} {}", operand(left, strength), joins ? "||" : op, operand(other, strength)),
            .strength = strength,
            .type = joins ? uint32_t{oid::text} : uint32_t{oid::unknown}};
  }

  Shown tested(const Node& node) {
    return {.text = operand(shown(node["arg"]), Strength::comparison) +
                    (node["nulltesttype"].text() == "IS_NOT_NULL" ? " IS NOT NULL" : " IS NULL"),
            .strength = Strength::comparison};
  }

  Shown between(const Shown& left, const Node& ends, bool negated) {
    const Shown low = compared(left, negated ? "<" : ">=", shown(ends.at(0))),
                high = compared(left, negated ? ">" : "<=", shown(ends.at(1)));
    const Strength strength = negated ? Strength::either : Strength::both;
    return {.text = operand(low, strength) + (negated ? " OR " : " AND ") + operand(high, strength), .strength = strength};
  }

  /// What PostgreSQL makes of IN: = ANY (ARRAY['a'::text, 'b'::text]).
  Shown listed(Shown left, const Node& items, bool negated) {
    std::vector<Shown> values;
    for (const Node& item : items) values.push_back(shown(item));
    if (values.size() == 1) return compared(left, negated ? "<>" : "=", values.front());
    const bool varying = left.type == oid::varchar;
    const std::string type = varying             ? "character varying"
                             : left.made.empty() ? std::string{type_of(left.type).words}
                                                 : left.made;
    for (Shown& one : values) as_literal(one, left.type);
    std::string list;
    for (const Shown& one : values)
      list += (list.empty() ? "" : ", ") + closed(one) + (one.is_text && left.type != oid::unknown ? "::" + type : "");
    list = "ARRAY[" + list + "]";
    if (varying) as_text(left), list = (all_ ? "(" + list + ")" : list) + "::text[]";
    return {.text = operand(left, Strength::comparison) + (negated ? " <> ALL (" : " = ANY (") + list + ")",
            .strength = Strength::comparison};
  }

  Shown constant(const Node& node) {
    if (const Node& text = node["sval"]) return {.text = sql::quote_text(text.text()), .is_text = true};
    if (const Node& truth = node["boolval"]) return {.text = truth.text().empty() ? "false" : "true"};
    if (const Node& real = node["fval"]) return {.text = std::string{real.text()}};
    return node["isnull"] ? Shown{.text = "NULL"}
           : node["ival"] ? Shown{.text = std::to_string(node["ival"].number())}
                          : unknown();
  }

  Shown cast(const Node& node) {
    if (node.offset() == std::string_view::npos || word_of(node) != "cast") return unknown();
    const Node& name = node["typeName"];
    const std::string_view words = query_.substr(name.offset(), behind_type(query_, name) - name.offset());
    // These mean other types to SQLite.
    if (kept_ && (word_of(name) == "integer" || word_of(name) == "real" || checked_type(words) == oid::unknown)) return unknown();
    const DeclaredType type = declared_type(words);
    Shown part = shown(node["arg"]);
    const bool bare = part.is_text || (!all_ && part.strength == Strength::none);
    part.text = (bare ? part.text : "(" + part.text + ")") + "::" + type_words(type.oid, type.modifier);
    return {.text = std::move(part.text), .type = type.oid};
  }

  Shown named(const Node& fields) {
    const std::string_view row = fields.at(0).text();  // that a trigger is run for
    if (fields.size() == 1) return column("", row);
    return fields.size() == 2 && (row == "new" || row == "old") ? column(std::string{row} + ".", fields.back().text())
                                                                : unknown();
  }
  Shown column(const std::string& row, std::string_view name) const {
    const sql::Column* const column = table_.find_column(name);
    if (column == nullptr) return {.text = row + shown_identifier(name)};
    Shown out{.text = row + shown_identifier(column->name), .type = checked_type(column->type)};
    out.made = words_of_made(made_name(column->type));
    return out;
  }

  Shown call(const Node& node) {
    if (node.is("SQLValueFunction"))
      return table_.find_column(word_of(node)) == nullptr ? unknown() : column("", word_of(node));  // user
    const bool is_function =
        node.is("FuncCall") && !node["func_variadic"] &&
        (node["funcname"].size() == 1 || (word_of(node) == "trim" && node["funcname"].back().text() == "btrim"));
    if (!is_function && !node.is("CoalesceExpr") && !node.is("MinMaxExpr")) return unknown();
    std::vector<Shown> given;
    for (const Node& argument : node["args"]) given.push_back(shown(argument));
    const bool is_quoted = query_[node.offset()] == '"';
    return called(is_quoted ? shown_identifier(node["funcname"].back().text()) : word_of(node), std::move(given));
  }
  Shown called(const std::string& function, std::vector<Shown> given) const {
    for (Shown& one : given)
      if (one.type == oid::varchar) as_text(one);
    const uint32_t type = type_of_function(function);
    if (given.size() == 2 && function == "tsvector_concat")
      return {.text = operand(given[0], Strength::sum) + " || " + closed(given[1]), .strength = Strength::sum, .type = type};
    if (given.size() == 2 && function.starts_with("ts_match_")) return compared(given[0], "@@", given[1]);
    if (given.size() == 2 && takes_search_config(function) && given[0].is_text) given[0].text += "::regconfig";
    if (given.size() == 2 && function == "setweight" && given[1].text.starts_with('\''))
      given[1].text = given[1].text.substr(0, given[1].text.rfind('\'') + 1) + "::\"char\"";
    std::string arguments;
    for (const Shown& one : given) arguments += (arguments.empty() ? "" : ", ") + closed(one);
    return {.text = (function == "tsvector_length" ? "length" : function) + "(" + arguments + ")", .type = type};
  }

  const std::string_view query_;
  const sql::Table& table_;
  const bool all_;
  const bool kept_;  // the text is PostgreSQL's, and no translation
  int depth_ = 0;
  bool ok_ = true;
};

void remove_idle_schemas(const Node& node, std::string_view query, sql::Edits& edits) {
  for (const Node& child : node) remove_idle_schemas(child, query, edits);
  const Node& names = node["funcname"];
  const std::string_view name = names.back().text();
  if (names.size() != 2 || name == "extract" || name == "position") return;
  // The grammar gives some calls a schema that their text lacks.
  const bool is_written = query.substr(token_behind(query, node.offset()), 1) == ".";
  if (is_written && names.at(0).text() == (queries::signatures_of(name).empty() ? "public" : "pg_catalog"))
    edits.replace(node.offset(), token_behind(query, node.offset(), 2), "");
}

}  // namespace

std::string with_bare_calls(std::string_view expression) {
  constexpr std::string_view select = "SELECT ";
  const std::string query = std::string{select}.append(expression);
  sql::Edits edits{query};
  if (const auto tree = Tree::of(query)) remove_idle_schemas(tree->root(), query, edits);
  return edits.apply(select.size(), query.size());
}

std::string shown_expression(std::string_view sql, const sql::Table& table, Parentheses parentheses) {
  const auto kept = kept_words(sql, table);
  std::string words = kept ? with_bare_calls(*kept) : in_postgres_words(sql);
  const std::string query = "SELECT (" + (kept ? words : in_postgres_words(sql, true)) + "\n)";
  static const sql::Schema none;
  Draft draft{query};
  if (!kept) draft.edit(respelled_tokens(draft.text(), none));
  const auto tree = draft.parsed(none);
  if (!tree) return words;
  return ShownExpression{draft.text(), table, parentheses, kept.has_value()}
      .read(tree->root()["targetList"].at(0)["val"])
      .value_or(words);
}

std::string words_of_made(std::string_view made) {
  if (made.empty()) return {};
  const bool array = made.ends_with("[]");
  if (array) made.remove_suffix(2);
  return shown_identifier(made) + (array ? "[]" : "");
}

}  // namespace ddb::pg
