#include "sql/schema/in_doubt_schema.hpp"

#include <algorithm>
#include <array>

#include "sql/schema/foreign_key.hpp"
#include "sql/schema/schema_merge.hpp"

namespace ddb::sql {

namespace {

bool is_of_word(char c) {
  return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') || c == '_' ||
         static_cast<unsigned char>(c) >= 0x80;
}

/// Whether `wanted` accepts any word of the text, in lower case, including words in quotes and literals.
template <class Wanted>
bool any_word(std::string_view text, const Wanted& wanted) {
  for (auto at = text.begin(); at != text.end();) {
    const auto begin = std::find_if(at, text.end(), is_of_word);
    at = std::find_if_not(begin, text.end(), is_of_word);
    if (begin != at && wanted(to_lower(std::string_view{begin, at}))) return true;
  }
  return false;
}

/// A name or prefix of catalogs.
bool is_of_catalog(std::string_view word) {
  constexpr std::array<std::string_view, 4> prefixes{"pg_", "sqlite_", "pragma", "information_schema"};
  return std::ranges::any_of(prefixes, [&](std::string_view prefix) { return word.starts_with(prefix); }) ||
         word.contains("regclass");
}

}  // namespace

InDoubtSchema::InDoubtSchema(Bytes draft, const SchemaChanges& changes, const Schema& now) : draft_{std::move(draft)} {
  const Schema after = changed(now, changes);
  const auto note_objects = [&](const Schema& schema) {
    const auto is_meant = [&](const auto& changed, uint64_t id) {
      return std::ranges::find(changes.gone, id) != changes.gone.end() ||
             std::ranges::any_of(changed, [&](const auto& one) { return one.id == id; });
    };
    for (const auto& [id, table] : schema.tables) {
      if (!is_meant(changes.tables, id)) continue;
      note(table.name);
      for (const Index& index : table.indexes) note(index.name);
    }
    for (const auto& [id, view] : schema.objects())
      if (is_meant(changes.objects, id)) note(view.name);
    for (const auto& [id, trigger] : schema.triggers)
      if (is_meant(changes.triggers, id)) note(trigger.table);
    for (const auto& [id, policy] : schema.policies)
      if (is_meant(changes.triggers, id)) note(schema.relation_name(policy.table));
  };
  note_objects(now);
  note_objects(after);
  for (size_t known = 0; known != words_.size();) {
    known = words_.size();
    spread(now);
    spread(after);
  }
}

void InDoubtSchema::note(std::string_view name) {
  any_word(name, [&](std::string word) { return words_.insert(std::move(word)), false; });
}

/// Adds the objects that use what is noted: views, tables with such triggers or policies, and both tables of a foreign key.
void InDoubtSchema::spread(const Schema& schema) {
  const auto meant = [&](std::string_view text) {
    return any_word(text, [&](std::string_view word) { return words_.contains(word); });
  };
  for (const auto& [id, view] : schema.objects())
    if (meant(view.sql)) note(view.name);
  for (const auto& [id, trigger] : schema.triggers)
    if (meant(trigger.sql)) note(trigger.table);
  for (const auto& [id, policy] : schema.policies)
    if (meant(policy.visible) || meant(policy.check)) note(schema.relation_name(policy.table));
  for (const ForeignKey& key : foreign_keys(schema)) {
    if (!meant(key.child->name) && !meant(key.parent_name)) continue;
    note(key.child->name);
    note(key.parent_name);
  }
}

bool InDoubtSchema::concerns(std::string_view statement) const {
  return concerns_all_ ||
         any_word(statement, [&](std::string_view word) { return words_.contains(word) || is_of_catalog(word); });
}

}  // namespace ddb::sql
