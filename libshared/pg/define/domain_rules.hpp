// What the domains of a column's type ask of it. The table has these as its own DEFAULT and constraints, so they hold for every writer:
//
//   due /* domain "cents" */ bigint NOT NULL CONSTRAINT cents_check CHECK (due >= 0)
//
// An array or a composite with domains within has a CHECK that casts the column to its type. Errors are thrown, as text.hpp says.
#pragma once

#include <string>
#include <vector>

#include "pg/define/text.hpp"

namespace ddb::pg::define {

/// Expressions are in PostgreSQL's words.
struct DomainRules {
  struct Check {
    std::string name;
    std::string condition;
  };

  /// `domain`: of the column or its elements; empty: it has none.
  static DomainRules of(const sql::Schema& schema, const sql::Column& column, const std::string& domain);
  /// The same with the domain that the table has stored.
  static DomainRules of(const sql::Schema& schema, const sql::Table& table, const sql::Column& column);

  /// Lifts NOT NULL, and lets a NULL pass the checks.
  void admit_null();

  /// Returns them as they follow the type in the column's definition, in SQLite's words.
  std::string clauses(const Text& text, const sql::Table& table) const;
  /// Returns the names that the checks have in a table that has these rules.
  std::vector<std::string> stored_checks(const Text& text, const sql::Table& table) const;
  /// True if the column has the DEFAULT of these rules, and no other of its own.
  bool gives_default(const Text& text, const sql::Table& table) const;
  /// Returns the actions of an ALTER TABLE that gives the column other rules. Its own DEFAULT stays.
  std::vector<std::string> changes_to(const DomainRules& next, const Text& text, const sql::Table& table) const;

  std::string column = {};
  std::string default_words = {};  // empty: none
  bool not_null = false;
  std::vector<Check> checks = {};
};

}  // namespace ddb::pg::define
