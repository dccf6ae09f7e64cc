#include "pg/define/partition_table.hpp"

#include <fmt/format.h>

#include <cstdint>
#include <utility>

#include "pg/define/names.hpp"
#include "pg/parse/tree.hpp"
#include "pg/query/tree/null_keys.hpp"
#include "pg/translate/definition_source.hpp"
#include "pg/type/defaults.hpp"
#include "pg/type/types.hpp"
#include "sql/parse/head.hpp"
#include "sql/parse/lexer.hpp"
#include "sql/parse/rewriter.hpp"
#include "sql/schema/foreign_key.hpp"
#include "sql/schema_text/create_text.hpp"
#include "sql/schema_text/identities.hpp"
#include "sql/schema_text/index_descriptor.hpp"

namespace ddb::pg {

namespace {

constexpr uint64_t first_copied_index = uint64_t{1} << 26;  // above the ids of stored objects, below those that catalogs derive

struct OwnCheck {
  std::string stored;      // its name in the parent
  std::string expression;  // as in sql::PartitionCheck
};

/// What follows the name of the foreign key that belongs to this CHECK; empty: the parent has none.
std::string key_of_check(const sql::Table& parent, const std::string& check) {
  for (const auto& key : descriptor_of(parent).foreign_keys)
    if (key.name == check + std::string{sql::partial_key_suffix}) return key.sql;
  return {};
}

void add_drops(const sql::Table& parent, const std::string& check, std::vector<std::string>& out) {
  const std::string drop = "ALTER TABLE " + sql::quote_name(parent.name) + " DROP CONSTRAINT ";
  if (!key_of_check(parent, check).empty()) out.push_back(drop + sql::quote_name(check + std::string{sql::partial_key_suffix}));
  out.push_back(drop + sql::quote_name(check));
}

/// The parent's CREATE TABLE without the foreign keys of its partitions.
std::string without_partial_keys(const sql::Schema& schema, const sql::Table& parent) {
  const sql::ParsedStatement s = sql::parse_statement(parent.sql);
  sql::Edits edits{parent.sql};
  for (const sql::ForeignKey& key : sql::foreign_keys(schema, parent))
    if (!key.condition.empty()) edits.replace(s.tokens[key.text.first - 2].end(), s.tokens[key.text.last - 1].end(), "");
  return edits.apply();
}

SqlResult<std::string> new_check_name(const sql::Table& parent, const Partition& partition, const std::string& name) {
  if (!stored_check(parent, partition, name).empty())
    return refuse("42710", fmt::format("constraint \"{}\" for relation \"{}\" already exists", name, partition.name));
  for (int number = 1;; ++number)
    if (std::string stored = fmt::format("{}${}", number, name);
        std::ranges::count(descriptor_of(parent).checks, stored, &sql::TableDescriptor::Check::name) == 0)
      return stored;
}

std::vector<OwnCheck> own_checks(const sql::Table& parent, const Partition& partition) {
  std::vector<OwnCheck> out;
  for (const auto& check : descriptor_of(parent).checks)
    if (check.partition && check.partition->condition == partition.condition)
      out.push_back({check.name, check.partition->expression});
  return out;
}

/// From the opening to the closing parenthesis of the parent's CREATE TABLE, exclusive, without what serves partitions.
std::string shared_columns(const sql::Schema& schema, const sql::Table& parent, bool with_foreign_keys) {
  const sql::ParsedStatement s = sql::parse_statement(parent.sql);
  sql::Edits edits{parent.sql};
  const auto remove = [&](sql::TokenSpan span) {
    const size_t first = s.symbol(span.first - 1, ",") ? span.first - 1 : span.first;
    edits.replace(s.tokens[first - 1].end(), s.tokens[span.last - 1].end(), "");
  };
  const sql::TableDescriptor& declared = descriptor_of(parent);
  const auto named = sql::named_constraints(parent, {});
  for (size_t i = 0; i < named.size(); ++i) {
    const auto& check = declared.checks[i];
    if (check.serves_partitions) remove(check.tokens);
    else if (check.name.empty())
      edits.insert(s.tokens[check.body].offset, fmt::format("CONSTRAINT {} ", sql::quote_name(named[i].name)));
  }
  for (const sql::ForeignKey& key : sql::foreign_keys(schema, parent))
    if (!with_foreign_keys || !key.condition.empty()) remove(key.text);
  if (const auto& key = declared.primary_key(); !key.name.empty())
    edits.replace(s.tokens[key.tokens.first].offset, s.tokens[key.body].offset, "");
  const sql::TokenSpan elements = sql::element_list(s);
  return edits.apply(s.tokens[elements.first - 1].end(), s.tokens[elements.last].offset);
}

std::string partition_text(const sql::Table& parent, const Partition& partition, std::string columns) {
  for (const auto& [stored, expression] : own_checks(parent, partition))
    if (const std::string text = expression.empty() ? key_of_check(parent, stored) : "CHECK " + expression; !text.empty())
      columns += fmt::format(", CONSTRAINT {} {}", sql::quote_name(partition_check_name(stored)), text);
  return "CREATE TABLE " + sql::quote_name(partition.name) + " (" + columns + ")";
}

/// The index under this name on that table, with another condition.
std::string moved_index(std::string_view create, const std::string& name, const std::string& table, const std::string& where) {
  const sql::ParsedStatement s = sql::parse_statement(create);
  const sql::TokenSpan keys = sql::element_list(s);
  return fmt::format("{} {} ON {} {}{}", s.cut({0, s.head.name.last - 1}), sql::quote_name(name), sql::quote_name(table),
                     s.cut({keys.first - 1, keys.last + 1}), where.empty() ? "" : " WHERE " + where);
}

std::vector<sql::Index> own_indexes(const sql::Table& parent, const Partition& partition) {
  std::vector<sql::Index> out;
  for (const sql::Index& index : parent.indexes) {
    auto where = sql::own_condition(index.where, partition.mark(index.unique));
    if (!where) continue;
    sql::Index& own = out.emplace_back(index);
    own.where = *std::move(where);
    own.sql = moved_index(index.sql, index.name, partition.name, own.where);
  }
  return out;
}

/// As PostgreSQL names a partition's part of an index of the parent.
std::string copy_name(const sql::Table& parent, const sql::Index& index, const Partition& partition) {
  std::string name = partition.name;
  for (const sql::KeyColumn& key : sql::declared_keys(parent, index))
    name += "_" + (parent.column(key.column) == nullptr ? "expr" : parent.column(key.column)->name);
  return name + (descriptor_of(index).is_constraint() ? "_key" : "_idx");
}

/// The first partitioned table below a node that has ONLY before it; empty: none.
std::string parent_alone(const Node& node, const Reading& reading) {
  if (node.peek("relname") && !node.peek("inh") && node.member() != "typevar") {
    const DefinitionSource source{reading.text, reading.schema, reading.path};
    const sql::Table* const table =
        reading.schema.find_table(source.existing(node.peek("schemaname").text(), node.peek("relname").text()));
    if (table != nullptr && PartitionKey::of(*table)) return table->name;
  }
  for (const Node& child : node)
    if (std::string found = parent_alone(child, reading); !found.empty()) return found;
  return {};
}

}  // namespace

SqlResult<void> reads_all_partitions(const Node& root, const Reading& reading) {
  if (root.is("AlterTableStmt") || root.is("RenameStmt") || root.is("IndexStmt") || root.is("LockStmt")) return {};
  const std::string table = parent_alone(root, reading);
  if (table.empty()) return {};
  return refuse("0A000", "ONLY is not supported for partitioned table \"" + table + "\"", "leave it out, or name a partition");
}

void add_partition_tables(sql::Schema& schema) {
  std::vector<sql::Table> made;
  std::vector<std::pair<uint64_t, std::string>> trimmed;
  uint64_t copied = first_copied_index;
  for (const auto& [id, parent] : schema.tables) {
    if (!PartitionKey::of(parent)) continue;
    const std::string columns = shared_columns(schema, parent, false);
    sql::Table shared = parent;
    shared.sql.clear();
    shared.stage_sql.clear();
    if (const uint32_t numbered = std::exchange(shared.rowid_alias, 0); numbered != 0) {  // by the parent's sequence
      sql::Column& column = shared.columns[parent.position(numbered)];
      column.type = declaration_of(parent, *parent.column(numbered));
      column.not_null = true;
      column.default_sql = nextval_text(sequence_name(parent.name, column.name));
    }
    std::erase_if(shared.indexes,
                  [](const sql::Index& one) { return !descriptor_of(one).is_constraint() || !one.where.empty(); });
    for (const Partition& partition : partitions_of(schema, parent.name)) {
      sql::Table& table = made.emplace_back(shared);
      table.id = partition.id;
      table.name = partition.name;
      table.identity = schema.views.at(partition.id).identity;
      table.sql = partition_text(parent, partition, columns);
      for (sql::Index& index : table.indexes) {
        index.id = copied++;
        index.name = copy_name(parent, index, partition);
        index.identity = {};
      }
      for (sql::Index& index : own_indexes(parent, partition)) table.indexes.push_back(std::move(index));
    }
    if (!descriptor_of(parent).foreign_keys.empty()) trimmed.emplace_back(id, without_partial_keys(schema, parent));
    std::erase_if(schema.tables.edit(id).indexes, [](const sql::Index& one) { return sql::has_partition_condition(one.where); });
  }
  for (auto& [id, sql] : trimmed) schema.tables.edit(id).sql = std::move(sql);
  for (sql::Table& table : made) {
    const uint64_t id = table.id;
    schema.tables.emplace(id, std::move(table));
  }
  sql::identify_objects(schema);
}

std::vector<std::string> partition_as_table(const sql::Schema& schema, const Partition& partition) {
  const sql::Table& parent = *schema.find_table(partition.parent);
  std::vector<std::string> out{partition_text(parent, partition, shared_columns(schema, parent, true))}, names;
  for (const sql::Index& index : own_indexes(parent, partition)) out.push_back(index.sql);
  for (const sql::Index& index : parent.indexes) {
    if (index.sql.empty() || sql::has_partition_condition(index.where)) continue;
    const auto is_taken = [&](const std::string& one) {
      return schema.find_table_of_index(one) != nullptr || is_named(names, one);
    };
    const std::string name = free_name(copy_name(parent, index, partition), is_taken);
    out.push_back(moved_index(index.sql, names.emplace_back(name), partition.name, index.where));
  }
  return out;
}

std::vector<std::string> drops_for_partition(const sql::Schema& schema, const Partition& partition) {
  const sql::Table& parent = *schema.find_table(partition.parent);
  std::vector<std::string> out;
  for (const sql::Index& index : own_indexes(parent, partition)) out.push_back("DROP INDEX " + sql::quote_name(index.name));
  for (const OwnCheck& check : own_checks(parent, partition)) add_drops(parent, check.stored, out);
  return out;
}

std::vector<std::string> drops_of_constraint(const sql::Table& parent, const Partition& partition, std::string_view name) {
  std::vector<std::string> out;
  if (const std::string check = stored_check(parent, partition, name); !check.empty()) add_drops(parent, check, out);
  return out;
}

std::string index_on_parent(std::string_view create, const Partition& partition) {
  const sql::ParsedStatement s = sql::parse_statement(create);
  const std::string where = sql::IndexDescriptor::decode(create).where,
                    own = where.empty() ? "" : fmt::format(" AND ({})", where);
  return moved_index(create, s.own_name(s.head.name), partition.parent, partition.mark(s.is(1, "UNIQUE")) + own);
}

SqlResult<std::vector<std::string>> constraint_on_parent(const sql::Table& parent, const Partition& partition,
                                                         const sql::AlterTable& added) {
  const auto name = new_check_name(parent, partition, added.name);
  if (!name) return std::unexpected(name.error());
  const bool is_key = added.change == sql::AlterTable::Change::add_foreign_key;
  if (is_key && sql::decode_foreign_key(added.text).full) return refuse("0A000", "MATCH FULL is not supported for a partition");
  const std::string add = "ALTER TABLE " + sql::quote_name(parent.name) + " ADD CONSTRAINT ";
  std::vector out{fmt::format("{}{} {}", add, sql::quote_name(*name),
                              sql::PartitionCheck{partition.condition, is_key ? "" : added.text}.encode())};
  if (is_key)
    out.push_back(
        fmt::format("{}{} FOREIGN KEY {}", add, sql::quote_name(*name + std::string{sql::partial_key_suffix}), added.text));
  return out;
}

std::string stored_check(const sql::Table& parent, const Partition& partition, std::string_view name) {
  for (const OwnCheck& check : own_checks(parent, partition))
    if (sql::same_name(partition_check_name(check.stored), name)) return check.stored;
  return {};
}

std::string_view partition_check_name(std::string_view stored) {
  const size_t end = stored.find_first_not_of("0123456789");
  if (stored.ends_with(sql::partial_key_suffix)) stored.remove_suffix(sql::partial_key_suffix.size());
  return end > 0 && end < stored.size() && stored[end] == '$' ? stored.substr(end + 1) : stored;
}

}  // namespace ddb::pg
