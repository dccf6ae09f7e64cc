#include "sql/schema/twin_names.hpp"

#include <algorithm>

namespace ddb::sql {

std::string stored_spelling(const Schema& schema, std::string_view name) {
  if (const Table* const table = schema.find_table(name)) return table->name;
  if (const View* const view = schema.find_view(name)) return view->name;
  if (const Table* const table = schema.find_table_of_index(name))
    for (const Index& index : table->indexes)
      if (same_name(index.name, name)) return index.name;
  if (!name.ends_with("_seq") || !is_twin(name)) return {};
  for (const auto& [id, table] : schema.tables) {  // of an INTEGER PRIMARY KEY: see find_sequence()
    const Column* const key = name.starts_with(table.name) ? table.column(table.rowid_alias) : nullptr;
    if (key != nullptr && name == table.name + "_" + key->name + "_seq") return std::string{name};
  }
  return {};
}

bool is_twin(std::string_view name) { return name.contains('~') && without_twin_marks(std::string{name}) != name; }

std::string twin_or_same(const Schema& schema, std::string name) {
  if (stored_spelling(schema, name) == name) return name;
  for (const size_t own : {name.find('.') + 1, size_t{0}}) {
    for (const std::string_view mark : twin_marks) {
      std::string twin = std::string{name}.insert(own, mark);
      if (stored_spelling(schema, twin) == twin) return twin;
    }
    if (own == 0) break;
  }
  return name;
}

std::string new_twin_or_same(const Schema& schema, std::string name, size_t own) {
  const std::string other = stored_spelling(schema, name);
  if (std::string there = twin_or_same(schema, name); there != name || other.empty() || other == name) return there;
  for (const std::string_view mark : twin_marks)
    if (std::string twin = std::string{name}.insert(own, mark); stored_spelling(schema, twin).empty()) return twin;
  return name;
}

std::string without_twin_marks(std::string text) {
  for (const std::string_view mark : twin_marks)
    for (size_t at = text.find(mark); at != std::string::npos; at = text.find(mark, at + 1))
      if (at == 0 || text[at - 1] == '.' || text[at - 1] == '"') text.erase(at, mark.size());
  return text;
}

}  // namespace ddb::sql
