#include "sql/parse/schema.hpp"

#include <algorithm>
#include <mutex>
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

}  // namespace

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
  return primary_key.empty() || (clustering == Clustering::rowid && rowid_alias == 0) ? rowid : primary_key;
}

size_t SchemaNames::Hash::operator()(std::string_view name) const {
  constexpr size_t prime = 1099511628211U;  // FNV-1a
  size_t hash = 14695981039346656037U;
  for (const char c : name) hash = (hash ^ static_cast<unsigned char>(lower(c))) * prime;
  return hash;
}
bool SchemaNames::Same::operator()(std::string_view a, std::string_view b) const { return same_name(a, b); }

void SchemaNames::read(const Schema& schema) {
  for (const auto& [id, view] : schema.views) views.emplace(view.name, &view);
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
  const auto at = objects.find(name);
  return at == objects.end() ? nullptr : at->second;
}

}  // namespace

const Table* Schema::find_table(std::string_view name) const { return names.known ? looked_up(names.tables, name) : find_named(tables, name); }
const View* Schema::find_view(std::string_view name) const { return names.known ? looked_up(names.views, name) : find_named(views, name); }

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

std::vector<const Trigger*> Schema::triggers_of(std::string_view table) const {
  std::vector<const Trigger*> found;
  for (const auto& [id, trigger] : triggers)
    if (same_name(trigger.table, table)) found.push_back(&trigger);
  return found;
}

std::vector<SchemaRow> schema_rows(const Schema& schema) {
  std::map<uint64_t, SchemaRow> rows;
  for (const auto& [id, table] : schema.tables) {
    rows[id] = {"table", table.name, table.name, table.text ? 0 : id, table.sql};
    if (table.primary_key_index != 0)
      rows[table.primary_key_index] = {"index", table.primary_key_index_name, table.name, table.primary_key_index, {}};
    if (table.text) continue;
    for (const auto& index : table.indexes)
      rows[index.id] = {"index", index.name, table.name, index.id,
                        index.sql.empty() ? std::nullopt : std::optional{index.sql}};
    if (const Index* const hidden = table.key_index()) rows.erase(hidden->id);
  }
  for (const auto& [id, view] : schema.views) rows[id] = {"view", view.name, view.name, 0, view.sql};
  for (const auto& [id, trigger] : schema.triggers) rows[id] = {"trigger", trigger.name, trigger.table, 0, trigger.sql};
  std::vector<SchemaRow> ordered;
  for (auto& [id, row] : rows) ordered.push_back(std::move(row));
  return ordered;
}

}  // namespace ddb::sql
