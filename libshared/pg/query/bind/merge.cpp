#include "pg/query/bind/merge.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <array>

#include "pg/query/bind/assignments.hpp"
#include "pg/query/bind/changed_relation.hpp"
#include "pg/query/bind/changes.hpp"
#include "pg/query/bind/conversions.hpp"
#include "pg/query/bind/partitions.hpp"
#include "pg/query/bind/scope.hpp"
#include "pg/query/bind/sources.hpp"
#include "pg/query/bind/with.hpp"
#include "pg/query/tree/build.hpp"
#include "pg/query/tree/walk.hpp"
#include "sql/schema_text/object_descriptor.hpp"

namespace ddb::pg::queries {

namespace {

Value one_pack(Operands values) { return call("pg_one_row", oid::bytea, std::move(values)); }

std::vector<Value> packs_of(std::span<const Value> values) {
  constexpr size_t pack_size = 100;  // SQLite's functions take 127 arguments
  std::vector<Value> out;
  for (size_t first = 0; first < values.size(); first += pack_size) {
    const auto part = values.subspan(first, std::min(pack_size, values.size() - first));
    out.push_back(one_pack(std::vector(part.begin(), part.end())));
  }
  return out;
}

/// The values that the query computes for one action.
class ActionValues {
 public:
  /// Returns what stands for the value in the action.
  Value add(const Value& value) {
    if (value.op == Op::column_default) return value;
    loose_.push_back(value);
    return next_parameter();
  }

  /// Returns the same assignments, each for one column.
  std::vector<Assignment> add(const std::vector<Assignment>& assignments) {
    std::vector<Assignment> out;
    for (const auto& [columns, value] : assignments) {
      if (value.op == Op::scalar) add_row(*value.query);
      for (const std::string& column : columns) out.push_back({{column}, value.op == Op::scalar ? next_parameter() : add(value)});
    }
    return out;
  }

  std::vector<Value>& packs() {
    for (Value& pack : packs_of(std::exchange(loose_, {}))) packs_.push_back(std::move(pack));
    return packs_;
  }

 private:
  Value next_parameter() { return parameter_value(++count_, {.type = dynamic}); }

  void add_row(Select query) {
    std::vector<Value> results;
    for (Target& target : query.targets) results.push_back(std::move(target.value));
    query.targets = {{"", one_pack(results)}};
    const Value row = completed({.op = Op::subquery, .kind = {.type = oid::bytea}, .query = shared(std::move(query))});
    packs().push_back(call("coalesce", oid::bytea, {row, one_pack(std::vector(results.size(), null_value()))}));
  }

  std::vector<Value> loose_, packs_;
  size_t count_ = 0;
};

/// Returns the columns that find one row. The last one is never NULL.
std::vector<Value> identifying_columns(const sql::Table& table) {
  const Source all = source_of(table, table.name);
  std::vector<Value> out;
  for (const sql::KeyColumn& part : primary_key_of(table)) {
    Value column = all.columns.at(table.position(part.column)).value;
    column.kind = {.type = dynamic, .nullable = column.kind.nullable};
    out.push_back(part.type_order.empty() ? column : collated(column, part.type_order));
  }
  if (out.empty() || std::ranges::any_of(out, [](const Value& one) { return one.kind.nullable; }))
    out.push_back(column_value(table.name, "_rowid_", {.type = dynamic, .nullable = false}));
  return out;
}

class MergeBinder {
 public:
  MergeBinder(Binder& binder, Merge& merge) : binder_{binder}, merge_{merge} {}

  Select bind(const Node& node) {
    if (node["withClause"]["recursive"]) stop("42601", "WITH RECURSIVE is not supported for MERGE statement");
    bind_target(node["relation"]);
    bind_with(binder_, node["withClause"], nullptr);
    From source = bind_source(binder_, node["sourceRelation"], unmatched_);
    for (const Source& one : unmatched_.sources) add_source(binder_, one, Node{}, matched_);
    matched_.hidden = unmatched_.hidden;
    Value on = bind_condition(binder_, node["joinCondition"], matched_);
    if (means_no_rows(node["relation"], &table())) on = truth_constant(false);
    for (const Node& clause : node["mergeWhenClauses"]) bind_clause(clause);
    assign_same_columns();

    const bool inserts = std::ranges::count(merge_.actions, Change::Verb::insert, &Change::verb) > 0;
    query_.from = {joined(std::move(source), inserts ? From::Join::left : From::Join::inner,
                          {.id = table().name, .name = table().name, .table = &table()}, on)};
    const Value all = tuple({on, choice()});
    if (matched_.aggregates + unmatched_.aggregates > 0 || all.has(Trait::aggregate) || all.has(Trait::window))
      stop("42803", "aggregate and window functions are not allowed in MERGE");
    if (all.has(Trait::row_call)) stop("0A000", "set-returning functions are not allowed in MERGE");
    merge_.seen = one_pack(packs_of(table_columns_in(all)));
    query_.targets = {{"", choice()}};
    return std::move(query_);
  }

