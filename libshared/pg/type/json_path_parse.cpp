// The grammar of JSON paths (PostgreSQL 15, jsonpath_gram.y and jsonpath_scan.l).
#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <optional>

#include "base/text.hpp"
#include "pg/type/json_path.hpp"
#include "pg/type/scan.hpp"
#include "pg/type/utf8.hpp"

namespace ddb::pg {

namespace json_path_parser {
namespace {

constexpr int depth_max = 60;
constexpr int steps_max = 200;

using sql::is_digit;
using Step = JsonPathStep;
using StepPointer = std::unique_ptr<Step>;

StepPointer made(JsonStep kind, StepPointer left = {}, StepPointer right = {}, std::string name = {}) {
  return std::make_unique<Step>(Step{.kind = kind, .name = std::move(name), .left = std::move(left), .right = std::move(right)});
}

enum class TokenKind : uint8_t { end, symbol, word, text, number, variable, wrong };
struct Token {
  TokenKind kind = TokenKind::end;
  std::string text = {};
};

constexpr std::string_view symbols = "?%$.[]{}()|&!=<>@#,*:-+/";

class Lexer {
 public:
  explicit Lexer(std::string_view text) : text_{text} {}

  Token next() {
    skip_space();
    if (at_ >= text_.size()) return {};
    const char c = text_[at_];
    if (is_digit(c) || (c == '.' && is_digit(at(1)))) return number();
    if (c == '"') return quoted(TokenKind::text);
    if (c == '$' && at(1) == '"') return ++at_, quoted(TokenKind::variable);
    if (c == '$' && at(1) != '\0' && !is_blank(at(1)) && !symbols.contains(at(1))) {
      ++at_;
      Token name = word();
      name.kind = name.kind == TokenKind::word ? TokenKind::variable : name.kind;
      return name;
    }
    if (!symbols.contains(c)) return word();
    for (const std::string_view two : {"&&", "||", "**", "==", "!=", "<>", "<=", ">="})
      if (text_.substr(at_, 2) == two) return at_ += 2, Token{TokenKind::symbol, std::string{two}};
    return ++at_, Token{TokenKind::symbol, {c}};
  }

  size_t place() const { return at_; }

  void skip_space() {
    for (;;) {
      while (at_ < text_.size() && is_blank(text_[at_])) ++at_;
      if (at(0) != '/' || at(1) != '*') return;
      const size_t end = text_.find("*/", at_ + 2);
      at_ = end == text_.npos ? text_.size() : end + 2;
    }
  }

 private:
  char at(size_t ahead) const { return at_ + ahead < text_.size() ? text_[at_ + ahead] : '\0'; }

  Token number() {
    const size_t first = at_;
    const auto digits = [&] {
      const size_t begin = at_;
      while (is_digit(at(0))) ++at_;
      return at_ > begin;
    };
    bool found = digits();
    if (at(0) == '.' && (is_digit(at(1)) || found)) ++at_, found = digits() || found;
    if ((at(0) | 32) == 'e') {
      const size_t sign = at(1) == '+' || at(1) == '-' ? 2 : 1;
      if (!is_digit(at(sign))) return {TokenKind::wrong};
      at_ += sign;
      (void)digits();
    }
    const char behind = at(0);
    const bool joined = behind != '\0' && !is_blank(behind) && !symbols.contains(behind);
    const std::string text{text_.substr(first, at_ - first)};
    const bool leading = text.size() > 1 && text[0] == '0' && is_digit(text[1]);
    return found && !joined && !leading ? Token{TokenKind::number, text} : Token{TokenKind::wrong};
  }

  Token quoted(TokenKind kind) {
    Token out{kind};
    for (++at_; at_ < text_.size();) {
      const char c = text_[at_++];
      if (c == '"') return out;
      if (c != '\\') out.text += c;
      else if (!escape(out.text)) return {TokenKind::wrong};
    }
    return {TokenKind::wrong};
  }

  Token word() {
    Token out{TokenKind::word};
    while (at_ < text_.size() && !is_blank(text_[at_]) && !symbols.contains(text_[at_]) && text_[at_] != '"') {
      const char c = text_[at_++];
      if (c != '\\') out.text += c;
      else if (!escape(out.text)) return {TokenKind::wrong};
    }
    return out;
  }

