#include "pg/define/shown_expression.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <optional>
#include <vector>

#include "pg/parse/respelling.hpp"
#include "pg/parse/scan.hpp"
#include "pg/parse/source_editor.hpp"
#include "pg/parse/source_text.hpp"
#include "pg/query/tree/signatures.hpp"
#include "pg/query/tree/type_rules.hpp"
#include "pg/translate/expression_words.hpp"
#include "pg/translate/routine.hpp"
#include "pg/type/collation.hpp"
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
  bool is_constant = false;
  bool may_be_padded = false;  // it may be a char(n) or a citext, which a cast to text beside it would convert too
  bool may_be_array = false;
  bool may_be_binary = false;  // it may be a bytea or a string of bits, which have some functions of texts too
  bool has_language = false;   // it reads a column that queries compare in a language's order

  bool is_plain_text() const { return type == oid::text || type == oid::varchar; }
  bool is_string() const { return is_plain_text() || type == oid::bpchar; }
  void set_type(uint32_t own) {
    type = own, may_be_padded = own == oid::bpchar || own == oid::citext, may_be_array = queries::is_array(own);
    may_be_binary = own == oid::bytea || is_bits(own);
  }
};

class ShownExpression {
 public:
  /// `query`: SELECT and the expression.
  ShownExpression(std::string_view query, const sql::Table& table, const sql::Schema* schema, Parentheses parentheses, bool kept)
      : query_{query}, table_{table}, schema_{schema}, all_{parentheses == Parentheses::all}, kept_{kept} {}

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
  /// Literals in a comparison have the type of the other side, and varchar is compared as text.
  void agree(Shown& left, Shown& right) const {
    for (auto [one, other] : {std::pair{&left, &right}, std::pair{&right, &left}}) {
      const uint32_t type = other->type;
      const bool named =
          other->is_string() || type == oid::date || type == oid::uuid || type == oid::timestamp || type == oid::timestamptz;
      as_literal(*one, type);
      if (one->is_text && !other->made.empty()) one->text += "::" + other->made;
      if (one->is_text && named) one->text += "::" + unlimited_type_words(type == oid::varchar ? uint32_t{oid::text} : type);
    }
    for (Shown* const one : {&left, &right})
      if (one->type == oid::varchar && !left.may_be_padded && !right.may_be_padded) as_text(*one);
  }
  /// A pattern, and a literal that is joined to a string, is a text whatever the string's type.
  void agree_as_texts(Shown& left, Shown& right) const {
    for (auto [one, other] : {std::pair{&left, &right}, std::pair{&right, &left}})
      if (one->is_text && other->is_string()) one->text += "::text";
    for (Shown* const one : {&left, &right})
      if (one->type == oid::varchar && !left.may_be_array && !right.may_be_array) as_text(*one);
  }
  void as_text(Shown& part) const {
    part.text = (all_ || part.strength != Strength::none ? "(" + part.text + ")" : part.text) + "::text";
    part.strength = Strength::none;
    part.type = oid::text;
  }

  Shown compared(Shown left, std::string_view op, Shown right) const {
    const bool orders_bytes = !kept_ && op != "<>" && (op.starts_with('<') || op.starts_with('>')) &&
                              (left.has_language || right.has_language) &&
                              (left.is_string() || right.is_string() || left.is_text || right.is_text);
    op.contains('~') ? agree_as_texts(left, right) : agree(left, right);
    if (orders_bytes) right = {.text = "(" + closed(right) + " COLLATE \"C\")"};
    return {.text = operand(left, Strength::comparison) + " " + std::string{op} + " " + operand(right, Strength::comparison),
            .strength = Strength::comparison};
  }

