// Regular expressions and SIMILAR TO.
#include <fmt/format.h>

#include <array>
#include <functional>
#include <optional>

#include "pg/function/call.hpp"
#include "pg/type/array.hpp"
#include "pg/type/utf8.hpp"
#include "sql/regexp/regexp.hpp"

namespace ddb::pg {

namespace {

using sql::RegExp;
using Match = std::vector<RegExp::Span>;

/// nullopt: the call has failed. A statement keeps it from row to row, as long as argument `slot` is the same.
std::optional<RegExp> compiled(const Call& call, int slot, const std::string& pattern, const std::string& flags) {
  struct Kept {
    std::string pattern;
    std::string flags;
    RegExp expression;
  };
  const auto* const kept = static_cast<const Kept*>(sqlite3_get_auxdata(call.context(), slot));
  if (kept != nullptr && kept->pattern == pattern && kept->flags == flags) return kept->expression;
  RegExp::Options options{.postgres = true};
  for (const char flag : flags) {
    if (flag == 'g' || options.set(flag)) continue;
    if (flag != 'b' && flag != 'e')
      return call.fail(SqlState::invalid_parameter_value, fmt::format("invalid regular expression option in \"{}\"", flags)),
             std::nullopt;
    return call.fail(SqlState::feature_not_supported,
                     "the option \"" + std::string{flag} + "\" of regular expressions is not supported"),
           std::nullopt;
  }
  const auto made = RegExp::compile(pattern, options);
  if (!made) {
    const Error& error = made.error();
    call.fail(error.state,
              (error.state == SqlState::feature_not_supported ? "" : "invalid regular expression: ") + error.message);
    return std::nullopt;
  }
  sqlite3_set_auxdata(call.context(), slot, new Kept{pattern, flags, *made}, [](void* old) { delete static_cast<Kept*>(old); });
  return *made;
}

std::optional<std::string> part_of(const std::string& text, RegExp::Span span) {
  return span.end == std::string::npos ? std::nullopt : std::optional{text.substr(span.begin, span.end - span.begin)};
}

/// Of the pattern in argument 1, from character `start` on, as long as `take` returns true. False: the call has failed.
bool each_match(const Call& call, const std::string& text, const std::string& flags,
                const std::function<bool(const Match&)>& take, int64_t start = 1) {
  const auto expression = compiled(call, 1, call.text(1), flags);
  if (expression) expression->find_each(text, behind_characters(text, 0, start - 1), take);
  return expression.has_value();
}

/// regexp(pattern, text)
void regexp(const Call& call) {
  if (const auto expression = compiled(call, 0, call.text(0), "")) call.give(expression->matches(call.text(1)));
}
void is_like(const Call& call) {
  if (const auto expression = compiled(call, 1, call.text(1), call.text(2))) call.give(expression->matches(call.text(0)));
}

/// What its first parentheses match, or all of it.
void give_substring(const Call& call, const std::string& pattern) {
  const auto expression = compiled(call, 1, pattern, "");
  const std::string text = call.text(0);
  const Match match = expression ? expression->find(text) : Match{};
  if (!match.empty()) call.give(part_of(text, match[match.size() > 1 ? 1 : 0]));
}
void substring(const Call& call) { give_substring(call, call.text(1)); }

/// An argument that may be left out, and is `least` then; nullopt: it is beyond its bounds, and the call has failed.
std::optional<int64_t> quantity(const Call& call, int i, const char* name, int64_t least, int64_t most = INT64_MAX) {
  const int64_t value = call.count() > i ? call.integer(i) : least;
  if (value >= least && value <= most) return value;
  return call.fail(SqlState::invalid_parameter_value,
                   "invalid value for parameter \"" + std::string{name} + "\": " + std::to_string(value)),
         std::nullopt;
}

/// regexp_replace(text, pattern, replacement [, flags]), or if `placed`, [, start [, n [, flags]]]; \1 to \9 and \& are what was found.
template <bool placed>
void replace(const Call& call, const std::string& text, std::string_view, const std::string& replacement) {
  const std::string flags = call.text(placed ? 5 : 3);
  const auto start = placed ? quantity(call, 3, "start", 1) : 1;
  auto wanted = call.count() > 4 ? quantity(call, 4, "n", 0) : flags.contains('g') ? 0 : 1;  // zero: all
  if (!start || !wanted) return;
  std::string out;
  size_t behind = 0;
  const auto put = [&](const Match& match) {
    if (*wanted > 1) return --*wanted, true;
    out.append(text, behind, match[0].begin - behind);
    sql::spend(replacement.size());
    behind = match[0].end;
    for (size_t i = 0; i < replacement.size() && out.size() <= result_bytes_max; ++i) {
      const char next = replacement[i] == '\\' ? replacement[i + 1] : '\0';
      const size_t group = next == '&' ? 0 : static_cast<size_t>(next - '0');
      if (next != '&' && (next < '1' || next > '9')) out += replacement[next == '\\' ? ++i : i];
      else if (++i, group < match.size()) out += part_of(text, match[group]).value_or("");
    }
    return wanted == 0 && out.size() <= result_bytes_max;
  };
  if (!each_match(call, text, flags, put, *start)) return;
  out.size() > result_bytes_max ? call.fail(SqlState::program_limit_exceeded, "the result is too large")
                                : call.give(out.append(text, behind));
}

/// An array of what the parentheses of a match hold, or of all of it if there are none.
std::string groups(const std::string& text, const Match& match) {
  Array out;
  for (size_t i = match.size() > 1 ? 1 : 0; i < match.size(); ++i) out.push_back(part_of(text, match[i]));
  return array_text(out);
}

void first_match(const Call& call, const std::string& text) {
  each_match(call, text, call.text(2), [&](const Match& match) { return call.give(groups(text, match)), false; });
}
/// regexp_matches(): an array of such arrays, of which unnest() makes rows.
void all_matches(const Call& call) {
  const std::string text = call.text(0), flags = call.text(2);
  Array out;
  const auto take = [&](const Match& match) { return out.emplace_back(groups(text, match)), flags.contains('g'); };
  if (each_match(call, text, flags, take)) call.give(out);
}
void split_by_pattern(const Call& call, const std::string& text) {
  Array out;
  size_t from = 0;
  const auto cut = [&](const Match& match) {
    const auto [begin, end] = match[0];
    if (begin == end && (begin == from || begin == text.size())) return true;  // nothing, where a part begins or ends
    out.emplace_back(text.substr(from, begin - from));
    return from = end, true;
  };
  if (!each_match(call, text, call.text(2), cut)) return;
  out.emplace_back(text.substr(from));
  call.give(out);
}

/// regexp_count(text, pattern [, start [, flags]])
void count_matches(const Call& call) {
  int64_t count = 0;
  const auto start = quantity(call, 2, "start", 1);
  if (start && each_match(call, call.text(0), call.text(3), [&](const Match&) { return ++count > 0; }, *start)) call.give(count);
}

/// Of (text, pattern [, start [, n ... [, flags [, group]]]]): that part of the n-th match. nullopt: the call has failed.
std::optional<RegExp::Span> found_part(const Call& call, const std::string& text, int flags) {
  const auto start = quantity(call, 2, "start", 1);
  auto n = quantity(call, 3, "n", 1);
  const auto group = quantity(call, flags + 1, "subexpr", 0);
  RegExp::Span out;
  const auto take = [&](const Match& match) {
    const size_t wanted = match.size() == 1 && group == 1 ? 0 : static_cast<size_t>(*group);
    if (--*n == 0 && wanted < match.size()) out = match[wanted];
    return *n > 0;
  };
  return start && n && group && each_match(call, text, call.text(flags), take, *start) ? std::optional{out} : std::nullopt;
}

/// regexp_instr(): the place of its first character, or behind its last.
void place_of_match(const Call& call, const std::string& text) {
  const auto behind = quantity(call, 4, "endoption", 0, 1);
  const auto part = behind ? found_part(call, text, 5) : std::nullopt;
  if (!part) return;
  if (part->end == std::string::npos) return call.give(0);
  call.give(1 + characters_in(std::string_view{text}.substr(0, behind == 1 ? part->end : part->begin)));
}
auto part_of_match(const Call& call, const std::string& text) {
  return part_of(text, found_part(call, text, 4).value_or(RegExp::Span{}));
}

/// The regular expression for one of SIMILAR TO in argument i, whose escape character may follow. % and _ are LIKE's, and all of the text has
/// to match. Escaped double quotes mark what substring() returns; what stands before them has as little as it can.
std::optional<std::string> similar_pattern(const Call& call, int i) {
  static constexpr std::array<std::string_view, 2> marks{"){1,1}?(", "){1,1}(?:"};
  const std::string escape = call.count() > i + 1 ? call.text(i + 1) : "\\";
  if (escape.size() > 1)
    return call.fail(characters_in(escape) > 1 ? SqlState::invalid_escape_sequence : SqlState::feature_not_supported,
                     "invalid escape string: it must be empty or one byte"),
           std::nullopt;
  std::string out = "^(?:";
  bool escaped = false;
  size_t marked = 0, brackets = 0, first_member = 0;  // a ] in that place closes nothing
  for (const char c : call.text(i)) {
    const bool inside = brackets > 0;
    if (std::exchange(escaped, !escaped && escape.contains(c))) {
      if (c != '"' || inside) (out += '\\') += c;
      else if (marked < marks.size()) out += marks.at(marked++);
      else
        return call.fail(SqlState::invalid_regular_expression,
                         "invalid regular expression: it has more than two escaped double quotes"),
               std::nullopt;
    } else if (!escaped) {
      if (c == '\\' || (!inside && (c == '.' || c == '^' || c == '$'))) out += '\\';
      if (!inside && (c == '%' || c == '_' || c == '(')) out += c == '%' ? ".*" : c == '_' ? "." : "(?:";
      else out += c;
      if (c == '[' && brackets++ == 0) first_member = out.size();
      else if (c == '^' && out.size() == first_member + 1 && out.ends_with("[^")) ++first_member;
      else if (c == ']' && inside && out.size() > first_member + 1) --brackets;
    }
  }
  return out + ")$";
}
void similar(const Call& call) { call.give(similar_pattern(call, 0)); }
void similar_part(const Call& call) {
  if (const auto pattern = similar_pattern(call, 1)) give_substring(call, *pattern);
}

}  // namespace

std::optional<bool> matches_pattern(const Call& call, const std::string& text, const std::string& pattern,
                                    std::string_view flags) {
  std::string own{flags.contains('s') ? flags.contains('m') ? 'w' : 's' : flags.contains('m') ? 'n' : 'p'};
  for (const char flag : flags)
    if (flag != 's' && flag != 'm') own += flag;
  const auto expression = compiled(call, 1, pattern, own);
  return expression ? std::optional{expression->matches(text)} : std::nullopt;
}

constinit const FunctionList pattern_functions{
    Function{"regexp_match", strict<first_match>},
    Function{"pg_regexp_matches", strict<all_matches>},
    Function{"regexp_split_to_array", strict<split_by_pattern>},
    Function{"regexp_count", strict<count_matches>},
    Function{"regexp", 2, strict<regexp>},
    Function{"pg_substring", strict<substring>},
    Function{"regexp_replace", strict<replace<false>>},
    Function{"pg_regexp_replace_from", strict<replace<true>>},
    Function{"pg_similar", strict<similar>},
    Function{"pg_similar_part", strict<similar_part>},
    Function{"regexp_instr", strict<place_of_match>},
    Function{"regexp_substr", strict<part_of_match>},
    Function{"regexp_like", strict<is_like>},
};

}  // namespace ddb::pg
