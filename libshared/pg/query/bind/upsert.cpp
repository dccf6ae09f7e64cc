#include "pg/query/bind/upsert.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <set>

#include "pg/query/bind/assignments.hpp"
#include "pg/query/bind/changed_relation.hpp"
#include "pg/query/bind/changed_views.hpp"
#include "pg/query/bind/conversions.hpp"
#include "pg/query/tree/build.hpp"
#include "pg/query/tree/null_keys.hpp"
#include "pg/query/tree/walk.hpp"
#include "sql/condition/index_trees.hpp"
#include "sql/schema_text/stored_names.hpp"
#include "sql/schema_text/table_descriptor.hpp"

namespace ddb::pg::queries {

namespace {

Upsert upsert_by(const sql::Table& table, const sql::Index& index) {
  Upsert out{.keys = key_values(table, index)};
  if (!index.where.empty()) out.index_where = stored_expression(sql::trees_of(index).where);
  return out;
}

Upsert upsert_by_constraint(const sql::Table& table, std::string_view name, size_t offset, const sql::Strictness& strictness) {
  const auto is_it = [&](const std::string& stored) { return sql::same_name(sql::name_within(table, stored), name); };
  for (const sql::Index& index : table.indexes) {
    if (!sql::same_name(index.identity.name, name) && !is_it(index.name)) continue;
    if (index.identity.kind == sql::ObjectKind::constraint || strictness.allows(sql::Leniency::conflict_index))
      return upsert_by(table, index);
  }
  if (is_it(table.name + "_pkey") || is_it(table.primary_key_index_name) || is_it(descriptor_of(table).primary_key().name))
    return {.keys = key_values(table, table.has_key_beside_rowid() ? table.primary_key : table.declared_key())};
  stop("42704", fmt::format("constraint \"{}\" for table \"{}\" does not exist", name, table.name), offset);
}

/// The keys of an index or of a conflict target, and the operands of the AND of its WHERE. What cannot be bound is a NULL.
struct ArbiterParts {
  std::vector<Value> keys = {};
  std::vector<Value> conditions = {};
};

/// Dumps write out the casts between strings, which change no value.
Value without_string_casts(const Value& value) {
  const auto is_characters = [](const Value& one) { return one.type() == oid::text || one.type() == oid::varchar; };
  if (value.op == Op::conversion && value.kind.modifier < 0 && is_characters(value) && is_characters(value.operands[0]))
    return without_string_casts(value.operands[0]);
  Value out = mapped(value, {.value = without_string_casts});
  if (out.op == Op::conversion) out.number = static_cast<int32_t>(Coercion::cast);
  if (is_characters(out)) out.kind.type = oid::text;
  return out;
}

/// It may be in SQLite's dialect, which only SQLite has to understand.
Value bind_arbiter_part(const std::function<Value()>& bind) try { return without_string_casts(bind()); } catch (const Refusal&) {
  return null_value();
}

Value key_column(const sql::Table& table, const sql::Column& column) { return column_value(table.name, column.name); }

ArbiterParts bind_conflict_target(Binder& binder, const sql::Table& table, const Node& target, Scope& scope) {
  const auto bind = [&](const Node& node) {
    try {
      return without_string_casts(binder.expression(node, scope));
    } catch (const Refusal&) {  // it may be in SQLite's dialect
      if (!binder.context.strictness.allows(sql::Leniency::conflict_target)) throw;
      return null_value();
    }
  };
  const auto parameters = binder.parameters;
  ArbiterParts out;
  for (const Node& part : target["indexElems"]) {
    const Value key = part["name"] ? key_column(table, changed_column(table, part, scope)) : bind(part["expr"]);
    if (key.op == Op::null || std::ranges::none_of(out.keys, [&](const Value& one) { return same(one, key); }))
      out.keys.push_back(key);
  }
  if (const Node& where = target["whereClause"]) out.conditions = conjuncts(bind(where));
  binder.parameters = parameters;  // the index's own expressions take the place of these
  target.skip();
  return out;
}

ArbiterParts bind_unique_index(Binder& binder, const sql::Table& table, const sql::Index& index) {
  Scope scope{.sources = {source_of(table, table.name)}};
  const auto bind = [&](const std::string& stored) {
    const auto tree = binder.context.query_of_expression(stored, table);
    if (!tree) return null_value();
    return bind_arbiter_part([&] { return binder.view_expression(tree->root()["targetList"].at(0)["val"], scope, stored); });
  };
  ArbiterParts out;
  for (const sql::KeyColumn& key : declared_keys(table, index)) {
    const sql::Column* const column = table.column(key.column);
    out.keys.push_back(column != nullptr ? key_column(table, *column) : bind(key.expression));
  }
  if (!index.where.empty()) out.conditions = conjuncts(bind(index.where));
  return out;
}

bool is_column_key(const Value& key) { return key.op == Op::column; }

std::set<std::string> columns_of_key(const Value& key) {
  std::set<std::string> out;
  walk(key, {.value = [&](const Value& one) { return is_column_key(one) ? (out.insert(one.name), false) : true; }});
  return out;
}

bool is_same_part(const Value& a, const Value& b) { return a.op != Op::null && same(a, b); }

/// An expression that cannot be bound may be the same as any other.
bool may_be_same_key(const Value& a, const Value& b) {
  return same(a, b) || (!is_column_key(a) && !is_column_key(b) && (a.op == Op::null || b.op == Op::null));
}

/// Releases have taken any expressions of the same columns for each other.
bool is_similar_key(const Value& a, const Value& b) {
  return may_be_same_key(a, b) || (!is_column_key(a) && !is_column_key(b) && columns_of_key(a) == columns_of_key(b));
}

/// Chooses the unique index that has the target's keys in any order, and whose conditions the target has too. Not all that implies a
/// condition is recognized, so a single index that may be meant is taken as well.
Upsert upsert_by_keys(Binder& binder, const sql::Table& table, const Node& target, Scope& scope) {
  const ArbiterParts wanted = bind_conflict_target(binder, table, target, scope);
  const bool has_expression = !std::ranges::all_of(wanted.keys, is_column_key), partial = !wanted.conditions.empty();
  const auto is_implied = [&](const Value& condition) {
    return std::ranges::any_of(wanted.conditions, [&](const Value& one) { return is_same_part(one, condition); });
  };
  const sql::Strictness& strictness = binder.context.strictness;
  const auto may_be_meant = strictness.forbids(sql::Leniency::conflict_target) ? may_be_same_key : is_similar_key;
  bool is_only_similar = false;
  const sql::Index* certain = nullptr;
  std::vector<const sql::Index*> possible;
  for (const sql::Index& index : table.indexes) {
    if (!index.unique || (!partial && (!index.where.empty() || (!has_expression && !has_equal_nulls(index))))) continue;
    const ArbiterParts own = bind_unique_index(binder, table, index);
    if (std::ranges::is_permutation(own.keys, wanted.keys, is_same_part) && std::ranges::all_of(own.conditions, is_implied)) {
      if (certain == nullptr || (!certain->where.empty() && index.where.empty())) certain = &index;  // it has all rows
    } else if (index.where.empty() != partial && std::ranges::equal(own.keys, wanted.keys, may_be_meant)) {
      possible.push_back(&index);
      is_only_similar = !std::ranges::equal(own.keys, wanted.keys, may_be_same_key);
    }
  }
  if (certain == nullptr && is_only_similar) strictness.note(sql::Leniency::conflict_target);
  if (certain != nullptr || possible.size() == 1) return upsert_by(table, certain != nullptr ? *certain : *possible.front());
  if (has_expression || !possible.empty())
    stop("42P10", "there is no unique or exclusion constraint matching the ON CONFLICT specification", target.offset());
  Upsert by_names;
  for (const Value& key : wanted.keys) by_names.keys.push_back(column_value({}, key.name));
  return by_names;
}

}  // namespace

Upsert bind_upsert(Binder& binder, const Node& clause, const sql::Table& table, Scope& scope) {
  const Node& target = clause["infer"];
  Upsert out = !target ? Upsert{}
               : target["conname"]
                   ? upsert_by_constraint(table, target["conname"].text(), target.offset(), binder.context.strictness)
                   : upsert_by_keys(binder, table, target, scope);
  if (clause["action"].text() == "ONCONFLICT_NOTHING") return out;
  const auto is_proposed = [](const Node* reference) { return reference->peek("fields").at(0).text() == excluded_source; };
  if (sql::same_name(table.name, excluded_source) && std::ranges::any_of(nodes_with(clause, "fields"), is_proposed))
    unsupported("reading the proposed row of a table named excluded", clause.offset(), "rename the table");
  Source& excluded = scope.sources.emplace_back(scope.sources.front().is_view ? as_excluded(scope.sources.front())
                                                                              : source_of(table, excluded_source));
  // PostgreSQL finds a name without a table ambiguous; to SQLite it is the stored row's.
  excluded.name = excluded_source, excluded.joined = true;
  out.assignments = bind_assignments(binder, clause["targetList"], table, scope);
  if (const Node& where = clause["whereClause"]) out.where = bind_condition(binder, where, scope);
  scope.sources.pop_back();
  return out;
}

}  // namespace ddb::pg::queries
