#include "sqlite/table_copies.hpp"

#include <algorithm>
#include <functional>
#include <set>
#include <utility>

#include "codec/archive.hpp"
#include "proto/changes.hpp"
#include "sql/parse/head.hpp"
#include "sql/parse/syntax_tree.hpp"
#include "sqlite/endless_queries.hpp"

namespace ddb::sqlite {

namespace {

constexpr size_t cached_queries_max = 1024;
constexpr size_t copied_tables_max = 32;  // of one query
constexpr size_t copied_bytes_max = 16 << 20;
constexpr size_t bytes_per_copied_key = 128;  // the map's own
/// An older copy is read anew: its changes may be many, or collected.
constexpr Duration copy_age_max = std::chrono::seconds{60};
// TC4: dependent reads before the next attempt.
constexpr uint32_t misses_after_failure = 8;
constexpr uint32_t misses_for_higher_limit = 32;
constexpr uint32_t misses_of_large_table = 4096;

/// Appends a table for each time that it is named.
void add_named_tables(std::string_view text, const sql::Schema& schema, std::set<uint64_t>& views,
                      std::vector<const sql::Table*>& tables) {
  const sql::ParsedStatement s = sql::parse_statement(text);
  for (const sql::SyntaxNode& node : s.tree().nodes()) {
    if (!node.is_relation() && !node.is(sql::NodeKind::target)) continue;
    const std::string name = s.name(node.token);
    if (const sql::Table* table = schema.find_table(name)) tables.push_back(table);
    else if (const sql::View* view = schema.find_view(name); view != nullptr && views.insert(view->id).second)
      add_named_tables(view->sql, schema, views, tables);
  }
}

bool fits(const TableCopy& copy, TableCopies::Limit limit) { return copy.keys() <= limit.keys && copy.bytes() <= limit.bytes; }

}  // namespace

TableCopies::Query& TableCopies::query(std::string_view text, const sql::Schema& schema) {
  const uint64_t digest = std::hash<std::string_view>{}(text);
  if (queries_.size() >= cached_queries_max && !queries_.contains(digest)) queries_.clear();
  const auto [found, is_new] = queries_.try_emplace(digest);
  Query& query = found->second;
  if (!is_new && query.schema == schema.version) return query;
  std::set<uint64_t> views;
  std::vector<const sql::Table*> named;
  add_named_tables(text, schema, views, named);
  query = {.schema = schema.version, .tables = {}, .names_several = named.size() > 1};
  query.reads_again = !named.empty() && may_be_endless(sql::parse_statement(text));
  for (const sql::Table* table : named) {
    const bool is_plain = !table->group && !table->text && table->second.empty() && table->other.empty();
    if (is_plain && query.tables.size() < copied_tables_max && std::ranges::count(query.tables, table->id) == 0)
      query.tables.push_back(table->id);
  }
  return query;
}

std::optional<TableCopies::Fetch> TableCopies::plan(const sql::Table& table, Timestamp at, Instant now) {
  Entry& entry = tables_[table.id];
  if (table.version < entry.version) return std::nullopt;
  if (table.version > entry.version) entry = {.version = table.version};  // TC3
  if (now - entry.used > copy_age_max) drop_copy(entry);
  Fetch fetch{.table = table.id, .version = table.version, .limit = first_limit};
  if (entry.copy && (!at || entry.at <= at)) {
    fetch.copy = entry.copy;
    fetch.since = entry.at;
    return fetch;
  }
  if (entry.misses_due > 0 || (entry.copy && !fits(*entry.copy, first_limit))) return std::nullopt;
  if (!entry.is_small && !entry.copy) fetch.limit = higher_limit;
  return fetch;
}

std::shared_ptr<const TableCopy> TableCopies::loaded(const Fetch& fetch, env::BatchPage page, Timestamp at, Instant now) {
  Entry* const entry = entry_of(fetch);
  if (entry == nullptr) return nullptr;
  if (!page.spans.front().is_read) return failed(fetch), nullptr;
  if (page.spans.front().rest) {
    entry->is_small = false;
    entry->misses_due = fetch.limit.keys == first_limit.keys ? misses_for_higher_limit : misses_of_large_table;
    return nullptr;
  }
  auto copy = std::make_shared<TableCopy>(fetch.table, std::move(page.rows));
  if (!fits(*copy, higher_limit)) {  // its last row is long
    *entry = {.version = fetch.version, .is_small = false, .misses_due = misses_of_large_table};
  } else if (!entry->copy || entry->at < at) {
    make_room(now);
    *entry = {.version = fetch.version, .copy = copy, .at = at, .used = now};
  }
  return copy;
}

std::shared_ptr<const TableCopy> TableCopies::refreshed(Fetch fetch, const env::ScanPage& changes, Timestamp at, Instant now) {
  Entry* const entry = entry_of(fetch);
  if (entry == nullptr || at < fetch.since) return nullptr;
  std::vector<std::pair<Bytes, std::optional<Bytes>>> newest;
  bool is_whole = !changes.rest;
  for (auto row = changes.rows.begin(); is_whole && row != changes.rows.end(); ++row) {
    auto key = codec::decode<proto::KeyChanges>(row->value);
    is_whole = key && !key->cut;
    if (!is_whole) break;
    const auto version = std::ranges::find_if(key->versions, [&](const proto::KeyVersion& one) { return one.ts <= at; });
    if (version != key->versions.end()) newest.emplace_back(row->key, std::move(version->value));
  }
  if (!is_whole) return drop_copy(*entry), nullptr;

  const bool is_current = !entry->copy || entry->at <= at;
  if (is_current) entry->copy.reset();
  // Other transactions may still read the old state.
  if (!newest.empty() && fetch.copy.use_count() > 1) fetch.copy = std::make_shared<TableCopy>(*fetch.copy);
  for (auto& [key, value] : newest) fetch.copy->set(key, std::move(value));
  if (is_current) *entry = {.version = fetch.version, .copy = fetch.copy, .at = at, .used = now};
  if (is_current && !fits(*fetch.copy, higher_limit)) drop_copy(*entry);
  return fetch.copy;
}

void TableCopies::failed(const Fetch& fetch) {
  Entry* const entry = entry_of(fetch);
  if (entry == nullptr) return;
  drop_copy(*entry);
  entry->misses_due = std::max(entry->misses_due, misses_after_failure);
}

void TableCopies::missed(uint64_t table) {
  if (const auto found = tables_.find(table); found != tables_.end() && found->second.misses_due > 0) --found->second.misses_due;
}

TableCopies::Entry* TableCopies::entry_of(const Fetch& fetch) {
  const auto found = tables_.find(fetch.table);
  return found != tables_.end() && found->second.version == fetch.version ? &found->second : nullptr;
}

void TableCopies::drop_copy(Entry& entry) {
  if (!entry.copy) return;
  entry.is_small = fits(*entry.copy, first_limit);
  entry.misses_due = entry.is_small ? 0 : misses_for_higher_limit;
  entry.copy.reset();
}

/// Drops the copies that were used least recently.
void TableCopies::make_room(Instant now) {
  std::vector<Entry*> copied;
  for (auto& [id, entry] : tables_)
    if (entry.copy) copied.push_back(&entry);
  std::ranges::sort(copied, std::greater<>{}, &Entry::used);
  size_t bytes = 0;
  for (Entry* const entry : copied) {
    bytes += entry->copy->bytes() + bytes_per_copied_key * entry->copy->keys();
    if (bytes > copied_bytes_max || now - entry->used > copy_age_max) drop_copy(*entry);
  }
}

}  // namespace ddb::sqlite
