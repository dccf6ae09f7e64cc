#include "sql/catalog/schema_level.hpp"

#include <algorithm>
#include <ranges>

#include "sql/numbering/sequence.hpp"
#include "sql/row/hashes.hpp"
#include "sql/schema/group_layout.hpp"
#include "sql/schema/index_kinds.hpp"
#include "sql/schema/twin_names.hpp"
#include "sql/schema_text/index_descriptor.hpp"
#include "sql/schema_text/object_descriptor.hpp"
#include "sql/schema_text/old_definitions.hpp"
#include "sql/schema_text/policy_text.hpp"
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
  const auto secures = [](const Trigger& trigger) { return policy_in(trigger).has_value(); };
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

/// A partition key by hash, of an expression or of a partition; or a foreign key that is off, or sets only some of its columns.
bool has_keys_of_level_14(const Table& table) {
  const TableDescriptor& declared = descriptor_of(table);
  const auto is_computed = [](const PartitionColumns::Part& part) { return part.tokens.last > part.tokens.first + 1; };
  const auto& key = declared.partition_key;
  if (declared.ignores_keys) return true;
  return (key && (key->strategy == PartitionColumns::Strategy::hash || std::ranges::any_of(key->parts, is_computed))) ||
         std::ranges::any_of(declared.checks, [](const auto& check) { return check.partition && check.partition->key; }) ||
         std::ranges::any_of(declared.foreign_keys, [](const auto& one) { return !one.set_on_delete.empty(); });
}

/// Release 0.4.0 attaches a table without a DEFAULT, or with a sequence, and gives it the root's.
bool is_partition_of_level_14(const View& view) {
  const auto* const partition = object_as<PartitionDescriptor>(view);
  if (partition != nullptr && partition->ignores_keys) return true;
  return partition != nullptr && std::ranges::any_of(partition->defaults, [](const auto& own) {
           return !own.second.empty() && drawn_by({.name = {}, .type = {}, .default_sql = own.second, .missing = {}}).empty();
         });
}

bool is_trigger_of_level_14(const Trigger& trigger) { return descriptor_of(trigger).marks != TriggerMarks{}; }

/// The functions that release 0.4.0 lacks, each from this number of arguments on. scripts/check-upgrade compares the two programs.
constexpr std::pair<const char*, size_t> functions_of_level_14[]{{"pg_word_similarity", 0},
                                                                 {"pg_has_similar_words", 0},
                                                                 {"pg_let", 0},
                                                                 {"pg_hold", 0},
                                                                 {"pg_held", 0},
                                                                 {"pg_typed", 0},
                                                                 {"pg__range", 3},
                                                                 {"sequence_uncalled_value", 0},
                                                                 {"pg_interval_of", 0},
                                                                 {"pg_interval_part", 0},
                                                                 {"pg_case", 0},
                                                                 {"pg_array_slice", 4},
                                                                 {"pg_spread", 0}};

