#include "sql/schema/index_words.hpp"

#include <algorithm>
#include <utility>

#include "sql/parse/head.hpp"
#include "sql/parse/marks.hpp"
#include "sql/parse/schema.hpp"
#include "sql/row/query.hpp"

namespace ddb::sql {

namespace {

constexpr std::string_view words_end = " */";

/// No name may end the comment.
std::string escape_words(std::string_view text) {
  std::string out;
  for (const char c : text) {
    if (c == '\\' || (c == '/' && out.ends_with('*'))) out += '\\';
    out += c;
  }
  return out;
}

std::string unescape_words(std::string_view text) {
  std::string out;
  for (size_t i = 0; i < text.size(); ++i) {
    if (text[i] == '\\' && i + 1 < text.size()) ++i;
    out += text[i];
  }
  return out;
}

/// Offsets of the mark in a text; equal: there is none.
struct MarkPlace {
  size_t begin = 0;
  size_t end = 0;
};

MarkPlace place_of_mark(std::string_view create) {
  if (!create.contains(index_options_begin)) return {};
  const ParsedStatement s = parse_statement(create);
  const size_t last = s.tokens.size();
  const auto behind_word = [&](size_t i) { return s.is(1, "TABLE") ? s.is(i - 1, "KEY") && s.is(i - 2, "PRIMARY") : i > 3; };
  size_t open = 3;
  while (open < last && !(s.symbol(open, "(") && behind_word(open))) ++open;
  if (open >= last) return {};
  const size_t close = skip_parentheses(s, open, last) - 1;
  const size_t from = s.tokens[close - 1].end();
  const std::string_view gap = create.substr(from, s.tokens[close].offset - from);
  const size_t begin = gap.find(index_options_begin);
  const size_t end = begin == gap.npos ? gap.npos : gap.find("*/", begin);
  return end == gap.npos ? MarkPlace{} : MarkPlace{from + begin, from + end + 2};
}

/// [USING method] ([class] [NULLS], ...) [INCLUDE ("name", ...)] [, WITH ('option', ...)]; earlier releases stop at that comma.
IndexWords parse_words(std::string_view text) {
  const ParsedStatement s = parse_statement(text);
  IndexWords out;
  size_t i = 0;
  if (s.is(i, "USING")) out.method = s.name(i + 1), i += 2;
  if (s.symbol(i, "(")) {
    out.columns.emplace_back();
    for (++i; i < s.tokens.size() && !s.symbol(i, ")"); ++i) {
      if (s.symbol(i, ",")) out.columns.emplace_back();
      else if (s.is(i, "NULLS")) out.columns.back().nulls_otherwise = true;
      else out.columns.back().operator_class = s.name(i);
    }
    ++i;
  }
  if (s.is(i, "INCLUDE"))
    for (i += 2; s.is_name(i); i += 2) out.included.push_back(s.name(i));
  if (s.is(i + 1, "WITH"))
    for (i += 3; i < s.tokens.size(); i += 2) out.options.push_back(s.name(i));
  return out;
}

/// Empty `to`: the column is gone.
std::string with_column_renamed(const std::string& create, std::string_view from, const std::string& to) {
  const MarkPlace place = place_of_mark(create);
  IndexWords words = index_words(create);
  const auto named = [&](const std::string& one) { return same_name(one, from); };
  if (std::ranges::none_of(words.included, named)) return create;
  if (to.empty()) std::erase_if(words.included, named);
  else std::ranges::replace_if(words.included, named, to);
  return create.substr(0, place.begin) + words.mark() + create.substr(place.end);
}

}  // namespace

std::string IndexWords::mark() const {
  std::string out;
  if (!method.empty()) out = "USING " + quote_name(method);
  if (std::ranges::any_of(columns, [](const Column& one) { return one != Column{}; })) {
    out += out.empty() ? "(" : " (";
    for (size_t i = 0; i < columns.size(); ++i) {
      const Column& one = columns[i];
      out += i == 0 ? "" : ", ";
      if (!one.operator_class.empty()) out += quote_name(one.operator_class) + (one.nulls_otherwise ? " " : "");
      if (one.nulls_otherwise) out += "NULLS";
    }
    out += ")";
  }
  for (size_t i = 0; i < included.size(); ++i)
    out += (i > 0 ? ", " : out.empty() ? "INCLUDE (" : " INCLUDE (") + quote_name(included[i]);
  if (!included.empty()) out += ")";
  for (size_t i = 0; i < options.size(); ++i) out += (i > 0 ? ", " : ", WITH (") + quote_text(options[i]);
  if (!options.empty()) out += ")";
  return out.empty() ? out : std::string{index_options_begin} + escape_words(out) + std::string{words_end};
}

std::string_view implied_gin_class(std::string_view type) {
  if (same_name(type, "jsonb")) return "jsonb_ops";
  return type.starts_with('_') ? "array_ops" : "";  // as in _text
}

IndexWords index_words(std::string_view create) {
  const MarkPlace place = place_of_mark(create);
  if (place.end == 0) return {};
  const size_t begin = place.begin + index_options_begin.size();
  return parse_words(unescape_words(create.substr(begin, place.end - words_end.size() - begin)));
}

Result<void> rename_included_columns(sqlite3* db, std::string_view ddl) {
  const ParsedStatement s = parse_statement(ddl);
  if (!s.is(0, "ALTER") || !s.is(1, "TABLE")) return {};
  const size_t table = s.symbol(3, ".") ? 4 : 2;
  const size_t last = s.tokens.size();
  const bool renames = s.is(table + 1, "RENAME") && last > table + 4 && s.is(last - 2, "TO");
  if (!renames && !s.is(table + 1, "DROP")) return {};
  const std::string from = s.name(last - (renames ? 3 : 1));
  std::vector<std::pair<std::string, std::string>> changed;  // by the object's name
  {
    auto said =
        Query::prepare(db, "SELECT name, sql FROM main.sqlite_schema WHERE tbl_name = ?1 COLLATE NOCASE AND instr(sql, ?2)");
    if (!said) return std::unexpected(said.error());
    const std::string name = s.name(table);
    said->bind(1, std::string_view{name});
    said->bind(2, index_options_begin);
    auto more = said->next();
    for (; more && *more; more = said->next()) {
      const std::string before = said->text(1);
      std::string after = with_column_renamed(before, from, renames ? s.name(last - 1) : "");
      if (after != before) changed.emplace_back(said->text(0), std::move(after));
    }
    if (!more) return std::unexpected(more.error());
  }
  if (changed.empty()) return {};
  const auto run = [&](std::string_view sql, std::vector<ValueView> values) -> Result<void> {
    const auto query = Query::prepare(db, sql);
    return query ? query->run(values) : std::unexpected(query.error());
  };
  // Only comments change: what SQLite has read of the schema is still right.
  auto done = run("PRAGMA writable_schema = ON", {});
  for (const auto& [name, sql] : changed)
    if (done)
      done = run("UPDATE main.sqlite_schema SET sql = ?2 WHERE name = ?1", {std::string_view{name}, std::string_view{sql}});
  const auto closed = run("PRAGMA writable_schema = OFF", {});
  return done ? closed : done;
}

}  // namespace ddb::sql
