#include "pg/query/rewrite/returning.hpp"

#include <algorithm>
#include <set>
#include <utility>

#include "pg/query/rewrite/forms.hpp"
#include "pg/query/rewrite/frame.hpp"
#include "pg/query/rewrite/results.hpp"
#include "pg/query/tree/build.hpp"
#include "pg/query/tree/walk.hpp"
#include "sql/bind/effects.hpp"
#include "sql/schema_text/firing_triggers.hpp"
#include "sql/schema_text/partition_tree.hpp"
#include "sql/schema_text/row_security.hpp"
#include "sql/schema_text/table_descriptor.hpp"
#include "sql/schema_text/trigger_descriptor.hpp"
#include "sql/write/new_values.hpp"

namespace ddb::pg::queries {

namespace {

class ReturningRewrite {
 public:
  ReturningRewrite(Rewriter& rewriter, const Change& change) : rewriter_{rewriter}, change_{change} {}

  Returning run() {
    out_.targets = rewriter_.frame->bound.targets;
    if (change_.check) out_.targets.push_back({"", *change_.check});
    for (Target& target : out_.targets) {
      if (is_own_column(target.value)) continue;
      target.value = resolved(rewriter_, rewriter_.value(after_change(target.value)));
      if (change_.verb == Change::Verb::insert && target.value.has(Trait::subquery))
        target.value = mapped(target.value, without_new_rows_);
    }
    Value& first = out_.targets.front().value;
    if (passes_new_rows_)
      first = call("iif", first.kind, {call("pg_inserts", oid::boolean, key_in(change_.target)), first, null_value()});
    return std::move(out_);
  }

 private:
  bool is_own_column(const Value& value) const { return value.op == Op::column && value.source == change_.target; }
  std::vector<Value> key_in(const SourceId& source) const { return key_values(table_, table_.declared_key(), source); }
  Value row_key() const { return call("pg_record", oid::text, key_in(change_.target)); }

  /// Returns a bound column that stands for a rewritten value.
  Value stand_in(Value value) {
    std::vector<Value>& all = rewriter_.columns[stand_ins_];
    all.push_back(std::move(value));
    return column_value(stand_ins_, {}, all.back().kind, static_cast<int32_t>(all.size() - 1));
  }

  Value kept(const Value& value) {
    if (table_.id == 0 && !rewriter_.context.is_stored())  // a view's rows have no key to find the value by
      unsupported("RETURNING of another table's column, in a change of a view with an INSTEAD OF trigger or a rule,",
                  value.offset, "read it in a subquery");
    const auto place = std::ranges::find_if(out_.kept, [&](const Value& one) { return !value.varies() && same(one, value); }) -
                       out_.kept.begin();
    if (place == std::ssize(out_.kept)) out_.kept.push_back(value);
    return stand_in(call("pg_kept", value.kind, {row_key(), place}));
  }

  /// Replaces the parts of a bound result that SQLite cannot compute from the changed row.
  Value after_change(const Value& value) {
    if (is_own_column(value)) return shielded(value);
    if (value.op == Op::was_updated) return stand_in(call("pg_kept", value.kind, {row_key(), was_updated_number, 0}));
    if (value.op == Op::column && rewriter_.frame->has_source(value.source)) return kept(rewriter_.value(value));
    if (value.query && change_.verb != Change::Verb::insert && reads_changed_rows(*value.query))
      return kept(without_collation(checked(rewriter_.value(before_change(value)))));
    return mapped(value, {.value = [this](const Value& one) { return after_change(one); }});
  }

  /// In RETURNING, SQLite 3.40 gives every column the affinity, collation and NOT NULL of the table's first one. A call has none of these.
  Value shielded(const Value& column) {
    if (rewriter_.context.is_stored() || column.is_hidden()) return column;
    const bool needs_own_collation =
        table_.columns.at(column.place()).collation != sql::Collation::binary && order_of(column.kind).empty();
    return needs_own_collation ? column : stand_in(call("ifnull", column.kind, {column, null_value()}));
  }

  /// Replaces the columns of the changed row by the values that they will get.
  Value before_change(const Value& value) {
    if (change_.verb != Change::Verb::update) return value;
    if (!is_own_column(value) || value.is_hidden())
      return mapped(value, {.value = [this](const Value& one) { return before_change(one); }});
    const sql::Column& column = table_.columns.at(value.place());
    const auto given = std::ranges::find_if(
        change_.assignments, [&](const Assignment& one) { return std::ranges::count(one.columns, column.name) > 0; });
    const bool is_given = given != change_.assignments.end();
    if (column.generated != sql::Generated::no || (is_given && (given->columns.size() > 1 || given->value.varies())) ||
        sql::is_set_by_trigger(schema_, table_, column))
      unsupported("reading the changed table in RETURNING by a column that a trigger, a generation or a volatile function sets",
                  value.offset, "read it in a statement of its own");
    return is_given ? stand_in(node(Op::parentheses, value.kind, {given->value})) : value;
  }

