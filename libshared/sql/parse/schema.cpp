#include "sql/parse/schema.hpp"

#include <algorithm>
#include <mutex>
#include <stdexcept>
#include <typeindex>
#include <utility>

#include "sql/parse/lexer.hpp"

namespace ddb::sql {

namespace {

template <class Map>
auto find_named(const Map& objects, std::string_view name) -> const typename Map::mapped_type* {
  for (const auto& [id, object] : objects)
    if (same_name(object.name, name)) return &object;
  return nullptr;
}

ObjectMap Schema::* map_for(ObjectKind kind) {
  if (is_type_kind(kind)) return &Schema::types;
  if (kind == ObjectKind::routine) return &Schema::routines;
  if (kind == ObjectKind::collation) return &Schema::collations;
  if (kind == ObjectKind::schema) return &Schema::namespaces;
  return kind == ObjectKind::extension ? &Schema::extensions : &Schema::views;
}

const SchemaObject* if_among(ObjectMap Schema::* map, const SchemaObject* object) {
  return object != nullptr && map_for(object->kind()) == map ? object : nullptr;
}

}  // namespace

AllObjects::Iterator AllObjects::Iterator::operator++(int) {
  const Iterator before = *this;
  ++*this;
  return before;
}

AllObjects::Iterator AllObjects::lower_bound(uint64_t id) const {
  Iterator lowest = end();
  for (const auto map : object_maps) {
    const auto found = (schema_->*map).lower_bound(id);
    if (found != (schema_->*map).end() && (lowest == end() || found->first < lowest->first)) lowest.entry = &*found;
  }
  return lowest;
}

AllObjects::Iterator AllObjects::find(uint64_t id) const {
  const Iterator found = lower_bound(id);
  return found != end() && found->first == id ? found : end();
}

const SchemaObject& AllObjects::at(uint64_t id) const {
  const Iterator found = find(id);
  if (found == end()) throw std::out_of_range{"Schema: no such object"};
  return found->second;
}

size_t AllObjects::size() const {
  size_t count = 0;
  for (const auto map : object_maps) count += (schema_->*map).size();
  return count;
}

bool AllObjects::operator==(const AllObjects& other) const {
  return std::ranges::all_of(object_maps, [&](const auto map) { return schema_->*map == other.schema_->*map; });
}

void Schema::put(SchemaObject object) {
  const uint64_t id = object.id;
  for (const auto map : object_maps) (this->*map).erase(id);
  ObjectMap& own = this->*map_for(object.kind());
  own.emplace(id, std::move(object));
}

SchemaObject& Schema::edit_object(uint64_t id) { return (this->*map_for(objects().at(id).kind())).at(id); }

void Schema::erase(uint64_t id) {
  tables.erase(id);
  triggers.erase(id);
  policies.erase(id);
  for (const auto map : object_maps) (this->*map).erase(id);
}

bool same_name(std::string_view a, std::string_view b) {
  return std::ranges::equal(a, b, [](char x, char y) { return lower(x) == lower(y); });
}

std::string quote_name(std::string_view name) {
  std::string quoted{'"'};
  for (const char c : name) {
    quoted.push_back(c);
    if (c == '"') quoted.push_back(c);
  }
  quoted.push_back('"');
  return quoted;
}

bool Index::has_expressions() const {
  return !where.empty() ||
         std::ranges::any_of(columns, [](const KeyColumn& column) { return column.column == expression_column; });
}

const Column* Table::column(uint32_t column_id) const {
  const size_t at = position(column_id);
  return at == columns.size() ? nullptr : &columns[at];
}

const Column* Table::find_column(std::string_view column_name) const {
  const auto at = std::ranges::find_if(columns, [&](const Column& c) { return same_name(c.name, column_name); });
  return at == columns.end() ? nullptr : &*at;
}

size_t Table::position(uint32_t column_id) const {
  return static_cast<size_t>(std::ranges::find(columns, column_id, &Column::id) - columns.begin());
}

const Table* Table::holding(uint64_t rows_or_index) const {
  if (rows_or_index == rows || index(rows_or_index) != nullptr) return this;
  const Table* const found = second.empty() ? nullptr : second.front().holding(rows_or_index);
  return found != nullptr || other.empty() ? found : other.front().holding(rows_or_index);
}

Timestamp Table::readable_since(uint64_t rows_or_index) const {
  const auto at = std::ranges::find(readable, rows_or_index, &ReadableSince::rows_or_index);
  return at == readable.end() ? since : at->since;
}

bool OpenMigration::needs_proof() const {
  return std::ranges::any_of(passages, [](const Passage& passage) { return passage.tighter || passage.refers; });
}

bool OpenMigration::is_read_by(const std::string& gateway) const { return all || std::ranges::find(gateways, gateway) != gateways.end(); }

const Index* Table::index(uint64_t index_id) const {
  const auto at = std::ranges::find(indexes, index_id, &Index::id);
  return at == indexes.end() ? nullptr : &*at;
}

const std::vector<KeyColumn>& Table::key_columns() const { return prepends_tenant() ? group->key : declared_key(); }

const Index* Table::key_index() const {
  const auto at = prepends_tenant() ? std::ranges::find(indexes, IndexOrigin::primary_key, &Index::origin) : indexes.end();
  return at == indexes.end() ? nullptr : &*at;
}

const std::vector<KeyColumn>& Table::declared_key() const {
  static const std::vector<KeyColumn> rowid{KeyColumn{.column = rowid_column, .expression = {}}};
  return primary_key.empty() || has_key_beside_rowid() ? rowid : primary_key;
}

size_t SchemaNames::Hash::operator()(std::string_view name) const {
  constexpr size_t prime = 1099511628211U;  // FNV-1a
  size_t hash = 14695981039346656037U;
  for (const char c : name) hash = (hash ^ static_cast<unsigned char>(lower(c))) * prime;
  return hash;
}
bool SchemaNames::Same::operator()(std::string_view a, std::string_view b) const { return a == b || same_name(a, b); }

void SchemaNames::read(const Schema& schema) {
  for (const auto& [id, object] : schema.objects()) objects.emplace(object.name, &object);
  for (const auto& [id, table] : schema.tables) tables.emplace(table.name, &table);
  known = true;
}

struct DerivedValues::Kept {
  std::mutex mutex;
  std::map<std::type_index, std::shared_ptr<const void>> values;
};

void DerivedValues::start_keeping() { kept_ = std::make_shared<Kept>(); }

std::shared_ptr<const void> DerivedValues::of(const std::type_info& type,
                                              const std::function<std::shared_ptr<const void>()>& make) const {
  if (kept_ == nullptr) return make();
  std::unique_lock lock{kept_->mutex};
  if (const auto known = kept_->values.find(type); known != kept_->values.end()) return known->second;
  lock.unlock();  // one value may need another
  auto made = make();
  lock.lock();
  return kept_->values.try_emplace(type, std::move(made)).first->second;
}

std::shared_ptr<const Schema> sealed(Schema schema) {
  auto out = std::make_shared<Schema>(std::move(schema));
  out->names.read(*out);
  out->derived_values.start_keeping();
  return out;
}

namespace {

template <class Map>
auto looked_up(const Map& objects, std::string_view name) -> typename Map::mapped_type {
  const auto at = objects.empty() ? objects.end() : objects.find(name);
  return at == objects.end() ? nullptr : at->second;
}

}  // namespace

const Table* Schema::find_table(std::string_view name) const { return names.known ? looked_up(names.tables, name) : find_named(tables, name); }
const View* Schema::find_view(std::string_view name) const { return views.empty() ? nullptr : if_among(&Schema::views, find_object(name)); }
const SchemaObject* Schema::find_type(std::string_view name) const { return if_among(&Schema::types, find_object(name)); }
const SchemaObject* Schema::find_routine(std::string_view name) const { return if_among(&Schema::routines, find_object(name)); }

const SchemaObject* Schema::find_object(std::string_view name) const {
  if (names.known) return looked_up(names.objects, name);
  for (const auto map : object_maps)
    if (const SchemaObject* const found = find_named(this->*map, name)) return found;
  return nullptr;
}

const SchemaObject* Schema::find_namespace(std::string_view name) const {
  if (namespaces.empty()) return nullptr;
  const std::string stored = std::string{name} + ".";
  return names.known ? if_among(&Schema::namespaces, find_object(stored)) : find_named(namespaces, stored);
}

const Index* Schema::find_index(std::string_view name) const {
  const Table* const table = find_table_of_index(name);
  if (table == nullptr) return nullptr;
  const auto found = std::ranges::find_if(table->indexes, [&](const Index& index) { return same_name(index.name, name); });
  return found == table->indexes.end() ? nullptr : &*found;
}

const OpenMigration* Schema::find_open(std::string_view migration) const {
  const auto at = std::ranges::find(open, migration, &OpenMigration::name);
  return at == open.end() ? nullptr : &*at;
}
OpenMigration* Schema::find_open(std::string_view migration) {
  return const_cast<OpenMigration*>(std::as_const(*this).find_open(migration));
}

const Table* Schema::find_table_of_index(std::string_view index_name) const {
  struct TablesByIndex {  // on demand, because each session with a temporary table has a schema of its own
    explicit TablesByIndex(const Schema& schema) {
      for (const auto& [id, table] : schema.tables) {
        all.emplace(table.primary_key_index_name, &table);
        for (const Index& index : table.indexes) all.emplace(index.name, &table);
      }
    }
    SchemaNames::Map<Table> all;
  };
  if (names.known) return looked_up(derived<TablesByIndex>()->all, index_name);
  for (const auto& [id, table] : tables) {
    if (same_name(table.primary_key_index_name, index_name)) return &table;
    for (const auto& index : table.indexes)
      if (same_name(index.name, index_name)) return &table;
  }
  return nullptr;
}

bool Trigger::operator==(const Trigger& other) const {
  return fields().apply([&](auto... member) { return ((this->*member == other.*member) && ...); });
}

std::vector<const Trigger*> Schema::triggers_of(std::string_view table) const {
  std::vector<const Trigger*> found = triggers_and_rules_of(table);
  std::erase_if(found, std::mem_fn(&Trigger::is_rule));
  return found;
}

std::vector<const Trigger*> Schema::rules_of(std::string_view table) const {
  std::vector<const Trigger*> found = triggers_and_rules_of(table);
  std::erase_if(found, std::not_fn(&Trigger::is_rule));
  return found;
}

std::vector<const Trigger*> Schema::triggers_and_rules_of(std::string_view table) const {
  std::vector<const Trigger*> found;
  for (const auto& [id, trigger] : triggers)
    if (same_name(trigger.table, table)) found.push_back(&trigger);
  return found;
}

bool Schema::has_triggers_or_rules(std::string_view table) const {
  return std::ranges::any_of(triggers, [&](const auto& entry) { return same_name(entry.second.table, table); });
}

std::vector<const Policy*> Schema::policies_on(std::string_view table) const {
  std::vector<const Policy*> found;
  const uint64_t relation = policies.empty() ? 0 : relation_id(table);
  for (const auto& [id, policy] : policies)
    if (policy.table == relation) found.push_back(&policy);
  return found;
}

uint64_t Schema::relation_id(std::string_view name) const {
  if (const Table* const table = find_table(name)) return table->id;
  const SchemaObject* const object = find_object(name);
  return object == nullptr ? 0 : object->id;
}

std::string_view Schema::relation_name(uint64_t id) const {
  if (const auto table = tables.find(id); table != tables.end()) return table->second.name;
  const auto object = objects().find(id);
  return object == objects().end() ? std::string_view{} : object->second.name;
}

uint64_t Schema::trigger_id(std::string_view name) const {
  if (const Trigger* const trigger = find_named(triggers, name)) return trigger->id;
  const auto policy = std::ranges::find_if(policies, [&](const auto& entry) { return same_name(entry.second.trigger, name); });
  return policy == policies.end() ? 0 : policy->first;
}

}  // namespace ddb::sql
