#include "move/batch.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <span>
#include <utility>

#include "base/assert.hpp"
#include "pg/type/types.hpp"

namespace ddb::move {

size_t memory_of(const Row& row) {
  size_t bytes = 100;  // a node of the map
  for (const Value& value : row) bytes += sizeof value + (value ? value->size() : 0);
  return bytes;
}

void Batch::add(Change change) {
  DDB_ASSERT(change.unchanged.empty());
  Entries& entries = tables_[change.table];
  if (change.identity) {
    bytes_ += memory_of(*change.identity);
    Entry& entry = entries[*std::move(change.identity)];
    if (entry.inserted > 0) --entry.inserted;
    else ++entry.deleted;
  }
  if (change.row) {
    bytes_ += memory_of(*change.row);
    Entry& entry = entries[Row{change.row->begin(), change.row->begin() + change.table->identity_size()}];
    ++entry.inserted;
    entry.row = *std::move(change.row);
  }
}

const Row* Batch::find(const Table& table, const Row& identity) const {
  const auto entries = tables_.find(&table);
  if (entries == tables_.end()) return nullptr;
  const auto entry = entries->second.find(identity);
  return entry != entries->second.end() && entry->second.inserted > 0 ? &entry->second.row : nullptr;
}

std::vector<Statement> Batch::take() {
  std::vector<Statement> out;
  for (const auto& [table, entries] : std::exchange(tables_, {})) {
    if (table->key_size > 0) delete_by_key(*table, entries, out);
    else delete_by_value(*table, entries, out);
    Statement insert{table, fmt::format("COPY {} ({}) FROM STDIN", table->name, table->column_list())};
    for (const auto& [identity, entry] : entries) {
      for (uint64_t i = 0; i < entry.inserted; ++i) insert.input.push_back(entry.row);
      insert.rows += entry.inserted;
    }
    if (insert.rows > 0) out.push_back(std::move(insert));
  }
  bytes_ = 0;
  return out;
}

/// Not (a, b) IN (...), for which ddb looks up every combination of the values.
void Batch::delete_by_key(const Table& table, const Entries& entries, std::vector<Statement>& out) {
  const bool single = table.key_size == 1;
  const size_t terms_max = single ? 1000 : 32;
  std::vector<std::string> terms;
  for (const auto& [key, entry] : entries)
    if (entry.deleted > 0) terms.push_back(single ? quote_text(key[0].value_or("")) : condition(table, key));
  for (size_t from = 0; from < terms.size(); from += terms_max) {
    const auto some = std::span{terms}.subspan(from, std::min(terms_max, terms.size() - from));
    const std::string where = single ? fmt::format("{} IN ({})", quote_name(table.columns[0].name), fmt::join(some, ", "))
                                     : fmt::format("{}", fmt::join(some, " OR "));
    out.push_back({.table = &table, .sql = fmt::format("DELETE FROM {} WHERE {}", table.name, where), .rows = some.size()});
  }
}

void Batch::delete_by_value(const Table& table, const Entries& entries, std::vector<Statement>& out) const {
  for (const auto& [row, entry] : entries) {
    if (entry.deleted == 0) continue;
    out.push_back({.table = &table,
                   .sql = fmt::format("DELETE FROM {0} WHERE ({1}) IN (SELECT {1} FROM {0} WHERE {2} LIMIT {3})", table.name,
                                      row_address_, condition(table, row), entry.deleted),
                   .rows = entry.deleted});
  }
}

/// Outside a key, most types are compared as text: json has no equality, and that of numeric takes 1.0 for 1.00.
std::string condition(const Table& table, const Row& identity) {
  std::vector<std::string> terms;
  for (size_t i = 0; i < identity.size(); ++i) {
    const Column& column = table.columns[i];
    const std::string name = quote_name(column.name);
    const uint32_t type = column.type_oid;
    const bool equality_is_exact =
        pg::is_integer(type) || pg::is_moment(type) || type == pg::oid::uuid || type == pg::oid::text || type == pg::oid::varchar;
    if (!identity[i]) terms.push_back(name + "::text IS NULL");  // a record of NULLs "is null" too
    else if (table.key_size > 0 || equality_is_exact) terms.push_back(name + " = " + quote_text(*identity[i]));
    else terms.push_back(fmt::format("{}::text = {}::{}::text", name, quote_text(*identity[i]), column.type));
  }
  return fmt::format("{}", fmt::join(terms, " AND "));
}

}  // namespace ddb::move
