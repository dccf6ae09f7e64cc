#include "sql/schema/twin_names.hpp"

#include <algorithm>

#include "sql/schema_text/table_descriptor.hpp"

namespace ddb::sql {

namespace {

std::string marked_name(const ObjectPlace& place, std::string_view mark) {
  std::string out;
  if (place.schema == temporary_schema) out = temporary_prefix;
  else if (place.schema != "public") out.append(place.schema).append(".");
  return out.append(mark).append(place.name);
}

/// nullptr: no object has exactly this stored name.
const ObjectIdentity* identity_named(const Schema& schema, std::string_view stored) {
  const auto of = [&](const auto& object) {
    return object.name == stored && !object.identity.name.empty() ? &object.identity : nullptr;
  };
  if (const Table* const table = schema.find_table(stored)) return of(*table);
  if (const SchemaObject* const object = schema.find_object(stored)) return of(*object);
  const Index* const index = schema.find_index(stored);
  return index == nullptr ? nullptr : of(*index);
}

/// Any of those with this stored name before their arguments; nullptr: there is none.
const SchemaObject* routine_stored_as(const Schema& schema, std::string_view stored) {
  for (const auto& [id, routine] : schema.routines)
    if (routine.name.starts_with(stored) && without_arguments(routine.name) == stored) return &routine;
  return nullptr;
}

bool has_place(const Schema& schema, std::string_view stored, const ObjectPlace& place) {
  const ObjectIdentity* const identity = identity_named(schema, stored);
  return identity != nullptr && identity->place() == place;
}

bool same_place(const ObjectPlace& a, const ObjectPlace& b) { return same_name(a.schema, b.schema) && same_name(a.name, b.name); }

/// Empty: there is none.
std::string twin_at(const Schema& schema, const ObjectPlace& place) {
  for (const std::string_view mark : twin_marks)
    if (std::string twin = marked_name(place, mark); stored_spelling(schema, twin) == twin && place_of(schema, twin) == place)
      return twin;
  return {};
}

/// Whether a new object with its plain name would get another place. That cannot happen in a schema that does not exist.
bool needs_twin_mark(const Schema& schema, const ObjectPlace& place, std::string_view plain) {
  return !same_place(implied_place(schema, plain), place) &&
         (place.schema == "public" || schema.find_namespace(place.schema) != nullptr);
}

}  // namespace

ObjectPlace place_of(const Schema& schema, std::string_view stored) {
  if (const ObjectIdentity* const identity = identity_named(schema, stored)) return identity->place();
  const SchemaObject* const routine = routine_stored_as(schema, stored);
  return routine != nullptr && !routine->identity.name.empty() ? routine->identity.place() : implied_place(schema, stored);
}

std::string plain_stored_name(const ObjectPlace& place) { return marked_name(place, ""); }

std::string stored_name_of(const Schema& schema, const ObjectPlace& place) {
  std::string plain = plain_stored_name(place);
  if (place.schema == temporary_schema || has_place(schema, plain, place)) return plain;
  if (std::string twin = twin_at(schema, place); !twin.empty()) return twin;
  if (has_place(schema, place.name, place)) return std::string{place.name};  // an index is in its table's schema anyway
  const auto is_usable = [&](std::string_view stored) {
    const std::string other = stored_spelling(schema, stored);
    return other.empty() || same_place(place_of(schema, other), place);
  };
  if (is_usable(plain) && !needs_twin_mark(schema, place, plain)) return plain;
  const auto* const mark =
      std::ranges::find_if(twin_marks, [&](std::string_view one) { return is_usable(marked_name(place, one)); });
  return mark == twin_marks.end() ? "$" + plain : marked_name(place, *mark);  // no object can have a name with $ first
}

std::string stored_name_of_routine(const Schema& schema, const ObjectPlace& place) {
  std::string plain = plain_stored_name(place);
  bool is_taken = false;
  for (const auto& [id, routine] : schema.routines) {
    if (routine.identity.place() == place) return std::string{without_arguments(routine.name)};
    is_taken = is_taken || (routine.identity.name != place.name && without_arguments(routine.name) == plain);
  }
  return is_taken || needs_twin_mark(schema, place, plain) ? marked_name(place, twin_marks.front()) : plain;
}

std::string stored_spelling(const Schema& schema, std::string_view name) {
  if (const Table* const table = schema.find_table(name)) return table->name;
  if (const SchemaObject* const object = schema.find_object(name)) return object->name;
  if (const Index* const index = schema.find_index(name)) return index->name;
  if (!name.ends_with("_seq") || !is_twin(name)) return {};
  for (const auto& [id, table] : schema.tables) {  // of an INTEGER PRIMARY KEY: see find_sequence()
    const Column* const key = name.starts_with(table.name) ? table.column(table.rowid_alias) : nullptr;
    if (key == nullptr || name != table.name + "_" + key->name + "_seq") continue;
    if (descriptor_of(table).column(key->name).sequence.name.empty()) return std::string{name};
  }
  return {};
}

bool is_twin(std::string_view name) { return name.contains('~') && without_twin_marks(std::string{name}) != name; }

std::string twin_or_same(const Schema& schema, std::string name) {
  if (stored_spelling(schema, name) == name) return name;
  std::string twin = twin_at(schema, implied_place(schema, name));
  return twin.empty() ? std::move(name) : std::move(twin);
}

std::string routine_twin_or_same(const Schema& schema, std::string_view name) {
  if (routine_stored_as(schema, name) != nullptr) return std::string{name};
  return stored_name_of_routine(schema, implied_place(schema, name));
}

std::string new_twin_or_same(const Schema& schema, std::string name) {
  const std::string other = stored_spelling(schema, name);
  if (std::string there = twin_or_same(schema, name); there != name || other.empty() || other == name) return there;
  for (const std::string_view mark : twin_marks)
    if (std::string twin = marked_name(implied_place(schema, name), mark); stored_spelling(schema, twin).empty()) return twin;
  return name;
}

std::string without_twin_marks(std::string text) {
  for (const std::string_view mark : twin_marks)
    for (size_t at = text.find(mark); at != std::string::npos; at = text.find(mark, at + 1))
      if (at == 0 || text[at - 1] == '.' || text[at - 1] == '"') text.erase(at, mark.size());
  return text;
}

}  // namespace ddb::sql
