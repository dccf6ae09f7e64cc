#include "backup/selection.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <map>
#include <utility>

#include "backup/times.hpp"
#include "codec/archive.hpp"
#include "proto/meta_list.hpp"
#include "sql/catalog/shadow_catalog.hpp"
#include "sql/parse/head.hpp"

namespace ddb::backup {

namespace {

constexpr Duration imprecision_max = std::chrono::seconds{5};

/// What rows depend on. Of a schema's head only its version: ids that were merely reserved do not count.
Metadata of_databases(const Metadata& definitions) {
  Metadata kept;
  for (const env::KeyValue& pair : definitions) {
    const proto::MetaKey* const listed = proto::find_meta_key(pair.key);
    if (listed != nullptr && listed->whose != proto::Whose::database) continue;
    kept.push_back(pair);
    if (proto::key_in_database(pair.key) != proto::schema_head_key) continue;
    if (const auto head = codec::decode<proto::SchemaHead>(pair.value)) kept.back().value = std::to_string(head->version);
  }
  return kept;
}

bool is_migrated(const sql::Schema& schema, const sql::Table& table) {
  return !table.second.empty() || std::ranges::any_of(schema.open, [&](const sql::OpenMigration& open) {
    return std::ranges::count(open.next.tables, table.id, &sql::Table::id) + std::ranges::count(open.next.gone, table.id) > 0;
  });
}

/// The wanted tables, with their triggers unless they get another name.
Result<DatabaseSchema> tables_of(const Metadata& definitions, const Wanted& wanted, Timestamp at) {
  MetadataView view{definitions};
  const auto number = database_number(view, wanted.database);
  const auto all = number ? read_schemas(view) : std::unexpected(number.error());
  if (!all) return std::unexpected(all.error());
  const auto database = std::ranges::find(*all, *number, &DatabaseSchema::number);
  if (database == all->end()) return fail(Code::not_found, "there is no database " + wanted.database);
  const sql::Schema& schema = database->schema;
  DatabaseSchema chosen{database->name, database->number, {}};
  chosen.schema.next_id = schema.next_id;
  for (const std::string& name : wanted.tables) {
    const sql::Table* const table = schema.find_table(name);
    if (table == nullptr)
      return fail(Code::not_found, fmt::format("the backup has no table {} at {}", name, shown(at)),
                  "name a moment at which it existed, with --to");
    if (is_migrated(schema, *table))
      return fail(Code::refused, fmt::format("table {} was being migrated at {}", name, shown(at)),
                  "name another moment, or restore everything");
    chosen.schema.tables.emplace(table->id, *table);
    if (!wanted.as.empty()) continue;
    for (const sql::Trigger* trigger : schema.triggers_of(table->name)) chosen.schema.triggers.emplace(trigger->id, *trigger);
  }
  return chosen;
}

/// The definitions of what is wanted were the same all the time in between: versions never return.
bool stayed(const Metadata& before, const Metadata& after, const Wanted& wanted) {
  if (wanted.tables.empty()) return of_databases(before) == of_databases(after);
  const auto was = tables_of(before, wanted, {}), is = tables_of(after, wanted, {});
  return was && is && was->schema.tables == is->schema.tables && was->schema.triggers == is->schema.triggers;
}

/// A sequence may have been set back, or dropped, in between.
Metadata highest(const Metadata& a, const Metadata& b) {
  const auto number = [](const Bytes& value) { return codec::decode<uint64_t>(value).value_or(0); };
  std::map<Bytes, Bytes> both;
  for (const Metadata* numbers : {&a, &b}) {
    for (const env::KeyValue& pair : *numbers) {
      Bytes& kept = both[pair.key];
      if (number(pair.value) >= number(kept)) kept = pair.value;
    }
  }
  Metadata numbers;
  for (auto& [key, value] : both) numbers.push_back({key, std::move(value)});
  return numbers;
}

/// Indexes are called NAME_index then, because the originals may still be there. SQLite does the rest, as for ALTER TABLE.
Result<void> rename_table(sql::Schema& schema, const std::string& name) {
  sql::Table& table = schema.tables.begin()->second;
  if (sql::same_name(table.name, name)) return {};
  for (sql::Index& index : table.indexes) {
    if (index.sql.empty()) continue;
    const sql::ParsedStatement s = sql::parse_statement(index.sql);
    const size_t on = sql::find_word(s, {0, s.tokens.size()}, "ON");
    if (on == 0 || on == s.tokens.size())
      return fail(Code::bad_data, "the definition of index " + index.name + " cannot be read");
    index.name = name + "_" + index.name;
    index.sql.replace(s.tokens[on - 1].offset, s.tokens[on - 1].size, sql::quote_name(index.name));
  }
  const auto shadow = sql::ShadowCatalog::open(schema);
  if (!shadow) return std::unexpected(shadow.error());
  auto renamed =
      (*shadow)->execute(fmt::format("ALTER TABLE {} RENAME TO {}", sql::quote_name(table.name), sql::quote_name(name)));
  if (!renamed) return std::unexpected(renamed.error());
  if (renamed->next_id != schema.next_id)
    return fail(Code::internal, "table " + table.name + " would lose its keys with its name");
  schema.tables = std::move(renamed->tables);
  return {};
}

}  // namespace

Result<Selected> select(Archive& archive, const Wanted& wanted) {
  Selected selected;
  const auto advance = [&](Head& head) -> Result<void> {
    if (!wanted.at || head.to <= wanted.at) {
      selected.at = head.to;
      if (head.definitions) selected.definitions = *std::move(head.definitions);
      selected.numbers = std::move(head.numbers);
    } else if (!head.definitions || stayed(selected.definitions, *head.definitions, wanted)) {
      selected.at = wanted.at;
      selected.numbers = highest(selected.numbers, head.numbers);
    } else if (selected.at < earlier(wanted.at, imprecision_max)) {
      return fail(Code::not_found,
                  fmt::format("the schema changed between the backups of {} and {}", shown(selected.at), shown(head.to)),
                  "name one of these two moments");
    }
    return {};
  };
  if (auto walked = archive.walk(wanted.at, {advance, {}}); !walked) return std::unexpected(walked.error());
  if (wanted.tables.empty()) {
    MetadataView view{selected.definitions};
    auto all = read_schemas(view);
    if (!all) return std::unexpected(all.error());
    selected.databases = *std::move(all);
    return selected;
  }
  auto one = tables_of(selected.definitions, wanted, selected.at);
  if (!one) return std::unexpected(one.error());
  if (auto renamed = wanted.as.empty() ? Result<void>{} : rename_table(one->schema, wanted.as); !renamed)
    return std::unexpected(renamed.error());
  selected.databases.push_back(*std::move(one));
  return selected;
}

}  // namespace ddb::backup