 private:
  struct Branch {
    Value test;
    bool is_matched = false;
    std::optional<size_t> action = {};  // nullopt: DO NOTHING
    std::vector<Value> packs = {};
  };

  const sql::Table& table() const { return *merge_.target.table; }

  void bind_target(const Node& relation) {
    const sql::Schema& schema = binder_.context.schema;
    const std::string name = binder_.context.stored_name(relation["schemaname"].text(), relation["relname"].text());
    const sql::Table* const found = schema.find_table(name);
    const bool has_view = schema.find_view(name) != nullptr;  // a partition has both
    if (found == nullptr ? has_view
                         : found->text || schema.temporary_views.contains(found->id) ||
                               schema.find_object(name + "$query") != nullptr || !schema.rules_of(name).empty())
      stop(refuse("0A000", fmt::format("cannot execute MERGE on relation \"{}\"", relation["relname"].text()),
                  "MERGE needs a table without rules.")
               .error());
    (void)bind_changed_relation(binder_, relation, merge_.target, matched_);
    merge_.keys = identifying_columns(table());
    if (has_view && merge_.keys.back().is_hidden())
      unsupported("MERGE into a partition without a primary key", relation.offset(), "merge into the partitioned table");
  }

  void bind_clause(const Node& clause) {
    const bool is_matched = bool{clause["matched"]};
    if (std::exchange(is_closed_.at(is_matched ? 1 : 0), !clause["condition"]))
      stop("42601", "unreachable WHEN clause specified after unconditional WHEN clause");
    Branch& branch = branches_.emplace_back(Branch{null_test(merge_.keys.back(), is_matched), is_matched});
    if (const Node& condition = clause["condition"])
      branch.test = conjunction({branch.test, bind_condition(binder_, condition, is_matched ? matched_ : unmatched_)});
    (void)clause["override"];
    const std::string_view verb = clause["commandType"].text();
    if (verb == "CMD_NOTHING") return;

    branch.action = merge_.actions.size();
    Change& change = merge_.actions.emplace_back(merge_.target);
    ActionValues values;
    if (is_matched) {
      change.verb = verb == "CMD_UPDATE" ? Change::Verb::update : Change::Verb::erase;
      for (const Value& key : merge_.keys) (void)values.add(key);
      change.assignments = values.add(bind_assignments(binder_, clause["targetList"], table(), matched_));
    } else {
      std::vector<Value> row =
          bind_merged_row(binder_, clause, change, {.outer = &unmatched_, .sources = {matched_.sources.front()}});
      for (Value& value : row) value = values.add(value);
      change.rows = shared({.shape = Select::Shape::values, .rows = {row}});
    }
    branch.packs = std::move(values.packs());
  }

  /// A trigger for UPDATE OF a column fires for all updated rows if any action assigns it.
  void assign_same_columns() {
    if (!binder_.context.schema.has_triggers_or_rules(table().name)) return;
    std::set<std::vector<std::string>> all;
    for (const Change& action : merge_.actions)
      for (const Assignment& one : action.assignments) all.insert(one.columns);
    for (Change& action : merge_.actions)
      for (const auto& columns : all)
        if (action.verb == Change::Verb::update && std::ranges::count(action.assignments, columns, &Assignment::columns) == 0)
          action.assignments.push_back({columns, column_value(table().name, columns.front(), {.type = dynamic})});
  }

  Value choice() const {
    std::vector<Value> operands;
    for (const Branch& branch : branches_) {
      std::vector<Value> cells = Operands{branch.action.value_or(0), branch.is_matched ? merge_.seen : null_value()}.copy();
      cells.insert(cells.end(), branch.packs.begin(), branch.packs.end());
      operands.push_back(branch.test);
      operands.push_back(branch.action ? one_pack(std::move(cells)) : null_value());
    }
    return case_when({.type = oid::bytea}, std::move(operands));
  }

  std::vector<Value> table_columns_in(const Value& value) const {
    std::vector<Value> out;
    walk(value, {.value = [&](const Value& one) {
           if (one.op == Op::column && one.source == table().name && std::ranges::count(out, one.name, &Value::name) == 0)
             out.push_back(one);
           return true;
         }});
    return out;
  }

  Binder& binder_;
  Merge& merge_;
  Select query_;
  Scope matched_{.select = &query_};    // the table, then the source
  Scope unmatched_{.select = &query_};  // only the source
  std::vector<Branch> branches_;
  std::array<bool, 2> is_closed_{};  // for unmatched and matched rows: a clause without a condition has come
};

}  // namespace

Select bind_merge(Binder& binder, const Node& node, Merge& merge) { return MergeBinder{binder, merge}.bind(node); }

}  // namespace ddb::pg::queries