/// Those that it lacks with any number.
constexpr std::string_view names_of_level_14[]{"has_language_privilege",
                                               "has_type_privilege",
                                               "jsonb_path_exists_tz",
                                               "jsonb_path_match_tz",
                                               "jsonb_path_query_array_tz",
                                               "jsonb_path_query_first_tz",
                                               "jsonb_set_lax",
                                               "pg__datemultirange",
                                               "pg__int4multirange",
                                               "pg__int8multirange",
                                               "pg__jsonpath",
                                               "pg__nummultirange",
                                               "pg__tsmultirange",
                                               "pg__tstzmultirange",
                                               "pg__xid",
                                               "pg_abbrev",
                                               "pg_advisory_lock_shared",
                                               "pg_advisory_unlock_shared",
                                               "pg_advisory_xact_lock_shared",
                                               "pg_array_leaves",
                                               "pg_bit_and",
                                               "pg_bit_or",
                                               "pg_bit_xor",
                                               "pg_broadcast",
                                               "pg_like_bytes",
                                               "pg_char",
                                               "pg_char_number",
                                               "pg_char_to_encoding",
                                               "pg_collation_version",
                                               "pg_column_is_updatable",
                                               "pg_combined_addresses",
                                               "pg_combined_macaddrs",
                                               "pg_count_elements",
                                               "pg_current_key",
                                               "pg_difference",
                                               "pg_dmetaphone",
                                               "pg_family",
                                               "pg_find_function",
                                               "pg_find_object",
                                               "pg_function_name",
                                               "pg_interval_percentile",
                                               "current_query",
                                               "pg_listening_channels",
                                               "pg_fold_ranges",
                                               "pg_format_array",
                                               "pg_get_bit",
                                               "pg_get_partition_constraintdef",
                                               "pg_has_lexemes",
                                               "pg_hash_remainder",
                                               "pg_hostmask",
                                               "pg_inet_merge",
                                               "pg_json_headline",
                                               "pg_json_lines",
                                               "pg_json_of_elements",
                                               "pg_json_path_rows_tz",
                                               "pg_json_record",
                                               "pg_json_records",
                                               "pg_json_tsvector",
                                               "pg_json_without_all",
                                               "pg_labels_between",
                                               "pg_levenshtein",
                                               "pg_lexeme_positions",
                                               "pg_lexeme_statistics",
                                               "pg_metaphone",
                                               "pg_multirange",
                                               "pg_multirange_has",
                                               "pg_multirange_hull",
                                               "pg_multirange_join",
                                               "pg_multirange_of",
                                               "pg_multirange_parts",
                                               "pg_multirange_test",
                                               "pg_netmask",
                                               "pg_network",
                                               "pg_normalize",
                                               "pg_partition_root",
                                               "pg_real_acosd",
                                               "pg_real_asind",
                                               "pg_real_atan2d",
                                               "pg_real_atand",
                                               "pg_real_cosd",
                                               "pg_real_cotd",
                                               "pg_real_sind",
                                               "pg_real_tand",
                                               "pg_regexp_replace_from",
                                               "pg_row_hash",
                                               "pg_send",
                                               "pg_set_bit",
                                               "pg_set_masklen",
                                               "pg_set_weights",
                                               "pg_size_bytes",
                                               "pg_soundex",
                                               "pg_stored_real",
                                               "pg_timetz_in",
                                               "pg_timetz_moved",
                                               "pg_timetz_on",
                                               "pg_timetz_part",
                                               "pg_try_advisory_lock_shared",
                                               "pg_try_advisory_xact_lock_shared",
                                               "pg_uuid_of_name",
                                               "pg_with_element",
                                               "pg_with_field",
                                               "pg_with_slice",
                                               "pg_xid",
                                               "querytree",
                                               "row_security_active",
                                               "setseed",
                                               "to_regtype",
                                               "ts_delete",
                                               "ts_filter",
                                               "ts_lexize",
                                               "ts_rewrite",
                                               "uuid_generate_v1mc"};

/// Of an order, or a column's type that has one. Release 0.4.0 knows only ICU's.
bool is_new_language(std::string_view text) { return text.contains("-x-libc"); }

bool has_new_languages(const Table& table) {
  const auto sorts_by_one = [](const std::vector<KeyColumn>& key) {
    return std::ranges::any_of(key, involves_language, &KeyColumn::type_order);
  };
  return std::ranges::any_of(table.columns, is_new_language, &Column::type) || sorts_by_one(table.primary_key) ||
         std::ranges::any_of(table.indexes, sorts_by_one, &Index::columns);
}

bool has_multirange_key(const Table& table) {
  const auto has_one = [](const std::vector<KeyColumn>& key) {
    return std::ranges::any_of(key, [](const KeyColumn& part) { return part.type_order.contains("pg_multirange"); });
  };
  return has_one(table.primary_key) || std::ranges::any_of(table.indexes, has_one, &Index::columns);
}

