#include "pg/translate/definition_source.hpp"

#include "pg/type/name_resolver.hpp"

namespace ddb::pg {

DefinitionSource::DefinitionSource(std::string_view statement, const sql::Schema& schema,
                                   const std::optional<std::vector<std::string>>& path)
    : statement_{statement}, schema_{schema}, path_{path}, tokens_{scan(statement)} {}

std::vector<DefinitionSource::Part> DefinitionSource::items(size_t offset) const {
  std::vector<Part> out;
  for (size_t first = token_at(offset), i = first;; i = next_outside(i)) {
    const bool ends = i + 1 >= tokens_.size() || at(i) == ")" || at(i) == ";";
    if (!ends && at(i) != ",") continue;
    if (i > first) out.push_back({tokens_[first].offset, tokens_[i - 1].end()});
    if (ends) return out;
    first = i + 1;
  }
}

std::vector<DefinitionSource::Part> DefinitionSource::list_at(size_t offset) const { return items(find(offset, "(") + 1); }

size_t DefinitionSource::behind_list(size_t offset) const { return tokens_[next_outside(token_at(find(offset, "("))) - 1].end(); }

size_t DefinitionSource::behind_name(size_t offset) const {
  size_t last = token_at(offset);
  while (at(last + 1) == ".") last += 2;
  return tokens_[last].end();
}

size_t DefinitionSource::find(size_t offset, std::string_view word) const {
  for (size_t i = token_at(offset); i + 1 < tokens_.size(); i = next_outside(i))
    if (sql::equal_nocase(at(i), word)) return tokens_[i].offset;
  return statement_.size();
}

std::string DefinitionSource::existing(std::string_view schema, std::string_view name) const {
  return NameResolver{schema_, path_}.relation(schema, name);
}

}  // namespace ddb::pg
