// Regular expressions: POSIX extended ones, which psql's patterns are, with PostgreSQL's \d, \s and \w.
#include <locale.h>
#include <regex.h>

#include <algorithm>
#include <array>
#include <memory>

#include "pg/function/call.hpp"
#include "pg/type/array.hpp"

namespace ddb::pg {

namespace {

constexpr size_t pattern_max = 1000;
constexpr size_t repeated_max = 200'000;  // bytes, as repeated() counts

/// PostgreSQL's \c in POSIX's words, which knows no escapes within brackets. Empty: it has none.
std::string escaped(char c, bool inside) {
  const std::string_view named = (c | 32) == 'd' ? "[:digit:]" : (c | 32) == 's' ? "[:space:]" : (c | 32) == 'w' ? "[:alnum:]_" : "";
  if (!named.empty() && inside) return c >= 'a' ? std::string{named} : "";
  if (!named.empty()) return (c >= 'a' ? "[" : "[^") + std::string{named} + "]";
  constexpr std::string_view letters = "ntrfv";
  if (const size_t i = letters.find(c); i != letters.npos) return {"\n\t\r\f\v"[i]};
  if (c == 'm' || c == 'M' || c == 'y') return inside ? "" : c == 'm' ? "\\<" : c == 'M' ? "\\>" : "\\b";
  if ((c >= '0' && c <= '9') || ((c | 32) >= 'a' && (c | 32) <= 'z')) return "";
  return inside ? std::string{"[."} + c + ".]" : std::string{'\\', c};
}

/// Empty: it has an escape that POSIX lacks, as references back are.
std::string in_posix(std::string_view pattern) {
  std::string out;
  bool inside = false;  // brackets
  for (size_t i = 0; i < pattern.size(); ++i) {
    const char next = i + 1 < pattern.size() ? pattern[i + 1] : '\0';
    if (pattern[i] == '\\') {
      const std::string posix = escaped(next, inside);
      if (posix.empty()) return {};
      out += posix;
      ++i;
    } else if (pattern[i] == '[' && inside && next == ':') {
      const size_t end = std::min(pattern.find(":]", i + 2), pattern.size() - 1) + 1;
      out += pattern.substr(i, end + 1 - i);
      i = end;
    } else {
      if (pattern[i] == '[' && !inside) {
        inside = true;
        if (next == '^') out += pattern[i++];
        if (i + 1 < pattern.size() && pattern[i + 1] == ']') out += pattern[i++];  // the first is one of them
      } else if (pattern[i] == ']') {
        inside = false;
      }
      out += pattern[i];
    }
  }
  return out;
}

/// How much longer a pattern is without its repetition counts, at most: a{2,50} has 50 of them.
size_t repeated(std::string_view pattern) {
  size_t out = 1;
  for (size_t open = pattern.find('{'); open != pattern.npos && out <= repeated_max; open = pattern.find('{', open + 1)) {
    size_t count = 0;
    size_t most = 1;
    for (size_t i = open + 1; i < pattern.size() && pattern[i] != '}'; ++i) {
      if (pattern[i] < '0' || pattern[i] > '9') count = 0;
      else most = std::max(most, count = std::min<size_t>(count * 10 + static_cast<size_t>(pattern[i] - '0'), repeated_max));
    }
    out *= most;
  }
  return out;
}

/// Letters and their cases are those of the locale that clients are told: a point is one of them, however many bytes it has.
class InLetters {
 public:
  InLetters() : before_{uselocale(letters())} {}
  ~InLetters() { uselocale(before_); }
  InLetters(const InLetters&) = delete;
  InLetters& operator=(const InLetters&) = delete;

