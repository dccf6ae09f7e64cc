// Changes a stored CREATE TABLE or CREATE INDEX in place. SQLite keeps these texts as their users wrote them, so a change has to leave
// all other words, spaces and comments as they are.
//
//   TableText text{table};                                 CREATE TABLE t (a INT  DEFAULT 1, b TEXT, CHECK (a > 0))
//   text.set_default(text.declared().column("a"), "2");
//   text.drop_constraint(text.declared().checks.front());
//   text.print();                                          CREATE TABLE t (a INT DEFAULT 2, b TEXT)
//
// Changes are collected until print(), so all that these classes return describes the original. Change each part at most once.
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "sql/schema_text/table_descriptor.hpp"

namespace ddb::sql {

/// What any CREATE has. It borrows the text.
class DefinitionText {
 public:
  /// A term of a PRIMARY KEY, a UNIQUE constraint or an index.
  struct KeyPart {
    std::string_view sql;          // without ASC and DESC
    std::string collation;         // empty: it does not end with COLLATE
    std::string hidden_collation;  // what hide_collation() has left; empty: nothing
  };

  explicit DefinitionText(std::string_view create);
  DefinitionText(DefinitionText&& other) noexcept;
  DefinitionText& operator=(DefinitionText&& other) noexcept;
  ~DefinitionText();

  const ParsedStatement& statement() const;
  bool is_changed() const;
  std::string print() const;

  /// The name keeps its schema.
  void rename(std::string_view name);
  /// Removes TEMP.
  void make_permanent();
  /// Removes IF NOT EXISTS.
  void make_unconditional();

  std::vector<KeyPart> key_parts() const;
  /// Turns the part's COLLATE into a mark, or that mark into a COLLATE.
  void hide_collation(const KeyPart& part);
  void restore_collation(const KeyPart& part);

 protected:
  class Layout;

  /// `declared` is that of the text.
  DefinitionText(std::string_view create, const TableDescriptor& declared);
  Layout& layout() const { return *layout_; }

 private:
  std::unique_ptr<Layout> layout_;
};

/// A CREATE TABLE, or an ALTER TABLE ... ADD with its column or constraint. Any other statement declares nothing.
/// Columns and constraints must be those of declared().
class TableText : public DefinitionText {
 public:
  using Column = TableDescriptor::Column;
  using Constraint = TableDescriptor::Constraint;

  /// A part of the table that has an expression or a collation.
  struct Clause {
    enum class Kind : uint8_t { default_value, generation, check, collation };

    Kind kind = Kind::check;
    const Column* column = nullptr;  // nullptr: it stands in a constraint of the table
    std::string_view sql = {};       // with its keywords, but without the name of a constraint; empty: there is no such clause
    std::string_view value = {};     // the expression with its parentheses, or the collation, as it is written
  };

  explicit TableText(std::string_view create) : DefinitionText{create} {}
  /// declared() is then the descriptor_of() the table, which must not change meanwhile.
  explicit TableText(const Table& table) : DefinitionText{table.sql, descriptor_of(table)} {}

  const TableDescriptor& declared() const;
  using DefinitionText::print;
  /// One column with its changes, up to the comma or parenthesis behind it.
  std::string print(const Column& column) const;

  /// Adds it behind the last column.
  void add_column(std::string_view sql);
  /// Replaces WITHOUT ROWID, STRICT and all else behind the list. `options` may be empty.
  void set_options(std::string_view options);

  // Columns.

  /// The column loses its domain, and a COLLATE that belonged to its former type.
  void set_type(const Column& column, std::string_view type);
  /// Spells the type INTEGER as INT, so that a primary key on the column does not make it the rowid.
  void prevent_rowid(const Column& column);
  /// The new clause stands directly behind the type.
  void set_default(const Column& column, std::string_view value);
  void drop_default(const Column& column);
  /// Replaces the first NOT NULL by one directly behind the type. `on_conflict` is that whole clause, or empty.
  void set_not_null(const Column& column, std::string_view on_conflict = {});
  /// Adds a NOT NULL at the column's end.
  void append_not_null(const Column& column);
  /// Drops the first one, if there is any.
  void drop_not_null(const Column& column);
  /// False: no NOT NULL has this name.
  bool drop_named_not_null(std::string_view name);
  /// Of a generated column that is virtual.
  void make_stored(const Column& column);

  // Clauses.

  /// In the order of the text. A COLLATE within an expression is no clause.
  std::vector<Clause> clauses() const;
  Clause default_of(const Column& column) const;
  Clause generation_of(const Column& column) const;
  /// Keeps the keywords, and all between them and the value.
  void set_value(const Clause& clause, std::string_view value);
  /// `sql` has its own keywords.
  void replace(const Clause& clause, std::string_view sql);
  /// Keeps the spaces and comments around the clause.
  void omit(const Clause& clause) { replace(clause, {}); }

  // Constraints.

  /// Adds one of the table, behind all others.
  void add_constraint(std::string_view sql);
  /// Removes it with the spaces and comments before it. The comma before it is removed unless another constraint follows without one.
  void drop_constraint(const Constraint& constraint);
  /// The same, but those spaces and comments stay.
  void omit_constraint(const Constraint& constraint);
  /// Also of one that has no name.
  void rename_constraint(const Constraint& constraint, std::string_view name);
  void omit_name(const Constraint& constraint);
  /// Keeps the marks before the condition.
  void set_condition(const TableDescriptor::Check& check, std::string_view condition);
  /// Puts these texts around all that stands within the parentheses.
  void enclose_condition(const TableDescriptor::Check& check, std::string_view before, std::string_view behind);
  /// `deferred` implies `deferrable`.
  void set_deferral(const TableDescriptor::ForeignKey& key, bool deferrable, bool deferred);
  /// Turns the PRIMARY KEY into a UNIQUE constraint.
  void demote_primary_key();
  /// All keys compare the column by this order of a type (../parse/type_orders.hpp). If that is empty, they lose such an order.
  /// A key within the column's definition cannot have a collation of its own, so it moves behind the columns.
  void set_key_order(std::string_view column, std::string_view order);
  /// `place`: in the list of columns of a key or foreign key of the table.
  void rename_column(const Constraint& key, size_t place, std::string_view name);
  void rename_parent(const TableDescriptor::ForeignKey& key, std::string_view name);
  void rename_parent_column(const TableDescriptor::ForeignKey& key, size_t place, std::string_view name);
};

/// A CREATE INDEX. `place` counts its keys from 0.
class IndexText : public DefinitionText {
 public:
  explicit IndexText(std::string_view create) : DefinitionText{create} {}

  /// Replaces one of IndexDescriptor::columns, so the key keeps its direction.
  void set_expression(size_t place, std::string_view sql);
  /// Replaces the key with its direction.
  void set_key(size_t place, std::string_view sql);
  /// Of an index that has a WHERE.
  void set_where(std::string_view condition);
};

}  // namespace ddb::sql