  Shown operation(const Node& node) {
    const std::string_view kind = node["kind"].text(), op = node["name"].at(0).text();
    const Node& right = node["rexpr"];
    if (kind == "AEXPR_NULLIF") return called("nullif", {shown(node["lexpr"]), shown(right)}, true);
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
    const bool of_arrays = left.may_be_array || other.may_be_array;
    const bool is_text = joins && (!kept_ || (!of_arrays && (left.is_string() || other.is_string())));
    if (joins) agree_as_texts(left, other);
    const Strength strength = joins && kept_ ? Strength::sign : joins || adds ? Strength::sum : Strength::product;
    return {.text = fmt::format("{} {} {}", operand(left, strength), joins ? "||" : op, operand(other, strength)),
            .strength = strength,
            .type = is_text ? uint32_t{oid::text} : uint32_t{oid::unknown},
            .may_be_array = of_arrays,
            .may_be_binary = left.may_be_binary || other.may_be_binary,
            .has_language = joins && (left.has_language || other.has_language)};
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

  /// False if the items of IN get another type from the left side than an ARRAY would give them.
  static bool fits_array(const Shown& left, const std::vector<Shown>& values) {
    const bool is_typed = left.type != oid::unknown || !left.made.empty();
    if (left.is_constant || left.may_be_array || left.type == oid::float4 || left.type == oid::citext) return false;
    return std::ranges::all_of(values, [&](const Shown& one) {
      return one.is_constant && one.text != "NULL" && (is_typed || one.text.find_first_not_of("-0123456789") == one.text.npos);
    });
  }

  /// What PostgreSQL makes of IN: = ANY (ARRAY['a'::text, 'b'::text]).
  Shown listed(Shown left, const Node& items, bool negated) {
    std::vector<Shown> values;
    for (const Node& item : items) values.push_back(shown(item));
    if (values.size() == 1) return compared(left, negated ? "<>" : "=", values.front());
    const bool varying = left.type == oid::varchar;
    const std::string type = left.made.empty() ? unlimited_type_words(left.type) : left.made;
    const bool is_array = fits_array(left, values);
    for (Shown& one : values) as_literal(one, left.type);
    std::string list;
    for (const Shown& one : values)
      list += (list.empty() ? "" : ", ") + closed(one) + (one.is_text && is_array ? "::" + type : "");
    if (!is_array)
      return {.text = operand(left, Strength::comparison) + (negated ? " NOT IN (" : " IN (") + list + ")",
              .strength = Strength::comparison};
    list = "ARRAY[" + list + "]";
    if (varying) as_text(left), list = (all_ ? "(" + list + ")" : list) + "::text[]";
    return {.text = operand(left, Strength::comparison) + (negated ? " <> ALL (" : " = ANY (") + list + ")",
            .strength = Strength::comparison};
  }

  Shown constant(const Node& node) {
    Shown out = literal(node);
    out.is_constant = true;
    return out;
  }
  Shown literal(const Node& node) {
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
    if (type.modifier < 0 && unlimited_type_words(type.oid) != type_words(type.oid, -1)) return unknown();
    const Shown part = shown(node["arg"]);
    const bool bare = part.is_text || (!all_ && part.strength == Strength::none && !part.text.starts_with('-'));
    Shown out{.text = (bare ? part.text : "(" + part.text + ")") + "::" + type_words(type.oid, type.modifier),
              .is_constant = part.is_constant,
              .has_language = part.has_language};
    out.set_type(type.oid);
    return out;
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
    Shown out{.text = row + shown_identifier(column->name), .made = words_of_made(made_name(column->type))};
    out.set_type(checked_type(column->type));
    out.may_be_array |= out.made.ends_with("[]");
    const std::string order = schema_ == nullptr ? "" : queries::text_order(*schema_, kind_of(column->type, true));
    out.has_language = !order.empty() && sorts_by_language(order);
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
    const bool is_overloaded = is_function && schema_ != nullptr && routines_named(node["funcname"], *schema_, {}).size() > 1;
    return called(is_quoted ? shown_identifier(node["funcname"].back().text()) : word_of(node), std::move(given),
                  is_function && !is_overloaded);
  }
  /// SQLite's date() and substr() give texts, but PostgreSQL's first never does, and its second only for a string.
  static uint32_t result_type(const std::string& function, const Shown& first) {
    const uint32_t usual = type_of_function(function);
    if (usual != oid::text) return usual;
    const auto overloads = queries::signatures_of(function == "trim" ? "btrim" : function);
    const auto gives_text = [](const queries::Signature& one) { return one.returns.front().second == oid::text; };
    const bool may_be_string = (first.type == oid::unknown && !first.may_be_binary) || first.is_string();
    const bool is_text =
        std::ranges::all_of(overloads, gives_text) || (may_be_string && std::ranges::any_of(overloads, gives_text));
    return is_text && function != "date" && function != "time" ? usual : uint32_t{oid::unknown};
  }
  /// `takes_text`: a varchar among the arguments is cast to that.
  Shown called(const std::string& function, std::vector<Shown> given, bool takes_text) const {
    const bool picks = std::ranges::count(std::array{"coalesce", "nullif", "greatest", "least"}, function) > 0;
    Shown out{.text = "",
              .may_be_padded = picks && std::ranges::any_of(given, &Shown::may_be_padded),
              .may_be_array = (picks || function.starts_with("array_")) && std::ranges::any_of(given, &Shown::may_be_array),
              .may_be_binary = std::ranges::any_of(given, &Shown::may_be_binary),
              .has_language = std::ranges::any_of(given, &Shown::has_language)};
    for (Shown& one : given)
      if (one.type == oid::varchar && takes_text && !out.may_be_padded && !out.may_be_array) as_text(one);
    const uint32_t type = result_type(function, given.empty() ? Shown{} : given[0]);
    if (given.size() == 2 && function == "tsvector_concat")
      return {.text = operand(given[0], Strength::sum) + " || " + closed(given[1]), .strength = Strength::sum, .type = type};
    if (given.size() == 2 && function.starts_with("ts_match_")) return compared(given[0], "@@", given[1]);
    if (given.size() == 2 && takes_search_config(function) && given[0].is_text) given[0].text += "::regconfig";
    if (given.size() == 2 && function == "setweight" && given[1].text.starts_with('\''))
      given[1].text = given[1].text.substr(0, given[1].text.rfind('\'') + 1) + "::\"char\"";
    std::string arguments;
    for (const Shown& one : given) arguments += (arguments.empty() ? "" : ", ") + closed(one);
    out.text = (function == "tsvector_length" ? "length" : function) + "(" + arguments + ")", out.type = type;
    return out;
  }

  const std::string_view query_;
  const sql::Table& table_;
  const sql::Schema* const schema_;  // may be nullptr
  const bool all_;
  const bool kept_;  // the text is PostgreSQL's, and no translation
  int depth_ = 0;
  bool ok_ = true;
};

void remove_idle_schemas(const Node& root, SourceEditor& editor) {
  for (const Node* const call : nodes_with(root, "funcname")) {
    const Node& names = (*call)["funcname"];
    const std::string_view space = names.at(0).text(), name = names.back().text();
    if (names.size() != 2 || name == "extract" || name == "position") continue;
    if (space == (queries::signatures_of(name).empty() ? "public" : "pg_catalog") && editor.spells(*call, space, name))
      editor.remove_qualifiers(*call);
  }
}

/// `kept`: the expression is in PostgreSQL's dialect, and not in SQLite's.
std::optional<std::string> deparsed(std::string_view expression, bool kept, const sql::Table& table, const sql::Schema* schema,
                                    Parentheses parentheses) {
  const std::string query = fmt::format("SELECT ({}\n)", kept ? std::string{expression} : in_postgres_words(expression, true));
  static const sql::Schema none;
  Draft draft{query};
  if (!kept) draft.respell_tokens(none);
  const auto tree = draft.parsed(none);
  if (!tree) return std::nullopt;
  return ShownExpression{draft.text(), table, schema, parentheses, kept}.read(tree->root()["targetList"].at(0)["val"]);
}

}  // namespace

