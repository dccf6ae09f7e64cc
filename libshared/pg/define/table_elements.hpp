// Translates the columns and constraints of a table. Errors are thrown, as text.hpp says.
#pragma once

#include <map>
#include <span>
#include <string>
#include <vector>

#include "pg/define/text.hpp"

namespace ddb::pg::define {

/// A ColumnDef, a Constraint or a TableLikeClause.
struct Element {
  const Text* text = nullptr;
  const Node* node = nullptr;  // nullptr: all of it is in `rest`
  std::string rest = {};       // what follows in SQLite's dialect, such as AUTOINCREMENT
  bool is_virtual = false;     // a generated column that is not stored, though `node` says so
};

/// PostgreSQL lets constraints be dropped by name, SQLite only indexes: so a UNIQUE becomes one, see sql::Uniqueness. So does an EXCLUDE.
struct Unique {
  std::string name = {};  // empty: it was given none
  std::vector<std::string> columns = {};
  std::vector<std::string> included = {};
  bool deferrable = false;
  bool deferred = false;
  std::string written = {};               // its columns in SQLite's words, if these say more than their names
  std::vector<std::string> options = {};  // of its storage
  std::string exclusion = {};             // all behind ON and the table, in place of the above; empty: it is a UNIQUE
  const sql::Index* copy_of = nullptr;    // an index that LIKE copies, which is no constraint

  /// As PostgreSQL calls it, if that is free.
  std::string usual_name(const std::string& table) const;
  /// CREATE INDEX, from its ON on.
  std::string on(const std::string& table) const;
  std::string create_text(const std::string& index, const std::string& table) const;
};

/// What some elements come to, in SQLite's words.
struct Elements {
  std::vector<std::string> columns = {};
  std::vector<std::string> constraints = {};
  std::vector<std::string> sequences = {};  // statements that create those from which columns draw
  std::vector<Unique> uniques = {};         // of a temporary table they are among the others
  std::vector<std::string> notices = {};    // about what is implied
};

/// Adds the columns to `table`, whose id tells whether it is temporary. `strict`: it is STRICT, and takes only SQLite's own types.
Elements table_elements(const sql::Schema& schema, std::span<const Element> elements, sql::Table& table, bool strict = false);

/// The stored name of a CHECK that is given none, if that is free.
std::string usual_check_name(const std::string& table, const Node& expression);
/// `name`, or with the lowest number behind it that no index has, nor any of `others`.
std::string free_index_name(const sql::Schema& schema, const std::string& name, const std::vector<std::string>& others = {});

/// Chooses the names of primary keys. A renamed table keeps that of its key, so the next table of that name needs another.
class KeyNames {
 public:
  explicit KeyNames(const sql::Schema& schema);
  /// The stored name for this table's key, such as item_pkey1; empty: the usual one is free.
  std::string numbered(const std::string& table) const;

 private:
  const sql::Schema& schema_;
  std::map<std::string, std::string> tables_;  // by the declared names of their keys, each with its table's schema
};

}  // namespace ddb::pg::define
