#include "sql/schema_text/sqlite_features.hpp"

#include <algorithm>
#include <optional>
#include <utility>

#include "sql/parse/edits.hpp"
#include "sql/parse/foreign_messages.hpp"
#include "sql/parse/head.hpp"
#include "sql/parse/possible_names.hpp"
#include "sql/parse/statement.hpp"
#include "sql/parse/text_definition.hpp"
#include "sql/rewrite/rewriter.hpp"
#include "sql/schema_text/expression_text.hpp"

namespace ddb::sql {

namespace {

/// Names, each between spaces, with the minor version that has added them.
struct AddedNames {
  uint32_t minor;
  std::string_view names;
};

/// Without those that ddb supplies where SQLite lacks them: concat, concat_ws, octet_length, unistr and unistr_quote.
constexpr AddedNames added_functions[] = {
    {41, " unhex "},
    {42, " json_error_position "},
    {43, " timediff "},
    {44, " string_agg "},
    {45, " jsonb jsonb_array jsonb_extract jsonb_group_array jsonb_group_object jsonb_insert jsonb_object "},
    {45, " jsonb_patch jsonb_remove jsonb_replace jsonb_set "},
    {46, " json_pretty "},
    {47, " fts5_get_locale fts5_locale "},
    {48, " fts5_insttoken if "},
    {51, " jsonb_each jsonb_tree median percentile percentile_cont percentile_disc "},
    {52, " json_array_insert jsonb_array_insert "},
};
constexpr AddedNames added_time_formats[] = {{44, " %e %F %I %k %l %p %P %R %T %u "}, {46, " %G %g %U %V "}};
constexpr AddedNames added_fts5_options[] = {
    {43, " contentless_delete "}, {45, " tokendata "}, {47, " contentless_unindexed locale "}};

bool lists_name(std::string_view names, std::string_view name) { return names.contains(" " + std::string{name} + " "); }

/// PostgreSQL's takes an array where SQLite's takes a path or a label. `name` is followed by a parenthesis.
bool calls_postgres_namesake(const ParsedStatement& s, size_t name) {
  if (!s.is(name, "jsonb_set") && !s.is(name, "jsonb_insert") && !s.is(name, "jsonb_object")) return false;
  const auto arguments = split_row(s, {name + 2, skip_parentheses(s, name + 1, s.tokens.size()) - 1});
  const size_t position = s.is(name, "jsonb_object") ? 0 : 1;
  const std::string_view path = position < arguments.size() ? s.at(arguments[position].first) : "";
  if (path.starts_with('\'')) return path.starts_with("'{");
  return path.starts_with("pg_") || is_translated(s.text);
}

class FeatureFinder {
 public:
  explicit FeatureFinder(std::string_view sql) : s_{parse_statement(sql)} {}

  std::vector<SqliteFeature> run() {
    if (s_.is(1, "VIRTUAL")) find_in_fts5();
    else
      for (size_t i = 0; i < s_.tokens.size(); ++i) find_at(i);
    return std::move(found_);
  }

 private:
  using Kind = SqliteFeature::Kind;

  void add(uint32_t minor, Kind kind, std::string name) { found_.push_back({3'000'000 + 1000 * minor, kind, std::move(name)}); }
  bool is_among(size_t token, std::string_view words) const { return lists_name(words, to_lower(s_.at(token))); }

  void find_at(size_t i) {
    if (s_.tokens[i].kind == TokenKind::illegal && s_.at(i).contains('_')) add(46, Kind::syntax, std::string{s_.at(i)});
    if (s_.symbol(i, "->") || s_.symbol(i, "->>")) find_in_label(i + 1);
    if (s_.is(i, "BEGIN") || s_.tokens[i].kind == TokenKind::semicolon) find_in_trigger_step(i + 1);
    if (is_call(i)) find_in_call(to_lower(s_.name(i)), {i + 2, skip_parentheses(s_, i + 1, s_.tokens.size()) - 1});
  }

