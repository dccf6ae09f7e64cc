#include "pg/query/rewrite/locking.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "pg/query/rewrite/frame.hpp"
#include "pg/query/rewrite/ordering.hpp"
#include "pg/query/rewrite/results.hpp"
#include "pg/query/tree/build.hpp"
#include "pg/query/tree/change.hpp"
#include "pg/query/tree/correlation.hpp"
#include "pg/query/tree/walk.hpp"
#include "pg/type/namespaces.hpp"
#include "sql/schema_text/row_security.hpp"

namespace ddb::pg::queries {

namespace {

bool never_waits(const Lock& lock) { return lock.wait != Lock::Wait::block; }

Value slot_node(int32_t number, Operands unfilled = {}) {
  return completed({.op = Op::slot, .number = number, .kind = {.type = oid::boolean}, .operands = std::move(unfilled)});
}

bool has_slot(const auto& tree, int32_t number) {
  return any_node(tree, [&](const Value& one) { return one.op == Op::slot && one.slot() == number; });
}

/// Whether a bound condition has `column = ...` or `column = ANY (array)`.
bool fixes_column(const Value& condition, const Value& column) {
  const auto is_it = [&](const Value& side) {
    const Value& one = side.op == Op::conversion ? side.operands[0] : side;
    return one.op == Op::column && one.source == column.source && (one.name == column.name || one.is_hidden());
  };
  return any_node(condition, [&](const Value& one) {
    const bool compares = one.op == Op::comparison || (one.op == Op::quantified && !one.query) || one.lists_array();
    return compares && (one.symbol == Operator::equal || one.symbol == Operator::in) && is_it(one.operands[0]);
  });
}

std::vector<Value> stored_key_of(const LockingQuery& query) {
  std::vector<Value> out = query.keys;
  if (query.tenant) out.insert(out.begin(), *query.tenant);
  return out;
}

/// Returns the query with all visible parts of WITH, so that it can run by itself.
std::shared_ptr<const Select> standing_alone(const Rewriter& rewriter, Select select) {
  select.with.insert(select.with.begin(), rewriter.commons.begin(), rewriter.commons.end());
  std::erase_if(select.with, [](const Common& part) { return part.query == nullptr; });  // it is within that part
  select.recursive = true;
  return shared(std::move(select));
}

/// False if locks on all that the statement reads would also fall on other tables, or on the one that it changes.
bool reads_one_table(const Select& statement) {
  size_t relations = 0;
  bool changes = statement.change != nullptr;
  walk(statement, {.from = [&](const From& from) { return relations += from.shape == From::Shape::relation ? 1 : 0, true; },
                   .select = [&](const Select& part) { return changes |= part.change != nullptr, true; }});
  return relations == 1 && !changes;
}

/// Returns the table whose rows can be chosen first; nullptr: there is none.
const From* locked_table(const Rewriter& rewriter, const Select& bound, const Lock& lock) {
  const auto decline = [&](std::string_view what, std::string remedy) -> const From* {
    if (!never_waits(lock)) return nullptr;
    unsupported(fmt::format("{} with {}", what, lock.wait == Lock::Wait::skip ? "SKIP LOCKED" : "NOWAIT"), std::string_view::npos,
                std::move(remedy));
  };
  if (!never_waits(lock) && bound.locks.size() > 1) return nullptr;
  if (std::ranges::count_if(bound.locks, never_waits) > 1)
    return decline("more than one locking clause", "lock the rows of one table");
  if (lock.sources.size() != 1)
    return decline(lock.sources.empty() ? "locking what is not in FROM" : "locking rows of several tables",
                   "name one table: FOR UPDATE OF t");
  const From* const from = *std::ranges::find(rewriter.frame->sources, lock.sources.front(), &From::id);
  if (from->shape != From::Shape::relation || from->table == nullptr || from->table->text)
    return from->view != nullptr
               ? decline("locking rows of view \"" + from->name + "\"", "select from the table that the view reads")
               : decline("locking rows of a subquery, function or virtual table",
                         "move the clause into the subquery, or name a table: FOR UPDATE OF t");
  if (rewriter.returning != nullptr ||
      std::ranges::any_of(rewriter.commons, [](const Common& part) { return part.query && part.query->change; }))
    return decline("locking rows after a part of the statement has changed some", "lock the rows first");
  return from;
}

}  // namespace

size_t LockPlan::enter(const Select& bound) {
  for (const Lock& lock : bound.locks) mode_ = std::max(mode_, lock.mode), minds_locks_ |= never_waits(lock);
  unchosen_clauses_ += bound.locks.size();
  if (!std::exchange(has_entered_, true)) reads_one_table_ = !bound.locks.empty() && reads_one_table(bound);
  return unenclosed_.size();
}

std::optional<LockingQuery> LockPlan::begin(const Rewriter& rewriter, const Select& bound, std::optional<Value>& where) {
  if (bound.locks.empty() || rewriter.context.view || rewriter.context.is_stored()) return std::nullopt;
  const auto impatient = std::ranges::find_if(bound.locks, never_waits);
  const Lock& lock = impatient != bound.locks.end() ? *impatient : bound.locks.front();
  const From* const from = locked_table(rewriter, bound, lock);
  if (from == nullptr) return std::nullopt;
  const sql::Table& table = *from->table;
  if (table.identity.kind == sql::ObjectKind::partition && table.primary_key.empty()) {  // its view has no rowids
    if (!never_waits(lock)) return std::nullopt;
    unsupported("SKIP LOCKED or NOWAIT on a partition of a table without a primary key", from->offset, "read that table");
  }
  LockingQuery out{
      .table = table.name, .wait = lock.wait, .slot = ++slots_, .keys = key_values(table, table.declared_key(), from->id)};
  const auto is_fixed = [&](const Value& key) { return bound.where && fixes_column(*bound.where, key); };
  const bool needs_no_search = lock.mode < env::LockMode::no_key_update || std::ranges::all_of(out.keys, is_fixed);
  if (!never_waits(lock) && needs_no_search && reads_one_table_) return std::nullopt;
  for (size_t i = 0; i < out.keys.size(); ++i)
    if (const std::string order = table.declared_key()[i].type_order; !order.empty()) out.keys[i] = collated(out.keys[i], order);
  if (table.prepends_tenant()) out.tenant = column_value(from->id, table.column(table.group->tenant)->name, {.type = dynamic});
  Select check = select_from({1}, {From{.id = from->id, .name = table.name}});
  check.where = slot_node(out.slot), check.limit = integer_constant(1);
  out.check = shared(std::move(check));
  // A query that never waits runs several times, and only one run may call volatile functions.
  if (never_waits(lock) && where && where->varies() && !rewriter.frame->has_join()) {
    out.volatile_slot = ++slots_;
    std::vector<Value> parts = conjuncts(*where);
    for (Value& part : parts)
      if (part.varies()) part = slot_node(out.volatile_slot, {part});
    where = conjunction(std::move(parts));
  }
  add_condition(where, slot_node(out.slot));
  return out;
}

bool LockPlan::finish(Rewriter& rewriter, LockingQuery query, const Select& bound, Select& select) {
  const bool waits = query.wait == Lock::Wait::block;
  if (bound.aggregates || bound.windows || bound.distinct || bound.distinct_keys > 0 || bound.with_ties) {
    if (waits) return false;
    stop("0A000", "FOR UPDATE is not allowed with GROUP BY, DISTINCT, window functions and WITH TIES");
  }
  Select check = select_from({1}, select.from), candidates = select;
  check.where = select.where;
  if (!select.by_position) candidates.targets.clear();
  for (size_t i = 0; i < candidates.targets.size();
       ++i)  // the others may have effects, and only the statement is to compute them
    if (std::ranges::count(select.order, i, &SortKey::target) == 0) candidates.targets[i].value = null_value();
  for (Value& key : stored_key_of(query)) candidates.targets.push_back({"", std::move(key)});
  for (const std::optional<Value>* const clause : {&bound.limit, &bound.offset})
    candidates.targets.push_back(
        {"", *clause ? with_affinity(amount(rewriter, **clause, "LIMIT"), "INTEGER", oid::int8) : integer_constant(-1)});
  const bool correlated = is_correlated(candidates);
  const bool runs_once = effects_of(check).varies() || effects_of(candidates).volatility == Volatility::effects;
  if (waits && (correlated || runs_once)) return false;
  query.wants_all = !bound.limit;
  --unchosen_clauses_;
  if (correlated) return lock_correlated(rewriter, std::move(query), bound, select), true;
  // A volatile LIMIT or OFFSET is computed once, by the search, which puts its value into a slot.
  limit(rewriter, bound, select);
  size_t target = candidates.targets.size() - 2;
  for (std::optional<Value>* const clause : {&select.limit, &select.offset}) {
    Value& searched = candidates.targets[target++].value;
    if (!*clause || !searched.varies()) continue;
    searched = slot_node(++slots_, {searched});
    *clause = slot_node(slots_, {**clause});
  }
  query.candidates = standing_alone(rewriter, std::move(candidates));
  query.check = standing_alone(rewriter, std::move(check));
  queries_.push_back(std::move(query));
  return true;
}

void LockPlan::lock_correlated(Rewriter& rewriter, LockingQuery query, const Select& bound, Select& select) {
  if (bound.offset || !select.where || !has_slot(*select.where, query.slot))
    unsupported("SKIP LOCKED or NOWAIT in a correlated subquery that has OFFSET, or sorts by an outer column,",
                std::string_view::npos);
  const size_t shown = select.targets.size();
  for (Value& key : stored_key_of(query)) select.targets.push_back({"pg_locked", std::move(key)});
  limit(rewriter, bound, select);
  if (!select.limit) add_fence(select);  // or SQLite might call pg_wants() before it tests the WHERE
  select = wrapped(rewriter, std::move(select));
  std::vector<Value> key;
  for (const Target& part : std::span{select.targets}.subspan(shown)) key.push_back(part.value);
  select.targets.resize(shown);
  query.wanted = call("pg_wants", oid::boolean, std::move(key));
  query.wanted_slot = ++slots_;
  select.where = slot_node(query.wanted_slot);
  unenclosed_.push_back(std::move(query));
}

void LockPlan::enclose(const Rewriter& rewriter, size_t entered, const Select& select) {
  if (unenclosed_.size() == entered || select.change) return;
  const auto around = standing_alone(rewriter, select);
  if (is_correlated(*around)) return;
  if (effects_of(*around).varies())
    unsupported("a volatile function around a correlated subquery with SKIP LOCKED or NOWAIT", std::string_view::npos,
                "lock the rows in a part of WITH");
  for (LockingQuery& query : std::span{unenclosed_}.subspan(entered)) queries_.emplace_back(std::move(query)).candidates = around;
  unenclosed_.resize(entered);
}

std::vector<LockingQuery> LockPlan::take(const Select& statement) {
  if (!unenclosed_.empty())
    unsupported("SKIP LOCKED or NOWAIT in a subquery that reads a row of UPDATE or DELETE", std::string_view::npos,
                "lock the rows in a part of WITH");
  std::erase_if(queries_, [&](const LockingQuery& one) { return !has_slot(statement, one.slot); });  // a rewrite has dropped it
  return std::move(queries_);
}

Select with_locked_relations(const Select& statement, const sql::Schema& schema, std::vector<std::string>& locked) {
  Mapper mapper;
  mapper.from = [&](const From& from) {
    From out = mapped(from, mapper);
    if (!from.is_locked || (from.table != nullptr ? from.table->id >= temporary_ids : from.view == nullptr)) return out;
    locked.push_back(from.name);
    out.checks_policies = from.table == nullptr || sql::RowSecurity::of(schema, from.table->name).enabled;
    return out;
  };
  return mapped(statement, mapper);
}

}  // namespace ddb::pg::queries
