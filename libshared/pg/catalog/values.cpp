#include "pg/catalog/values.hpp"

#include <fmt/ranges.h>

#include <algorithm>
#include <ranges>
#include <utility>

#include "env/yield.hpp"

namespace ddb::pg::catalog {

int64_t namespace_oid(const Schema& schema, std::string_view stored) {
  const std::string_view name = place_of(schema, stored).schema;
  if (name == temporary_schema) return temporary_namespace;
  const sql::SchemaObject* const view = find_namespace(schema, name);
  return view == nullptr ? public_namespace : oid_of(view->id);
}

std::string vector_text(const std::vector<int64_t>& numbers) { return fmt::format("{}", fmt::join(numbers, " ")); }

Rows::Rows(const SystemRelation& of, const Environment& asking, sqlite3* connection, Subject about)
    : relation{of}, environment{asking}, db{connection}, subject{std::move(about)}, rows_{of.columns.size() + 1} {
  for (const auto& [name, type] : relation.columns)
    blank_.push_back(!relation.view && (is_integer(type) || type == oid::boolean) ? int64_t{0} : codec::Value{});
  blank_.emplace_back(relation.oid);
}

bool Rows::wants(int64_t oid, std::string_view name) const {
  if (const auto* const number = std::get_if<int64_t>(&subject)) return *number == oid;
  const auto* const text = std::get_if<std::string>(&subject);
  return text == nullptr || *text == name;
}

bool Rows::wants(const Schema& schema, uint64_t id, std::string_view stored) const {
  return wants(oid_of(id), place_of(schema, stored).name);
}

void Rows::identify(const Attribute& column) { last_id_ = (column.relation << 16) + column.position; }

PackedRows Rows::take() {
  if (!last_.empty()) rows_.add(last_id_, last_);
  rows_.seal();
  return std::move(rows_);
}

void Rows::count_nothing() {
  for (size_t i = 0; i < relation.columns.size(); ++i)
    if (const uint32_t type = relation.columns[i].type; type == oid::int8 || type == oid::float8 || type == oid::numeric)
      blank_[i] = int64_t{0};
}

/// Only one writer of a thread is suspended. Else all sessions that miss the cache after a definition would hold half a catalog each.
void Rows::take_turns() {
  constexpr size_t steps_per_offer = 256;
  thread_local bool is_one_suspended = false;
  if (++steps_ % steps_per_offer != 0 || std::exchange(is_one_suspended, true)) return;
  env::offer_yield();  // a cancelled statement finishes too, for the cache
  is_one_suspended = false;
}

void Rows::add(Values values) {
  take_turns();
  if (!last_.empty()) rows_.add(last_id_, last_);
  last_ = blank_;
  ++last_id_;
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
    if (at < relation.columns.size()) last_[at] = std::move(value);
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
