#include "sql/condition/indexed_text.hpp"

#include <algorithm>
#include <array>

#include "sql/tsearch/config.hpp"

namespace ddb::sql {

namespace {

/// Everything it accepts uses its operands as texts and || is associative, so neither casts to text nor parentheses change a result.
class TextSpeller {
 public:
  TextSpeller(const ParsedStatement& s, size_t at, const Table& table) : s_{s}, table_{table}, at_{at} {}

  std::optional<IndexedText> read(size_t last) {
    if (!joined(0) || at_ != last) return std::nullopt;
    out_.qualifier = qualifier_.value_or("");
    return out_;
  }

 private:
  static constexpr int depth_max = 50;

  bool accept(std::string_view text) {
    const bool found = s_.symbol(at_, text) || s_.is(at_, text);
    at_ += found ? 1 : 0;
    return found;
  }

  bool joined(int depth) {
    while (depth < depth_max && at_ < s_.tokens.size() && operand(depth)) {
      if (!accept("||")) return true;
      out_.spelling += "||";
    }
    return false;
  }

  bool operand(int depth) {
    if (accept("(")) return joined(depth + 1) && accept(")");
    if (s_.tokens[at_].kind == TokenKind::string) return out_.spelling += s_.at(at_++), true;
    if (!s_.symbol(at_ + 1, "(")) return column();
    const std::string function = to_lower(s_.at(at_));
    at_ += 2;
    if (function == "cast") return joined(depth + 1) && accept("AS") && accept("text") && accept(")");
    static constexpr std::array<std::string_view, 4> known{"coalesce", "to_tsvector", "setweight", "tsvector_concat"};
    if (std::ranges::count(known, function) == 0) return false;
    out_.spelling += function + "(";
    if (function == "to_tsvector") config();
    while (joined(depth + 1)) {
      out_.spelling += s_.symbol(at_, ",") ? ',' : ')';
      if (!accept(",")) return accept(")");
    }
    return false;
  }

  /// 'pg_catalog.english', is 'english',
  void config() {
    if (!s_.symbol(at_ + 1, ",") || s_.tokens[at_].kind != TokenKind::string) return;
    const auto named = tsearch::config_named(s_.name(at_));
    if (!named) return;
    out_.spelling += quote_text(named->name) + ",";
    at_ += 2;
  }

  bool column() {
    const bool qualified = s_.is_name(at_) && s_.symbol(at_ + 1, ".");
    const std::string qualifier = qualified ? quote_name(s_.name(at_)) + "." : "";
    at_ += qualified ? 2 : 0;
    const Column* const found = s_.is_identifier(at_) ? table_.find_column(s_.name(at_)) : nullptr;
    if (found == nullptr || qualifier_.value_or(qualifier) != qualifier) return false;
    qualifier_ = qualifier;
    out_.spelling += quote_name(found->name);
    ++at_;
    return true;
  }

  const ParsedStatement& s_;
  const Table& table_;
  size_t at_;
  std::optional<std::string> qualifier_;  // once a column has been read
  IndexedText out_;
};

}  // namespace

std::optional<IndexedText> indexed_text(const ParsedStatement& s, TokenSpan expression, const Table& table) {
  const auto is_around = [&](size_t open) {
    return s.symbol(open, "(") && skip_parentheses(s, open, expression.last) == expression.last;
  };
  while (is_around(expression.first)) expression = {expression.first + 1, expression.last - 1};
  const size_t name = expression.first;
  const bool lowered = is_around(name + 1) && (s.is(name, "lower") || s.is(name, "pg_lower"));
  const bool raised = is_around(name + 1) && (s.is(name, "upper") || s.is(name, "pg_upper"));
  auto out = TextSpeller{s, lowered || raised ? name + 1 : name, table}.read(expression.last);
  if (out) out->changes_case = lowered || raised, out->raised = raised;
  return out;
}

}  // namespace ddb::sql
