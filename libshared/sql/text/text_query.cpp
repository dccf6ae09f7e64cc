#include "sql/text/text_query.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <cstdlib>
#include <utility>

#include "sql/parse/lexer.hpp"
#include "sql/parse/schema.hpp"

namespace ddb::sql {

namespace {

struct QueryWord {
  enum class Kind : uint8_t { end, string, keyword, symbol, illegal };
  Kind kind = Kind::end;
  std::string_view text;  // with its quotes
};

bool is_bareword_byte(char c) {
  return static_cast<unsigned char>(c) >= 0x80 || is_digit(c) || (lower(c) >= 'a' && lower(c) <= 'z') || c == '_' || c == 0x1a;
}

QueryWord first_query_word(std::string_view text) {
  using enum QueryWord::Kind;
  if (std::string_view{"(){}:,+*-^"}.contains(text.front())) return {symbol, text.substr(0, 1)};
  if (text.front() == '"') {
    const Token quoted = Lexer{text}.next();
    return {quoted.kind == TokenKind::quoted ? string : illegal, text.substr(0, quoted.size)};
  }
  const std::string_view word{text.begin(), std::ranges::find_if_not(text, is_bareword_byte)};
  if (word.empty()) return {illegal, text};
  return {word == "AND" || word == "OR" || word == "NOT" ? keyword : string, word};
}

std::vector<QueryWord> query_words(std::string_view text) {
  constexpr std::string_view spaces = " \t\n\r";
  std::vector<QueryWord> words;
  text = text.substr(0, text.find('\0'));
  for (size_t at = text.find_first_not_of(spaces); at != text.npos; at = text.find_first_not_of(spaces, at)) {
    words.push_back(first_query_word(text.substr(at)));
    at += words.back().text.size();
    if (words.size() > 8 * query_terms_max) break;
  }
  return words;
}

/// Recursive descent. After a fault it stands at the end, so that every loop ends.
class QueryParser {
 public:
  QueryParser(std::string_view text, std::span<const std::string> columns, Tokenizer& tokenizer)
      : words_{query_words(text)}, columns_{columns}, tokenizer_{tokenizer} {}

  Result<TextQuery> parse() {
    if (std::ranges::count(words_, "NOT", &QueryWord::text) > static_cast<ptrdiff_t>(query_nots_max))
      return beyond(query_nots_max, "NOTs");
    if (words_.size() > 8 * query_terms_max) return beyond(query_terms_max, "words");
    TextQuery query = expression(0);
    if (terms_ > query_terms_max) return beyond(query_terms_max, "words");
    if (wrong_ || at_ < words_.size()) return fail(SqlState::syntax_error, "fts5: syntax error");
    return query;
  }

 private:
  using Kind = TextQuery::Kind;
  static constexpr int depth_max = 100;  // of parentheses; FTS5's parser takes fewer
  /// Weakest first.
  static constexpr std::array<std::pair<std::string_view, Kind>, 3> operators{
      {{"OR", Kind::any}, {"AND", Kind::all}, {"NOT", Kind::but}}};

  static std::unexpected<Error> beyond(size_t limit, std::string_view what) {
    return fail(Code::too_long, fmt::format("a full-text query takes at most {} {}", limit, what), "search in several steps");
  }

  QueryWord peek(size_t ahead = 0) const { return at_ + ahead < words_.size() ? words_[at_ + ahead] : QueryWord{}; }
  bool is(std::string_view symbol, size_t ahead = 0) const { return peek(ahead).text == symbol; }
  bool is_text() const { return peek().kind == QueryWord::Kind::string; }
  bool accept(std::string_view symbol) { return is(symbol) && ++at_ > 0; }
  void give_up() { wrong_ = true, at_ = words_.size(); }
  void expect(std::string_view symbol) {
    if (!accept(symbol)) give_up();
  }
  std::string text() {
    if (is_text()) return unquote(words_[at_++].text);
    return give_up(), "";
  }

  TextQuery expression(size_t level) {
    if (level == operators.size()) return primary();
    TextQuery left = expression(level + 1);
    while (accept(operators[level].first))
      left = TextQuery::join(operators[level].second, std::move(left), expression(level + 1));
    return left;
  }

