#include "sql/schema_text/index_words.hpp"

#include <fmt/format.h>

#include <algorithm>

#include "sql/parse/head.hpp"
#include "sql/parse/schema.hpp"
#include "sql/schema_text/marks.hpp"

namespace ddb::sql {

/// [USING method] ([COLLATE order] [class] [NULLS], ...) [INCLUDE ("name", ...)] [, WITH ('option', ...)]; earlier releases stop at that comma.
IndexWords IndexWords::decode(std::string_view sql) {
  const std::string text = unescaped_from_mark(mark_text(sql, index_options_begin).value_or(""));
  const ParsedStatement s = parse_statement(text);
  IndexWords out;
  size_t i = 0;
  if (s.is(i, "USING")) out.method = s.name(i + 1), i += 2;
  if (s.symbol(i, "(")) {
    out.columns.emplace_back();
    for (++i; i < s.tokens.size() && !s.symbol(i, ")"); ++i) {
      if (s.symbol(i, ",")) out.columns.emplace_back();
      else if (s.is(i, "NULLS")) out.columns.back().nulls_otherwise = true;
      else if (s.is(i, "COLLATE")) out.columns.back().collation = s.name(++i);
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

std::string IndexWords::encode() const {
  std::string out;
  if (!method.empty()) out = "USING " + quote_name(method);
  if (std::ranges::any_of(columns, [](const Column& one) { return one != Column{}; })) {
    out += out.empty() ? "(" : " (";
    for (size_t i = 0; i < columns.size(); ++i) {
      const Column& one = columns[i];
      out += i == 0 ? "" : ", ";
      if (!one.collation.empty()) out += fmt::format("COLLATE {} ", quote_name(one.collation));
      // Earlier releases take the last name for the class.
      if (!one.operator_class.empty() || !one.collation.empty())
        out += quote_name(one.operator_class) + (one.nulls_otherwise ? " " : "");
      if (one.nulls_otherwise) out += "NULLS";
    }
    out += ")";
  }
  for (size_t i = 0; i < included.size(); ++i)
    out += (i > 0 ? ", " : out.empty() ? "INCLUDE (" : " INCLUDE (") + quote_name(included[i]);
  if (!included.empty()) out += ")";
  for (size_t i = 0; i < options.size(); ++i) out += (i > 0 ? ", " : ", WITH (") + quote_text(options[i]);
  if (!options.empty()) out += ")";
  return out.empty() ? out : fmt::format(" {}{}{}", index_options_begin, escaped_for_mark(out), mark_end);
}

std::string_view implied_gin_class(std::string_view type) {
  if (same_name(without_affinity_suffix(type), "jsonb")) return "jsonb_ops";
  return type.starts_with('_') ? "array_ops" : "";  // as in _text
}

std::string with_included_column_renamed(std::string create, std::string_view from, const std::string& to) {
  const std::string_view mark = find_mark(create, index_options_begin);
  IndexWords words = IndexWords::decode(mark);
  const auto named = [&](const std::string& one) { return same_name(one, from); };
  if (std::ranges::none_of(words.included, named)) return create;
  if (to.empty()) std::erase_if(words.included, named);
  else std::ranges::replace_if(words.included, named, to);
  const auto begin = static_cast<size_t>(mark.data() - create.data());
  const size_t space = begin > 0 && create[begin - 1] == ' ' ? 1 : 0;
  return create.replace(begin - space, mark.size() + space, words.encode());
}

}  // namespace ddb::sql
