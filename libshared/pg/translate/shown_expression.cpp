#include "pg/translate/shown_expression.hpp"

#include <algorithm>
#include <array>
#include <optional>
#include <vector>

#include "pg/query/type_rules.hpp"
#include "pg/translate/expression_words.hpp"
#include "pg/translate/stored_pattern.hpp"
#include "pg/type/datetime.hpp"
#include "pg/type/identifier.hpp"
#include "pg/type/types.hpp"
#include "sql/parse/head.hpp"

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
  ShownExpression(std::string_view sql, const sql::Table& table, Parentheses parentheses, bool kept)
      : s_{sql::parse_statement(sql)}, table_{table}, all_{parentheses == Parentheses::all}, kept_{kept} {}

  /// nullopt: there is something in it that is not known here.
  std::optional<std::string> read() {
    const Shown whole = either();
    if (!ok_ || at_ != s_.tokens.size()) return std::nullopt;
    return all_ ? closed(whole) : whole.text;
  }

 private:
  bool word(std::string_view keyword) const { return s_.is(at_, keyword); }
  bool accept(std::string_view keyword) {
    const bool found = word(keyword);
    at_ += found ? 1 : 0;
    return found;
  }
  bool accept_symbol(std::string_view text) {
    const bool found = s_.symbol(at_, text);
    at_ += found ? 1 : 0;
    return found;
  }

  static std::string closed(const Shown& part) { return part.strength == Strength::none ? part.text : "(" + part.text + ")"; }
  /// As an operand of an operation.
  std::string operand(const Shown& part, Strength of) const {
    const bool weaker =
        (of < Strength::comparison && part.strength >= of) || (of == Strength::sum && part.strength == Strength::product);
    return !all_ && weaker ? part.text : closed(part);
  }

  template <typename Next>
  Shown joined(std::string_view by, Strength strength, const Next& next) {
    Shown out = next();
    if (!word(by)) return out;
    out.text = operand(out, strength);
    while (ok_ && accept(by)) out.text += " " + std::string{by} + " " + operand(next(), strength);
    return {.text = std::move(out.text), .strength = strength};
  }
  Shown either() {
    if (++depth_ > 100) ok_ = false;
    Shown out = ok_ ? joined("OR", Strength::either, [this] { return both(); }) : Shown{};
    --depth_;
    return out;
  }
  Shown both() {
    return joined("AND", Strength::both, [this] { return negation(); });
  }
  Shown negation() {
    if (!accept("NOT")) return comparison();
    return {.text = "NOT " + operand(negation(), Strength::negation), .strength = Strength::negation};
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

  Shown comparison() {
    Shown left = sum();
    static constexpr std::array<std::pair<std::string_view, std::string_view>, 10> operators{{{"=", "="},
                                                                                              {"==", "="},
                                                                                              {"<>", "<>"},
                                                                                              {"!=", "<>"},
                                                                                              {"<=", "<="},
                                                                                              {">=", ">="},
                                                                                              {"<", "<"},
                                                                                              {">", ">"},
                                                                                              {"~", "~"},
                                                                                              {"!~", "!~"}}};
    for (const auto& [written, shown] : operators)
      if (accept_symbol(written)) return compared(left, shown, sum());
    if (word("IS") || word("ISNULL") || word("NOTNULL")) return tested(left);
    const bool negated = accept("NOT");
    if (accept("LIKE")) return compared(left, negated ? "!~~" : "~~", sum());
    if (accept("ILIKE")) return compared(left, negated ? "!~~*" : "~~*", sum());
    if (accept("GLOB")) return compared(left, negated ? "!~~" : "~~", like_of(sum()));
    if (accept("BETWEEN")) return between(left, negated);
    if (accept("IN")) return listed(left, negated);
    ok_ = ok_ && !negated;
    return left;
  }

  /// Behind GLOB, of a pattern that is cast: in_postgres_words() knows the others.
  Shown like_of(Shown glob) {
    const size_t end = glob.text.rfind('\'');
    const auto like = glob.text.starts_with('\'') ? like_pattern(sql::unquote(glob.text.substr(0, end + 1))) : std::nullopt;
    ok_ = ok_ && like.has_value();
    if (like) glob.text = sql::quote_text(*like) + glob.text.substr(end + 1);
    return glob;
  }

  Shown tested(const Shown& left) {
    bool negated = word("NOTNULL");
    const bool one_word = !accept("IS");
    if (one_word) ++at_;
    else negated = accept("NOT");
    if (!one_word && !accept("NULL")) ok_ = false;
    return {.text = operand(left, Strength::comparison) + (negated ? " IS NOT NULL" : " IS NULL"),
            .strength = Strength::comparison};
  }

  Shown between(const Shown& left, bool negated) {
    const Shown low = compared(left, negated ? "<" : ">=", sum());
    ok_ = accept("AND") && ok_;
    const Shown high = compared(left, negated ? ">" : "<=", sum());
    const Strength strength = negated ? Strength::either : Strength::both;
    return {.text = operand(low, strength) + (negated ? " OR " : " AND ") + operand(high, strength), .strength = strength};
  }

  /// What PostgreSQL makes of IN: = ANY (ARRAY['a'::text, 'b'::text]).
  Shown listed(Shown left, bool negated) {
    ok_ = accept_symbol("(") && !word("SELECT") && ok_;
    std::vector<Shown> values;
    while (ok_) {
      values.push_back(sum());
      if (!accept_symbol(",")) break;
    }
    ok_ = accept_symbol(")") && ok_;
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

  template <size_t count, typename Next>
  Shown computed(const std::array<std::string_view, count>& operators, Strength strength, const Next& next) {
    Shown left = next();
    while (ok_) {
      const auto op = std::ranges::find_if(operators, [&](std::string_view one) { return s_.symbol(at_, one); });
      if (op == operators.end()) break;
      ++at_;
      Shown right = next();
      if (*op == "||") agree(left, right);
      left = {.text = operand(left, strength) + " " + std::string{*op} + " " + operand(right, strength),
              .strength = strength,
              .type = *op == "||" ? uint32_t{oid::text} : uint32_t{oid::unknown}};
    }
    return left;
  }
  Shown sum() {
    if (kept_) {  // PostgreSQL's || binds less strongly than a sum, and SQLite's more than a product
      return computed(std::array<std::string_view, 1>{"||"}, Strength::sign, [this] {
        return computed(std::array<std::string_view, 2>{"+", "-"}, Strength::sum, [this] {
          return computed(std::array<std::string_view, 3>{"*", "/", "%"}, Strength::product, [this] { return value(); });
        });
      });
    }
    return computed(std::array<std::string_view, 2>{"+", "-"}, Strength::sum, [this] {
      return computed(std::array<std::string_view, 3>{"*", "/", "%"}, Strength::product, [this] {
        return computed(std::array<std::string_view, 1>{"||"}, Strength::sum, [this] { return value(); });
      });
    });
  }

  Shown value() {
    if (at_ >= s_.tokens.size()) return ok_ = false, Shown{};
    if (accept_symbol("(")) {
      Shown inside = either();
      ok_ = accept_symbol(")") && ok_;
      return inside;
    }
    if (accept_symbol("-")) {
      const bool number = at_ < s_.tokens.size() && is_number(at_);
      const Shown part = value();
      return number ? Shown{.text = "-" + part.text} : Shown{.text = "- " + closed(part), .strength = Strength::sign};
    }
    if (is_number(at_)) return {.text = std::string{s_.at(at_++)}};
    if (s_.tokens[at_].kind == sql::TokenKind::string) return {.text = std::string{s_.at(at_++)}, .is_text = true};
    if (accept("NULL")) return {.text = "NULL"};
    if (word("CAST") && s_.symbol(at_ + 1, "(")) return cast();
    if (word("TRUE") || word("FALSE")) return {.text = sql::to_lower(s_.at(at_++))};
    return named();
  }
  bool is_number(size_t i) const {
    return s_.tokens[i].kind == sql::TokenKind::integer || s_.tokens[i].kind == sql::TokenKind::real;
  }

  Shown cast() {
    const size_t close = sql::skip_parentheses(s_, at_ + 1, s_.tokens.size()) - 1;
    at_ += 2;
    Shown part = either();
    ok_ = accept("AS") && at_ < close && ok_;
    // These mean other types to SQLite.
    if (ok_ && kept_) ok_ = !word("integer") && !word("real") && checked_type(s_.cut({at_, close})) != oid::unknown;
    if (!ok_) return part;
    const DeclaredType type = declared_type(s_.cut({at_, close}));
    at_ = close + 1;
    const bool bare = part.is_text || (!all_ && part.strength == Strength::none);
    part.text = (bare ? part.text : "(" + part.text + ")") + "::" + type_words(type.oid, type.modifier);
    return {.text = std::move(part.text), .type = type.oid};
  }

  /// A column, or a function's call.
  Shown named() {
    static constexpr std::array<std::string_view, 7> beyond{
        "CASE", "EXISTS", "SELECT", "COLLATE", "RAISE", "CURRENT_TIMESTAMP", "CURRENT_DATE"};
    const bool other = std::ranges::any_of(beyond, [this](std::string_view one) { return word(one); });
    const bool of_row = s_.symbol(at_ + 1, ".") && (word("NEW") || word("OLD"));  // that a trigger is run for
    const std::string row = of_row ? sql::to_lower(s_.at(at_)) + "." : "";
    if (of_row) at_ += 2;
    if (other || at_ >= s_.tokens.size() || !s_.is_name(at_) || s_.symbol(at_ + 1, ".")) return ok_ = false, Shown{};
    const std::string name = s_.name(at_++);
    if (accept_symbol("(")) return call(sql::to_lower(name));
    const sql::Column* const column = table_.find_column(name);
    if (column == nullptr) return {.text = row + shown_identifier(name)};
    Shown out{.text = row + shown_identifier(column->name), .type = checked_type(column->type)};
    out.made = made_name(column->type);
    return out;
  }
  Shown call(const std::string& function) {
    std::vector<Shown> given;
    while (ok_ && !s_.symbol(at_, ")")) {
      Shown& one = given.emplace_back(either());
      if (one.type == oid::varchar) as_text(one);
      if (!accept_symbol(",")) break;
    }
    ok_ = accept_symbol(")") && ok_;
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

  const sql::ParsedStatement s_;
  const sql::Table& table_;
  const bool all_;
  const bool kept_;  // the text is PostgreSQL's, and no translation
  size_t at_ = 0;
  int depth_ = 0;
  bool ok_ = true;
};

}  // namespace

std::string shown_expression(std::string_view sql, const sql::Table& table, Parentheses parentheses) {
  const auto kept = kept_words(sql, table);
  const std::string words = kept ? *kept : in_postgres_words(sql);
  return ShownExpression{words, table, parentheses, kept.has_value()}.read().value_or(words);
}

}  // namespace ddb::pg