  TextQuery parenthesized() {
    if (++depth_ > depth_max) return give_up(), TextQuery{};
    TextQuery inside = expression(0);
    --depth_;
    expect(")");
    return inside;
  }

  /// Phrases side by side are joined by AND, and those without a token are left out.
  TextQuery primary() {
    if (accept("(")) return parenthesized();
    TextQuery list;
    for (bool first = true; first || is_text() || is("^") || is("{") || is("-"); first = false) {
      const auto allowed = column_filter();
      const bool nested = first && allowed && accept("(");
      TextQuery one = nested ? parenthesized() : near_set();
      if (allowed) one.restrict_to(*allowed);
      if (nested) return one;
      if (list.kind == Kind::nothing) list = std::move(one);
      else if (one.kind != Kind::nothing) list = TextQuery::join(Kind::all, std::move(list), std::move(one));
    }
    return list;
  }

  std::optional<std::vector<uint32_t>> column_filter() {
    if (!is("{") && !is("-") && !(is_text() && is(":", 1))) return std::nullopt;
    const bool others = accept("-");
    const bool several = accept("{");
    std::vector<bool> named(columns_.size());
    do {
      const std::string name = text();
      const auto found = std::ranges::find_if(columns_, [&](const std::string& column) { return same_name(column, name); });
      if (found == columns_.end()) give_up();
      else named[found - columns_.begin()] = true;
    } while (several && is_text());
    if (several) expect("}");
    expect(":");
    std::vector<uint32_t> allowed;
    for (uint32_t i = 0; i < named.size(); ++i)
      if (named[i] != others) allowed.push_back(i);
    return allowed;
  }

  TextQuery near_set() {
    TextQuery out;
    if (is("NEAR") && is("(", 1)) {
      at_ += 2;
      do out.phrases.push_back(phrase());
      while (is_text());
      if (accept(",")) out.distance = distance();
      expect(")");
    } else {
      const bool first = accept("^");
      out.phrases.push_back(phrase());
      out.phrases.back().first = first;
    }
    std::erase_if(out.phrases, [](const QueryPhrase& one) { return one.terms.empty(); });
    if (!out.phrases.empty()) out.kind = Kind::near;
    return out;
  }

  int64_t distance() {
    if (!std::ranges::all_of(peek().text, is_digit)) give_up();
    return std::min<int64_t>(std::strtoll(text().c_str(), nullptr, 10), INT32_MAX);
  }

  QueryPhrase phrase() {
    QueryPhrase out;
    const auto take = [&](std::string_view token) {
      if (++terms_ <= query_terms_max) out.terms.push_back({.token = std::string{token}});
    };
    do {
      if (!tokenizer_.cut(text(), take)) give_up();
      const bool prefix = accept("*");
      if (!out.terms.empty()) out.terms.back().prefix = prefix;
    } while (accept("+"));
    return out;
  }

  const std::vector<QueryWord> words_;
  const std::span<const std::string> columns_;
  Tokenizer& tokenizer_;
  size_t at_ = 0;
  size_t terms_ = 0;
  int depth_ = 0;
  bool wrong_ = false;
};

}  // namespace

TextQuery TextQuery::of(QueryTerm term) { return {.kind = Kind::near, .phrases = {QueryPhrase{.terms = {std::move(term)}}}}; }

TextQuery TextQuery::join(Kind kind, TextQuery a, TextQuery b) {
  TextQuery joined{.kind = kind};
  if (a.kind == kind) joined = std::move(a);
  else joined.children.push_back(std::move(a));
  joined.children.push_back(std::move(b));
  return joined;
}

void TextQuery::restrict_to(const std::vector<uint32_t>& allowed) {
  for (TextQuery& child : children) child.restrict_to(allowed);
  if (kind != Kind::near) return;
  if (!columns) columns = allowed;
  std::erase_if(*columns, [&](uint32_t column) { return !std::ranges::binary_search(allowed, column); });
}

Result<TextQuery> parse_text_query(std::string_view text, std::span<const std::string> columns, Tokenizer& tokenizer) {
  return QueryParser{text, columns, tokenizer}.parse();
}

}  // namespace ddb::sql
