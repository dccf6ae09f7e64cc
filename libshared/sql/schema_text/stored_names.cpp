#include "sql/schema_text/stored_names.hpp"

#include "sql/schema_text/marks.hpp"

namespace ddb::sql {

namespace {

std::string_view without_twin_mark(std::string_view name) {
  for (const std::string_view mark : twin_marks)
    if (name.starts_with(mark)) return name.substr(mark.size());
  return name;
}

bool leaves_out(const SchemaObject& space, std::string_view stored) {
  const auto mark = mark_text(space.sql, names_outside_begin);
  if (!mark) return false;
  const std::string list = unescaped_from_mark(*mark);
  const ParsedStatement names = parse_statement(list);
  for (size_t i = 0; i < names.tokens.size(); ++i) {
    const std::string name = names.name(i);
    if (!same_name(stored.substr(0, name.size()), name)) continue;
    if (stored.size() == name.size() || std::string_view{"_$("}.contains(stored[name.size()])) return true;
  }
  return false;
}

}  // namespace

std::string_view implied_schema(std::string_view stored) {
  const size_t dot = stored.find('.');
  return dot == stored.npos || without_twin_mark(stored) != stored ? std::string_view{} : stored.substr(0, dot);
}

ObjectPlace implied_place(const Schema& schema, std::string_view stored) {
  if (stored.starts_with(temporary_prefix)) return {temporary_schema, stored.substr(temporary_prefix.size())};
  const std::string_view prefix = implied_schema(stored);
  if (!prefix.empty() && prefix.size() + 1 == stored.size()) return {"", prefix};
  const SchemaObject* const space = prefix.empty() ? nullptr : schema.find_namespace(prefix);
  if (space == nullptr || leaves_out(*space, stored)) return {"public", without_twin_mark(stored)};
  return {space->identity.name, without_twin_mark(stored.substr(prefix.size() + 1))};
}

std::string_view name_within(const Table& table, std::string_view stored) {
  for (const Index& index : table.indexes)
    if (index.name == stored && !index.identity.name.empty()) return index.identity.name;
  const std::string_view prefix = implied_schema(stored);
  const bool is_of_table = !prefix.empty() && table.identity.schema != "public" && same_name(prefix, implied_schema(table.name));
  return without_twin_mark(is_of_table ? stored.substr(prefix.size() + 1) : stored);
}

std::string_view without_arguments(std::string_view stored) {
  int depth = 0;
  for (size_t at = stored.size(); at-- > 0;) {
    if (stored[at] == ')') ++depth;
    if (stored[at] == '(' && --depth == 0) return stored.substr(0, at);
  }
  return stored;
}

std::string with_names_outside(std::string_view create, const std::vector<std::string>& names) {
  constexpr size_t own_name = 2;  // CREATE VIEW name
  std::string list;
  for (const std::string& name : names) list += (list.empty() ? "" : " ") + quote_name(name);
  return with_mark_behind(parse_statement(create), own_name, names_outside_begin, list);
}

}  // namespace ddb::sql
