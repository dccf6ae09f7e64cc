#include "pg/catalog/values.hpp"

#include <fmt/ranges.h>

#include <algorithm>
#include <ranges>

namespace ddb::pg::catalog {

int64_t namespace_oid(const Schema& schema, std::string_view stored) {
  const std::string_view name = place_of(schema, stored).schema;
  if (name == temporary_schema) return temporary_namespace;
  const sql::View* const view = find_namespace(schema, name);
  return view == nullptr ? public_namespace : oid_of(view->id);
}

std::string vector_text(const std::vector<int64_t>& numbers) { return fmt::format("{}", fmt::join(numbers, " ")); }

Rows::Rows(const SystemRelation& of, const Environment& asking, sqlite3* connection)
    : relation{of}, environment{asking}, db{connection} {
  for (const auto& [name, type] : relation.columns)
    blank_.push_back(!relation.view && (is_integer(type) || type == oid::boolean) ? int64_t{0} : codec::Value{});
  blank_.emplace_back(relation.oid);
}

void Rows::count_nothing() {
  for (size_t i = 0; i < relation.columns.size(); ++i)
    if (const uint32_t type = relation.columns[i].type; type == oid::int8 || type == oid::float8 || type == oid::numeric)
      blank_[i] = int64_t{0};
}

void Rows::add(Values values) {
  rows_.push_back(blank_);
  fill(nullptr, values);
}

void Rows::set(std::string_view columns, Values values) {
  const auto [known, is_new] = positions_.try_emplace(columns);
  for (const auto word : std::views::split(is_new ? columns : "", std::string_view{", "})) {
    const std::string name{word.begin(), word.end()};
    const bool is_place = name.ends_with('*');
    const auto found = std::ranges::find(relation.columns, is_place ? name.substr(0, name.size() - 1) + "catalog" : name,
                                         &SystemRelation::Column::name);
    for (size_t i = 0; i < (is_place ? 3 : 1); ++i)
      known->second.push_back(static_cast<size_t>(found - relation.columns.begin()) + i);
  }
  fill(&known->second, values);
}

void Rows::fill(const std::vector<size_t>* positions, Values values) {
  const bool informs = relation.schema == "information_schema";
  size_t next = 0;
  const auto put = [&](codec::Value value) {
    const size_t at = positions == nullptr ? next++ : positions->at(next++);
    if (at < relation.columns.size()) rows_.back()[at] = std::move(value);
  };
  for (const Datum& datum : values) {
    if (const auto* const place = std::get_if<Place>(&datum.value)) {
      if (informs) put(environment.database);
      put(std::string{place->schema}), put(std::string{place->name});
    } else if (const auto* const truth = std::get_if<bool>(&datum.value)) {
      put(informs ? codec::Value{*truth ? "YES" : "NO"} : int64_t{*truth});
    } else {
      put(std::get<codec::Value>(datum.value));
    }
  }
}

}  // namespace ddb::pg::catalog
