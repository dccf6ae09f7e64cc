#include "pg/definer/attached_table.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <span>

#include "pg/catalog/constraints.hpp"
#include "pg/catalog/domain_columns.hpp"
#include "pg/define/names.hpp"
#include "pg/define/shown_default.hpp"
#include "pg/define/trigger.hpp"
#include "pg/definer/definer.hpp"
#include "sql/numbering/sequence.hpp"
#include "sql/row/sqlite_values.hpp"
#include "sql/schema_text/stored_names.hpp"

namespace ddb::pg {

AttachedTable::AttachedTable(const sql::Schema& schema, const std::string& name, const std::string& parent)
    : schema_{schema}, table_{schema.find_table(name)}, ancestors_{with_ancestors(schema, parent)} {
  if (Partition::find(schema, name)) stop("42809", "\"" + name + "\" is already a partition");
  if (!has_relation(schema, name)) stop("42P01", is_missing("relation", name));
  if (table_ == nullptr || table_->sql.empty() || table_->text || sql::Sequence::of(*table_) ||
      find_query(schema, name) != nullptr)
    stop("42809", "\"" + name + "\" is not a table");
  if (table_ == ancestors_.back()) stop("42P07", "circular inheritance not allowed");
  check_columns();
  check_dependents();
}

void AttachedTable::check_columns() const {
  const sql::Table &own_table = *table_, &parent = *ancestors_.front();
  for (const sql::Column& own : own_table.columns)
    if (parent.find_column(own.name) == nullptr)
      stop("42804",
           fmt::format(R"(table "{}" contains column "{}" not found in parent "{}")", own_table.name, own.name, parent.name));
  for (const sql::Column& wanted : parent.columns) {
    const sql::Column* const own = own_table.find_column(wanted.name);
    if (own == nullptr) stop("42804", fmt::format("child table is missing column \"{}\"", wanted.name));
    const DeclaredType a = declared_type(declaration_of(own_table, *own)), b = declared_type(declaration_of(parent, wanted));
    if (a.oid != b.oid || a.modifier != b.modifier)
      stop("42804", fmt::format(R"(child table "{}" has different type for column "{}")", own_table.name, wanted.name));
    if (a.collation != b.collation)
      stop("42P21", fmt::format(R"(child table "{}" has different collation for column "{}")", own_table.name, wanted.name));
    if (wanted.not_null && has_own_not_null(schema_, parent, wanted) && !has_own_not_null(schema_, own_table, *own))
      stop("42804", fmt::format("column \"{}\" in child table must be marked NOT NULL", wanted.name));
    if (generation_text(schema_, own_table, *own) != generation_text(schema_, parent, wanted))
      define::unsupported(fmt::format("another generated value of column \"{}\" in a partition", wanted.name),
                          "use the parent's");
  }
}

void AttachedTable::check_dependents() const {
  if (std::ranges::count(constraints_around(schema_, {table_->name}), table_, &ConstraintView::parent) > 0)
    define::unsupported("a foreign key that refers to a partition", "drop it, and refer to the partitioned table");
  for (const auto& [id, trigger] : schema_.triggers)
    if (is_named(define::relations_changed_by(trigger.sql), table_->name))
      stop("0A000", fmt::format(R"(trigger or rule "{}" changes table "{}", and prevents it from becoming a partition)",
                                trigger.identity.name, table_->name));
  for (const sql::Trigger* const trigger : schema_.triggers_and_rules_of(table_->name)) {
    const auto own = trigger_command(*trigger);
    if (!own || table_->id >= sql::temporary_ids || (own->each_row && own->has_transitions()))
      stop("0A000", fmt::format(R"(trigger or rule "{}" prevents table "{}" from becoming a partition)", trigger->identity.name,
                                table_->name));
    for (const sql::Trigger* const other : schema_.triggers_of(ancestors_.front()->name))
      if (const auto inherited = trigger_command(*other); inherited && inherited->each_row && inherited->name == own->name)
        stop("42710", fmt::format(R"(trigger "{}" for relation "{}" already exists)", own->name, table_->name));
  }
}

/// As in PostgreSQL, an inherited CHECK has the same name, and an inherited foreign key the same definition.
std::vector<OwnConstraint> AttachedTable::constraints(const std::string& condition) const {
  const auto is_above = [&](const sql::Table& one) { return std::ranges::count(ancestors_, &one) > 0; };
  const std::vector<ConstraintView> inherited = constraints_where(schema_, Parentheses::all, is_above);
  std::vector<OwnConstraint> out = plain_constraints(schema_, *table_);
  for (const ConstraintView& own :
       constraints_where(schema_, Parentheses::all, [&](const auto& one) { return &one == table_; })) {
    const auto is_same = [&](const ConstraintView& other) {
      return own.is_check() ? sql::name_within(*table_, own.name) == sql::name_within(*other.table, other.name)
                            : own.text == other.text;
    };
    if (std::ranges::any_of(inherited, is_same))
      std::erase_if(out, [&](const OwnConstraint& one) { return one.name == own.name; });
  }
  for (OwnConstraint& one : out) one.condition = condition;
  const sql::Table& parent = *ancestors_.front();
  for (const sql::Column& column : table_->columns) {
    const sql::Column& above = *parent.find_column(column.name);
    if (has_own_not_null(schema_, *table_, column) && !has_own_not_null(schema_, parent, above))
      out.push_back(OwnConstraint::not_null(condition, above.name));
  }
  return out;
}

std::vector<std::string> AttachedTable::indexes() const {
  std::vector<std::string> out;
  for (const IndexView& index : indexes_of(*table_)) {
    if (has_index_like(ancestors_, index)) continue;
    if (const auto stored = std::ranges::find(table_->indexes, index.name, &sql::Index::name); stored != table_->indexes.end()) {
      out.push_back(stored->sql);
      continue;
    }
    std::vector<std::string> terms;
    for (const sql::KeyColumn& key : std::span{index.columns}.first(index.keys))
      terms.push_back(sql::quote_name(table_->column(key.column)->name) + sql::collate_clause(key.type_order));
    out.push_back(key_as_index(index.name, table_->name, terms, index.words, index.primary));
  }
  return out;
}

std::vector<const sql::Table*> with_ancestors(const sql::Schema& schema, const std::string& table) {
  std::vector<const sql::Table*> out{schema.find_table(table)};
  while (const auto partition = Partition::find(schema, out.back()->name))
    out.push_back(schema.find_table(parent_of(schema, *partition)));
  return out;
}

bool has_same_body(const IndexView& one, const IndexView& other) { return index_body(one) == index_body(other); }

bool has_index_like(const std::vector<const sql::Table*>& tables, const IndexView& index) {
  const std::string body = index_body(index);
  const auto is_like = [&](const IndexView& one) {
    return one.unique == index.unique && (index.unique || one.constraint == index.constraint) && index_body(one) == body;
  };
  return std::ranges::any_of(tables, [&](const sql::Table* table) { return std::ranges::any_of(indexes_of(*table), is_like); });
}

}  // namespace ddb::pg
