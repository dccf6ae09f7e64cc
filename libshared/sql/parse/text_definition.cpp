#include "sql/parse/text_definition.hpp"

#include <algorithm>

#include "sql/parse/possible_names.hpp"

namespace ddb::sql {

namespace {

/// tokenize = "unicode61 tokenchars '-_'" has barewords and strings of its own.
std::vector<std::string> tokenizer_words(std::string_view text) {
  std::vector<std::string> words;
  for (size_t at = text.find_first_not_of(' '); at != text.npos; at = text.find_first_not_of(' ', at)) {
    const size_t end = text[at] == '\'' ? Lexer{text, at}.next().end() : std::min(text.find_first_of(" '", at), text.size());
    words.push_back(unquote(text.substr(at, end - at)));
    at = end;
  }
  return words;
}

/// FTS5 takes any beginning of an option's name, and tries the names in this order.
void take_text_option(std::string_view name, std::string value, TextDefinition& definition) {
  TextOptions& options = definition.options;
  const auto is = [&](std::string_view option) { return option.starts_with(to_lower(name)); };
  if (is("prefix")) return;
  if (is("tokenize")) {
    if (auto words = tokenizer_words(value); !words.empty()) options.tokenizer = std::move(words);
  } else if (is("content")) {
    options.content = value.empty() ? Content::none : Content::external;
    options.content_table = std::move(value);
  } else if (is("content_rowid")) {
    options.content_rowid = std::move(value);
  } else if (is("columnsize")) {
    options.column_sizes = value != "0";
  } else if (is("contentless_delete")) {
    definition.contentless_delete = value == "1";
  } else if ((is("contentless_unindexed") || is("locale")) && value == "1") {
    definition.unsupported_option = name;
  }
}

}  // namespace

std::optional<TextDefinition> parse_text_definition(std::string_view create) {
  if (!may_name(create, "VIRTUAL")) return std::nullopt;
  const ParsedStatement s = parse_statement(create);
  if (!s.is(0, "CREATE") || !s.is(1, "VIRTUAL") || s.head.object.empty()) return std::nullopt;
  const size_t last = s.tokens.size();
  const size_t module = find_word(s, {0, last}, "USING") + 1;
  if (!s.is_name(module) || !same_name(s.name(module), "fts5")) return std::nullopt;
  TextDefinition out{.name = s.head.object.back(), .columns = {}, .options = {}};
  if (!s.symbol(module + 1, "(")) return out;
  for (const TokenSpan part : split_row(s, {module + 2, skip_parentheses(s, module + 1, last) - 1})) {
    if (part.empty()) continue;
    if (s.symbol(part.first + 1, "=")) {
      take_text_option(s.name(part.first), part.first + 2 < part.last ? s.name(part.first + 2) : "", out);
      continue;
    }
    if (part.last > part.first + 1) out.options.unindexed.push_back(static_cast<uint32_t>(out.columns.size()));
    out.columns.push_back(s.name(part.first));
  }
  return out;
}

TextDefinition text_definition_of(const Table& table) {
  TextDefinition out{.name = table.name, .columns = {}, .options = *table.text};
  for (const Column& column : table.columns) out.columns.push_back(column.name);
  return out;
}

std::vector<std::string> parts_of_text(std::string_view name, const TextOptions& options) {
  const std::string stem{name};
  std::vector<std::string> parts{stem + "_data", stem + "_idx"};
  if (options.content == Content::own) parts.push_back(stem + "_content");
  if (options.column_sizes) parts.push_back(stem + "_docsize");
  parts.push_back(stem + "_config");
  return parts;
}

const Table* owner_of_part(const Schema& schema, const std::string& name) {
  const Table* const table = schema.find_table(name.substr(0, name.rfind('_')));
  if (table == nullptr || !table->text) return nullptr;
  const auto is_named = [&](const std::string& part) { return same_name(part, name); };
  return std::ranges::any_of(parts_of_text(table->name, *table->text), is_named) ? table : nullptr;
}

bool searches_text(const ParsedStatement& s, TokenSpan where, const Table& table) {
  if (!table.text) return false;
  for (size_t i = where.first; i < where.last; ++i) {
    const bool names_table = s.is_identifier(i) && same_name(s.name(i), table.name) && !s.symbol(i + 1, ".");
    if (names_table || s.is(i, "MATCH")) return true;
  }
  return false;
}

bool is_text_command(const DmlHead& insert, const Table& table) {
  const auto hidden = [&](const std::string& column) { return same_name(column, table.name) || same_name(column, "rank"); };
  return table.text && std::ranges::any_of(insert.column_names, hidden);
}

}  // namespace ddb::sql
