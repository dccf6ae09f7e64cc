// An UPDATE or DELETE that changes the rows which its load has chosen (ST4). write/chosen_rows.hpp has an example.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "sql/parse/change_clauses.hpp"
#include "sql/parse/schema.hpp"
#include "sql/rewrite/loaded_once.hpp"
#include "sql/tree/build.hpp"
#include "sql/tree/replacements.hpp"

namespace ddb::sql {

/// They show rows that a trigger has chosen with its owner's rights, so nobody can say them (hidden_names.hpp).
struct ChosenNames {
  std::string choose;  // (table id, key, row, packs...): pages a row in, and adds it to the list; (): clears the list
  std::string pack, cell, table, column;
};
const ChosenNames& chosen_names();

/// Borrows the statement and its clauses.
class ChosenChange {
 public:
  /// `changes`: so far. nullopt: `once` has no rows, or the table's rows have no name: its columns hide the rowid, or are too many.
  static std::optional<ChosenChange> of(const ParsedStatement& s, const ChangeClauses& clauses, const Table& table,
                                        const LoadedOnce& once, const Replacements& changes);

  /// What the load passes to "$choose"() behind the row: the new values, if it computes them, and common tables.
  const build::Subtrees& packs() const { return packs_; }
  /// Replaces the clauses that the load evaluates. `stage`: its name in the statement.
  void apply(const std::string& stage, Replacements& changes) const;

 private:
  struct KeyPart {
    std::string column;
    std::string_view collation;  // empty: the column's own
  };
  struct PackedValue {
    const SyntaxNode* value;
    Subtree cells;
  };
  struct PackedTable {
    LoadedOnce::CommonTable table;
    Subtree rows;  // a JSON array of their packs
  };

  ChosenChange(const ParsedStatement& s, const ChangeClauses& clauses) : s_{s}, clauses_{clauses} {}
  void pack_values(const Replacements& changes);
  void pack_table(const LoadedOnce::CommonTable& table);
  Subtree next_cell(size_t place) const;
  Subtree condition(const std::string& stage) const;

  const ParsedStatement& s_;
  const ChangeClauses& clauses_;
  std::vector<KeyPart> key_;  // the columns that identify a row
  build::Subtrees packs_;
  std::vector<PackedValue> values_;  // of SET
  std::vector<PackedTable> tables_;
};

}  // namespace ddb::sql