  /// Not a subquery, a window, a list of values, or a table with its columns.
  bool is_call(size_t i) const {
    if (!s_.symbol(i + 1, "(") || !s_.is_identifier(i) || calls_postgres_namesake(s_, i)) return false;
    const bool names_table = i > 0 && (is_among(i - 1, " table view exists into references with recursive . ") ||
                                       (s_.is(i - 1, "ON") && s_.head.tag == "CREATE INDEX"));
    return !names_table && !is_among(i, " over as in values ") && !is_among(i + 2, " select with values ");
  }

  void find_in_call(const std::string& name, TokenSpan inside) {
    constexpr size_t old_arguments_max = 127;
    const std::vector<TokenSpan> arguments = split_row(s_, inside);
    const size_t count = arguments.size();
    const auto with_count = [&] { return name + "() with " + std::to_string(count) + " arguments"; };
    for (const auto& [minor, names] : added_functions)
      if (lists_name(names, name)) add(minor, Kind::function, name + "()");
    if (name == "json_valid" && count == 2) add(45, Kind::function, with_count());
    if ((name == "iif" || name == "if") && count != 3) add(count == 2 ? 48 : 49, Kind::function, with_count());
    if (count > old_arguments_max) add(48, Kind::function, with_count());
    if (inside.empty()) return;
    if (find_word(s_, inside, "ORDER") < inside.last) add(44, Kind::syntax, "ORDER BY in " + name + "()");
    if (name == "raise" && inside.last - inside.first > 3) add(47, Kind::syntax, "an expression in RAISE");
    if (name == "printf" || name == "format")
      for (const std::string& format : literals(arguments.front())) find_in_printf_format(format);
    if (!lists_name(" date time datetime julianday unixepoch strftime ", name)) return;
    const size_t time = name == "strftime" ? 1 : 0;
    for (size_t i = 0; i < count; ++i) {
      for (const std::string& text : literals(arguments[i])) {
        if (i < time) find_in_time_format(text);
        else if (i > time || to_lower(text).starts_with("subsec")) find_in_modifier(to_lower(text));
      }
    }
  }

  /// The texts that an argument consists of. SQLite takes "text" for one if no column has that name.
  std::vector<std::string> literals(TokenSpan argument) const {
    std::vector<std::string> texts;
    for (size_t i = argument.first; i < argument.last; ++i) {
      if (s_.is_identifier(i) && s_.symbol(i + 1, "(")) i = skip_parentheses(s_, i + 1, argument.last) - 1;
      const bool is_text = s_.tokens[i].kind == TokenKind::string ||
                           (s_.at(i).starts_with('"') && (s_.at(i).contains('%') || s_.name(i).starts_with("subsec")));
      if (is_text && (i == argument.first || is_among(i - 1, " ( || then else "))) texts.push_back(s_.name(i));
    }
    return texts;
  }

  void find_in_time_format(const std::string& format) {
    for (size_t at = format.find('%'); at != format.npos; at = format.find('%', at + 2))
      for (const auto& [minor, names] : added_time_formats)
        if (lists_name(names, format.substr(at, 2))) add(minor, Kind::argument, format.substr(at, 2) + " in strftime()");
  }

  void find_in_modifier(const std::string& text) {
    const std::string name = "the modifier " + quote_text(text);
    if (text == "subsec" || text == "subsecond") add(42, Kind::argument, name);
    if (text.find_first_of("+-") == 0 && std::count(text.begin() + 1, text.end(), '-') == 2) add(43, Kind::argument, name);
    if (text == "floor" || text == "ceiling") add(46, Kind::argument, name);
    if (text.starts_with("end of ") || text.starts_with("weekday -")) add(54, Kind::argument, name);
  }

