#include "sql/text/candidates.hpp"

#include <algorithm>
#include <array>
#include <set>
#include <string>
#include <utility>

#include "sql/row/token_entries.hpp"

namespace ddb::sql {

namespace {

using Candidates = std::optional<TextQuery>;

constexpr size_t pattern_trigrams_max = 16;  // each costs a request, and more of them hardly leave out a row

Candidates both_candidates(Candidates a, Candidates b) {
  if (!a || !b) return a ? std::move(a) : std::move(b);
  return TextQuery::join(TextQuery::Kind::all, *std::move(a), *std::move(b));
}

/// FTS5 folds case by Unicode 6.1, and ILIKE by a later version. They agree on these, whose capitals were all known then, or which have none.
bool folds_alike(char32_t c) {
  constexpr std::array<std::pair<char32_t, char32_t>, 7> ranges{
      {{0x1, 0x12f}, {0x131, 0x17f}, {0x386, 0x3cf}, {0x400, 0x4ff}, {0x590, 0xfff}, {0x3040, 0x9fff}, {0xac00, 0xd7a3}}};
  return std::ranges::any_of(ranges, [&](const auto& range) { return c >= range.first && c <= range.second; });
}

/// The bytes of the first character, and whether it can be looked up.
std::pair<size_t, bool> first_character(std::string_view text) {
  const auto lead = static_cast<unsigned char>(text.front());
  const size_t wanted = lead < 0x80 ? 1 : lead >= 0xf0 ? 4 : lead >= 0xe0 ? 3 : 2;
  char32_t c = wanted == 1 ? lead : lead & (0x7fU >> wanted);
  size_t size = 1;
  for (; size < wanted && size < text.size() && (text[size] & 0xc0) == 0x80; ++size) c = c << 6 | (text[size] & 0x3f);
  return {size, size == wanted && (lead < 0x80 || lead >= 0xc2) && folds_alike(c)};
}

Candidates candidates_of_pattern(std::string_view pattern, std::string_view wildcards, Tokenizer& trigrams) {
  std::set<std::string> found;
  const auto take = [&](std::string_view token) {
    if (found.size() < pattern_trigrams_max) found.emplace(token);
  };
  pattern = pattern.substr(0, pattern.find('\0'));
  for (size_t begin = 0, at = 0; at <= pattern.size();) {
    const auto [size, plain] = at < pattern.size() ? first_character(pattern.substr(at)) : std::pair<size_t, bool>{1, false};
    if (plain && !wildcards.contains(pattern[at])) {
      at += size;
      continue;
    }
    if (!trigrams.cut(pattern.substr(begin, at - begin), take)) return std::nullopt;
    const bool opens_set = plain && pattern[at] == '[';  // whose first member may be a ]
    at = opens_set ? std::min(pattern.find(']', at + (pattern.substr(at).starts_with("[^") ? 3 : 2)), pattern.size()) + 1
                   : at + size;
    begin = at;
  }
  Candidates all;
  for (const std::string& token : found) all = both_candidates(std::move(all), TextQuery::of({.token = token}));
  return all;
}

class TsqueryReader {
 public:
  explicit TsqueryReader(std::string_view text) : text_{text} {}

  Candidates read() {
    Candidates all = alternatives(0);
    return wrong_ || peek() != '\0' ? std::nullopt : std::move(all);
  }

 private:
  static constexpr int depth_max = 64;

  char peek() {
    while (text_.starts_with(' ')) text_.remove_prefix(1);
    return text_.empty() || wrong_ ? '\0' : text_.front();
  }
  bool accept(char c) { return peek() == c && (text_.remove_prefix(1), true); }

  Candidates alternatives(int depth) {
    Candidates any = conjunction(depth);
    while (accept('|')) {
      Candidates other = conjunction(depth);
      any = any && other ? Candidates{TextQuery::join(TextQuery::Kind::any, *std::move(any), *std::move(other))} : std::nullopt;
    }
    return any;
  }

  /// A phrase has all of its operands, too.
  Candidates conjunction(int depth) {
    Candidates all = operand(depth);
    while (peek() == '&' || peek() == '<') {
      text_.remove_prefix(peek() == '&' ? 1 : std::min(text_.find('>'), text_.size() - 1) + 1);
      all = both_candidates(std::move(all), operand(depth));
    }
    return all;
  }

  Candidates operand(int depth) {
    bool negated = false;
    while (accept('!')) negated = true;
    Candidates found;
    if (depth < depth_max && accept('(')) {
      found = alternatives(depth + 1);
      wrong_ = !accept(')');
    } else if (peek() == '\'' && ++terms_ <= query_terms_max) {
      found = lexeme();
    } else {
      wrong_ = true;
    }
    return negated ? std::nullopt : std::move(found);
  }

  TextQuery lexeme() {
    QueryTerm term{.token = take_lexeme(text_)};
    const std::string_view marks = text_.substr(0, text_.find_first_not_of(":*ABCD"));
    term.prefix = marks.contains('*');
    text_.remove_prefix(marks.size());
    return TextQuery::of(std::move(term));
  }

  std::string_view text_;
  size_t terms_ = 0;
  bool wrong_ = false;
};

}  // namespace

std::optional<TextQuery> candidates_of_like(std::string_view pattern, Tokenizer& trigrams) {
  return candidates_of_pattern(pattern, "%_\\", trigrams);
}

std::optional<TextQuery> candidates_of_glob(std::string_view pattern, Tokenizer& trigrams) {
  return candidates_of_pattern(pattern, "*?[", trigrams);
}

std::optional<TextQuery> candidates_of_tsquery(std::string_view query) { return TsqueryReader{query}.read(); }

}  // namespace ddb::sql
