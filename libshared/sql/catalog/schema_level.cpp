#include "sql/catalog/schema_level.hpp"

#include <algorithm>
#include <ranges>

#include "sql/numbering/sequence.hpp"
#include "sql/row/hashes.hpp"
#include "sql/schema/group_layout.hpp"
#include "sql/schema/twin_names.hpp"
#include "sql/schema_text/index_descriptor.hpp"
#include "sql/schema_text/object_descriptor.hpp"
#include "sql/schema_text/old_definitions.hpp"
#include "sql/schema_text/row_security.hpp"
#include "sql/schema_text/table_descriptor.hpp"
#include "sql/schema_text/trigger_descriptor.hpp"

namespace ddb::sql {

namespace {

bool sorts_decimals(const Table& table) {
  const auto decimal = [](const KeyColumn& column) { return column.collation == Collation::decimal; };
  return std::ranges::any_of(table.columns, is_decimal_column) || std::ranges::any_of(table.primary_key, decimal) ||
         std::ranges::any_of(table.indexes, [&](const Index& index) { return std::ranges::any_of(index.columns, decimal); });
}

/// Whether it holds for the expressions of the table, or of one of its indexes.
bool any_expressions(const Table& table, const auto& holds) {
  return holds(descriptor_of(table).uses) ||
         std::ranges::any_of(table.indexes, [&](const Index& index) { return holds(descriptor_of(index).uses); });
}

bool calls_text_search(const ExpressionUses& uses) {
  return std::ranges::any_of(std::views::keys(uses.functions), [](const std::string& name) {
    return name.ends_with("to_tsvector") || name == "setweight" || name == "tsvector_concat" || name.starts_with("ts_match_");
  });
}

bool has_tokens(const Table& table) {
  return any_expressions(table, calls_text_search) ||
         std::ranges::any_of(table.indexes, [](const Index& index) { return index.tokens != Tokens::none; });
}

/// In an index, a generated column or a CHECK. A DEFAULT is only evaluated by the session that inserts.
bool stores_hash(const Table& table) {
  const TableDescriptor& declared = descriptor_of(table);
  const auto has_one = [&](const std::string& sql) {
    return calls_hash(declared.uses) && calls_hash(ExpressionUses::decode(parse_statement(sql), 0));
  };
  return std::ranges::any_of(declared.columns, has_one, &TableDescriptor::Column::generation) ||
         std::ranges::any_of(declared.checks, has_one, &TableDescriptor::Check::expression) ||
         std::ranges::any_of(table.indexes, [](const Index& index) { return calls_hash(descriptor_of(index).uses); });
}

bool opens_level_7(const OpenMigration& open) {
  const auto secures = [](const Trigger& trigger) { return SecurityNote::of(trigger).has_value(); };
  return std::ranges::any_of(open.next.tables, stores_hash) || std::ranges::any_of(open.next.triggers, secures);
}

bool takes_level_8(const Table& table) {
  const auto always = [](const Column& column) { return identity_of(column) == Identity::always; };
  const auto says = [](const Index& index) {
    const IndexDescriptor& declared = descriptor_of(index);
    return is_twin(index.name) || declared.exclusion || declared.uses.functions.contains("range_of");
  };
  return is_twin(table.name) || std::ranges::any_of(descriptor_of(table).foreign_keys, &TableDescriptor::ForeignKey::full) ||
         Sequence::of(table).value_or(Sequence{}).increment < 0 || std::ranges::any_of(table.columns, always) ||
         std::ranges::any_of(table.indexes, says);
}

bool takes_level_9(const Table& table) {
  return any_expressions(table, [](const ExpressionUses& uses) { return uses.is_translated; });
}

/// Of the tables, views and triggers of a schema or a migration.
bool records_newer_sqlite(const auto& tables, const auto& views, const auto& triggers) {
  const auto records = [](const auto& object) { return object.oldest_sqlite != 0; };
  const auto has_record = [&](const Table& table) { return records(table) || std::ranges::any_of(table.indexes, records); };
  return std::ranges::any_of(tables, has_record) || std::ranges::any_of(views, records) || std::ranges::any_of(triggers, records);
}

bool needs_newer_sqlite(const Schema& schema) {
  using std::views::values;
  const AllObjects objects = schema.objects();
  const auto opens = [](const OpenMigration& open) {
    return records_newer_sqlite(open.next.tables, open.next.objects, open.next.triggers);
  };
  return records_newer_sqlite(values(schema.tables), values(objects), values(schema.triggers)) ||
         std::ranges::any_of(schema.open, opens);
}

bool takes_level_10(const Table& table) {
  return std::ranges::any_of(table.indexes, [](const Index& index) { return index.tokens > Tokens::trigrams; });
}

/// Whoever writes a row has to call a stored function, or to know that a foreign key is partial.
bool takes_level_12(const Table& table) {
  return any_expressions(table, [](const ExpressionUses& uses) { return !uses.routines.empty(); }) ||
         std::ranges::any_of(descriptor_of(table).foreign_keys,
                             [](const auto& key) { return key.name.ends_with(partial_key_suffix); });
}

/// For public."shop.item", release 0.4.0 would take shop.item.
bool has_twin_of_other_schema(const auto& objects) {
  return std::ranges::any_of(objects, [](const auto& entry) {
    const ObjectIdentity& identity = entry.second.identity;
    return identity.schema == "public" && identity.name.contains('.') && is_twin(entry.second.name);
  });
}

bool takes_level_13(const Table& table) {
  const auto has_type_order = [](const std::vector<KeyColumn>& key) {
    return std::ranges::count(key, Collation::of_type, &KeyColumn::collation) > 0;
  };
  const auto has_exact_range = [](const ExpressionUses& uses) {
    return std::ranges::any_of(std::views::keys(uses.functions), [](const std::string& name) {
      return name.starts_with("pg_exact_range") || name == "pg_without_zeros";
    });
  };
  return any_expressions(table, has_exact_range) ||
         std::ranges::count(table.columns, Collation::of_program, &Column::collation) > 0 || has_type_order(table.primary_key) ||
         std::ranges::any_of(table.indexes, has_type_order, &Index::columns) || std::ranges::any_of(table.second, takes_level_13);
}

/// The functions that release 0.4.0 lacks, each from this number of arguments on. scripts/check-upgrade compares the two programs.
constexpr std::pair<const char*, size_t> functions_of_level_14[]{
    {"pg_let", 0},         {"pg_hold", 0},          {"pg_held", 0},
    {"pg_typed", 0},       {"pg__range", 3},        {"sequence_uncalled_value", 0},
    {"pg_interval_of", 0}, {"pg_interval_part", 0}, {"pg_spread", 0}};

bool computes_at_level_14(const ExpressionUses& uses) {
  const auto is_called = [&](const auto& function) {
    const auto found = uses.functions.find(function.first);
    return found != uses.functions.end() && found->second >= function.second;
  };
  const auto orders_arrays = [](const std::string& name) { return name.ends_with("[]"); };
  return std::ranges::any_of(functions_of_level_14, is_called) || std::ranges::any_of(uses.collations, orders_arrays) ||
         uses.routines.contains("pg_check_parts") || uses.routines.contains("pg_session_call");
}

bool any_computes_at_level_14(const auto& tables, const auto& views, const auto& triggers) {
  const auto computes = [](const auto& object) { return computes_at_level_14(descriptor_of(object).uses); };
  const auto has_such = [](const Table& table) {
    return any_expressions(table, computes_at_level_14) || table.has_key_beside_rowid() ||
           std::ranges::any_of(table.second, &Table::has_key_beside_rowid);
  };
  return std::ranges::any_of(tables, has_such) || std::ranges::any_of(views, computes) || std::ranges::any_of(triggers, computes);
}

}  // namespace

SchemaLevel level_of(const Schema& schema) {
  using std::views::values;
  if (any_computes_at_level_14(values(schema.tables), values(schema.views), values(schema.triggers))) return {14, "0.5.0"};
  for (const OpenMigration& open : schema.open)
    if (any_computes_at_level_14(open.next.tables, open.next.objects, open.next.triggers)) return {14, "0.5.0"};
  if (has_twin_of_other_schema(schema.tables) || has_twin_of_other_schema(schema.objects())) return {14, "0.5.0"};
  if (std::ranges::any_of(schema.triggers, [](const auto& entry) { return descriptor_of(entry.second).is_disabled; }))
    return {14, "0.5.0"};
  if (std::ranges::any_of(schema.objects(), [](const auto& entry) { return misleads_earlier_releases(entry.second); }))
    return {14, "0.5.0"};
  if (schema.access && (schema.access->size_limit != 0 || schema.access->restricts_owners())) return {14, "0.5.0"};
  if (schema.access && schema.access->needs_scopes()) return {13, "0.4.0"};
  const auto any = [&](const auto& says) {
    return std::ranges::any_of(schema.tables, [&](const auto& entry) { return says(entry.second); });
  };
  const auto opens_level_13 = [](const OpenMigration& open) { return std::ranges::any_of(open.next.tables, takes_level_13); };
  if (any(takes_level_13) || std::ranges::any_of(schema.open, opens_level_13)) return {13, "0.4.0"};
  const auto opens_level_12 = [](const OpenMigration& open) { return std::ranges::any_of(open.next.tables, takes_level_12); };
  if (any(takes_level_12) || std::ranges::any_of(schema.open, opens_level_12)) return {12, "0.3.0"};
  if (any([](const Table& table) { return !grouped_copies(table).empty(); })) return {11, "0.3.0"};
  if (needs_newer_sqlite(schema)) return {10, "0.3.0"};
  const auto opens_level_10 = [](const OpenMigration& open) { return std::ranges::any_of(open.next.tables, takes_level_10); };
  if (any(takes_level_10) || std::ranges::any_of(schema.open, opens_level_10)) return {10, "0.3.0"};
  const auto opens_level_9 = [](const OpenMigration& open) { return std::ranges::any_of(open.next.tables, takes_level_9); };
  if (any(takes_level_9) || std::ranges::any_of(schema.open, opens_level_9)) return {9, "0.3.0"};
  const auto opens_level_8 = [](const OpenMigration& open) { return std::ranges::any_of(open.next.tables, takes_level_8); };
  if (any(takes_level_8) || std::ranges::any_of(schema.open, opens_level_8) ||
      std::ranges::any_of(schema.objects(), [](const auto& entry) { return is_twin(entry.second.name); }))
    return {8, "0.2.0"};
  if (has_security_notes(schema) || any(stores_hash) || std::ranges::any_of(schema.open, opens_level_7)) return {7, "0.2.0"};
  const bool opens_tokens = std::ranges::any_of(
      schema.open, [](const OpenMigration& open) { return std::ranges::any_of(open.next.tables, has_tokens); });
  if (opens_tokens || any(has_tokens)) return {6, "0.2.0"};
  if (any(sorts_decimals)) return {4, "0.2.0"};
  const auto is_deferrable = [](const Index& index) { return descriptor_of(index).is_deferrable(); };
  if (any([&](const Table& table) { return std::ranges::any_of(table.indexes, is_deferrable); })) return {3, "0.2.0"};
  if (schema.access) return {2, "0.2.0"};
  return schema.open.empty() ? SchemaLevel{} : SchemaLevel{1, "0.2.0"};
}

Result<void> can_use(const SchemaLevel& level) {
  if (level.number <= known_level) return {};
  return fail(Code::refused, "the schema says what this program does not know: it takes version " + level.program + " or later",
              "upgrade this program");
}

}  // namespace ddb::sql
