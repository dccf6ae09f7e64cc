// When words are alike: Unicode's normal forms, and the distances and sounds of the extension fuzzystrmatch.
#include <absl/strings/ascii.h>
#include <fmt/format.h>
#include <unicode/unorm2.h>
#include <unicode/ustring.h>

#include <algorithm>
#include <vector>

#include "pg/function/call.hpp"
#include "pg/function/double_metaphone.hpp"
#include "pg/type/scan.hpp"
#include "pg/type/utf8.hpp"
#include "sql/tsearch/on_demand.hpp"

namespace ddb::pg {

namespace {

constexpr int64_t fuzzy_word_max = 255;

SqlResult<std::string> in_normal_form(const std::string& text, std::optional<std::string_view> named) {
  const std::string form = sql::to_lower(named.value_or("nfc"));
  if (form != "nfc" && form != "nfd" && form != "nfkc" && form != "nfkd")
    return refuse(SqlState::invalid_parameter_value, fmt::format("invalid normalization form: {}", *named));
  if (characters_in(text) == std::ssize(text)) return text;
  if (text.size() > result_bytes_max) return refuse(SqlState::program_limit_exceeded, "the text is too long to normalize");
  UErrorCode status = U_ZERO_ERROR;
  const UNormalizer2* const rules = DDB_ICU(unorm2_getInstance)(nullptr, form.contains('k') ? "nfkc" : "nfc",
                                                                form.ends_with('c') ? UNORM2_COMPOSE : UNORM2_DECOMPOSE, &status);
  std::u16string wide(text.size(), u'\0'), changed;
  int32_t size = 0;
  DDB_ICU(u_strFromUTF8)(wide.data(), static_cast<int32_t>(wide.size()), &size, text.data(), static_cast<int32_t>(text.size()),
                         &status);
  const auto normalize = [&] {
    return DDB_ICU(unorm2_normalize)(rules, wide.data(), size, changed.data(), static_cast<int32_t>(changed.size()), &status);
  };
  changed.resize(wide.size());
  changed.resize(static_cast<size_t>(normalize()));
  if (status == U_BUFFER_OVERFLOW_ERROR) status = U_ZERO_ERROR, normalize();
  std::string out(3 * changed.size(), '\0');
  DDB_ICU(u_strToUTF8)(out.data(), static_cast<int32_t>(out.size()), &size, changed.data(), static_cast<int32_t>(changed.size()),
                       &status);
  if (U_FAILURE(status)) return refuse("22021", "cannot normalize a text that is not UTF-8");
  return out.substr(0, static_cast<size_t>(size));
}

/// Any distance above a `limit` that is not negative counts as one more than that.
SqlResult<int64_t> edit_distance(std::string_view from, std::string_view to, int32_t insertion, int32_t deletion, int32_t change,
                                 int32_t limit) {
  const int64_t rows = characters_in(from), columns = characters_in(to);
  if (from.empty() || to.empty()) return rows * deletion + columns * insertion;
  if (std::max(rows, columns) > fuzzy_word_max)
    return refuse(SqlState::invalid_parameter_value, "levenshtein argument exceeds maximum length of 255 characters");
  std::vector<int64_t> costs{0};  // of making each prefix of `to`
  for (int64_t i = 1; i <= columns; ++i) costs.push_back(i * insertion);
  while (!from.empty()) {
    const std::string_view gone = take_characters(from, 1);
    std::string_view rest = to;
    int64_t diagonal = std::exchange(costs[0], costs[0] + deletion);
    for (size_t i = 1; i < costs.size(); ++i) {
      const int64_t changed = diagonal + (take_characters(rest, 1) == gone ? 0 : change);
      diagonal = std::exchange(costs[i], std::min({changed, costs[i] + deletion, costs[i - 1] + insertion}));
    }
  }
  return limit < 0 ? costs.back() : std::min(costs.back(), int64_t{limit} + 1);
}

/// In upper case, from its first letter on.
std::string spoken_part(std::string_view text) {
  (void)take_while(text, [](char c) { return !is_ascii_letter(c); });
  return absl::AsciiStrToUpper(std::string{text});
}

std::string soundex(std::string_view text) {
  const auto code = [](char c) { return is_ascii_letter(c) ? "01230120022455012623010202"[c - 'A'] : c; };
  const std::string word = spoken_part(text);
  std::string out = word.substr(0, 1);
  for (size_t i = 1; i < word.size() && out.size() < 4; ++i)
    if (is_ascii_letter(word[i]) && code(word[i]) != code(word[i - 1]) && code(word[i]) != '0') out += code(word[i]);
  return out.empty() ? out : out.append(4 - out.size(), '0');
}

int shared_sounds(std::string_view a, std::string_view b) {
  const std::string first = soundex(a) + "    ", other = soundex(b) + "    ";
  int count = 0;
  for (size_t i = 0; i < 4; ++i) count += first[i] == other[i] ? 1 : 0;
  return count;
}

/// A rule of Lawrence Philips's Metaphone. In its patterns, v is a vowel, e one of EIY, b one of BDH, c one of CGPST, _ no letter, and . anything.
struct SoundRule {
  std::string_view letters;  // from the present one on
  std::string_view sound;
  size_t taken = 1;
  std::string_view before = {};
};
// The first that fits counts. Letters without a rule are silent.
// clang-format off
constexpr SoundRule first_sounds[]{
    {"AE", "E", 2}, {"GN", "N", 2}, {"KN", "N", 2}, {"PN", "N", 2}, {"WR", "R", 2}, {"WH", "W", 2}, {"Wv", "W", 2}, {"X", "S"},
    {"A", "A"}, {"E", "E"}, {"I", "I"}, {"O", "O"}, {"U", "U"}};
constexpr SoundRule sound_rules[]{
    {"B", "", 1, "M"}, {"B", "B"},
    {"CIA", "X", 2}, {"Ce", "", 2, "S"}, {"Ce", "S", 2}, {"CHR", "K", 2}, {"CH", "K", 2, "S"}, {"CH", "X", 2}, {"C", "K"},
    {"DGe", "J", 2}, {"D", "T"}, {"F", "F"},
    {"GH", "", 1, "b.."}, {"GH", "", 1, "H..."}, {"GH", "F", 2}, {"GN_", ""}, {"GNED", ""}, {"Ge", "J"}, {"G", "K"},
    {"H", "", 1, "c"}, {"Hv", "H"}, {"J", "J"}, {"K", "", 1, "C"}, {"K", "K"}, {"L", "L"}, {"M", "M"}, {"N", "N"},
    {"PH", "F"}, {"P", "P"}, {"Q", "K"}, {"R", "R"}, {"SIA", "X"}, {"SIO", "X"}, {"SH", "X", 2}, {"SCHW", "X", 3}, {"S", "S"},
    {"TIA", "X"}, {"TIO", "X"}, {"TH", "0", 2}, {"TCH", ""}, {"T", "T"}, {"V", "F"}, {"Wv", "W"}, {"X", "KS"}, {"Yv", "Y"}, {"Z", "S"}};
// clang-format on

bool fits_sound(char wanted, char c) {
  const std::string_view group = wanted == 'v'   ? "AEIOU"
                                 : wanted == 'e' ? "EIY"
                                 : wanted == 'b' ? "BDH"
                                 : wanted == 'c' ? "CGPST"
                                                 : "";
  return wanted == c || wanted == '.' || group.contains(c) || (wanted == '_' && !is_ascii_letter(c));
}

SqlResult<std::string> metaphone(std::string_view text, int64_t most) {
  if (text.empty()) return "";
  if (std::ssize(text) > fuzzy_word_max || most > fuzzy_word_max)
    return refuse(SqlState::invalid_parameter_value, "argument or output exceeds the maximum length of 255 bytes");
  if (most <= 0) return refuse("2200F", "output cannot be empty string");
  constexpr size_t margin = 4;  // the longest pattern
  const std::string word = fmt::format("    {}    ", spoken_part(text));
  std::string out;
  size_t at = margin;
  const auto fits = [&](std::string_view pattern, size_t from) {
    return std::ranges::equal(pattern, std::string_view{word}.substr(from, pattern.size()), fits_sound);
  };
  const auto apply = [&](std::span<const SoundRule> rules) {
    for (const SoundRule& rule : rules)
      if (fits(rule.letters, at) && fits(rule.before, at - rule.before.size())) return out += rule.sound, at += rule.taken, true;
    return false;
  };
  apply(first_sounds);
  while (at < word.size() - margin)
    if ((word[at] == word[at - 1] && word[at] != 'C') || !apply(sound_rules)) ++at;
  return out.substr(0, static_cast<size_t>(most));
}

std::string metaphone_code(std::string_view text, int32_t alternate) {
  MetaphoneCodes codes = double_metaphone(text);
  return std::move(alternate != 0 ? codes.alternate : codes.primary);
}

}  // namespace

constinit const FunctionList word_functions{
    Function{"pg_normalize", strict<in_normal_form>}, Function{"pg_levenshtein", 6, strict<edit_distance>},
    Function{"pg_soundex", strict<soundex>},          Function{"pg_difference", strict<shared_sounds>},
    Function{"pg_metaphone", strict<metaphone>},      Function{"pg_dmetaphone", 2, strict<metaphone_code>},
};

}  // namespace ddb::pg
