#include "pg/query/bind/scope.hpp"

#include <fmt/format.h>

#include <algorithm>

#include "pg/query/tree/refusal.hpp"
#include "pg/query/tree/walk.hpp"
#include "pg/type/composite.hpp"
#include "sql/schema_text/table_descriptor.hpp"

namespace ddb::pg::queries {

void Source::add(const std::string& column, Kind kind, const std::string& stored) {
  const auto place = static_cast<int32_t>(columns.size());
  kind.explicit_collation = false;
  columns.push_back({column, column_value(id, stored.empty() ? column : stored, std::move(kind), place)});
}

Source source_of(const sql::Table& table, const SourceId& id) {
  Source out{.name = table.name,
             .id = id,
             .stars = {id},
             .type = type_of_composite(table.name),
             .table = table.id,
             .has_hidden = !id.empty()};
  // SQLite has the columns of a partition in the order of its root.
  if (!std::ranges::is_sorted(table.columns, {}, &sql::Column::id)) out.stars.clear();
  out.columns.reserve(table.columns.size());
  for (const sql::Column& column : table.columns) {
    const bool key = std::ranges::count(table.primary_key, column.id, &sql::KeyColumn::column) > 0;
    const bool filled = column.not_null || (key && (table.rowid_alias == column.id || !table.has_rowid()));
    Kind kind = kind_of(declaration_of(table, column), !filled);
    if (kind.type == oid::unknown) kind.type = dynamic;
    kind.table = table.id;
    kind.place = static_cast<int16_t>(out.columns.size() + 1);
    out.add(column.name, std::move(kind));
  }
  for (const auto& declared : descriptor_of(table).columns)
    if (const sql::Column* const column = declared.domain.empty() ? nullptr : table.find_column(declared.name))
      out.columns[table.position(column->id)].value.kind.domain = declared.domain;
  return out;
}

const Column* find_column(std::span<const Source> sources, std::string_view name, size_t offset, bool joined_too) {
  for (const bool exactly : {true, false}) {
    const Column* found = nullptr;
    for (const Source& source : sources) {
      if (source.joined && !joined_too) continue;
      for (const Column& column : source.columns) {
        if (exactly ? column.name != name : !sql::same_name(column.name, name)) continue;
        if (found != nullptr) stop("42702", fmt::format("column reference \"{}\" is ambiguous", name), offset);
        found = &column;
      }
    }
    if (found != nullptr) return found;
  }
  return nullptr;
}

std::pair<Scope*, const Source*> Scope::source(std::string_view table) {
  const auto visible = std::span{sources}.subspan(first_visible);
  auto found = std::ranges::find(visible, table, &Source::name);
  if (found == visible.end())
    found = std::ranges::find_if(visible, [&](const Source& one) { return sql::same_name(one.name, table); });
  if (found != visible.end()) return {this, &*found};
  return outer == nullptr ? std::pair<Scope*, const Source*>{} : outer->source(table);
}

const Source* Scope::source_with(const SourceId& id) const {
  for (const auto* const list : {&sources, &hidden})
    if (const auto found = std::ranges::find(*list, id, &Source::id); found != list->end()) return &*found;
  return nullptr;
}

const Column* Scope::find(std::string_view table, std::string_view name, size_t offset) {
  if (!table.empty()) {
    const Source* const named = source(table).second;
    return named == nullptr ? nullptr : find_column({named, 1}, name, offset, true);
  }
  const Column* const found = find_column(std::span{sources}.subspan(first_visible), name, offset);
  return found != nullptr || outer == nullptr ? found : outer->find(table, name, offset);
}

std::optional<Value> Scope::column(std::string_view table, std::string_view name, size_t offset) {
  const Column* const found = find(table, name, offset);
  return found == nullptr ? std::nullopt : std::optional{found->value};
}

std::optional<Value> Scope::row(std::string_view table) {
  const auto [owner, named] = source(table);
  if (named == nullptr) return std::nullopt;
  if (named->scalar) return named->columns.front().value;
  std::vector<Value> parts;
  std::vector<NamedKind> fields;
  for (const Column& one : named->columns) {
    parts.push_back(one.value);
    fields.push_back({fields.size() < named->fields.size() ? named->fields[fields.size()] : one.name, one.value.kind});
  }
  const bool needs_found = named->optional && named->has_null_rows && owner->select != nullptr;
  if (needs_found) {
    owner->select->whole_rows.push_back(named->id);
    parts.push_back(column_value(named->id, found_column, {.type = oid::int8}));
  }
  Kind kind = record_kind(std::move(fields), named->optional);
  kind.type = named->type;
  return completed(
      {.op = Op::row, .form = Form::whole, .number = needs_found ? 1 : 0, .kind = std::move(kind), .operands = std::move(parts)});
}

}  // namespace ddb::pg::queries