  /// Behind the backslash.
  bool escape(std::string& out) {
    const char c = at(0);
    ++at_;
    constexpr std::string_view named = "bfnrtv";
    if (const size_t i = named.find(c); c != '\0' && i != named.npos) return out += "\b\f\n\r\t\v"[i], true;
    if (c != 'x' && c != 'u') return at_ <= text_.size() && (out += c, true);
    const bool braces = c == 'u' && at(0) == '{';
    if (braces) ++at_;
    auto code = c == 'x' ? hexadecimal(2, 2) : braces ? hexadecimal(1, 6) : hexadecimal(4, 4);
    if (braces && (at(0) != '}' || ++at_ == 0)) return false;
    if (code && *code >= 0xd800 && *code < 0xdc00 && at(0) == '\\' && at(1) == 'u') {  // the first half of one
      at_ += 2;
      const auto low = hexadecimal(4, 4);
      if (!low || *low < 0xdc00 || *low > 0xdfff) return false;
      code = 0x10000 + ((*code - 0xd800) << 10) + (*low - 0xdc00);
    }
    if (!code || *code == 0 || *code > 0x10ffff || (*code >= 0xd800 && *code < 0xe000)) return false;
    append_utf8(out, *code);
    return true;
  }

  std::optional<uint32_t> hexadecimal(size_t least, size_t most) {
    std::string_view rest = text_.substr(at_, most);
    const std::string_view digits =
        take_while(rest, [](char c) { return sql::is_digit(c) || (sql::lower(c) >= 'a' && sql::lower(c) <= 'f'); });
    if (digits.size() < least) return std::nullopt;
    at_ += digits.size();
    return number_in<uint32_t>(digits, 16);
  }

  std::string_view text_;
  size_t at_ = 0;
};

/// Operators by their strength. An expression is of numbers and items, or of truth; which one, each place says.
class Parser {
 public:
  explicit Parser(std::string_view text) : text_{text}, lexer_{text} { advance(); }

  SqlResult<JsonPath> parse() {
    const bool strict = accept_keyword("strict");
    if (!strict) (void)accept_keyword("lax");
    StepPointer out = expression(ors);
    if (!error_ && token_.kind != TokenKind::end) fail();
    if (error_) return std::unexpected(*std::move(error_));
    return JsonPath{std::move(out), strict};
  }

 private:
  enum Level : int { ors, ands, comparisons, sums, products, signs };

  void advance() {
    lexer_.skip_space();
    place_ = lexer_.place();
    token_ = lexer_.next();
    if (token_.kind == TokenKind::wrong) fail();
  }
  bool symbol(std::string_view text) const { return token_.kind == TokenKind::symbol && token_.text == text; }
  bool accept(std::string_view text) { return symbol(text) && (advance(), true); }
  bool accept_keyword(std::string_view text) {
    return token_.kind == TokenKind::word && sql::equal_nocase(token_.text, text) && (advance(), true);
  }
  void expect(bool found) {
    if (!found) fail();
  }
  void fail() {
    const std::string_view rest = text_.substr(std::min(place_, text_.size()), std::max(lexer_.place(), place_) - place_);
    refuse_with("42601", rest.empty() ? std::string{"syntax error at end of jsonpath input"}
                                      : fmt::format("syntax error at or near \"{}\" of jsonpath input", rest));
  }
  void refuse_with(SqlState state, std::string message) {
    if (!error_) error_ = refuse(state, std::move(message)).error();
    token_ = {};
  }
  /// Counts what a path is made of, so that following it takes no more stack than there is.
  StepPointer counted(StepPointer step) {
    if (++steps_ > steps_max) refuse_with("0A000", fmt::format("a jsonpath of more than {} steps is not supported", steps_max));
    return step;
  }
  static bool is_truth(const StepPointer& step) { return step && !step->next && step->kind >= JsonStep::all; }
  StepPointer truth(StepPointer step) {
    expect(is_truth(step));
    return step;
  }
  StepPointer value(StepPointer step) {
    expect(step && !is_truth(step));
    return step;
  }