bool computes_at_level_14(const ExpressionUses& uses) {
  const auto is_called = [&](const auto& function) {
    const auto found = uses.functions.find(function.first);
    return found != uses.functions.end() && found->second >= function.second;
  };
  const auto orders_arrays = [](const std::string& name) { return name.ends_with("[]") || is_new_language(name); };
  const auto is_new = [](const auto& function) { return std::ranges::count(names_of_level_14, function.first) > 0; };
  const auto orders_multiranges = [](const std::string& name) { return name.contains("pg_multirange"); };
  if (std::ranges::any_of(uses.functions, is_new) || std::ranges::any_of(uses.collations, orders_multiranges)) return true;
  return std::ranges::any_of(functions_of_level_14, is_called) || std::ranges::any_of(uses.collations, orders_arrays) ||
         uses.routines.contains("pg_check_parts") || uses.routines.contains("pg_session_call");
}

bool any_computes_at_level_14(const auto& tables, const auto& views, const auto& triggers) {
  const auto computes = [](const auto& object) { return computes_at_level_14(descriptor_of(object).uses); };
  const auto has_such = [](const Table& table) {
    return any_expressions(table, computes_at_level_14) || has_check_exceptions(table) || table.has_key_beside_rowid() ||
           has_new_languages(table) || has_multirange_key(table) ||
           std::ranges::any_of(table.second, &Table::has_key_beside_rowid);
  };
  return std::ranges::any_of(tables, has_such) || std::ranges::any_of(views, computes) || std::ranges::any_of(triggers, computes);
}

bool any_calls_at_level_15(const auto& views, const auto& triggers) {
  static constexpr std::array names{"pg_float4_sum", "pg_float4_sum_over", "pg_in_order", "pg_relation_name", "pg_sequence_name"};
  const auto calls = [](const auto& object) {
    return std::ranges::any_of(names, [&](const char* name) { return descriptor_of(object).uses.functions.contains(name); });
  };
  return std::ranges::any_of(views, calls) || std::ranges::any_of(triggers, calls);
}

bool has_index_of_level_15(const Table& table) {
  return std::ranges::any_of(table.indexes, [&](const Index& index) { return is_of_level_15(table, index); });
}

}  // namespace

SchemaLevel level_of(const Schema& schema) {
  using std::views::values;
  if (any_calls_at_level_15(values(schema.views), values(schema.triggers))) return {15, "0.6.0"};
  if (std::ranges::any_of(values(schema.tables), has_index_of_level_15)) return {15, "0.6.0"};
  for (const OpenMigration& open : schema.open)
    if (any_calls_at_level_15(open.next.objects, open.next.triggers) ||
        std::ranges::any_of(open.next.tables, has_index_of_level_15))
      return {15, "0.6.0"};
  if (any_computes_at_level_14(values(schema.tables), values(schema.views), values(schema.triggers))) return {14, "0.5.0"};
  for (const OpenMigration& open : schema.open)
    if (any_computes_at_level_14(open.next.tables, open.next.objects, open.next.triggers)) return {14, "0.5.0"};
  if (!schema.collations.empty()) return {14, "0.5.0"};
  if (has_twin_of_other_schema(schema.tables) || has_twin_of_other_schema(schema.objects())) return {14, "0.5.0"};
  if (std::ranges::any_of(values(schema.tables), has_keys_of_level_14) ||
      std::ranges::any_of(values(schema.views), is_partition_of_level_14) ||
      std::ranges::any_of(values(schema.triggers), is_trigger_of_level_14) ||
      std::ranges::any_of(values(schema.policies), [&](const Policy& one) { return schema.views.contains(one.table); }))
    return {14, "0.5.0"};
  if (std::ranges::any_of(schema.objects(), [](const auto& entry) { return misleads_earlier_releases(entry.second); }))
    return {14, "0.5.0"};
  if (std::ranges::any_of(values(schema.views), [](const View& one) { return query_of(one).options != ViewOptions{}; }))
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
  if (!schema.policies.empty() || any(stores_hash) || std::ranges::any_of(schema.open, opens_level_7)) return {7, "0.2.0"};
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
