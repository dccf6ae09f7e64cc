#include "pg/query/bind/row_hashes.hpp"

#include <fmt/format.h>

#include <algorithm>

#include "pg/query/bind/conversions.hpp"
#include "pg/query/bind/overloads.hpp"
#include "pg/query/bind/partitions.hpp"
#include "pg/query/tree/build.hpp"
#include "pg/query/tree/change.hpp"
#include "pg/query/tree/walk.hpp"

namespace ddb::pg::queries {

namespace {

Value hash_of_values(std::span<const Value> values, uint32_t type) {
  constexpr size_t part_size = 100;  // SQLite's functions take 127 arguments
  const auto part = values.first(std::min(part_size, values.size()));
  std::vector<Value> arguments{part.begin(), part.end()};
  if (values.size() > part_size) arguments.push_back(hash_of_values(values.subspan(part_size), oid::int8));
  return call("pg_row_hash", type, std::move(arguments));
}

std::vector<Value> column_values(const Source& source) {
  std::vector<Value> out;
  for (const Column& column : source.columns) out.push_back(column.value);
  return out;
}

bool is_row_version(const Value& value) {
  if (value.op == Op::conversion) return is_row_version(value.operands[0]);
  if (value.op == Op::subquery) return is_row_version(value.query->targets.front().value);
  return value.type() == oid::xid && value.has(Trait::column) && value.kind.table == 0;
}

/// For the extension tsm_system_rows.
From random_rows(Binder& binder, From table, const Source& source, const Value& count) {
  table.id = binder.aliases.add("pg_sample");
  const Value size = once(binder, count, [](const Value& given) {
    return case_when(given.kind, {infix(given, Operator::greater_equal, 0), given,
                                  call("raise_error", dynamic, {"sample size must not be negative", "2202H"})});
  });
  Select rows{.from = {table}, .order = {{resolve(binder, "random", {}, table.offset)}}, .limit = size};
  for (const auto& [name, value] : source.columns)
    rows.targets.push_back({name, column_value(table.id, value.name, value.kind, value.number)});
  return subquery_source(std::move(rows), source.id);
}

}  // namespace

std::optional<Value> bind_row_version(Binder& binder, std::string_view table, size_t offset, Scope& scope) {
  const auto is_table = [](const Source& one) {
    return one.has_hidden && one.table != 0 && one.table != system_table && one.id != excluded_source;
  };
  const Source* source = table.empty() ? nullptr : scope.source(table).second;
  for (const Source& one : scope.sources)
    if (table.empty() && is_table(one) && std::exchange(source, &one) != nullptr)
      stop("42702", "column reference \"xmin\" is ambiguous", offset);
  if (source == nullptr || !is_table(*source)) return std::nullopt;
  if (!binder.context.strictness.allows(sql::Leniency::row_version))
    unsupported("xmin under ddb.strict", offset, "keep a version in a column");
  binder.has_row_version = true;
  Value hash = hash_of_values(column_values(*source), oid::xid);
  if (!source->optional) return hash;
  return call("nullif", hash.kind, {hash, hash_of_values(std::vector(source->columns.size(), null_value()), oid::int8)});
}

void check_row_version_use(const Value& value, size_t offset) {
  const auto count = std::ranges::count_if(value.operands, is_row_version);
  if (count == 0 || value.type() == oid::xid || value.is_row() || value.op == Op::is_null) return;
  if (value.op == Op::conversion && (is_string(value.type()) || is_record(value.type()))) return;
  const bool equates = value.symbol >= Operator::equal && value.symbol <= Operator::not_in;
  const auto is_given = [](const Value& operand) {
    return is_row_version(operand) ||
           !any_node(operand, [](const Value& one) { return one.op == Op::function || one.op == Op::call; });
  };
  if (!equates || count > 1 || !std::ranges::all_of(value.operands, is_given))
    unsupported("this use of xmin", offset,
                "it only tells whether a row has changed: return it, or compare it with an earlier value");
}

/// Each row is a block of its own, so SYSTEM is BERNOULLI. A hash chooses the same rows however often a join reads them.
From bind_sample(Binder& binder, const Node& sample, From table, const Source& source, Scope& scope) {
  const std::string_view method = sample["method"].back().text();
  if (table.table == nullptr || source.table == 0)
    stop("0A000", "TABLESAMPLE clause can only be applied to tables and materialized views", table.offset);
  if (method != "system" && method != "bernoulli" && method != "system_rows")
    stop("42704", fmt::format("tablesample method {} does not exist", method), sample.offset());
  if (sample["args"].size() != 1)
    stop("2202H", fmt::format("tablesample method {} requires 1 argument", method), sample.offset());
  Scope around{.outer = scope.outer};
  if (method == "system_rows")
    return random_rows(binder, std::move(table), source, bind_as(binder, oid::int8, sample["args"].at(0), around));
  const auto computed_once = [](const Value& value) {
    Select query = select_of({value});
    query.single = true;
    return completed({.op = Op::subquery, .kind = value.kind, .query = shared(std::move(query))});
  };
  const Value percent = once(binder, bind_as(binder, oid::float8, sample["args"].at(0), around), [](const Value& given) {
    return case_when(given.kind, {between(given, integer_constant(0), integer_constant(100)), given,
                                  call("raise_error", dynamic, {"sample percentage must be between 0 and 100", "2202H"})});
  });
  const Node& seed = sample["repeatable"];
  const bool is_partition = table.table->identity.kind == sql::ObjectKind::partition;  // its view has no rowids
  const auto& parts = is_partition ? primary_key_of(*table.table) : table.table->declared_key();
  if (parts.empty()) unsupported("TABLESAMPLE of a partition without a primary key", table.offset, "use WHERE random() < ...");
  std::vector<Value> key = key_values(*table.table, parts, source.id);
  key.push_back(
      computed_once(seed ? bind_as(binder, oid::float8, seed, around) : resolve(binder, "random", {}, sample.offset())));
  const Value is_chosen = infix(infix(hash_of_values(key, oid::int8), Operator::times, 100, dynamic), Operator::less,
                                infix(computed_once(percent), Operator::times, int64_t{1} << 32, dynamic));
  const From one_row = subquery_source({.targets = {{"pg_sample", integer_constant(1)}}}, binder.aliases.add("pg_sample"));
  return joined(std::move(table), From::Join::inner, one_row, is_chosen);
}

}  // namespace ddb::pg::queries