  /// Negative: the token is no operator between two operands.
  int operator_level() const {
    static constexpr std::array<std::string_view, signs> by_level{" || ", " && ", " == = != <> < > <= >= ", " + - ", " * / % "};
    const auto* const found = std::ranges::find_if(by_level, [&](auto all) { return all.contains(" " + token_.text + " "); });
    return token_.kind != TokenKind::symbol || found == by_level.end() ? -1 : static_cast<int>(found - by_level.begin());
  }

  StepPointer expression(int level) {
    if (++depth_ > depth_max)
      refuse_with("0A000", fmt::format("a jsonpath nested more than {} deep is not supported", depth_max));
    StepPointer left = error_ ? nullptr : prefix();
    while (!error_) {
      if (const int found = operator_level(); found >= level) {
        static constexpr std::array kinds{JsonStep::any, JsonStep::all, JsonStep::comparison, JsonStep::arithmetic,
                                          JsonStep::arithmetic};
        const bool truths = found <= ands;
        const std::string name = symbol("!=") ? "<>" : symbol("=") ? "==" : token_.text;
        advance();
        StepPointer right = expression(found + 1);
        left = truths ? truth(std::move(left)) : value(std::move(left));
        right = truths ? truth(std::move(right)) : value(std::move(right));
        left = counted(made(kinds.at(found), std::move(left), std::move(right), name));
      } else if (level > comparisons || !compared(left)) {
        break;
      }
    }
    --depth_;
    return error_ ? nullptr : std::move(left);
  }

  /// x starts with "a", x like_regex "^a" flag "i"
  bool compared(StepPointer& left) {
    if (accept_keyword("starts")) {
      expect(accept_keyword("with"));
      expect(token_.kind == TokenKind::text || token_.kind == TokenKind::variable);
      left = error_ ? nullptr : made(JsonStep::starts_with, value(std::move(left)), literal());
      return true;
    }
    if (!accept_keyword("like_regex")) return false;
    expect(token_.kind == TokenKind::text);
    left = error_ ? nullptr : made(JsonStep::like_regex, value(std::move(left)), literal());
    if (!accept_keyword("flag")) return true;
    expect(token_.kind == TokenKind::text);
    if (error_) return true;
    left->name = token_.text;
    const size_t other = left->name.find_first_not_of("imsxq");
    if (other != std::string::npos) refuse_with("42601", "invalid input syntax for type jsonpath: unrecognized flag character");
    else if (left->name.contains('x') && !left->name.contains('q'))
      refuse_with("0A000", "XQuery \"x\" flag (expanded regular expressions) is not supported");
    else advance();
    return true;
  }

  StepPointer with_sign(const std::string& sign, StepPointer operand) {
    const bool is_number = operand && !operand->next && operand->value.kind == JsonKind::number;
    if (!is_number) return counted(made(JsonStep::sign, std::move(operand), {}, sign));
    const std::string digits = operand->value.digits;
    if (sign == "-") operand->value = number_item(digits.starts_with('-') ? digits.substr(1) : sign + digits);
    return operand;
  }

  StepPointer prefix() {
    for (const char* const sign : {"+", "-"})
      if (accept(sign)) return with_sign(sign, value(expression(signs)));
    if (!accept("!")) return primary();
    StepPointer operand = accept("(") ? parenthesis() : accept_keyword("exists") ? exists() : nullptr;
    return made(JsonStep::negated, truth(std::move(operand)));
  }

  StepPointer primary() {
    if (accept("(")) return parenthesis();
    if (accept_keyword("exists")) return exists();
    StepPointer out;
    if (accept("$")) {
      out = made(JsonStep::root);
    } else if (symbol("@")) {
      if (within_filters_ == 0) return refuse_with("42601", "@ is not allowed in root expressions"), nullptr;
      advance();
      out = made(JsonStep::current);
    } else if (accept_keyword("last")) {
      if (within_subscripts_ == 0) return refuse_with("42601", "LAST is allowed only in array subscripts"), nullptr;
      out = made(JsonStep::last);
    } else {
      expect(token_.kind != TokenKind::end && token_.kind != TokenKind::symbol);
      if (!error_) out = literal();
    }
    if (!error_) accessors(*out);
    return out;
  }

