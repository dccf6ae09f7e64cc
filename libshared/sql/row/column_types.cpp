#include "sql/row/column_types.hpp"

#include <atomic>

#include "sql/schema_text/table_descriptor.hpp"
#include "sql/schema_text/typed_table.hpp"

namespace ddb::sql {

namespace {

std::atomic<const ColumnTypes*> column_types_in_use{nullptr};

}  // namespace

void use_column_types(const ColumnTypes& types) { column_types_in_use = &types; }

std::string_view type_of_column(const Table& table, const Column& column) {
  if (column.id != table.rowid_alias || table.rowid_alias == 0) return column.type;
  const std::string_view declared = descriptor_of(table).rowid_type;
  return declared.empty() ? column.type : declared;
}

Conversion conversion_to(std::string_view type, const Schema* schema) {
  const ColumnTypes* const types = column_types_in_use;
  return types != nullptr ? types->conversion_to(type, schema) : Conversion{};
}

Conversion conversion_for(const Table& table, const Column& column, const Schema* schema) {
  Conversion conversion = column.generated == Generated::no ? conversion_to(type_of_column(table, column), schema) : Conversion{};
  if (!conversion) return {};
  return [convert = std::move(conversion), name = column.name](const ValueView& value) {
    auto converted = convert(value);
    if (!converted) converted.error().error.message.insert(0, "column " + name + ": ");
    return converted;
  };
}

Result<Value> value_for(const Table& table, const Column& column, const Schema* schema, const ValueView& value) {
  const Conversion convert = is_typed(table) ? conversion_for(table, column, schema) : Conversion{};
  auto converted = convert ? convert(value) : codec::to_owned(value);
  return converted ? Result<Value>{*std::move(converted)} : std::unexpected(converted.error().error);
}

bool differs(const Column& column, const ValueView& stored, const Value& converted) {
  const bool is_number = std::holds_alternative<int64_t>(stored) || std::holds_alternative<double>(stored);
  const auto* const text = std::get_if<std::string>(&converted);
  // The affinity would make the same number of it again, as of the jsonb 7 in a column of an earlier release.
  if (is_number && text != nullptr && column.affinity >= Affinity::numeric &&
      text->find_first_not_of("0123456789.", 1) == text->npos)
    return false;
  return stored != codec::to_view(converted);
}

bool is_widening(std::string_view from, std::string_view to) {
  const ColumnTypes* const types = column_types_in_use;
  return types == nullptr || types->is_widening(from, to);
}

bool is_translated(const Table& table) {
  const ColumnTypes* const types = column_types_in_use;
  return types != nullptr && types->is_translated(table);
}

}  // namespace ddb::sql
