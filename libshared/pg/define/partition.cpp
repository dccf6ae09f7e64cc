#include "pg/define/partition.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <cmath>
#include <map>
#include <span>
#include <utility>

#include "codec/decimal_order.hpp"
#include "pg/define/names.hpp"
#include "pg/define/refusals.hpp"
#include "pg/type/list_text.hpp"
#include "sql/parse/lexer.hpp"
#include "sql/row/query.hpp"
#include "sql/schema_text/table_descriptor.hpp"

namespace ddb::pg {

namespace {

using BoundValue = PartitionBound::Value;

/// A balanced tree, because SQLite limits the depth of expressions.
std::string any_of_conditions(std::span<const std::string> conditions) {
  if (conditions.size() < 2) return conditions.empty() ? "0" : conditions.front();
  const size_t half = conditions.size() / 2;
  return "(" + any_of_conditions(conditions.first(half)) + " OR " + any_of_conditions(conditions.subspan(half)) + ")";
}

/// NaN is the highest.
int compare_bound_reals(const std::string& a, const std::string& b) {
  const double x = std::strtod(a.c_str(), nullptr), y = std::strtod(b.c_str(), nullptr);
  return std::isnan(x) || std::isnan(y) ? int{std::isnan(x)} - int{std::isnan(y)} : int{x > y} - int{x < y};
}

}  // namespace

bool has_partitioned_tables(const sql::Schema& schema) {
  return std::ranges::any_of(schema.tables,
                             [](const auto& entry) { return descriptor_of(entry.second).partition_key.has_value(); });
}

Partitioning::Partitioning(const sql::Schema& schema, const std::string& table) : partitions_{children_of(schema, table)} {
  const sql::Table* const found = schema.find_table(table);
  if (found == nullptr && schema.find_view(table) == nullptr) define::stop("42P01", is_missing("relation", table));
  auto stored = found == nullptr ? std::nullopt : PartitionKey::of(*found);
  if (!stored) define::stop("42P17", "table \"" + table + "\" is not partitioned");
  key_ = *std::move(stored);
  kinds_ = key_.kinds(schema, *found);
  parent_ = Partition::find(schema, table).value_or(Partition{{found->name, "", ""}, found->id, found->name});
  if (!std::ranges::all_of(key_.parts, &std::string::empty, &PartitionKey::Part::collation))
    collating_ = std::make_shared<sql::PrivateDb>();
}

const Partition* Partitioning::default_partition() const {
  const auto found = std::ranges::find_if(partitions_, &Partition::is_default);
  return found == partitions_.end() ? nullptr : &*found;
}

/// Below zero, zero or above it.
int Partitioning::compare(const BoundValue& a, const BoundValue& b, size_t part) const {
  if (a.kind != b.kind) return a.kind < b.kind ? -1 : 1;
  if (a.text == b.text) return 0;
  const uint32_t type = kinds_[part].type;
  if (is_real(type)) return compare_bound_reals(a.text, b.text);
  if (queries::is_number(type)) return codec::compare_decimals(a.text, b.text);
  const std::string& order = key_.parts[part].collation;
  if (order.empty() || order == "BINARY") return a.text.compare(b.text);
  const std::string text =
      fmt::format("SELECT ({0}{2} > {1}) - ({0}{2} < {1})", literal(a, part), literal(b, part), sql::collate_clause(order));
  const sql::Query query = define::must(sql::Query::prepare(collating_->get(), text));
  define::must(query.next());
  return static_cast<int>(query.integer(0));
}

int Partitioning::compare(const Values& a, const Values& b) const {
  for (size_t i = 0; i < std::min({a.size(), b.size(), kinds_.size()}); ++i)
    if (const int order = compare(a[i], b[i], i); order != 0) return order;
  return 0;
}

bool Partitioning::overlap(const PartitionBound& a, const PartitionBound& b) const {
  if (a.is_default() || b.is_default()) return false;
  if (const int64_t least = std::min(a.modulus, b.modulus); least > 0) {
    if (std::max(a.modulus, b.modulus) % least != 0)
      define::stop("42P17", "every hash partition modulus must be a factor of the next larger modulus");
    return a.remainder % least == b.remainder % least;
  }
  if (!a.from.empty()) return compare(a.from, b.to) < 0 && compare(b.from, a.to) < 0;
  const auto same = [&](const BoundValue& one, const BoundValue& other) { return compare(one, other, 0) == 0; };
  return std::ranges::find_first_of(a.listed, b.listed, same) != a.listed.end();
}

std::string Partitioning::operand(size_t part) const {
  return key_.parts.at(part).value + sql::collate_clause(key_.parts.at(part).collation);
}

std::string Partitioning::literal(const BoundValue& value, size_t part) const {
  const uint32_t type = kinds_.at(part).type;
  const std::string& text = value.text;
  if (type == oid::bytea && text.starts_with("\\x")) return "x" + sql::quote_text(text.substr(2));
  if (is_real(type) && text.ends_with("Infinity")) return text.starts_with('-') ? "-9e999" : "9e999";
  const bool is_number = is_integer(type) || is_real(type) || type == oid::boolean;
  return is_number && text.find_first_not_of("0123456789+-.e") == std::string::npos ? text : sql::quote_text(text);
}

/// As PostgreSQL shows them.
std::string Partitioning::shown(const Values& values) const {
  std::string out;
  for (size_t i = 0; i < values.size(); ++i) {
    const auto& [kind, text] = values[i];
    const uint32_t type = kinds_.at(i % kinds_.size()).type;
    const bool bare = (type == oid::int4 || (type == oid::numeric && text.contains('.'))) && !text.starts_with('-');
    if (kind == BoundValue::Kind::null) append(out, "NULL");
    else if (kind != BoundValue::Kind::given) append(out, kind == BoundValue::Kind::minimum ? "MINVALUE" : "MAXVALUE");
    else if (type == oid::boolean) append(out, text == "0" ? "false" : "true");
    else append(out, bare ? text : sql::quote_text(text));
  }
  return "(" + out + ")";
}

std::string Partitioning::shown(const PartitionBound& bound) const {
  if (bound.is_default()) return "DEFAULT";
  if (bound.modulus != 0) return fmt::format("FOR VALUES WITH (modulus {}, remainder {})", bound.modulus, bound.remainder);
  return bound.from.empty() ? "FOR VALUES IN " + shown(bound.listed)
                            : "FOR VALUES FROM " + shown(bound.from) + " TO " + shown(bound.to);
}

/// One end of a range. MINVALUE or MAXVALUE decides whether the values before it are included.
std::string Partitioning::limit(const Values& values, bool lower) const {
  std::string operands, literals;
  size_t given = 0;
  for (; given < values.size() && values[given].kind == BoundValue::Kind::given; ++given)
    append(operands, operand(given)), append(literals, literal(values[given], given));
  if (given == 0) return key_.parts.front().value + " IS NOT NULL";
  const bool behind = given < values.size() && values[given].kind == BoundValue::Kind::maximum;
  const std::string_view comparison = lower ? (behind ? ">" : ">=") : (behind ? "<=" : "<");
  return fmt::format(fmt::runtime(given == 1 ? "{} {} {}" : "({}) {} ({})"), operands, comparison, literals);
}

/// PostgreSQL hashes the oid of a label, which no dump keeps, so the label's text does as well.
std::string Partitioning::remainder(int64_t modulus) const {
  std::string arguments;
  for (size_t i = 0; i < kinds_.size(); ++i)
    arguments += fmt::format(", {}, {}", is_enumeration(kinds_[i].type) ? oid::text : kinds_[i].type, key_.parts[i].value);
  return fmt::format("pg_hash_remainder({}{})", modulus, arguments);
}

/// It may be NULL for rows that do not fit.
std::string Partitioning::condition(const PartitionBound& bound) const {
  if (bound.modulus != 0) return fmt::format("{} = {}", remainder(bound.modulus), bound.remainder);
  if (!bound.from.empty()) {
    std::string out = limit(bound.from, true) + " AND " + limit(bound.to, false);
    for (size_t i = 1; i < key_.parts.size(); ++i) out += fmt::format(" AND {} IS NOT NULL", key_.parts[i].value);
    return out;
  }
  std::vector<std::string> literals, conditions;
  for (const BoundValue& value : bound.listed) {
    if (value.kind == BoundValue::Kind::null) conditions = {key_.parts.front().value + " IS NULL"};
    else literals.push_back(literal(value, 0));
  }
  if (literals.size() == 1) conditions.push_back(operand(0) + " = " + literals.front());
  if (literals.size() > 1) conditions.push_back(fmt::format("{} IN ({})", operand(0), fmt::join(literals, ", ")));
  return any_of_conditions(conditions);
}

/// Once the partitions are complete, written rows need no hash.
std::string Partitioning::any_remainder() const {
  std::map<int64_t, std::vector<int64_t>> by_modulus;
  for (const Partition& one : partitions_)
    if (const PartitionBound bound = one.values(); bound.modulus > 0) by_modulus[bound.modulus].push_back(bound.remainder);
  const int64_t greatest = by_modulus.empty() ? 1 : by_modulus.rbegin()->first;
  int64_t covered = 0;
  std::vector<std::string> conditions;
  for (const auto& [modulus, remainders] : by_modulus) {
    covered += greatest / modulus * std::ssize(remainders);
    conditions.push_back(fmt::format("{} IN ({})", remainder(modulus), fmt::join(remainders, ", ")));
  }
  return covered == greatest ? "1" : any_of_conditions(conditions);
}

/// Of the rows that fit a partition other than the default one. Each written row is tested, so neighbours are joined.
std::string Partitioning::any_bound() const {
  if (key_.strategy == PartitionKey::Strategy::hash) return any_remainder();
  std::vector<PartitionBound> bounds, joined;
  for (const Partition& one : partitions_)
    if (!one.is_default()) bounds.push_back(one.values());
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

std::string Partitioning::key_check() const { return key_.encode(default_partition() == nullptr ? any_bound() : "1"); }

std::string Partitioning::default_condition() const { return sql::partition_condition("NOT " + any_bound(), parent_.condition); }

Partition Partitioning::add(const std::string& name, const PartitionBound& bound) {
  if (const Partition* const other = default_partition(); other != nullptr && bound.is_default())
    define::stop("42P17", fmt::format("partition \"{}\" conflicts with existing default partition \"{}\"", name, other->name));
  if (!bound.from.empty() && compare(bound.from, bound.to) >= 0)
    define::stop("42P17", "empty range bound specified for partition \"" + name + "\"");
  for (const Partition& other : partitions_)
    if (overlap(bound, other.values()))
      define::stop("42P17", fmt::format("partition \"{}\" would overlap partition \"{}\"", name, other.name));
  const std::string rows =
      bound.is_default() ? default_condition() : sql::partition_condition(condition(bound), parent_.condition);
  return partitions_.emplace_back(Partition{{parent_.root, shown(bound), rows, parent_.columns, parent_.defaults}, 0, name});
}

void Partitioning::remove(std::string_view name) {
  std::erase_if(partitions_, [&](const Partition& one) { return sql::same_name(one.name, name); });
}

}  // namespace ddb::pg
