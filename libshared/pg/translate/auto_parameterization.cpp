#include "pg/translate/auto_parameterization.hpp"

#include <algorithm>
#include <array>
#include <charconv>

#include "pg/parse/scan.hpp"
#include "sql/parse/lexer.hpp"

namespace ddb::pg {

namespace {

using sql::TokenKind;

class Lifter {
 public:
  static constexpr size_t bytes_max = 4096;  // longer statements are seldom repeated
  static constexpr size_t numbers_max = 32;  // per statement
  static constexpr size_t digits_max = 9;    // every such number is an int4

  explicit Lifter(std::string_view text) : text_{text}, tokens_{scan(text)} {}

  std::optional<ParameterizedStatement> lift() {
    const bool inserts = word(0, "INSERT"), reads = word(0, "SELECT");
    if (!inserts && !reads && !word(0, "UPDATE") && !word(0, "DELETE")) return std::nullopt;
    ParameterizedStatement out;
    size_t copied = 0;
    int depth = 0;
    bool values = false, condition = !reads;
    for (size_t i = 0; i + 1 < tokens_.size(); ++i) {
      if (tokens_[i].kind == TokenKind::parameter || (tokens_[i].kind == TokenKind::word && is_other(i)) || says_when(i))
        return std::nullopt;
      if (symbol(i, "(")) ++depth;
      if (symbol(i, ")")) --depth;
      values = values || (inserts && depth == 0 && word(i, "VALUES"));
      condition = condition || word(i, "WHERE");
      if (!condition || !is_number(i) || !ends(i + 1)) continue;
      const size_t before = symbol(i - 1, "-") && !is_operand(i - 2) ? i - 2 : i - 1;  // in a - 5 the minus is binary
      const bool inserted = values && depth == 1 && (symbol(before, "(") || symbol(before, ","));
      if (!inserted && !(is_operator(before) && is_operand(before - 1))) continue;
      int64_t number = 0;
      const std::string_view digits = at(i);
      std::from_chars(digits.data(), digits.data() + digits.size(), number);
      out.numbers.push_back(number);
      out.text += std::string{text_.substr(copied, tokens_[i].offset - copied)} + "$" + std::to_string(out.numbers.size());
      copied = tokens_[i].end();
    }
    if (out.numbers.empty() || out.numbers.size() > numbers_max) return std::nullopt;
    out.text += text_.substr(copied);
    return out;
  }

 private:
  std::string_view at(size_t i) const { return text_.substr(tokens_[i].offset, tokens_[i].size); }
  bool word(size_t i, std::string_view keyword) const {
    return i < tokens_.size() && tokens_[i].kind == TokenKind::word && sql::equal_nocase(at(i), keyword);
  }
  bool symbol(size_t i, std::string_view text) const {
    return i < tokens_.size() && tokens_[i].kind == TokenKind::symbol && at(i) == text;
  }
  /// Keywords with which parameters could change the meaning, as in GROUP BY, where equal literals are the same expression.
  bool is_other(size_t i) const {
    static constexpr std::array<std::string_view, 10> others{"GROUP",  "DISTINCT", "UNION", "INTERSECT", "EXCEPT",
                                                             "HAVING", "OVER",     "WITH",  "WINDOW",    "TABLESAMPLE"};
    return std::ranges::any_of(others, [&](std::string_view one) { return word(i, one); });
  }
  /// Literals such as 'now' are evaluated when the statement is parsed, so its plan cannot be reused.
  bool says_when(size_t i) const {
    static constexpr std::array<std::string_view, 4> moments{"now", "today", "tomorrow", "yesterday"};
    if (tokens_[i].kind != TokenKind::string) return false;
    const std::string said = sql::to_lower(at(i));
    return std::ranges::any_of(moments, [&](std::string_view one) { return said.contains(one); });
  }
  bool is_number(size_t i) const {
    return i > 1 && tokens_[i].kind == TokenKind::integer && tokens_[i].size <= digits_max &&
           std::ranges::all_of(at(i), [](char c) { return c >= '0' && c <= '9'; });
  }
  bool is_operator(size_t i) const {
    static constexpr std::array<std::string_view, 9> operators{"=", "<", ">", "<=", ">=", "<>", "!=", "+", "-"};
    return std::ranges::any_of(operators, [&](std::string_view one) { return symbol(i, one); });
  }
  bool is_operand(size_t i) const {
    static constexpr std::array<std::string_view, 6> words{"WHERE", "AND", "OR", "NOT", "SET", "SELECT"};
    if (i >= tokens_.size()) return false;
    if (tokens_[i].kind == TokenKind::quoted) return true;
    return tokens_[i].kind == TokenKind::word && std::ranges::none_of(words, [&](std::string_view one) { return word(i, one); });
  }
  bool ends(size_t i) const {
    static constexpr std::array<std::string_view, 8> words{"AND", "OR", "WHERE", "RETURNING", "ORDER", "LIMIT", "FOR", "ON"};
    if (i + 1 >= tokens_.size() || symbol(i, ")") || symbol(i, ",") || symbol(i, ";")) return true;
    return std::ranges::any_of(words, [&](std::string_view one) { return word(i, one); });
  }

  const std::string_view text_;
  const Tokens tokens_;
};

}  // namespace

std::optional<ParameterizedStatement> lifted(std::string_view statement) {
  return statement.size() > Lifter::bytes_max ? std::nullopt : Lifter{statement}.lift();
}

}  // namespace ddb::pg
