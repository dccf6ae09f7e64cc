// ALTER TABLE where SQLite has no such form: a column's type, DEFAULT and NOT NULL, and constraints, as far as no row has to change.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "sql/parse/head.hpp"
#include "sql/parse/schema.hpp"
#include "sql/rewrite/rewriter.hpp"
#include "sql/schema/foreign_key.hpp"
#include "sql/schema_text/alter_statement.hpp"
#include "sql/schema_text/create_text.hpp"
#include "sql/schema_text/definition_text.hpp"

namespace ddb::sql {

/// The table's descriptor after the change. Its rows stay as they are: whether they fit is for unfit_rows() to tell.
/// Errors: failed, refused, and SQLite's word on the new text.
Result<Table> altered(const AlterTable& wanted, const Schema& schema);

/// What is to be looked at again once the transaction has committed, which may have renamed or dropped it meanwhile.
struct AddedConstraint {
  AddedConstraint(const AlterTable& added, const Schema& schema);
  /// In the names it has now; nullopt: it is not there any more.
  std::optional<AlterTable> present(const Schema& schema) const;

  AlterTable added;
  uint64_t table = 0;
  uint64_t column = 0;  // of NOT NULL
};

/// A statement that returns rows where the table has some that what was added forbids; empty: it forbids nothing.
std::string unfit_rows(const AlterTable& added);
/// What takes it back.
std::string undo(const AlterTable& added);

/// The columns that a CHECK of this table names, each once, in the order in which it does.
std::vector<const Column*> checked_columns(const TableDescriptor::Check& check, const Table& table);

/// A CHECK or foreign key of a table. One without has the name that PostgreSQL would have given it.
struct NamedConstraint {
  std::string name;
  const TableDescriptor::Constraint* declared;  // in the descriptor_of() the table
};
/// The CHECKs in the order of the text, then those of `keys` that are the table's; `keys`: all, see foreign_keys().
std::vector<NamedConstraint> named_constraints(const Table& table, const std::vector<ForeignKey>& keys);
/// The key in the descriptor of its child.
const TableDescriptor::ForeignKey& descriptor_of(const ForeignKey& key);

/// The column is of this type, which may have a COLLATE behind it. COLLATE decimal goes: it was of the former type, and no text sorts by it.
/// A last COLLATE with the order of a type (../parse/type_orders.hpp) is for the column's keys, which lose an earlier one.
void replace_type(TableText& text, std::string_view column, const std::string& type, bool copies_rows);
/// The order that such a type has for keys; empty: none.
std::string key_order_of_type(const std::string& type);
/// UNIQUE or PRIMARY KEY as CREATE TABLE says it, of a column or the table, by its name or that which PostgreSQL gives it, t_a_b_key or
/// t_pkey; nullptr: there is none.
const TableDescriptor::Key* key_constraint(const Table& table, std::string_view name);

}  // namespace ddb::sql