  /// Also by a foreign key that follows a DELETE.
  bool is_changed(const sql::Table* table) const {
    const auto follows = [](const auto& key) { return key.on_delete > sql::KeyAction::restrict_; };
    return table == &table_ || (table != nullptr && change_.verb == Change::Verb::erase &&
                                std::ranges::any_of(descriptor_of(*table).foreign_keys, follows));
  }

  bool shows_changed_rows(const From& from) {
    if (from.shape == From::Shape::common) {
      // The rows of a part are written out before a later one changes them.
      const auto part = std::ranges::find(rewriter_.commons, from.name, &Common::id);
      if (rewriter_.has_changing_parts || part == rewriter_.commons.end()) return false;
      const auto [known, is_new] = parts_.try_emplace(from.name, false);
      if (is_new) known->second = reads_changed_rows(*part->query);
      return known->second;
    }
    if (from.shape != From::Shape::relation) return false;
    if (from.view == nullptr) return is_changed(from.table);
    return std::ranges::any_of(sql::relations_below(*from.view, schema_),
                               [&](const std::string& name) { return is_changed(schema_.find_table(name)); });
  }

  bool reads_changed_rows(const Select& select) {
    bool found = false;
    walk(select, {.from = [&](const From& from) { return !(found = found || shows_changed_rows(from)); }});
    return found;
  }

  /// A partition, and the query that applies policies, have no rowids by which to tell new rows. The statement's snapshot hides them as well (SN1).
  bool relies_on_snapshot(size_t offset) const {
    const auto is_program = [](const sql::Trigger& trigger) { return descriptor_of(trigger).function.has_value(); };
    const bool lacks_rowids =
        table_.identity.kind == sql::ObjectKind::partition ||
        (table_.identity.kind == sql::ObjectKind::table && sql::RowSecurity::of(schema_, table_.name).enabled);
    if (!table_.primary_key.empty() || !lacks_rowids || table_.id >= sql::temporary_ids || rewriter_.context.is_stored())
      return false;
    const sql::Table* const root = schema_.find_table(sql::root_of(schema_, table_.name));
    const bool has_snapshot = sql::allows_snapshot(schema_, root != nullptr ? *root : table_, {}, is_program);
    if (!has_snapshot && table_.identity.kind == sql::ObjectKind::partition)
      unsupported("reading a partition without a primary key in RETURNING of its INSERT, below a table with rules", offset,
                  "read it in a statement of its own");
    return has_snapshot;
  }

  From without_new_rows(const From& from) {
    if (!shows_changed_rows(from) || relies_on_snapshot(from.offset)) return mapped(from, without_new_rows_);
    if (from.shape == From::Shape::common)
      unsupported("RETURNING of an INSERT from a part of WITH that reads the changed table", from.offset, "read the table there");
    if (from.table == nullptr || (change_.upsert && !change_.upsert->assignments.empty()))
      unsupported(from.table == nullptr ? "reading a view of the changed table in RETURNING of an INSERT"
                                        : "reading the changed table in RETURNING of ON CONFLICT DO UPDATE",
                  from.offset, "read it in a part of WITH that comes before the change");
    passes_new_rows_ = true;
    Select before = select_from({star_value()}, {from});
    before.from.front().id = rewriter_.aliases.add("pg_before");
    before.where = negated(call("pg_inserted", oid::boolean, key_in(before.from.front().id)));
    return subquery_source(std::move(before), from.id);
  }

  Rewriter& rewriter_;
  const Change& change_;
  const sql::Table& table_ = *change_.table;
  const sql::Schema& schema_ = rewriter_.context.schema;
  const SourceId stand_ins_ = rewriter_.aliases.add("pg_returned");
  const Mapper without_new_rows_{.from = [this](const From& from) { return without_new_rows(from); }};
  std::map<std::string, bool> parts_;  // whether they show changed rows
  bool passes_new_rows_ = false;
  Returning out_;
};

}  // namespace

Returning rewrite_returning(Rewriter& rewriter, const Change& change) {
  if (rewriter.frame->bound.targets.empty() && !change.check) return {};
  rewriter.returning = &change;
  Returning out = ReturningRewrite{rewriter, change}.run();
  rewriter.returning = nullptr;
  return out;
}

Value keeping(const Value& value, const sql::Table& table, const std::vector<Assignment>& assignments,
              const std::vector<Value>& kept, int first) {
  if (kept.empty()) return value;
  std::vector<Value> key = key_values(table, table.declared_key(), table.name);
  for (Value& part : key)
    if (const auto given = std::ranges::find(assignments, std::vector{part.name}, &Assignment::columns);
        given != assignments.end())
      part = given->value;
  std::vector<Value> arguments{value, call("pg_record", oid::text, std::move(key))};
  for (const Value& one : kept) arguments.push_back(integer_constant(first++)), arguments.push_back(one);
  return call("pg_keep", value.kind, std::move(arguments));
}

}  // namespace ddb::pg::queries
