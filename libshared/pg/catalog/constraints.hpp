// CHECK and FOREIGN KEY constraints as PostgreSQL's catalogs show them.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <string>
#include <vector>

#include "pg/define/shown_expression.hpp"
#include "sql/parse/schema.hpp"

namespace ddb::pg {

struct ConstraintView {
  int64_t oid = 0;
  const sql::Table* table = nullptr;
  std::string name;                     // as declared, or as PostgreSQL would have named it
  std::string text;                     // CHECK ((a > 0)), FOREIGN KEY (a) REFERENCES p(id) ON DELETE CASCADE
  std::vector<size_t> columns;          // that it is about: positions from 1
  const sql::Table* parent = nullptr;   // nullptr: a CHECK, or there is no such table
  std::vector<size_t> parent_columns;
  char on_update = ' ';                 // a, r, n, d, c; blank: a CHECK
  char on_delete = ' ';
  bool deferred = false;    // until the transaction commits
  bool deferrable = false;  // if asked for
  bool full = false;        // MATCH FULL
  bool valid = true;        // not NOT VALID
  std::string expression{};  // of a CHECK, without the parentheses that belong to that word

  bool is_check() const { return on_update == ' '; }
};

/// The unique index that a foreign key refers to; zero: none.
int64_t referenced_index(const ConstraintView& key);

/// Of all tables, in order of their ids.
std::vector<ConstraintView> constraints_of(const sql::Schema& schema, Parentheses parentheses = Parentheses::all);
/// Of some tables.
std::vector<ConstraintView> constraints_where(const sql::Schema& schema, Parentheses parentheses,
                                              const std::function<bool(const sql::Table&)>& is_wanted);
/// The comments on the table's CHECKs, foreign keys and primary key, by their oids.
std::map<int64_t, std::string> constraint_comments(const sql::Schema& schema, const sql::Table& table);
/// Of the table that may have a constraint with this oid.
std::vector<ConstraintView> constraints_beside(const sql::Schema& schema, Parentheses parentheses, int64_t oid);
/// Of these tables, and of the tables that refer to them.
std::vector<ConstraintView> constraints_around(const sql::Schema& schema, const std::vector<std::string>& tables);

}  // namespace ddb::pg
