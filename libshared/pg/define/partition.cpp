#include "pg/define/partition.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <span>
#include <utility>

#include "codec/decimal_order.hpp"
#include "pg/type/identifier.hpp"
#include "pg/type/types.hpp"
#include "sql/parse/head.hpp"
#include "sql/parse/lexer.hpp"
#include "sql/schema/alter_table.hpp"
#include "sql/schema_text/index_descriptor.hpp"
#include "sql/schema_text/object_descriptor.hpp"

namespace ddb::pg {

namespace {

using BoundValue = PartitionBound::Value;

/// A balanced tree, because SQLite limits the depth of expressions.
std::string any_of_conditions(std::span<const std::string> conditions) {
  if (conditions.size() < 2) return conditions.empty() ? "0" : conditions.front();
  const size_t half = conditions.size() / 2;
  return "(" + any_of_conditions(conditions.first(half)) + " OR " + any_of_conditions(conditions.subspan(half)) + ")";
}

bool can_be_key(const DeclaredType& type, bool list) {
  if (is_enumeration(type.oid) || !type.collation.empty()) return list;
  return is_integer(type.oid) || type.oid == oid::numeric || type.oid == oid::text || type.oid == oid::varchar ||
         type.oid == oid::boolean || type.oid == oid::uuid || type.oid == oid::date || type.oid == oid::time ||
         type.oid == oid::timestamp || type.oid == oid::timestamptz;
}

}  // namespace

std::optional<PartitionKey> PartitionKey::of(const sql::Table& table) {
  const auto& key = descriptor_of(table).partition_key;
  const auto exists = [&](const std::string& name) { return table.find_column(name) != nullptr; };
  return key && std::ranges::all_of(key->columns, exists) ? std::optional{PartitionKey{*key}} : std::nullopt;
}

std::string PartitionKey::words() const {
  std::string names;
  for (const std::string& column : columns) names += (names.empty() ? "" : ", ") + shown_identifier(column);
  return (list ? "LIST (" : "RANGE (") + names + ")";
}

std::optional<Partition> Partition::of(const sql::View& view) {
  const auto* const stored = sql::object_as<sql::PartitionDescriptor>(view);
  return stored == nullptr ? std::nullopt
                           : std::optional{Partition{view.id, view.name, stored->parent, stored->bound, stored->condition}};
}

std::optional<Partition> Partition::find(const sql::Schema& schema, std::string_view name) {
  const sql::View* const view = schema.find_view(name);
  return view == nullptr ? std::nullopt : of(*view);
}

PartitionBound Partition::bound() const { return PartitionBound::decode(words); }

std::string Partition::create_text() const { return sql::PartitionDescriptor{parent, words, condition}.encode(name); }

std::string Partition::mark(bool unique) const {
  return words == "DEFAULT" && !unique ? sql::partition_condition("1") : condition;
}

std::vector<Partition> partitions_of(const sql::Schema& schema, std::string_view parent) {
  std::vector<Partition> out;
  for (const auto& [id, view] : schema.views)
    if (auto one = Partition::of(view); one && sql::same_name(one->parent, parent)) out.push_back(*std::move(one));
  return out;
}

bool has_partitioned_tables(const sql::Schema& schema) {
  return std::ranges::any_of(schema.tables,
                             [](const auto& entry) { return descriptor_of(entry.second).partition_key.has_value(); });
}

Partitioning::Partitioning(const sql::Table& table, PartitionKey key) : table_{&table}, key_{std::move(key)} {
  for (const std::string& name : key_.columns)
    types_.push_back(declared_type(declaration_of(table, *table.find_column(name))).oid);
}

SqlResult<Partitioning> Partitioning::of(const sql::Schema& schema, const std::string& table) {
  const sql::Table* const found = schema.find_table(table);
  if (found == nullptr && schema.find_view(table) == nullptr) return refuse("42P01", "relation \"" + table + "\" does not exist");
  auto key = found == nullptr ? std::nullopt : PartitionKey::of(*found);
  if (!key) return refuse("42P17", "table \"" + table + "\" is not partitioned");
  Partitioning out{*found, *std::move(key)};
  out.partitions_ = partitions_of(schema, table);
  return out;
}

SqlResult<Partitioning> Partitioning::by(const sql::Table& table, PartitionKey key) {
  if (key.list && key.columns.size() > 1)
    return refuse("42P17", "cannot use \"list\" partition strategy with more than one column");
  for (const std::string& name : key.columns) {
    const sql::Column* const column = table.find_column(name);
    if (column == nullptr) return refuse("42703", "column \"" + name + "\" named in partition key does not exist");
    if (column->generated != sql::Generated::no) return refuse("42P17", "cannot use generated column in partition key");
    if (!can_be_key(declared_type(declaration_of(table, *column)), key.list))
      return refuse(
          "0A000", "the type of column \"" + name + "\" is not supported in a partition key",
          "use an integer, numeric, text, boolean, uuid, date or time, or leave the table whole: ddb divides it anyway");
  }
  return Partitioning{table, std::move(key)};
}

const Partition* Partitioning::default_partition() const {
  const auto found = std::ranges::find(partitions_, "DEFAULT", &Partition::words);
  return found == partitions_.end() ? nullptr : &*found;
}

/// Below zero, zero or above it.
int Partitioning::compare(const Values& a, const Values& b) const {
  for (size_t i = 0; i < std::min({a.size(), b.size(), types_.size()}); ++i) {
    if (a[i].kind != b[i].kind) return a[i].kind < b[i].kind ? -1 : 1;
    const bool number = is_integer(types_[i]) || types_[i] == oid::numeric;
    const int order = number ? codec::compare_decimals(a[i].text, b[i].text) : a[i].text.compare(b[i].text);
    if (order != 0) return order;
  }
  return 0;
}

bool Partitioning::overlap(const PartitionBound& a, const PartitionBound& b) const {
  if (a.is_default() || b.is_default()) return false;
  if (!key_.list) return compare(a.from, b.to) < 0 && compare(b.from, a.to) < 0;
  const auto same = [&](const BoundValue& one, const BoundValue& other) { return compare({one}, {other}) == 0; };
  return std::ranges::find_first_of(a.listed, b.listed, same) != a.listed.end();
}

std::string Partitioning::literal(const BoundValue& value, size_t column) const {
  const bool digits = value.text.find_first_not_of("0123456789", value.text.starts_with('-') ? 1 : 0) == std::string::npos;
  return digits && (is_integer(types_.at(column)) || types_.at(column) == oid::boolean) ? value.text
                                                                                        : sql::quote_text(value.text);
}

/// As PostgreSQL shows them.
std::string Partitioning::shown(const Values& values) const {
  std::string out;
  for (size_t i = 0; i < values.size(); ++i) {
    const auto& [kind, text] = values[i];
    const uint32_t type = types_.at(key_.list ? 0 : i);
    const bool bare = (type == oid::int4 || (type == oid::numeric && text.contains('.'))) && !text.starts_with('-');
    out += i == 0 ? "" : ", ";
    if (kind == BoundValue::Kind::null) out += "NULL";
    else if (kind != BoundValue::Kind::given) out += kind == BoundValue::Kind::minimum ? "MINVALUE" : "MAXVALUE";
    else if (type == oid::boolean) out += text == "0" ? "false" : "true";
    else out += bare ? text : sql::quote_text(text);
  }
  return "(" + out + ")";
}

/// One end of a range. MINVALUE or MAXVALUE decides whether the values before it are included.
std::string Partitioning::limit(const Values& values, bool lower) const {
  std::string columns, literals;
  size_t given = 0;
  for (; given < values.size() && values[given].kind == BoundValue::Kind::given; ++given) {
    columns += (given == 0 ? "" : ", ") + sql::quote_name(key_.columns.at(given));
    literals += (given == 0 ? "" : ", ") + literal(values[given], given);
  }
  if (given == 0) return sql::quote_name(key_.columns.front()) + " IS NOT NULL";
  const bool behind = given < values.size() && values[given].kind == BoundValue::Kind::maximum;
  const std::string_view comparison = lower ? (behind ? ">" : ">=") : (behind ? "<=" : "<");
  return fmt::format(fmt::runtime(given == 1 ? "{} {} {}" : "({}) {} ({})"), columns, comparison, literals);
}

/// It may be NULL for rows that do not fit.
std::string Partitioning::condition(const PartitionBound& bound) const {
  if (!key_.list) {
    std::string out = limit(bound.from, true) + " AND " + limit(bound.to, false);
    for (size_t i = 1; i < key_.columns.size(); ++i) out += " AND " + sql::quote_name(key_.columns[i]) + " IS NOT NULL";
    return out;
  }
  const std::string column = sql::quote_name(key_.columns.front());
  std::vector<std::string> literals, conditions;
  for (const BoundValue& value : bound.listed) {
    if (value.kind == BoundValue::Kind::null) conditions = {column + " IS NULL"};
    else literals.push_back(literal(value, 0));
  }
  if (literals.size() == 1) conditions.push_back(column + " = " + literals.front());
  if (literals.size() > 1) conditions.push_back(fmt::format("{} IN ({})", column, fmt::join(literals, ", ")));
  return any_of_conditions(conditions);
}

/// Of the rows that fit a partition other than the default one. Each written row is tested, so neighbours are joined.
std::string Partitioning::any_bound() const {
  std::vector<PartitionBound> bounds, joined;
  for (const Partition& one : partitions_)
    if (&one != default_partition()) bounds.push_back(one.bound());
  std::ranges::stable_sort(bounds, [&](const auto& a, const auto& b) { return compare(a.from, b.from) < 0; });
  for (PartitionBound& bound : bounds) {
    if (joined.empty() || compare(joined.back().to, bound.from) != 0) {
      joined.push_back(std::move(bound));
      continue;
    }
    joined.back().to = std::move(bound.to);
    joined.back().listed.insert(joined.back().listed.end(), bound.listed.begin(), bound.listed.end());
  }
  std::vector<std::string> conditions;
  conditions.reserve(joined.size());
  for (const PartitionBound& bound : joined) conditions.push_back(condition(bound));
  return "coalesce(" + any_of_conditions(conditions) + ", 0)";
}

std::string Partitioning::default_condition() const { return sql::partition_condition("NOT " + any_bound()); }

SqlResult<Partition> Partitioning::add(const std::string& name, const PartitionBound& bound) {
  if (const Partition* const other = default_partition(); other != nullptr && bound.is_default())
    return refuse("42P17", fmt::format("partition \"{}\" conflicts with existing default partition \"{}\"", name, other->name));
  if (!bound.from.empty() && compare(bound.from, bound.to) >= 0)
    return refuse("42P17", "empty range bound specified for partition \"" + name + "\"");
  for (const Partition& other : partitions_)
    if (overlap(bound, other.bound()))
      return refuse("42P17", fmt::format("partition \"{}\" would overlap partition \"{}\"", name, other.name));
  const std::string words = bound.is_default() ? "DEFAULT"
                            : key_.list        ? "FOR VALUES IN " + shown(bound.listed)
                                               : "FOR VALUES FROM " + shown(bound.from) + " TO " + shown(bound.to);
  return partitions_.emplace_back(0, name, table_->name, words,
                                  bound.is_default() ? default_condition() : sql::partition_condition(condition(bound)));
}

void Partitioning::remove(std::string_view name) {
  std::erase_if(partitions_, [&](const Partition& one) { return sql::same_name(one.name, name); });
}

/// The CHECK comes with the column's type, as key_mark() does: ADD CONSTRAINT would read all rows.
std::vector<std::string> Partitioning::statements() const {
  const std::string alter = "ALTER TABLE " + sql::quote_name(table_->name), name = sql::quote_name(key_.constraint());
  const sql::Column& first = *table_->find_column(key_.columns.front());
  const bool sized = declaration_of(*table_, first) != first.type;
  const std::string order = sql::is_decimal_column(first) ? " COLLATE decimal" : "";
  std::vector<std::string> out;
  if (PartitionKey::of(*table_)) out.push_back(alter + " DROP CONSTRAINT " + name);
  const Partition* const rest = default_partition();
  out.push_back(fmt::format("{} ALTER COLUMN {} TYPE {}{} {}", alter, sql::quote_name(first.name), first.type,
                            sized ? key_mark(types_.front()) : order, key_.encode(rest == nullptr ? any_bound() : "1")));
  if (rest == nullptr || rest->condition == default_condition()) return out;
  Partition changed = *rest;
  changed.condition = default_condition();
  out.push_back("DROP VIEW " + sql::quote_name(rest->name));
  out.push_back(changed.create_text());
  for (const sql::Index& index : table_->indexes) {
    if (!sql::own_condition(index.where, rest->condition)) continue;
    out.push_back("DROP INDEX " + sql::quote_name(index.name));
    out.emplace_back(index.sql).replace(descriptor_of(index).offsets.back(), rest->condition.size(), changed.condition);
  }
  for (const sql::TableDescriptor::Check& check : descriptor_of(*table_).checks) {
    if (!check.partition || check.partition->condition != rest->condition) continue;
    const std::string quoted = sql::quote_name(check.name);
    const sql::PartitionCheck renewed{changed.condition, check.partition->expression};
    out.push_back(fmt::format("{} DROP CONSTRAINT {}", alter, quoted));
    out.push_back(fmt::format("{} ADD CONSTRAINT {} {}", alter, quoted, sql::with_validity(renewed.encode(), check.valid)));
  }
  return out;
}

}  // namespace ddb::pg
