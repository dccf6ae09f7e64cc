#include "pg/query/scope.hpp"

#include <fmt/format.h>

#include <algorithm>

#include "pg/query/refusal.hpp"

namespace ddb::pg::queries {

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

Value Groups::column(size_t place) const {
  Value out{.sql = fmt::format("{}.c{}", alias, place), .kind = columns.at(place).kind, .form = Form::column};
  out.kind.nullable = out.kind.nullable || (place < keys.size() && sets.size() > 1);
  return out;
}

Value Groups::lift(const Value& value) {
  const size_t place = static_cast<size_t>(std::ranges::find(columns, value.sql, &Value::sql) - columns.begin());
  if (place == columns.size()) columns.push_back(value);
  return column(place);
}

Value Scope::seen(Value value) {
  ++references;
  return groups && !in_aggregate ? groups->lift(value) : std::move(value);
}

std::pair<Scope*, const Source*> Scope::source(std::string_view table) {
  const auto visible = std::span{sources}.subspan(first_visible);
  auto found = std::ranges::find(visible, table, &Source::name);
  if (found == visible.end())
    found = std::ranges::find_if(visible, [&](const Source& one) { return sql::same_name(one.name, table); });
  if (found != visible.end()) return {this, &*found};
  return outer == nullptr ? std::pair<Scope*, const Source*>{} : outer->source(table);
}

std::optional<Value> Scope::column(std::string_view table, std::string_view name, size_t offset) {
  if (!table.empty()) {
    const auto [owner, named] = source(table);
    const Column* const found = named == nullptr ? nullptr : find_column({named, 1}, name, offset, true);
    return found == nullptr ? std::nullopt : std::optional{owner->seen(found->value())};
  }
  if (const Column* const found = find_column(std::span{sources}.subspan(first_visible), name, offset))
    return seen(found->value());
  return outer == nullptr ? std::nullopt : outer->column(table, name, offset);
}

bool Scope::note_exact(const Node& reference, std::string_view table, std::string_view name) {
  const auto [owner, named] = table.empty() ? std::pair<Scope*, const Source*>{this, nullptr} : source(table);
  const auto searched =
      named != nullptr ? std::span<const Source>{named, 1} : std::span<const Source>{sources}.subspan(first_visible);
  const Column* const found = find_column(searched, name, reference.offset(), named != nullptr);
  if (found == nullptr) return outer->note_exact(reference, table, name);
  if (owner->grouping) owner->grouping->note_column(reference, found->sql);
  return found->name == name;
}

std::optional<Value> Scope::row(std::string_view table) {
  const auto [owner, named] = source(table);
  if (named == nullptr) return std::nullopt;
  if (named->scalar) return owner->seen(named->columns.front().value());
  if (!named->found.empty() && named->columns.empty())
    return owner->seen({.sql = fmt::format("iif({}, '()', NULL)", named->found), .kind = record_kind({})});
  Value out{.sql = "", .kind = {.type = named->type, .nullable = named->optional}, .form = Form::whole};
  if (!named->found.empty()) out.said = owner->seen({.sql = named->found, .kind = {.type = oid::int8}}).sql;
  std::vector<NamedKind> fields;
  for (const Column& column : named->columns) {
    out.parts.push_back(owner->seen(column.value()));
    fields.push_back({fields.size() < named->fields.size() ? named->fields[fields.size()] : column.name, column.kind});
  }
  out.kind.fields = std::make_shared<const std::vector<NamedKind>>(std::move(fields));
  return out;
}

bool Scope::has_column(std::string_view name) const { return find_column(sources, name, std::string_view::npos) != nullptr; }

bool Scope::is_read_by(std::string_view sql) const {
  const auto is_read = [&](const Source& source) {
    return std::ranges::any_of(source.columns, [&](const Column& column) { return sql.contains(column.sql); });
  };
  return std::ranges::any_of(sources, is_read) || (groups && sql.contains(groups->alias)) ||
         (outer != nullptr && outer->is_read_by(sql));
}

}  // namespace ddb::pg::queries