 private:
  static locale_t letters() {
    static const locale_t locale = newlocale(LC_CTYPE_MASK, "C.UTF-8", nullptr);
    return locale;  // null, where there is none: the old one stays
  }
  locale_t before_;
};

int run(const regex_t* pattern, const char* text, size_t count, regmatch_t* found, int flags) {
  const InLetters letters;
  return regexec(pattern, text, count, found, flags);
}

/// Bytes of the character at a place; at the end 1.
size_t character_at(std::string_view text, size_t at) {
  size_t end = at + 1;
  while (end < text.size() && (text[end] & 0xc0) == 0x80) ++end;
  return end - at;
}

struct Free {
  void operator()(regex_t* compiled) const {
    regfree(compiled);
    delete compiled;
  }
};

/// nullptr: the call has failed. What takes exponential time or memory is refused, and where the place of a match counts, what
/// POSIX would match otherwise.
std::unique_ptr<regex_t, Free> compiled(const Call& call, std::string pattern, bool nocase, bool places) {
  if (pattern.starts_with("(?i)")) nocase = true, pattern.erase(0, 4);
  const bool lazy = places && (pattern.contains("*?") || pattern.contains("+?") || pattern.contains("??"));
  const std::string posix = in_posix(pattern);
  if (pattern.size() > pattern_max || repeated(posix) * posix.size() > repeated_max || lazy || (posix.empty() && !pattern.empty())) {
    call.fail("this regular expression is not supported: no back references, no large repetition counts, at most 1000 bytes, and greedy where it replaces");
    return nullptr;
  }
  auto out = std::make_unique<regex_t>();
  const int flags = REG_EXTENDED | (nocase ? REG_ICASE : 0) | (places ? 0 : REG_NOSUB);
  const InLetters letters;
  if (regcomp(out.get(), posix.c_str(), flags) == 0) return std::unique_ptr<regex_t, Free>{out.release()};
  call.fail("invalid regular expression");
  return nullptr;
}

void regexp(const Call& call) {
  if (call.null(0) || call.null(1)) return;
  if (const auto pattern = compiled(call, call.text(0), false, false)) call.give(int64_t{run(pattern.get(), call.text(1).c_str(), 0, nullptr, 0) == 0});
}

/// substring(text from pattern): what its first parentheses match, or all of it.
void substring(const Call& call) {
  if (call.null(0) || call.null(1)) return;
  const auto pattern = compiled(call, call.text(1), false, true);
  const std::string text = call.text(0);
  std::array<regmatch_t, 2> found{};
  if (!pattern || run(pattern.get(), text.c_str(), found.size(), found.data(), 0) != 0) return;
  const regmatch_t& part = found[pattern->re_nsub > 0 ? 1 : 0];
  if (part.rm_so >= 0) call.give(std::string_view{text}.substr(static_cast<size_t>(part.rm_so), static_cast<size_t>(part.rm_eo - part.rm_so)));
}

/// regexp_replace(text, pattern, replacement [, flags]); \1 to \9 and \& are what was found.
void replace(const Call& call) {
  for (int i = 0; i < call.count(); ++i)
    if (call.null(i)) return;
  const std::string flags = call.text(3);
  if (flags.find_first_not_of("gi") != flags.npos) return call.fail("regexp_replace has the flags g and i here");
  const auto pattern = compiled(call, call.text(1), flags.contains('i'), true);
  if (!pattern) return;
  const std::string text = call.text(0);
  const std::string replacement = call.text(2);
  std::string out;
  size_t at = 0;
  std::array<regmatch_t, 10> found{};
  while (at <= text.size() && out.size() <= result_bytes_max && run(pattern.get(), text.c_str() + at, found.size(), found.data(), at > 0 ? REG_NOTBOL : 0) == 0) {
    const auto part = [&](size_t i) {
      const auto& [begin, end] = found[i];
      return begin < 0 ? std::string_view{} : std::string_view{text}.substr(at + static_cast<size_t>(begin), static_cast<size_t>(end - begin));
    };
    out += std::string_view{text}.substr(at, static_cast<size_t>(found[0].rm_so));
    for (size_t i = 0; i < replacement.size(); ++i) {
      const char next = replacement[i] == '\\' && i + 1 < replacement.size() ? replacement[++i] : '\0';
      if (next == '&' || (next >= '1' && next <= '9')) out += part(next == '&' ? 0 : static_cast<size_t>(next - '0'));
      else out += replacement[i];
    }
    const bool nothing = found[0].rm_so == found[0].rm_eo;
    at += static_cast<size_t>(found[0].rm_eo);
    const size_t passed = nothing ? character_at(text, at) : 0;
    if (nothing && at < text.size()) out += text.substr(at, passed);
    at += passed;
    if (!flags.contains('g')) break;
  }
  if (out.size() > result_bytes_max) return call.fail("the result is too large");
  call.give(at < text.size() ? out + text.substr(at) : out);
}

/// What the parentheses of a match hold, or all of it if there are none.
Array groups(const std::string& text, size_t at, std::span<const regmatch_t> found, size_t count) {
  Array out;
  for (size_t i = count > 0 ? 1 : 0; i <= count; ++i) {
    const auto& [begin, end] = found[i];
    out.push_back(begin < 0 ? std::nullopt : std::optional{text.substr(at + static_cast<size_t>(begin), static_cast<size_t>(end - begin))});
  }
  return out;
}

/// Matches one behind the other; `take` is given each, and where it was looked for.
template <class Take>
void each_match(const Call& call, const std::string& text, bool all, bool nocase, const Take& take) {
  const auto pattern = compiled(call, call.text(1), nocase, true);
  if (!pattern) return;
  std::vector<regmatch_t> found(pattern->re_nsub + 1);
  for (size_t at = 0; at <= text.size() && run(pattern.get(), text.c_str() + at, found.size(), found.data(), at > 0 ? REG_NOTBOL : 0) == 0;) {
    take(std::span<const regmatch_t>{found}, at, pattern->re_nsub);
    if (!all) return;
    at += static_cast<size_t>(found[0].rm_eo);
    if (found[0].rm_so == found[0].rm_eo) at += character_at(text, at);
  }
}

/// regexp_match(text, pattern [, flags]): an array of texts, or NULL.
void match(const Call& call) {
  const std::string text = call.text(0);
  each_match(call, text, false, call.text(2).contains('i'), [&](auto found, size_t at, size_t count) { call.give(array_text(groups(text, at, found, count))); });
}
/// regexp_matches(): an array of such arrays, of which unnest() makes rows.
void all_matches(const Call& call) {
  const std::string text = call.text(0);
  Array out;
  each_match(call, text, call.text(2).contains('g'), call.text(2).contains('i'), [&](auto found, size_t at, size_t count) { out.emplace_back(array_text(groups(text, at, found, count))); });
  call.give(array_text(out));
}
void split(const Call& call) {
  const std::string text = call.text(0);
  Array out;
  size_t from = 0;
  each_match(call, text, true, call.text(2).contains('i'), [&](auto found, size_t at, size_t) {
    const size_t begin = at + static_cast<size_t>(found[0].rm_so);
    const size_t end = at + static_cast<size_t>(found[0].rm_eo);
    if (begin == end && (begin == from || begin >= text.size())) return;  // nothing, where a part begins or ends
    out.emplace_back(text.substr(from, begin - from));
    from = end;
  });
  out.emplace_back(text.substr(from));
  call.give(array_text(out));
}
/// A quantity that has to be positive; nullopt: it is not, and the call has failed.
std::optional<int64_t> positive(const Call& call, int i, const char* name) {
  const int64_t value = call.count() > i ? call.integer(i) : 1;
  if (value > 0) return value;
  return call.fail("invalid value for parameter \"" + std::string{name} + "\": " + std::to_string(value)), std::nullopt;
}
/// Behind so many characters.
size_t byte_of(const std::string& text, int64_t characters) {
  size_t at = 0;
  for (; at < text.size() && characters > 0; --characters)
    for (++at; at < text.size() && (text[at] & 0xc0) == 0x80;) ++at;
  return characters > 0 ? text.size() + 1 : at;
}

void count_matches(const Call& call) {
  int64_t count = 0;
  const auto start = positive(call, 2, "start");
  if (!start) return;
  const std::string whole = call.text(0);
  const std::string text = whole.substr(std::min(byte_of(whole, *start - 1), whole.size()));
  each_match(call, text, true, call.text(3).contains('i'), [&](auto, size_t, size_t) { ++count; });
  call.give(count);
}

/// Of the n-th match from a character on, all or what a pair of parentheses holds, in bytes; nullopt: there is none.
std::optional<std::pair<size_t, size_t>> found_part(const Call& call, const std::string& text, int64_t start, int64_t n, std::string_view flags, int64_t group) {
  const auto pattern = compiled(call, call.text(1), flags.contains('i'), true);
  std::vector<regmatch_t> found(pattern ? pattern->re_nsub + 1 : 0);
  if (group >= static_cast<int64_t>(found.size())) return std::nullopt;
  for (size_t at = byte_of(text, start - 1); at <= text.size() && run(pattern.get(), text.c_str() + at, found.size(), found.data(), at > 0 ? REG_NOTBOL : 0) == 0;) {
    const regmatch_t& part = found[static_cast<size_t>(group)];
    if (--n == 0) return part.rm_so < 0 ? std::nullopt : std::optional{std::pair{at + static_cast<size_t>(part.rm_so), at + static_cast<size_t>(part.rm_eo)}};
    at += static_cast<size_t>(found[0].rm_eo);
    if (found[0].rm_so == found[0].rm_eo) at += character_at(text, at);
  }
  return std::nullopt;
}

/// regexp_instr(text, pattern [, start [, n [, end [, flags [, group]]]]]): the place of its first character, or behind its last.
void place_of_match(const Call& call) {
  const std::string text = call.text(0);
  const auto start = positive(call, 2, "start");
  const auto n = start ? positive(call, 3, "n") : std::nullopt;
  if (!n) return;
  const int64_t behind = call.integer(4);
  if (behind != 0 && behind != 1) return call.fail("invalid value for parameter \"endoption\": " + std::to_string(behind));
  if (call.integer(6) < 0) return call.fail("invalid value for parameter \"subexpr\": " + std::to_string(call.integer(6)));
  const auto part = found_part(call, text, *start, *n, call.text(5), call.integer(6));
  if (!part) return call.give(int64_t{0});
  const auto before = std::string_view{text}.substr(0, behind == 1 ? part->second : part->first);
  call.give(1 + std::ranges::count_if(before, [](char c) { return (c & 0xc0) != 0x80; }));
}
/// regexp_substr(text, pattern [, start [, n [, flags [, group]]]])
void part_of_match(const Call& call) {
  const std::string text = call.text(0);
  const auto start = positive(call, 2, "start");
  const auto n = start ? positive(call, 3, "n") : std::nullopt;
  if (!n) return;
  if (call.integer(5) < 0) return call.fail("invalid value for parameter \"subexpr\": " + std::to_string(call.integer(5)));
  const auto part = found_part(call, text, *start, *n, call.text(4), call.integer(5));
  if (part) call.give(text.substr(part->first, part->second - part->first));
}
void is_like(const Call& call) {
  const auto found = matches_pattern(call, call.text(0), call.text(1), call.text(2));
  if (found) call.give(int64_t{*found});
}

/// SIMILAR TO's patterns: % and _ are LIKE's, and all of the text has to match.
std::string similar_pattern(std::string_view pattern, char escape) {
  std::string out = "^(";
  bool escaped = false;
  for (const char c : pattern) {
    const bool plain = std::exchange(escaped, !escaped && c == escape);
    if (escaped) continue;
    const bool letter = (c >= '0' && c <= '9') || ((c | 32) >= 'a' && (c | 32) <= 'z');
    if (!plain && c == '%') out += ".*";
    else if (!plain && c == '_') out += '.';
    else if ((plain && !letter) || c == '.' || c == '^' || c == '$') (out += '\\') += c;
    else out += c;
  }
  return out + ")$";
}
void similar(const Call& call) {
  if (call.count() > 1 && call.text(1).size() > 1) return call.fail("invalid escape string: it must be empty or one byte");
  call.give(similar_pattern(call.text(0), call.count() > 1 ? call.text(1)[0] : '\\'));
}

/// substring(text SIMILAR 'a#"b#"c' ESCAPE '#'): what b matches. a has as little as it can, then b as much.
void similar_part(const Call& call) {
  constexpr size_t longest = 300;  // any two places are tried
  const std::string text = call.text(0);
  const std::string pattern = call.text(1);
  const std::string mark = call.text(2) + "\"";
  if (call.text(2).size() != 1) return call.fail("invalid escape string: one character is supported");
  const size_t first = pattern.find(mark);
  const size_t second = first == pattern.npos ? first : pattern.find(mark, first + mark.size());
  if (second == pattern.npos || pattern.find(mark, second + mark.size()) != pattern.npos || text.size() > longest)
    return call.fail("substring() with this pattern is not supported: it has two marks, and the text 300 bytes at most");
  const std::array parts{pattern.substr(0, first), pattern.substr(first + 2, second - first - 2), pattern.substr(second + 2)};
  std::vector<std::unique_ptr<regex_t, Free>> expressions;
  for (const std::string& part : parts) expressions.push_back(compiled(call, similar_pattern(part, call.text(2)[0]), false, false));
  if (std::ranges::any_of(expressions, [](const auto& one) { return one == nullptr; })) return;
  const auto is_like = [&](size_t part, size_t from, size_t to) { return run(expressions[part].get(), text.substr(from, to - from).c_str(), 0, nullptr, 0) == 0; };
  std::vector<size_t> ends;
  for (size_t end = text.size() + 1; end-- > 0;)
    if (is_like(2, end, text.size())) ends.push_back(end);
  for (size_t begin = 0; begin <= text.size(); begin += character_at(text, begin)) {
    if (!is_like(0, 0, begin)) continue;
    for (const size_t end : ends)
      if (end >= begin && is_like(1, begin, end)) return call.give(text.substr(begin, end - begin));
  }
}

constexpr std::array of_patterns{
    Function{"regexp_match", 2, strict<match>}, Function{"regexp_match", 3, strict<match>},
    Function{"pg_regexp_matches", 2, strict<all_matches>}, Function{"pg_regexp_matches", 3, strict<all_matches>},
    Function{"regexp_split_to_array", 2, strict<split>}, Function{"regexp_split_to_array", 3, strict<split>}, Function{"regexp_count", -1, strict<count_matches>},
    Function{"regexp", 2, entry<regexp>},           Function{"pg_substring", 2, entry<substring>},
    Function{"regexp_replace", 3, entry<replace>},  Function{"regexp_replace", 4, entry<replace>},
    Function{"pg_similar", -1, strict<similar>},
    Function{"pg_similar_part", 3, strict<similar_part>},
    Function{"regexp_instr", -1, strict<place_of_match>},
    Function{"regexp_substr", -1, strict<part_of_match>},
    Function{"regexp_like", 2, strict<is_like>},
    Function{"regexp_like", 3, strict<is_like>},
};

}  // namespace

std::optional<bool> matches_pattern(const Call& call, const std::string& text, std::string pattern, std::string_view flags) {
  if (flags.contains('q')) {  // letters stand for themselves
    std::string plain;
    for (const char c : pattern) (plain += std::string_view{"\\^$.[]|()?*+{}"}.contains(c) ? "\\" : "") += c;
    pattern = std::move(plain);
  }
  const bool lines = text.contains('\n') && !flags.contains('s');  // of which a point is none
  const auto expression = lines && !flags.contains('m') && pattern.find_first_of("^$") != pattern.npos ? nullptr : compiled(call, std::move(pattern), flags.contains('i'), false);
  if (!expression) return std::nullopt;
  return run(expression.get(), text.c_str(), 0, nullptr, 0) == 0;
}

std::span<const Function> pattern_functions() { return of_patterns; }

}  // namespace ddb::pg