  /// Behind the opening one.
  StepPointer parenthesis() {
    StepPointer out = expression(ors);
    expect(accept(")"));
    if (error_) return nullptr;
    if (is_truth(out) && accept_keyword("is")) {
      expect(accept_keyword("unknown"));
      return made(JsonStep::is_unknown, std::move(out));
    }
    accessors(*out);
    return out;
  }

  StepPointer exists() {
    expect(accept("("));
    StepPointer operand = value(expression(ors));
    expect(accept(")"));
    return made(JsonStep::exists, std::move(operand));
  }

  StepPointer literal() {
    StepPointer out = made(token_.kind == TokenKind::variable ? JsonStep::variable : JsonStep::literal);
    if (token_.kind == TokenKind::variable) out->name = token_.text;
    else if (token_.kind == TokenKind::text) out->value = text_item(token_.text);
    else if (token_.kind == TokenKind::number) out->value = number_item(token_.text);
    else if (token_.text == "true" || token_.text == "false") out->value = truth_item(token_.text == "true");
    else expect(token_.text == "null");
    if (!error_) advance();
    return out;
  }

  /// All that follow, behind the last step there is.
  void accessors(Step& first) {
    Step* last = &first;
    while (last->next) last = last->next.get();
    while (!error_ && (symbol(".") || symbol("[") || symbol("?"))) {
      last->next = counted(accessor());
      if (last->next) last = last->next.get();
    }
  }

  StepPointer accessor() {
    if (accept("[")) return subscripts();
    if (accept(".")) return member();
    advance();
    expect(accept("("));
    ++within_filters_;
    StepPointer condition = truth(expression(ors));
    --within_filters_;
    expect(accept(")"));
    return made(JsonStep::filter, std::move(condition));
  }

  StepPointer member() {
    if (accept("*")) return made(JsonStep::members);
    if (accept("**")) return descendants();
    const bool word = token_.kind == TokenKind::word;
    expect(word || token_.kind == TokenKind::text);
    if (error_) return nullptr;
    std::string name = token_.text;
    advance();
    return word && symbol("(") ? method(std::move(name)) : made(JsonStep::member, {}, {}, std::move(name));
  }

  StepPointer method(std::string name) {
    static constexpr std::array<std::string_view, 7> known{"type", "size", "double", "ceiling", "floor", "abs", "keyvalue"};
    name = sql::to_lower(name);
    expect((name == "datetime" || std::ranges::count(known, name) > 0) && accept("("));
    StepPointer pattern = name == "datetime" && token_.kind == TokenKind::text ? literal() : nullptr;
    expect(accept(")"));
    return made(JsonStep::method, std::move(pattern), {}, std::move(name));
  }

  /// [*], [0, 2 to last]
  StepPointer subscripts() {
    if (accept("*")) return expect(accept("]")), made(JsonStep::elements);
    StepPointer out = made(JsonStep::subscripts);
    ++within_subscripts_;
    do {
      StepPointer from = counted(value(expression(sums)));
      StepPointer to = accept_keyword("to") ? value(expression(sums)) : nullptr;
      out->bounds.emplace_back(std::move(from), std::move(to));
    } while (!error_ && accept(","));
    --within_subscripts_;
    expect(accept("]"));
    return out;
  }

  /// .**, .**{2}, .**{1 to last}
  StepPointer descendants() {
    StepPointer out = made(JsonStep::descendants);
    out->last_level = any_json_level;
    if (!accept("{")) return out;
    out->first_level = out->last_level = level();
    if (accept_keyword("to")) out->last_level = level();
    expect(accept("}"));
    return out;
  }

  uint32_t level() {
    if (accept_keyword("last")) return any_json_level;
    const auto out = number_in<uint32_t>(token_.text);
    expect(token_.kind == TokenKind::number && out);
    if (!error_) advance();
    return out.value_or(0);
  }

  std::string_view text_;
  Lexer lexer_;
  Token token_ = {};
  size_t place_ = 0;
  int depth_ = 0;
  int steps_ = 0;
  int within_subscripts_ = 0;
  int within_filters_ = 0;
  std::optional<SqlError> error_;
};

}  // namespace
}  // namespace json_path_parser

SqlResult<JsonPath> JsonPath::parse(std::string_view text) { return json_path_parser::Parser{text}.parse(); }

}  // namespace ddb::pg
