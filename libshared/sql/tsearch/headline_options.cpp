// The options of ts_headline(), as text.
#include <array>
#include <charconv>
#include <optional>

#include "sql/tsearch/headline.hpp"
#include "sql/tsearch/letters.hpp"

namespace ddb::sql::tsearch {

namespace {

bool separates_options(char32_t c) { return c == ',' || is_white(c); }

/// A name or a value, which may stand in quotes of either kind; `at` moves behind it. nullopt: there is none, or its quote is not closed.
std::optional<std::string> take_option_word(std::string_view text, size_t& at, bool is_name) {
  if (at == text.size()) return std::nullopt;
  if (!is_name && text.substr(at).starts_with("E'")) ++at;
  const char quote = text[at];
  if (quote != '"' && (is_name || quote != '\'')) {
    const size_t begin = at;
    at = skip(text, at + 1, [&](char32_t c) { return is_name ? c != '=' && !is_white(c) : !separates_options(c); });
    return std::string{text.substr(begin, at - begin)};
  }
  std::string out;
  while (++at < text.size()) {
    const char c = text[at];
    const bool doubled = at + 1 < text.size() && text[at + 1] == c && (c == quote || (c == '\\' && quote == '\''));
    if (c == quote && !doubled) return ++at, out;
    at += doubled ? 1 : 0;
    out += c;
  }
  return std::nullopt;
}

Result<void> set_option(HeadlineOptions& options, const std::string& name, const std::string& value) {
  using O = HeadlineOptions;
  const std::string key = lower_case(name);
  const std::array numbers{std::pair{"maxwords", &O::max_words}, std::pair{"minwords", &O::min_words},
                           std::pair{"shortword", &O::short_word}, std::pair{"maxfragments", &O::max_fragments}};
  for (const auto& [known, member] : numbers) {
    if (key != known) continue;
    const auto [end, error] = std::from_chars(value.data(), value.data() + value.size(), options.*member);
    if (error == std::errc{} && end == value.data() + value.size()) return {};
    return fail(SqlState::invalid_text_representation, "invalid input syntax for type integer: \"" + value + "\"");
  }
  const std::string word = lower_case(value);
  if (key == "startsel") options.start_sel = value;
  else if (key == "stopsel") options.stop_sel = value;
  else if (key == "fragmentdelimiter") options.fragment_delimiter = value;
  else if (key == "highlightall")
    options.highlight_all = word == "1" || word == "on" || word == "true" || word == "t" || word == "y" || word == "yes";
  else return fail(SqlState::invalid_parameter_value, "unrecognized headline parameter: \"" + name + "\"");
  return {};
}

}  // namespace

Result<HeadlineOptions> HeadlineOptions::parse(std::string_view text) {
  HeadlineOptions out;
  for (size_t at = skip(text, 0, separates_options); at < text.size(); at = skip(text, at, separates_options)) {
    const auto name = take_option_word(text, at, true);
    at = skip(text, at, is_white);
    const bool assigns = text.substr(at).starts_with('=');
    if (assigns) at = skip(text, at + 1, is_white);
    const auto value = assigns ? take_option_word(text, at, false) : std::nullopt;
    if (!name || !value) return fail(SqlState::syntax_error, "invalid parameter list format: \"" + std::string{text} + "\"");
    if (auto set = set_option(out, *name, *value); !set) return std::unexpected(set.error());
  }
  if (out.highlight_all) return out;
  if (out.min_words >= out.max_words) return fail(SqlState::invalid_parameter_value, "MinWords should be less than MaxWords");
  if (out.min_words <= 0) return fail(SqlState::invalid_parameter_value, "MinWords should be positive");
  if (out.short_word < 0) return fail(SqlState::invalid_parameter_value, "ShortWord should be >= 0");
  if (out.max_fragments < 0) return fail(SqlState::invalid_parameter_value, "MaxFragments should be >= 0");
  return out;
}

}  // namespace ddb::sql::tsearch