  void find_in_printf_format(const std::string& format) {
    for (size_t at = format.find('%'); at != format.npos;) {
      const size_t end = format.find_first_not_of("-+ #!,.*l0123456789", at + 1);
      if (end == format.npos) return;
      const std::string name = format.substr(at, end + 1 - at) + " in printf()";
      const char type = lower(format[end]);
      if (type == 'e' || type == 'f' || type == 'g') add(43, Kind::changed_result, name);
      if (type == 'f' && name.contains(',')) add(42, Kind::changed_result, name);
      if (type == 'f' && name.contains('#')) add(51, Kind::changed_result, name);
      if (type == 'q' && name.contains('#')) add(50, Kind::argument, name);
      if (type == 'j') add(54, Kind::argument, name);
      at = format.find('%', end + 1);
    }
  }

  /// The right operand of -> or ->>.
  void find_in_label(size_t i) {
    while (s_.symbol(i, "(")) ++i;
    if (s_.symbol(i, "-")) add(47, Kind::argument, "a negative index after ->");
    const std::string label = s_.at(i).starts_with('\'') ? s_.name(i) : "";
    if (label.empty() || label.front() == '$' || label.front() == '[') return;
    if (is_digit(label.front())) add(46, Kind::changed_result, "-> " + quote_text(label));
    else if (label.find_first_of(".[") != label.npos) add(45, Kind::changed_result, "-> " + quote_text(label));
  }

  void find_in_trigger_step(size_t first) {
    size_t last = first;
    while (last < s_.tokens.size() && s_.tokens[last].kind != TokenKind::semicolon) ++last;
    if (last > first && !parse_head(s_, {first, last}).dml.alias.empty()) add(52, Kind::syntax, "an alias of the changed table");
  }

  void find_in_fts5() {
    const auto definition = parse_text_definition(s_.text);
    if (!definition) return;
    for (size_t i = 0; i < s_.tokens.size(); ++i)
      for (const auto& [minor, names] : added_fts5_options)
        if (s_.symbol(i + 1, "=") && is_among(i, names)) add(minor, Kind::syntax, "the option " + s_.name(i));
    const auto has = [&](std::string_view word) {
      return std::ranges::any_of(definition->options.tokenizer, [&](const std::string& one) { return same_name(one, word); });
    };
    if (has("trigram") && has("remove_diacritics")) add(45, Kind::syntax, "trigrams with remove_diacritics");
  }

  const ParsedStatement s_;
  std::vector<SqliteFeature> found_;
};

}  // namespace

std::vector<SqliteFeature> sqlite_features(std::string_view sql) { return FeatureFinder{sql}.run(); }

std::string with_postgres_calls_qualified(std::string_view sql) {
  if (!may_name(sql, "jsonb_")) return std::string{sql};
  const ParsedStatement s = parse_statement(sql);
  Edits edits{sql};
  for (size_t i = 0; i < s.tokens.size(); ++i)
    if (s.symbol(i + 1, "(") && calls_postgres_namesake(s, i))
      edits.replace(s.tokens[i].offset, s.tokens[i].end(), quote_name(std::string{postgres_function_prefix} + s.name(i)));
  return edits.apply();
}

size_t parser_entries(const ParsedStatement& s) {
  constexpr size_t level_max = 12;
  std::vector<size_t> outer;  // the entries below each open level
  size_t below = 0, level = level_max, most = 0;
  for (size_t i = 0; i < s.tokens.size(); ++i) {
    const bool has_clauses = s.is(i, "SELECT") || s.is(i, "WITH") || s.is(i, "BY");
    level = has_clauses ? level_max : std::min(level + (s.symbol(i, "(") ? 1 : 2), level_max);
    if (s.symbol(i, "(") || s.is(i, "CASE")) {
      outer.push_back(below);
      below += std::exchange(level, 0);
      most = std::max(most, below);
    } else if (!outer.empty() && (s.symbol(i, ")") || s.is(i, "END"))) {
      level = below - outer.back();
      below = outer.back();
      outer.pop_back();
    }
  }
  return most;
}

bool has_placeholder(std::string_view sql) {
  if (!may_name(sql, placeholder_mark)) return false;
  bool found = has_comment(sql, placeholder_mark);
  for_each_name(sql, [&](std::string_view name) { found |= name.starts_with(placeholder_mark); });
  return found;
}

}  // namespace ddb::sql
