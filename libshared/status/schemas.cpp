#include "status/schemas.hpp"

#include "codec/database_keys.hpp"
#include "codec/group_key.hpp"
#include "env/span.hpp"
#include "sql/catalog/databases.hpp"
#include "sql/catalog/find_database.hpp"
#include "sql/catalog/schema_store.hpp"
#include "sql/numbering/sequence.hpp"
#include "sql/row/spans.hpp"

namespace ddb::status {

Result<void> Schemas::select(const std::string& name) {
  if (name.empty()) return {};
  const auto number = sql::find_database_number(meta_, name);
  if (!number) return std::unexpected(number.error());
  selected_ = *number;
  return {};
}

bool Schemas::is_selected(const env::KeySpan& span) const {
  return !selected_ || env::overlap(span, {codec::database_start(*selected_), codec::database_start(*selected_ + 1)});
}

Result<const sql::Schema*> Schemas::of(uint64_t database) {
  if (!schemas_.contains(database)) {
    sql::DatabaseMeta own{meta_, database};
    auto stored = sql::SchemaStore{database == 0 ? meta_ : own}.load();
    schemas_.emplace(database, stored ? Result<sql::Schema>{std::move(stored->schema)} : std::unexpected(stored.error()));
  }
  const auto& schema = schemas_.at(database);
  if (!schema) return std::unexpected(schema.error());
  return &*schema;
}

void Schemas::forget() {
  schemas_.clear();
  names_.reset();
}

sql::KeyName Schemas::name_of(BytesView key) {
  if (key.empty()) return {};
  const uint64_t database = codec::database_of_key(key);
  const sql::Schema none;
  const std::string owner = database == 0 ? "" : database_name(database);
  if (database != 0 && owner.empty()) return sql::name_of_key(none, key);  // it was dropped
  if (database != 0 && key == codec::database_start(database)) return {owner + ":", {}};
  sql::KeyName name = sql::name_of_key(*of(database).value_or(&none), key);
  if (database != selected() && !name.table.empty()) name.table.insert(0, owner + ":");
  return name;
}

std::string Schemas::end_of(const env::KeySpan& span) {
  if (span.end.empty()) return {};
  const auto start = name_of(span.start), end = name_of(span.end);
  return start.table == end.table ? end.literals : end.table + (end.literals.empty() ? "" : " " + end.literals);
}

std::vector<std::string> Schemas::tables_in(const env::KeySpan& span, size_t most) {
  std::vector<std::string> names;
  for (const auto& [number, database] : database_names()) {
    if (!env::overlap(span, {codec::database_start(number), codec::database_start(number + 1)})) continue;
    const auto schema = of(number);
    if (!schema) continue;
    for (const auto& [id, table] : (*schema)->tables) {
      if (sql::Sequence::of(table) || !env::overlap(span, codec::stored_span(sql::row_and_index_spans(table).front()))) continue;
      names.push_back(number == selected() ? table.name : database + ":" + table.name);
      if (names.size() == most) return names;
    }
  }
  return names;
}

const std::map<uint64_t, std::string>& Schemas::database_names() {
  if (!names_) {
    names_.emplace().emplace(0, "");
    for (const auto& one : sql::Databases{meta_}.list().value_or(std::vector<sql::NamedDatabase>{}))
      (*names_)[one.record.number] = one.name;
  }
  return *names_;
}

std::string Schemas::database_name(uint64_t database) {
  const auto& names = database_names();
  return names.contains(database) ? names.at(database) : "";
}

}  // namespace ddb::status