std::string with_bare_calls(std::string_view expression) {
  constexpr std::string_view select = "SELECT ";
  const std::string query = std::string{select}.append(expression);
  SourceEditor editor{query};
  if (const auto tree = Tree::of(query)) remove_idle_schemas(tree->root(), editor);
  return editor.text().substr(select.size());
}

std::string shown_expression(std::string_view sql, const sql::Table& table, Parentheses parentheses, const sql::Schema* schema) {
  if (const auto kept = kept_words(sql, table)) return shown_source(*kept, table, parentheses, schema);
  auto shown = deparsed(sql, false, table, schema, parentheses);
  return shown ? *std::move(shown) : in_postgres_words(sql);
}

std::string shown_source(std::string_view source, const sql::Table& table, Parentheses parentheses, const sql::Schema* schema) {
  const std::string words = with_bare_calls(source);
  return deparsed(words, true, table, schema, parentheses).value_or(words);
}

std::optional<std::string> deparsed_sql(std::string_view sql, const sql::Table& table) {
  return deparsed(sql, false, table, nullptr, Parentheses::all);
}

std::string unlimited_type_words(uint32_t type) {
  const bool is_array = queries::is_array(type);
  const uint32_t element = is_array ? type_of(type).element : type;
  if (element != oid::bpchar && element != oid::bit) return type_words(type, -1);
  return std::string{element == oid::bit ? "\"bit\"" : "bpchar"} + (is_array ? "[]" : "");
}

std::string words_of_made(std::string_view made) {
  if (made.empty()) return {};
  const bool array = made.ends_with("[]");
  if (array) made.remove_suffix(2);
  return shown_identifier(made) + (array ? "[]" : "");
}

}  // namespace ddb::pg
